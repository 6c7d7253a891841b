// What a coordinator accepts when it has more requests than it can sign.
//
// Invariant tested: a refusal proposes nothing, and a known key is never refused.
#include <catch2/catch.hpp>

#include "coordinator/core/limits.h"
#include "tests/unit/coordinator_world.h"

using namespace roulette;
using namespace roulette::test;
namespace co = roulette::coordinator;

namespace {

constexpr std::int64_t kAdmissionWaitMs = limits::kMaxAdmissionWait.us / 1000;

std::vector<co::RequestId> create_many(World& w, const std::string& prefix, std::size_t count,
                                       const std::string& account = "alice", Duration wait = {}) {
  std::vector<co::RequestId> requests;
  for (std::size_t i = 0; i < count; ++i)
    requests.push_back(w.create(0, prefix + std::to_string(i), account, 50'000, wait));
  return requests;
}

void fill_signers(World& w) {
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Silent;
  create_many(w, "busy", limits::kLeastAdmitted);
}

}  // namespace

TEST_CASE("a new key waits for room, and is refused once the queue is old") {
  World w;
  w.start_all();
  fill_signers(w);
  const auto request = w.create(0, "new");
  w.advance(kAdmissionWaitMs - 1);
  REQUIRE_FALSE(w.seat(0).replies.contains(request));
  SECTION("room comes in time") {
    for (std::uint16_t i = 0; i < 5; ++i) w.release_withheld(i);
    CHECK(w.answer(0, request));
  }
  SECTION("no room comes") {
    w.advance(1);
    const co::Problem problem = w.problem(0, request).value();
    CHECK(problem.status == 503);
    CHECK(problem.type == "overloaded");
    CHECK(problem.retry_after_s == 1);
    CHECK(w.commands<wire::Withdraw>().size() == limits::kLeastAdmitted);
  }
  SECTION("the quorum is lost") {
    for (std::uint16_t i = 0; i < 3; ++i) w.kill_signer(i);
    w.advance(1);
    CHECK(w.problem(0, request).value().type == "overloaded");
    w.advance(limits::kSignerSilent.us / 1000);
    CHECK(w.problem(0, w.create(0, "new")).value().type == "quorum-lost");
  }
  SECTION("the coordinator stops") {
    w.step(0, co::ShutdownRequested{});
    CHECK(w.problem(0, request).value().type == "draining");
  }
}

TEST_CASE("a full queue is refused at once, and the next queue is shorter") {
  World w;
  w.start_all();
  fill_signers(w);
  for (const co::RequestId request : create_many(w, "new", limits::kMaxAdmissionQueue))
    CHECK(w.problem(0, request).value().type == "overloaded");
  CHECK(w.problem(0, create_many(w, "next", limits::kOverloadedQueue).front()));
}

TEST_CASE("under overload a recent key is answered at once, and an older key with the queue") {
  World w;
  wire::WithdrawalView old = w.planned_view("old", "alice", CoordinatorId(0));
  old.state = wire::WithdrawalState::Settled;
  w.add_view(old);
  w.start_all();
  fill_signers(w);
  CHECK(w.answer(0, w.create(0, "busy0")));
  CHECK(w.problem(0, w.create(0, "busy0", "bob")).value().type == "idempotency-key-reused");
  const auto request = w.ask(0, co::CreateWithdrawal{{"old", "alice", old.script, old.amount_sat}});
  CHECK_FALSE(w.answer(0, request));
  w.advance(kAdmissionWaitMs);
  CHECK(w.answer(0, request).value().view.state == wire::WithdrawalState::Settled);
}

TEST_CASE("as much is admitted as was signed lately") {
  World w;
  w.start_all();
  create_many(w, "quick", 100);
  const std::size_t room = GENERATE(std::size_t{100}, limits::kLeastAdmitted);
  if (room == limits::kLeastAdmitted) w.advance(limits::kQueueTarget.us / 1000 + 1);
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = Manners::Silent;
  create_many(w, "slow", 120);
  CHECK(w.seat(0).machine->gauges().signing == room);
}

TEST_CASE("a backlog that waits for the node or long for coins is no overload, up to a bound") {
  World w;
  w.start_all();
  w.node_up = false;
  w.advance(300);
  for (const co::RequestId request : create_many(w, "unsent", 100)) CHECK(w.answer(0, request));
  w.advance(1000);
  const std::size_t sends = w.sent_by(0).size();
  w.create(0, "first", "coinless");
  w.advance(limits::kBacklogOfOutage.us / 1000);
  CHECK(w.sent_by(0).size() == sends);  // they wait for the node's next answer
  create_many(w, "coinless", limits::kMaxUnsentWithdrawals - 101, "coinless");
  CHECK(w.seat(0).machine->gauges().unfinished == limits::kMaxUnsentWithdrawals);
  const auto request = w.create(0, "one too many", "coinless");
  w.advance(kAdmissionWaitMs);
  CHECK(w.problem(0, request).value().type == "overloaded");
}

TEST_CASE("an old backlog that waits for coins does not hide that the signers are busy") {
  World w;
  w.start_all();
  w.create(0, "first", "coinless");
  w.advance(limits::kBacklogOfOutage.us / 1000);
  fill_signers(w);
  const auto request = w.create(0, "new");
  w.advance(kAdmissionWaitMs);
  CHECK(w.problem(0, request).value().type == "overloaded");
}

TEST_CASE("a young backlog before the node counts as work, and an old one does not") {
  World w;
  w.start_all();
  w.lost_sends.insert(0);
  create_many(w, "early", limits::kBacklogAdmitted + limits::kLeastAdmitted);
  w.advance(limits::kQueueTarget.us / 1000 + 1);
  CHECK_FALSE(w.answer(0, w.create(0, "k")));
  w.advance(limits::kBacklogOfOutage.us / 1000);
  CHECK(w.answer(0, w.create(0, "k")));
}

TEST_CASE("where many clients wait for a broadcast, the oldest gets its answer early") {
  World w;
  w.start_all();
  w.node_up = false;
  w.create(0, "first", "coinless");
  w.advance(limits::kBacklogOfOutage.us / 1000);
  const auto waiting = create_many(w, "k", limits::kCrowdedRequests + 1, "coinless", seconds(30));
  CHECK(w.answer(0, waiting[0]).value().status == 202);
  CHECK_FALSE(w.answer(0, waiting[1]));
  CHECK(w.seat(0).machine->gauges().open_requests == limits::kCrowdedRequests);
}
