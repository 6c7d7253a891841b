// Other coordinators' withdrawals: when they are continued, and what is read before.
//
// Invariant tested: a withdrawal is read through a barrier before somebody else continues it; two
// coordinators that sign one template make the same transaction.
#include <catch2/catch.hpp>

#include "coordinator/core/limits.h"
#include "coordinator/core/patience.h"
#include "tests/unit/coordinator_world.h"

using namespace roulette;
using namespace roulette::test;
namespace co = roulette::coordinator;
using wire::WithdrawalState;

namespace {

// Planned by coordinator 0, which then cannot get it signed.
void stuck_withdrawal(World& w) {
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Silent;
  w.create(0, "k1");
}
void be_honest(World& w) {
  for (std::uint16_t i = 0; i < 5; ++i) w.release_withheld(i);
}

}  // namespace

TEST_CASE("a live owner's withdrawal is left to it") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.advance(800);
  CHECK(w.facts<co::SessionOpened>(1).empty());
  CHECK(w.facts<co::TookOver>(1).empty());
}

TEST_CASE("at the owner's EOF the other takes over at once, after a barriered read") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  const Instant before = w.now();
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Honest;
  const std::size_t reads = w.queried.size();
  w.kill_coordinator(0);
  CHECK(w.now() == before);
  REQUIRE(w.facts<co::TookOver>(1).size() == 1);
  CHECK(w.queried.size() == reads + 1);
  CHECK(std::get<wire::QueryById>(w.queried.back().second.query).id == w.view("k1").id);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
}

TEST_CASE("without the read's answer nothing is continued") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.unreadable_replicas = {0, 1, 2};
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Honest;
  w.kill_coordinator(0);
  w.advance(2000);
  CHECK(w.facts<co::SessionOpened>(1).empty());
  w.unreadable_replicas.clear();
  w.advance(2000);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
}

TEST_CASE("a silent owner's withdrawals are taken over after kPeerSilent") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.pause_coordinator(0);
  w.advance(200);
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance(300);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
}

TEST_CASE("where heartbeats come late a silent owner is left alone for longer, within a bound") {
  World w(2);
  w.start_all();
  w.pause_coordinator(0);
  ConnectionId from_zero;
  for (const auto& [connection, name] : w.seat(1).connections) {
    if (name == ProcessName{Role::Coordinator, 0}) from_zero = connection;
  }
  const auto beats = [&](std::uint64_t from, std::int64_t apart_ms) {
    for (std::uint64_t i = 0; i < 60; ++i) {
      w.advance(apart_ms);
      w.step(1, co::MessageReceived{from_zero, wire::CoordinatorHeartbeat{from + i, false}});
    }
  };
  beats(1'000'000, 400);
  w.add_view(w.planned_view("k1", "alice", CoordinatorId(0)));
  w.advance(900);
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance(1'200);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
  beats(2'000'000, 50);  // on time again
  w.add_view(w.planned_view("k2", "alice", CoordinatorId(0)));
  w.advance(400);
  CHECK(w.facts<co::TookOver>(1).size() == 2);
}

TEST_CASE("an owner whose loop makes no steps is as good as silent after kPeerStuck") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.pause_coordinator(0);
  ConnectionId from_zero;
  for (const auto& [connection, name] : w.seat(1).connections) {
    if (name == ProcessName{Role::Coordinator, 0}) from_zero = connection;
  }
  for (int i = 0; i < 20; ++i) {  // heartbeats go on, the count does not
    w.step(1, co::MessageReceived{from_zero, wire::CoordinatorHeartbeat{77, false}});
    w.advance(25);
    if (i == 15) CHECK(w.facts<co::TookOver>(1).empty());
  }
  for (int i = 0; i < 8; ++i) {
    w.step(1, co::MessageReceived{from_zero, wire::CoordinatorHeartbeat{77, false}});
    w.advance(25);
  }
  CHECK(w.facts<co::TookOver>(1).size() == 1);
}

TEST_CASE("a draining owner hands over") {
  World w(2);
  w.start_all();
  w.hold_applies = true;
  w.create(0, "k1");
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Silent;
  w.step(0, co::ShutdownRequested{});
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Honest;
  w.apply_held();
  w.advance(150);  // less than its silence would take
  CHECK(w.facts<co::SessionOpened>(0).empty());
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  CHECK(w.seat(0).drained);
}

TEST_CASE("a live owner that makes no progress is helped after kOwnerPatience") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.advance(limits::kOwnerPatience.us / 1000 + 150);
  REQUIRE(w.facts<co::TookOver>(1).size() == 1);
  CHECK(w.facts<co::TookOver>(1)[0].why == "its owner makes no progress");
}

TEST_CASE("where signatures take long, a live owner is left alone for longer, within a bound") {
  World w(2);
  w.start_all();
  for (int i = 0; i < 40; ++i) {
    for (std::uint16_t k = 0; k < 5; ++k) w.signer(k).manners = Manners::Silent;
    w.create(0, "slow" + std::to_string(i));
    w.advance(900);
    for (std::uint16_t k = 0; k < 5; ++k) w.release_withheld(k);
    w.advance(10);
  }
  REQUIRE(w.facts<co::TookOver>(1).empty());
  stuck_withdrawal(w);
  w.advance(limits::kOwnerPatience.us / 1000 + 150);
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance((co::kOwnerPatienceMost - limits::kOwnerPatience).us / 1000);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
}

TEST_CASE("a live owner's line that moves is left to it") {
  World w(2);
  w.start_all();
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Silent;
  const auto key = [](int i) { return "k" + std::to_string(i); };
  constexpr int kLine = 12;
  for (int i = 0; i <= kLine; ++i) {
    w.create(0, key(i));
    w.advance(1);
  }
  // One every half second: the last one waits for longer than any patience.
  const auto sign_from = [&](int first) {
    for (int i = first; i < kLine; ++i) {
      w.advance(500);
      wire::WithdrawalView view = w.view(key(i));
      view.signed_tx = w.sign_elsewhere(*view.planned);
      view.state = WithdrawalState::Signed;
      w.add_view(view);
    }
  };
  const auto helped = [&](int i) {
    return std::ranges::count(w.facts<co::TookOver>(1), w.view(key(i)).id,
                              &co::TookOver::withdrawal_id) > 0;
  };
  SECTION("even by who has nothing to do") {
    sign_from(0);
    CHECK(w.facts<co::TookOver>(1).empty());
  }
  SECTION("who has a line") {
    w.create(1, "own");
    sign_from(1);
    CHECK(helped(0));  // passed over
    CHECK_FALSE(helped(kLine));
    SECTION("helps when that one stands still") {
      w.advance(co::kOwnerPatienceMost.us / 1000);
      CHECK(helped(kLine));
    }
    SECTION("helps at once when its owner ends") {
      w.kill_coordinator(0);
      CHECK(helped(kLine));
    }
  }
}

TEST_CASE("an owner without heartbeats is left alone while its new withdrawals arrive") {
  World w(2);
  w.start_all();
  w.pause_coordinator(0);
  for (int i = 0; i < 8; ++i) {
    w.add_view(w.planned_view("k" + std::to_string(i), "alice", CoordinatorId(0)));
    w.advance(100);
  }
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance(300);
  CHECK(w.facts<co::TookOver>(1).size() == 8);
}

TEST_CASE("help does not count as the owner's progress") {
  World w(2);
  w.start_all();
  w.lost_sends.insert(0);
  constexpr std::size_t kLine = 5;
  for (std::size_t i = 0; i < kLine; ++i) {
    w.create(0, "k" + std::to_string(i));
    w.advance(100);
  }
  w.advance(limits::kForeignWorkGrace.us / 1000 + 150);
  CHECK(w.sent_by(1).size() == kLine);
}

TEST_CASE("two coordinators that sign one template make the same transaction") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  w.advance(limits::kOwnerPatience.us / 1000 + 150);
  be_honest(w);
  w.advance(100);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  std::set<Hash32> txids;
  for (std::size_t i = 0; i < 2; ++i) {
    for (const co::SessionOpened& fact : w.facts<co::SessionOpened>(i)) txids.insert(fact.txid);
  }
  CHECK(txids.size() == 1);
  CHECK_FALSE(w.facts<co::SessionOpened>(1).empty());
  for (const co::SendTransaction& send : w.sent) CHECK(send.bytes == w.view("k1").signed_tx);
  CHECK(w.mempool.size() == 1);
}

TEST_CASE(
    "a signed transaction whose owner died before sending is sent by the other, without signing") {
  World w(2);
  w.start_all();
  auto view = w.planned_view("k1", "alice", CoordinatorId(0));
  view.signed_tx = w.sign_elsewhere(*view.planned);
  view.state = WithdrawalState::Signed;
  w.pause_coordinator(0);
  w.add_view(view);
  w.kill_coordinator(0);
  w.advance(200);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
  CHECK(w.asked() == 0);
}

TEST_CASE(
    "a resumed coordinator reads through the barrier before it continues its own withdrawals") {
  World w;
  w.start_all();
  w.create(0, "k1", "coinless");
  w.pause_coordinator(0);
  w.advance(1000);
  w.plan("k1");
  const std::size_t reads = w.queried.size();
  w.resume_coordinator(0);
  w.advance(200);
  CHECK(w.queried.size() > reads);
  const auto took = w.position(0, [](const co::Effect& e) {
    const auto* fact = std::get_if<co::Fact>(&e);
    return fact && std::holds_alternative<co::TookOver>(*fact);
  });
  const auto opened = w.position(0, [](const co::Effect& e) {
    const auto* fact = std::get_if<co::Fact>(&e);
    return fact && std::holds_alternative<co::SessionOpened>(*fact);
  });
  REQUIRE(took);
  REQUIRE(opened);
  CHECK(*took < *opened);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
}

TEST_CASE("a coordinator that stood still reads a dead owner's withdrawal once") {
  World w(2);
  w.start_all();
  stuck_withdrawal(w);
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Honest;
  w.pause_coordinator(1);
  w.advance(1000);
  w.resume_coordinator(1);
  w.kill_coordinator(0);
  w.advance(600);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
  CHECK(w.view("k1").state == WithdrawalState::Broadcast);
}

TEST_CASE("a resumed coordinator does not hold its own silence against the signers") {
  World w;
  w.start_all();
  w.pause_coordinator(0);
  w.advance(3000);
  w.resume_coordinator(0);
  const auto request = w.create(0, "k1");
  CHECK(w.answer(0, request));
}

TEST_CASE("heartbeats go to every coordinator and carry growing steps") {
  World w(2);
  w.start_all();
  w.advance(500);
  std::vector<std::uint64_t> steps;
  for (const co::Effect& effect : w.seat(0).effects) {
    const auto* send = std::get_if<co::Send>(&effect);
    const auto* beat = send ? std::get_if<wire::CoordinatorHeartbeat>(&send->message) : nullptr;
    if (beat) steps.push_back(beat->steps);
  }
  REQUIRE(steps.size() + 1 >= static_cast<std::size_t>(500'000 / limits::kHeartbeat.us));
  for (std::size_t i = 1; i < steps.size(); ++i) CHECK(steps[i] > steps[i - 1]);
}
