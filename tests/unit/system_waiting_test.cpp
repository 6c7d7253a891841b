// How long a run on a user's system waits, in virtual time; and the orders that a hold admits.
#include <set>

#include <catch2/catch.hpp>

#include "chaos/workload/payments/block_hold.h"
#include "chaos/workload/payments/open_orders.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;

namespace {

// One order, accepted and in a block.
struct Waiting {
  PayoutPlan plan;
  Instant now;
  Instant held_until;
  std::vector<Order> asked{{"a", "", 1}}, accepted = asked;
  std::set<std::string> in_block{"a"};
  bool disowns = false;

  OpenOrders orders() {
    return {
        plan,
        {[this] { return now; },
         [this](Instant since) { return std::max(Duration{}, std::min(now, held_until) - since); },
         [this]() -> const std::vector<Order>& { return asked; },
         [this]() -> const std::vector<Order>& { return accepted; },
         [this](const Order& order) { return in_block.contains(order.id); },
         [this](const Order&) { return disowns; }}};
  }
  // Seconds until the run may end, at most `most`.
  int wait(OpenOrders& open, int most = 5000) {
    int waited = 0;
    for (; waited < most && !open.look().over; ++waited) now = now + seconds(1);
    return waited;
  }
};

}  // namespace

TEST_CASE("a run watches for all of paid_within_s after a recovery, and a hold does not count") {
  Waiting run;
  run.plan.payment.paid_within_s = 600;
  run.held_until = run.now + seconds(10);
  OpenOrders open = run.orders();
  open.recovered();
  CHECK(run.wait(open) == 610);
  CHECK(open.longest_wait() >= seconds(600));
}

TEST_CASE("a run waits for an order that is in a block and still open, then a little longer") {
  Waiting run;
  run.plan.payment.status.emplace();
  OpenOrders open = run.orders();
  CHECK(open.heard({"a", PaymentStatus::Open, 0}));
  CHECK_FALSE(open.heard({"a", PaymentStatus::Open, 0}));
  CHECK(run.wait(open, 100) == 100);
  SECTION("it closes") {
    CHECK(open.heard({"a", PaymentStatus::Paid, 0}));
    CHECK(run.wait(open) == 10);
    CHECK(open.look().gave_up.empty());
  }
  SECTION("it stays open") {
    CHECK(run.wait(open) == 20);
    CHECK(open.look().gave_up == "orders still open 120 s after the load: 1");
  }
}

TEST_CASE("after a sequence, the watch for late work runs while the last orders are sent") {
  Waiting run;
  run.plan.payment.status.emplace();
  OpenOrders open = run.orders();
  const auto close = [&](const std::string& order) {
    run.in_block.insert(order);
    CHECK(open.heard({order, PaymentStatus::Paid, 0}));
  };
  for (const char* order : {"first", "second", "b"}) run.asked.push_back({order, "", 1});
  run.accepted = run.asked;
  close("first");
  open.watch_first(1);
  SECTION("the first two orders after the faults get all of it") {
    close("a");
    close("b");
    CHECK(run.wait(open, 9) == 9);
    close("second");
    CHECK(run.wait(open) == 10);
  }
  if (!run.in_block.contains("second")) close("second");
  SECTION("from when the orders of the faults are closed") {
    run.now = run.now + seconds(30);
    close("a");
    open.watch_first(1);
    CHECK(run.wait(open, 6) == 6);
    close("b");
    CHECK(run.wait(open) == 4);
  }
  SECTION("not from when a later order is closed") {
    close("b");
    CHECK(run.wait(open, 6) == 6);
    close("a");
    CHECK(run.wait(open) == 10);
  }
  SECTION("a later order that outlasts it is watched too") {
    close("a");
    CHECK(run.wait(open, 15) == 15);
    close("b");
    CHECK(run.wait(open) == 10);
  }
}

TEST_CASE("a run waits for an unpaid order that the service accepted or knows, and no other") {
  Waiting run;
  run.asked.push_back({"b", "", 1});
  OpenOrders open = run.orders();
  CHECK(open.look().open.empty());
  CHECK(open.heard({"b", PaymentStatus::Open, 0}));
  CHECK(open.look().open.size() == 1);
  CHECK(open.heard({"b", PaymentStatus::Failed, 0}));
  run.accepted = run.asked;
  CHECK(open.look().open.empty());
}

TEST_CASE("an order that is unpaid after paid_within_s is not waited for like an open one") {
  Waiting run;
  run.asked.push_back({"b", "", 1});
  run.accepted = run.asked;
  run.plan.chain.mine_every_ms = 1000;
  const auto waited = [&] {
    OpenOrders open = run.orders();
    return run.wait(open);
  };
  CHECK(waited() == 120);
  run.plan.payment.paid_within_s = 10;
  CHECK(waited() == 46);
  run.plan.payment.paid_within_s = 600;
  CHECK(waited() == 610);
}

TEST_CASE("while stalls excuse an overdue order, the run sends later ones") {
  Waiting run;
  run.asked.push_back({"b", "", 1});
  run.accepted = run.asked;
  run.plan.chain.mine_every_ms = 1000;
  run.plan.payment.paid_within_s = 60;
  Duration stalled = seconds(100);  // while the system started
  OpenOrders open = run.orders();
  open.watch_stalls([&] { return stalled; });
  open.accepted(run.asked.back());
  const auto [stalled_s, pays, disowns, orders, waited_s] =
      GENERATE(table<int, bool, bool, int, int>({{0, true, false, 0, 71},
                                                 {100, true, false, 6, 128},
                                                 {100, true, true, 1, 63},
                                                 {100, false, false, 6, 128}}));
  stalled = stalled + seconds(stalled_s);
  run.disowns = disowns;
  int waited = 0;
  for (OpenOrders::Look look; !(look = open.look()).over; ++waited) {
    if (look.wants_order) {
      run.asked.push_back({std::to_string(waited), "", 1});
      run.accepted = run.asked;
      open.accepted(run.asked.back());
      if (pays) run.in_block.insert(run.asked.back().id);
    }
    run.now = run.now + seconds(1);
  }
  CHECK(std::ssize(run.asked) - 2 == orders);
  CHECK(waited == waited_s);
}

TEST_CASE("a run is hopeless when no order is accepted, or none is paid") {
  Waiting run;
  run.accepted.clear();
  run.in_block.clear();
  OpenOrders open = run.orders();
  CHECK_FALSE(open.hopeless(true));
  run.now = run.now + seconds(10);
  CHECK(open.hopeless(true));
  CHECK_FALSE(open.hopeless(false));  // it may be starting
  run.accepted = run.asked;
  CHECK_FALSE(open.hopeless(true));
  run.now = run.now + seconds(121);
  CHECK(open.hopeless(false).value_or("").starts_with("no payment reached this chain"));
  run.in_block = {"a"};
  CHECK_FALSE(open.hopeless(false));
}

TEST_CASE("a hold lasts until every part is back, and orders wait for the block after it") {
  runtime::EventLoop loop;
  bool mining = true, down = true;
  std::int64_t height = 100;
  BlockHold hold(loop, milliseconds(1), seconds(3600),
                 {[&] { mining = false; }, [&] { mining = true; }, [&] { return height; },
                  [&] { return down; }});
  CHECK(hold.admit_order());
  hold.begin();
  CHECK(hold.admit_order());
  CHECK_FALSE(loop.run_until([&] { return mining; }, milliseconds(200)));
  hold.begin();  // a second fault
  down = false;
  REQUIRE(loop.run_until([&] { return mining; }, seconds(60)));
  CHECK(hold.held_since({}) >= milliseconds(200));
  ++height;
  CHECK(hold.admit_order());
  CHECK(hold.finish().size() == 1);
}

TEST_CASE("a hold ends without a part that never comes back") {
  runtime::EventLoop loop;
  bool mining = true;
  BlockHold hold(loop, milliseconds(1), milliseconds(1),
                 {[&] { mining = false; }, [&] { mining = true; }, [] { return std::int64_t{0}; },
                  [] { return true; }});
  hold.begin();
  CHECK(loop.run_until([&] { return mining; }, seconds(60)));
}
