// The making of a key in the simulator: each schedule of kills and lies ends as it must, and the
// judge objects to disks that were tampered with.
#include <catch2/catch.hpp>

#include "chaos/cluster/sim/ceremony_world.h"

using namespace roulette;
using namespace roulette::chaos::cluster::sim;

namespace {

std::string text_of(const CeremonyWorld& world) {
  std::string text;
  for (const Violation& violation : world.violations())
    text += violation.id + ": " + violation.text + "\n";
  return text;
}

// Its members are those of every plan with this seed.
CeremonyPlan honest(std::uint64_t seed, std::uint16_t members = 3, std::uint16_t threshold = 2) {
  return {seed, members, threshold, 0, CeremonyPlan::Lie::None, 0, {}, {}};
}

}  // namespace

TEST_CASE("a key is made by any number of members, and the same for all") {
  for (const auto& [t, n] : {std::pair{1, 1}, std::pair{2, 3}, std::pair{3, 5}, std::pair{4, 7}}) {
    CAPTURE(t, n);
    CeremonyWorld world(honest(7, static_cast<std::uint16_t>(n), static_cast<std::uint16_t>(t)));
    world.run();
    CHECK(text_of(world).empty());
    REQUIRE(world.finished().has_value());
    CHECK(world.finished()->t() == t);
    CHECK(world.all_left());
  }
}

TEST_CASE("a key that stays gets new shares: renewed, for who lost its own, for other members") {
  struct Move {
    const char* what;
    CeremonyPlan::Old old;
    std::uint16_t members, threshold;
  };
  for (const Move& move :
       {Move{"renewed", {5, 3, {}}, 5, 3}, Move{"two lost theirs", {5, 3, {0, 4}}, 5, 3},
        Move{"two join, and one more must sign", {5, 3, {}}, 7, 4},
        Move{"one leaves", {4, 3, {}}, 3, 2}}) {
    CAPTURE(move.what);
    CeremonyPlan plan = honest(9, move.members, move.threshold);
    plan.renews = move.old;
    CeremonyWorld world(plan);
    world.run();
    CHECK(text_of(world).empty());
    REQUIRE(world.finished().has_value());
    CHECK(world.finished()->n() == move.members);
    CHECK(world.finished()->t() == move.threshold);
    CHECK(world.all_left());
  }
}

TEST_CASE("killed at any moment and lied to, members end with one proven key or none") {
  std::uint64_t kills = 0;
  std::set<CeremonyPlan::Lie> lies;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const CeremonyPlan plan = draw_ceremony(seed);
    CeremonyWorld world(plan);
    world.run();
    INFO("seed " << seed << "\n" << text_of(world));
    REQUIRE(world.violations().empty());
    kills += world.kills;
    lies.insert(plan.lie);
  }
  CHECK(kills > 500);
  CHECK(lies.size() == static_cast<std::size_t>(CeremonyPlan::kLastLie) + 1);
}

TEST_CASE("members that hold two keys get no third one, and the judge sees it") {
  CeremonyWorld first(honest(12));
  first.run();
  CeremonyWorld second(honest(12, 3, 3));
  second.run();
  CeremonyWorld mixed(honest(12));
  mixed.disk(0).recovery = first.disk(0).recovery;
  mixed.disk(2).recovery = second.disk(2).recovery;
  mixed.run();
  REQUIRE(mixed.blamed().has_value());
  CHECK(mixed.disk(0).recovery == first.disk(0).recovery);
  CHECK(mixed.disk(1).recovery.empty());
  CHECK(mixed.disk(2).recovery == second.disk(2).recovery);
  CHECK(text_of(mixed).find("one-key: ") != std::string::npos);
  CHECK(text_of(mixed).find("key-of-this-group: signer-2") != std::string::npos);
}
