// One liar a story: what it says is refused or blamed, and everything settles without it.
#include "tests/sim/sim_check.h"

namespace roulette::chaos::cluster::sim {
namespace {

StoryOptions with_liar(FaultKind kind, ProcessName who, std::uint32_t lie) {
  StoryOptions options;
  options.world.hop = {microseconds(100), milliseconds(3)};
  options.world.disk = {microseconds(200), milliseconds(3)};
  options.payments = 8;
  options.think = {milliseconds(20), milliseconds(200)};
  Fault fault;
  fault.kind = kind;
  if (kind != FaultKind::BadSigner) fault.at = milliseconds(50);  // from its first nonces on
  fault.down = seconds(5);
  fault.a = who;
  fault.amount = lie;
  options.faults = {fault};
  return options;
}

bool is_blamed_for(SignerLie lie) {
  return lie == SignerLie::WrongShare || lie == SignerLie::NoScalar ||
         lie == SignerLie::OneShareMore || lie == SignerLie::NoPoints;
}

}  // namespace

TEST_CASE("a lying signer is blamed where it can be known, and never stops the honest ones") {
  for (std::uint32_t lie = 0; lie <= static_cast<std::uint32_t>(SignerLie::AnswersTwice); ++lie) {
    INFO("lie " << lie);
    const auto options = with_liar(FaultKind::BadSigner, {Role::Signer, 1}, lie);
    const Outcome outcome = require_green(options);
    if (static_cast<SignerLie>(lie) != SignerLie::Silent) CHECK(outcome.counts.lies > 0);
    const bool blamed = outcome.probes.hits(Probe::BadSignerBlamed) > 0;
    CHECK(blamed == is_blamed_for(static_cast<SignerLie>(lie)));
    CHECK(outcome.slowest_signing < milliseconds(300));
  }
}

// The shrunk schedule of seed 36119: it spoiled 107 sessions in a row, as long as it lied, because
// it was free again at once while the others still wrote their records.
TEST_CASE("a signer that refuses again and again does not hold up slower ones") {
  StoryOptions options;
  options.world.seed = 36119;
  options.world.disk = {microseconds(7'989), microseconds(8'570)};
  options.duplicate_per_mille = 300;
  Fault fault;
  fault.kind = FaultKind::BadSigner;
  fault.a = {Role::Signer, 0};
  fault.amount = static_cast<std::uint32_t>(SignerLie::NoncesTwice);
  fault.down = seconds(5);
  options.faults = {fault};
  const Outcome outcome = require_green(options);
  CHECK(outcome.counts.lies > 0);
  CHECK(outcome.slowest_signing < milliseconds(300));
}

// What it heard while it was paused stood before the blame that it was about to place.
TEST_CASE("a coordinator paused between the last share and its blame blames when it goes on") {
  (void)require_green_text(
      "seed 100203\nhop 3342..4406\ndisk 5890..7837\nengine 9375..18060\nnode 4604..8291\n"
      "spread 6\nlate_per_mille 13\nblock_interval 238000\npace 4\nwait 500000\n"
      "think 62749..98859\n"
      "fault strike_place down=123000 a=ledger-0 place=20 after=1\n"
      "fault strike_place down=330000 a=signer-2 place=3\n"
      "fault strike_place down=285000 a=coordinator-0 blow=pause place=56 deeds=1\n"
      "fault bad_signer down=1204000 a=signer-2\n"
      "fault wipe at=425141 a=signer-4\n");
}

namespace {

StoryOptions with_tokens_away(SimScheme scheme, std::uint16_t away) {
  StoryOptions options = with_liar(FaultKind::TokenAway, {Role::Signer, 0}, 0);
  options.world.scheme = scheme;
  if (scheme == SimScheme::Hsm) options.world.shape.signers = options.world.shape.threshold = 1;
  options.world.over_budget = true;
  options.faults.front().at = milliseconds(30);
  options.faults.front().down = milliseconds(1'500);
  for (std::uint16_t i = 1; i < away; ++i) {
    options.faults.push_back(options.faults.front());
    options.faults.back().a.index = i;
  }
  return options;
}

}  // namespace

TEST_CASE("a signer whose token is away tells it, and the others sign meanwhile") {
  const Outcome outcome = require_green(with_tokens_away(SimScheme::Frost, 2));
  CHECK(outcome.probes.hits(Probe::KeyAwayTold) > 0);
  CHECK(outcome.probes.hits(Probe::KeyAwayInRound) > 0);
  CHECK(outcome.probes.hits(Probe::QuorumLost) == 0);
  CHECK(outcome.slowest_signing < milliseconds(300));
}

TEST_CASE("where too many tokens are away the quorum is lost, and everything is paid behind it") {
  for (const auto& [scheme, away] : {std::pair<SimScheme, std::uint16_t>{SimScheme::Frost, 3},
                                     {SimScheme::Hsm, 1}}) {
    INFO(scheme_name(scheme));
    const Outcome outcome = require_green(with_tokens_away(scheme, away));
    CHECK(outcome.probes.hits(Probe::QuorumLost) > 0);
    CHECK(outcome.slowest_signing > milliseconds(300));
  }
}

TEST_CASE("what a lying coordinator asks for is signed by nobody who is bound already") {
  // Each of the later ones has a story of its own: sim_rules_test.cpp.
  for (std::uint32_t lie = 0; lie < static_cast<std::uint32_t>(CoordinatorLie::OwnPayment); ++lie) {
    INFO("lie " << lie);
    auto options = with_liar(FaultKind::BadCoordinator, {Role::Coordinator, 0}, lie);
    const bool theft = lie == static_cast<std::uint32_t>(CoordinatorLie::Unrequested);
    for (const bool clients_sign : {false, true}) {
      if (theft && !clients_sign) continue;  // there signers cannot tell it from an honest one
      options.world.clients_sign = clients_sign;
      const Outcome outcome = require_green(options);
      CHECK(outcome.counts.attacks > 5);
      if (theft) CHECK(outcome.probes.hits(Probe::UnrequestedRefused) > 5);
    }
  }
}

TEST_CASE("a replica whose state was altered finds itself in the minority and stops") {
  for (std::uint16_t replica = 0; replica < 3; ++replica) {
    const auto options = with_liar(FaultKind::AlterReplica, {Role::Ledger, replica}, 0);
    const Outcome outcome = require_green(options);
    CHECK(outcome.counts.altered == 1);
    CHECK(outcome.probes.hits(Probe::AlteredReplicaFound) == 1);
  }
}

// The shrunk schedule of seeds 654 and 859: killed between what it wrote and the next checkpoint.
TEST_CASE("a replica killed after it wrote altered tables stops at its next start") {
  auto options = with_liar(FaultKind::AlterReplica, {Role::Ledger, 0}, 0);
  std::size_t found = 0;
  for (std::uint64_t place = 40; place < 120; place += 2) {
    Fault kill;
    kill.kind = FaultKind::StrikePlace;
    kill.place = place;
    kill.deeds = true;
    kill.down = milliseconds(20);
    kill.a = {Role::Ledger, 0};
    options.faults.resize(1);
    options.faults.push_back(kill);
    INFO("place " << place);
    const Outcome outcome = require_green(options);
    const std::size_t stops = outcome.probes.hits(Probe::AlteredReplicaFound);
    CHECK(stops <= outcome.counts.altered);
    found += stops;
  }
  CHECK(found > 0);
}

// Seed 1448: with two of three altered, the honest one is the minority and would rightly stop.
TEST_CASE("never more than a minority of the replicas is altered, over the budget either") {
  auto options = with_liar(FaultKind::AlterReplica, {Role::Ledger, 0}, 0);
  options.world.over_budget = true;
  options.faults.push_back(options.faults.front());
  options.faults.back().a = {Role::Ledger, 2};
  CHECK(require_green(options).counts.altered == 1);
}

// Seed 1306: with one of three gone for good, an altered one leaves no majority to find it by.
TEST_CASE("no replica is altered where one is gone for good, and none goes where one is altered") {
  for (const bool gone_first : {true, false}) {
    auto options = with_liar(FaultKind::AlterReplica, {Role::Ledger, 2}, 0);
    options.world.over_budget = true;
    Fault retire;
    retire.kind = FaultKind::Retire;
    retire.a = {Role::Ledger, 1};
    retire.at = gone_first ? milliseconds(20) : milliseconds(80);
    options.faults.push_back(retire);
    const Outcome outcome = require_green(options);
    CHECK(outcome.counts.altered + outcome.counts.retired == 1);
    CHECK((outcome.counts.retired == 1) == gone_first);
  }
}

// It would differ in nothing: the run then waited its whole bound for a stop that never came.
TEST_CASE("a duplicate of a known withdrawal is no alteration") {
  auto options = with_liar(FaultKind::AlterReplica, {Role::Ledger, 0}, 0);
  options.duplicate_per_mille = 1000;
  options.world.unknown_per_mille = 300;
  for (options.world.seed = 1; options.world.seed <= 20; ++options.world.seed) {
    INFO("seed " << options.world.seed);
    const Outcome outcome = require_green(options);
    CHECK(outcome.probes.hits(Probe::AlteredReplicaFound) == outcome.counts.altered);
  }
}

}  // namespace roulette::chaos::cluster::sim
