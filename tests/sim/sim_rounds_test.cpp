// Threshold ECDSA in the simulated cluster: faults and cheating within its rounds and set-ups.
#include "chaos/cluster/sim/quick_seeds.h"
#include "tests/sim/sim_check.h"

namespace roulette::chaos::cluster::sim {
namespace {

StoryOptions dkls_scenario() {
  StoryOptions options;
  options.world.scheme = SimScheme::Dkls;
  options.think = {milliseconds(100), milliseconds(100)};
  return options;
}

void add_cheating_signer(StoryOptions& options, std::uint16_t signer, SignerLie lie) {
  Fault& fault = options.faults.emplace_back();
  fault.kind = FaultKind::BadSigner;
  fault.a = {Role::Signer, signer};
  fault.down = seconds(6);
  fault.amount = static_cast<std::uint32_t>(lie);
}

template <class Kind>
std::size_t facts_of_kind(const Outcome& outcome) {
  return static_cast<std::size_t>(std::ranges::count_if(
      outcome.records.notes, [](const CoordinatorNote& note) { return note.fact<Kind>(); }));
}

std::set<std::string_view> failed_checks(const Outcome& outcome) {
  std::set<std::string_view> out;
  for (const SignerNote& note : outcome.records.signer_notes) {
    if (const auto* failed = std::get_if<signer::CheckFailed>(&note.fact))
      out.insert(failed->check);
  }
  return out;
}

}  // namespace

TEST_CASE("without faults dkls needs one set-up per pair and one session per payment") {
  StoryOptions options = dkls_scenario();
  options.world.seed = GENERATE(std::uint64_t{1}, kRealSetupsEvery);
  const Outcome outcome = require_green(options);
  CHECK(facts_of_kind<coordinator::SessionOpened>(outcome) == options.payments);
  CHECK(std::ranges::count_if(outcome.records.signer_notes, [](const SignerNote& note) {
          return std::holds_alternative<signer::SetupStarted>(note.fact);
        }) == 5 * 4);
}

TEST_CASE("a dkls member that dies in any round costs milliseconds, and a paused one little more") {
  const char* point = GENERATE("send.round1", "send.round2", "persist.signing_record");
  const Blow action = GENERATE(Blow::Kill, Blow::Pause, Blow::Stop);
  StoryOptions options = dkls_scenario();
  options.faults = {strike_at_place({Role::Signer, 1}, 0, false, seconds(3), action)};
  options.faults[0].point = point;
  const Outcome outcome = require_green(options);
  INFO(point << " " << static_cast<int>(action));
  REQUIRE(outcome.struck_at.size() == 1);
  CHECK(outcome.slowest_signing < milliseconds(action == Blow::Pause ? 80 : 20));
}

TEST_CASE("a dkls session that lost a member starts again ahead of the withdrawals that wait") {
  StoryOptions options = dkls_scenario();
  options.world.shape.coordinators = 1;
  options.world.disk = {milliseconds(30), milliseconds(30)};
  options.payments = options.plants.extra_coins = 30;
  options.think = {};
  options.faults = {strike_at_place({Role::Signer, 1}, 4, false, seconds(3))};
  options.faults[0].point = "send.round2";
  const Outcome outcome = require_green(options);
  std::set<WithdrawalId> begun, lost;
  std::size_t losses = 0, begun_later = 0;
  for (const CoordinatorNote& note : outcome.records.notes) {
    const auto* ended = note.fact<coordinator::SessionCancelled>();
    if (ended != nullptr && ended->why != "not-needed") {
      lost.insert(ended->withdrawal_id);
      ++losses;
    }
    const auto* opened = note.fact<coordinator::SessionOpened>();
    if (opened == nullptr) continue;
    lost.erase(opened->withdrawal_id);
    if (!begun.insert(opened->withdrawal_id).second || losses == 0) continue;
    ++begun_later;
    CHECK(lost.empty());
  }
  CHECK(begun_later > 0);
}

TEST_CASE("where all dkls signers are slow, a backlog does not multiply the sessions") {
  StoryOptions options = dkls_scenario();
  options.world.shape.coordinators = 1;
  options.world.disk = {milliseconds(100), milliseconds(100)};
  options.world.pace = 8;
  options.payments = options.plants.extra_coins = 30;
  options.think = {};
  CHECK(facts_of_kind<coordinator::SessionOpened>(require_green(options)) <= options.payments + 6);
}

TEST_CASE("a dkls signer that cheats is caught by the check for it, and nobody is blamed") {
  const auto [lie, check] =
      GENERATE(table<SignerLie, std::string_view>({{SignerLie::WrongExtension, "extension"},
                                                   {SignerLie::WrongKeyShare, "key-sum"},
                                                   {SignerLie::GarbledRound, "seal"},
                                                   {SignerLie::OtherSeeds, ""},
                                                   {SignerLie::StalledRound, ""},
                                                   {SignerLie::RoundTwice, ""}}));
  StoryOptions options = dkls_scenario();
  add_cheating_signer(options, 1, lie);
  const Outcome outcome = require_green(options);
  INFO(static_cast<int>(lie));
  CHECK(failed_checks(outcome) == (check.empty() ? std::set<std::string_view>{} : std::set{check}));
  CHECK(facts_of_kind<coordinator::Blamed>(outcome) == 0);
  CHECK(outcome.slowest_signing < milliseconds(1'300));
}

TEST_CASE("a dkls signer that sends its share before its rounds is blamed, and blocks nothing") {
  StoryOptions options = dkls_scenario();
  options.world.shape = {.signers = 3, .threshold = 2};
  add_cheating_signer(options, 1, SignerLie::EarlyShare);
  const Outcome outcome = require_green(options);
  CHECK(facts_of_kind<coordinator::Blamed>(outcome) > 0);
  CHECK(outcome.slowest_signing < milliseconds(20));
}

TEST_CASE("dkls signers make their seeds where each answer is slower than the first timeout") {
  StoryOptions options = dkls_scenario();
  options.world.shape = {.signers = 3, .threshold = 2, .coordinators = 1, .ledgers = 1};
  options.world.hop = {milliseconds(1), milliseconds(1)};
  options.world.pace = 8;
  options.world.over_budget = true;
  World world(options.world, {}, {});
  for (std::uint16_t signer = 0; signer < 3; ++signer) {
    Fault slow;  // an answer crosses four such links
    slow.kind = FaultKind::SlowLink;
    slow.a = {Role::Signer, signer};
    slow.down = seconds(30);
    slow.amount = 350;
    REQUIRE(world.inject(slow));
  }
  // A peer may have the seeds of an attempt that the other one gave up just before its end.
  const auto holders_after = [&](Duration time) {
    const Instant end = world.agenda.now() + time;
    while (world.agenda.now() < end) (void)world.agenda.run_one();
    std::map<Hash32, int> out;
    for (const SignerNote& note : world.records().signer_notes) {
      if (const auto* made = std::get_if<signer::SeedsMade>(&note.fact)) ++out[made->seed_id];
    }
    return out;
  };
  const std::map<Hash32, int> holders = holders_after(seconds(15));
  CHECK(std::ranges::count_if(holders, [](const auto& one) { return one.second == 2; }) == 3);
  CHECK(holders_after(seconds(10)) == holders);
}

TEST_CASE("with two signers that send wrong dkls shares the one honest set is found") {
  StoryOptions options = dkls_scenario();
  options.world.over_budget = true;
  add_cheating_signer(options, 0, SignerLie::WrongShare);
  add_cheating_signer(options, 2, SignerLie::WrongShare);
  const Outcome outcome = require_green(options);
  CHECK(outcome.probes.hits(Probe::WrongSignatureUnblamed) > 0);
  CHECK(facts_of_kind<coordinator::Blamed>(outcome) == 0);
  CHECK(facts_of_kind<coordinator::SessionOpened>(outcome) <= 10 * options.payments);
  CHECK(outcome.slowest_signing < milliseconds(100));
}

TEST_CASE("dkls signs where every round is slower than its first timeout") {
  StoryOptions options = dkls_scenario();
  options.world.shape = {.signers = 3, .threshold = 2};
  options.world.disk = {milliseconds(1'500), milliseconds(1'500)};
  options.world.pace = 8;
  const Outcome outcome = require_green(options);
  CHECK(outcome.probes.hits(Probe::RoundTimedOut) > 0);
}

TEST_CASE("more than n-t+1 open dkls sessions of one withdrawal are reported") {
  Records records = require_green(dkls_scenario()).records;
  const auto first = std::ranges::find_if(records.notes, [](const CoordinatorNote& note) {
    return note.fact<coordinator::SessionOpened>() != nullptr;
  });
  REQUIRE(first != records.notes.end());
  CoordinatorNote another = *first;
  coordinator::SessionOpened opened = *first->fact<coordinator::SessionOpened>();
  for (std::size_t open = 1; open <= 4; ++open) {  // 3 of 5 signers
    ++opened.session_digest[0];
    another.what = opened;
    records.notes.push_back(another);
    std::vector<Violation> violations;
    judge_rounds(records, violations);
    CHECK(violations.size() == (open == 4 ? 1 : 0));
  }
}

TEST_CASE("seeds of random faults settle under dkls") {
  Probes probes;
  for (std::uint64_t seed = 1; seed < kRealSetupsEvery; ++seed)
    probes.add(require_green(draw_story(seed, SimScheme::Dkls)).probes);
  CHECK(probes.hits(Probe::MemberLostInRound) > 10);
  CHECK(probes.hits(Probe::CheatErasedSeeds) > 0);
}

}  // namespace roulette::chaos::cluster::sim
