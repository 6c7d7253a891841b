// The simulator finds planted bugs, and nothing where there is none. A few bugs and a negative
// control; all of them by `roulette mutants` in the build of tools/mutants.
#include <catch2/catch.hpp>

#include <cstdlib>
#include <iostream>

#include "chaos/cluster/sim/mutant_hunt.h"

namespace roulette::chaos::cluster::sim {
namespace {

const mutants::Mutant& mutant(std::string_view name) {
  const mutants::Mutant* found = mutants::find(name);
  REQUIRE(found != nullptr);
  return *found;
}

std::string violations_text(const std::vector<Violation>& violations) {
  std::string text;
  for (const Violation& violation : violations)
    text += violation.id + ": " + violation.text + "\n";
  return text;
}

void require_found(std::string_view name, std::uint64_t most,
                   SimScheme scheme = SimScheme::Frost) {
  const Hunted hunted = hunt(mutant(name), 1, most, scheme);
  INFO(name << " after " << hunted.schedules << " schedules\n"
            << violations_text(hunted.violations));
  REQUIRE_FALSE(hunted.violations.empty());
  CHECK(as_expected(mutant(name), ids_of(hunted.violations)));
}

}  // namespace

TEST_CASE("a planted share before its record is found by the check that it must fail") {
  require_found("share-before-durable", 5);
}

TEST_CASE("planted faults in commands that share an entry are found by the checks they must fail") {
  require_found("batch-one-answer", 200);
  require_found("carrier-lost", 200);
}

TEST_CASE("a planted second template is found by the check that it must fail") {
  require_found("template-rebuilt", 20);
}

TEST_CASE("planted nonces of a former life are found by the check that they must fail") {
  require_found("epoch-reused", 50);
}

TEST_CASE("a musig2 nonce used twice is found by the check that it must fail") {
  require_found("epoch-reused", 50, SimScheme::Musig2);
  require_found("nonce-back-to-pool", 400, SimScheme::Musig2);
}

TEST_CASE("a single key's share before its record is found by the check that it must fail") {
  require_found("share-before-durable", 100, SimScheme::Single);
}

TEST_CASE("musig2 nonces that come in pairs are found by the check that they must fail") {
  require_found("musig2-nonce-twice", 5);
}

TEST_CASE("planted faults of threshold ECDSA are found by the checks that they must fail") {
  require_found(GENERATE("one-session-restored", "session-id-repeats", "seeds-kept",
                         "dead-member-awaited"),
                100);
}

TEST_CASE("sessions that are restored at every start are shown to reveal the key") {
  require_found("sessions-restored", 100);
  // Random schedules seldom restart all members of a session at once.
  StoryOptions options;
  options.world.scheme = SimScheme::Dkls;
  options.world.over_budget = true;
  options.think = {seconds(1), seconds(1)};
  Fault& restart = options.faults.emplace_back();
  restart.kind = FaultKind::KillAll;
  restart.at = milliseconds(1'500);
  REQUIRE(mutants::select("sessions-restored"));
  const Outcome outcome = run_story(options);
  REQUIRE(mutants::select(""));
  CHECK_THAT(violations_text(outcome.violations),
             Catch::Contains("signature-nonce-unique: two signatures have the same r, and reveal"));
}

TEST_CASE("a high S that is accepted is found by the check that it must fail") {
  require_found("high-s-accepted", 5);
}

TEST_CASE("a planted final confirmation is found by the check that it must fail") {
  require_found("confirmation-final", 50);
}

TEST_CASE("a planted key without payload is found by the check that it must fail") {
  require_found("key-without-payload", 20);
}

TEST_CASE("planted forgetting at a founding is found by the check that it must fail") {
  require_found("founded-empty", 40);
}

TEST_CASE("planted trust in a journal lost twice is found by the check that it must fail") {
  require_found("late-journal-trusted", 400);
}

TEST_CASE("a planted signature across share epochs is found by the check that it must fail") {
  require_found("old-epoch-signed", 200);
}

TEST_CASE("planted silence about a bad share is found by the check that it must fail") {
  require_found("bad-share-unblamed", 40);
}

TEST_CASE("a planted trim by an unread snapshot is found by the check that it must fail") {
  require_found("trim-before-confirmation", 20);
}

TEST_CASE("a planted snapshot without a majority is found by the check that it must fail") {
  require_found("snapshot-without-majority", 20);
}

TEST_CASE("planted second payments of archived keys are found by the check that they must fail") {
  require_found("archived-key-paid-again", 20);
}

TEST_CASE("a planted archive that a wipe loses is found by the check that it must fail") {
  require_found("archive-lost-with-wipe", 300);
}

TEST_CASE("planted pages that nobody stores are found by the check that they must fail") {
  require_found("archive-not-stored", 20);
}

TEST_CASE("every bug planted in the making of a key is found by the check that it must fail") {
  std::size_t bugs = 0;
  for (const mutants::Mutant& one : mutants::all()) {
    if (!one.of_ceremony()) continue;
    ++bugs;
    require_found(one.name, 200);
  }
  CHECK(bugs >= 10);
}

TEST_CASE("a harmless change is not reported") {
  const Hunted hunted = hunt(mutant("control-heartbeat"), 1, 50);
  INFO(violations_text(hunted.violations));
  CHECK(hunted.schedules == 50);
  CHECK(hunted.reached > 50);
  CHECK(hunted.violations.empty());
}

TEST_CASE("an unknown planted bug is refused") {
  CHECK_FALSE(mutants::select("no-such-bug"));
  REQUIRE(mutants::select(""));
}

// Not part of the suite: every bug and control, ROULETTE_MUTANT_CAP schedules each (300).
TEST_CASE("hunt all", "[.]") {
  const char* cap = std::getenv("ROULETTE_MUTANT_CAP");
  const std::uint64_t most = cap == nullptr ? 300 : std::strtoull(cap, nullptr, 10);
  for (const mutants::Mutant& one : mutants::all()) {
    if (!one.simulated()) continue;
    const Hunted hunted = hunt(one, 1, most);
    const auto ids = ids_of(hunted.violations);
    std::cout << one.name << ": " << hunted.schedules << " schedules,";
    for (const std::string& id : ids) std::cout << " " << id;
    std::cout << (ids.empty() ? " nothing" : "") << std::endl;
    CHECK(ids.empty() == one.must_fail.empty());
    CHECK(hunted.reached > 0);
    if (!ids.empty()) CHECK(as_expected(one, ids));
  }
}

}  // namespace roulette::chaos::cluster::sim
