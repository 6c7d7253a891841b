// That the node has a transaction waits for another command's commit, and is never lost by it.
#include <catch2/catch.hpp>

#include "tests/unit/coordinator_world.h"

using namespace roulette;
using namespace roulette::test;
namespace co = roulette::coordinator;
using wire::WithdrawalState;

TEST_CASE("news of a broadcast gives way to the commands of payments") {
  constexpr std::int64_t kWaitMs = co::kNewsWait.us / 1000;
  World w;
  w.cadence = co::live_cadence(5);
  w.start_all();
  w.create(0, "k1");
  REQUIRE(w.sent.size() == 1);
  REQUIRE(w.commands<wire::Broadcast>().empty());

  SECTION("it goes just before the next one") {
    const std::size_t before = w.submitted.size();
    w.create(0, "k2");
    CHECK(std::holds_alternative<wire::Broadcast>(w.submitted.at(before).command.body));
    CHECK(std::holds_alternative<wire::Withdraw>(w.submitted.at(before + 1).command.body));
    CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  }
  SECTION("it goes alone when none comes, and once") {
    w.advance(kWaitMs - 1);
    CHECK(w.view("k1").state == WithdrawalState::Signed);
    w.advance(1);
    CHECK(w.view("k1").state == WithdrawalState::Broadcast);
    w.advance(1000);
    CHECK(w.commands<wire::Broadcast>().size() == 1);
    CHECK(w.sent.size() == 1);
  }
  SECTION("it goes before its coordinator stops") {
    w.step(0, co::ShutdownRequested{});
    CHECK(w.seat(0).drained);
    CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  }
  SECTION("it is dropped when somebody else has told it") {
    auto view = w.view("k1");
    view.state = WithdrawalState::Broadcast;
    w.add_view(view);
    w.advance(1000);
    CHECK(w.commands<wire::Broadcast>().empty());
  }
  SECTION("it does not wait where a client waits for it") {
    const auto request = w.create(0, "k2", "alice", 50'000, seconds(5));
    CHECK(w.answer(0, request).value().view.state == WithdrawalState::Broadcast);
  }
}

TEST_CASE("news of a broadcast that died with its coordinator is told by the other one") {
  World w(2);
  w.cadence = co::live_cadence(5);
  w.start_all();
  w.create(0, "k1");
  REQUIRE(w.view("k1").state == WithdrawalState::Signed);
  const std::size_t asked = w.asked();
  w.kill_coordinator(0);
  w.advance(300);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  CHECK(w.asked() == asked);
  CHECK(w.mempool.size() == 1);
}
