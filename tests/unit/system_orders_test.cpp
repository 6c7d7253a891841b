// Each order of a payout service ends in one state: late, lost, refused or failed, and whose fault
// that is.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/judge/stall_doubt.h"
#include "chaos/workload/payments/broadcast_log.h"
#include "chaos/workload/payments/judge/payment_clock.h"
#include "chaos/workload/payments/sightings.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/payout_story.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::workload::payments::story {
namespace {

using judge::ClaimState;
using judge::test::has_finding;
using judge::test::has_reason;
using Wrongs = std::vector<std::string>;

Wrongs wrongs_in(const Judgement& judged) {
  Wrongs out;
  for (const judge::Finding& finding : judged.findings) out.push_back(finding.code);
  return out;
}

OrderState last_state(Story& story) {
  return story.judged().states.back();
}

judge::Claim service_claim(Story& story, const std::string& id) {
  judge::Claim found = payment_claim(story.recorded(), story.terms, id);
  REQUIRE(found.id == id);
  return found;
}

ClaimState success_of(Story& story) {
  return service_claim(story, "orders-succeed").state();
}

// It paid nine orders, and was down from 10 s to 12 s.
Story crashed_service() {
  Story story;
  story.pay_each(1, 9);
  story.crash(10'000, 12'000);
  return story;
}

}  // namespace

TEST_CASE("an order may fail after an injected error, but not be paid then, or be lost") {
  Story story;
  story.terms.success_percent = 100;
  story.pay_each(1, 9);
  const Order order = story.ask(10'000);
  story.crash(10'100, 10'101);  // a fault of a message is over at once
  story.pay_each(13, 20);
  SECTION("it is reported as failed") {
    story.tell(order, PaymentStatus::Failed, 12'000);
    CHECK(story.judged().ruling == Ruling::Pass);
    CHECK(success_of(story) == ClaimState::Shown);
  }
  SECTION("a later one fails too") {
    story.tell(order, PaymentStatus::Failed, 12'000);
    story.tell(story.ask(21'000), PaymentStatus::Failed, 22'000);
    CHECK(success_of(story) != ClaimState::Shown);
  }
  SECTION("it is reported as failed, and paid") {
    story.tell(order, PaymentStatus::Failed, 10'200);
    story.pay(order, 11'000);
    CHECK(wrongs_in(story.judged()) == Wrongs{"paid-but-told-failed"});
  }
  SECTION("it is paid twice") {
    story.pay(order, 11'000);
    story.pay(order, 11'500);
    CHECK(wrongs_in(story.judged()) == Wrongs{"paid-twice"});
  }
  SECTION("it stays open") {
    CHECK(wrongs_in(story.judged()) == Wrongs{"lost"});
  }
}

TEST_CASE("a broadcast counts as forwarded, unless its tap lost or replaced it") {
  Story story;
  const bitcoin::Transaction tx = story.blocks.pay({story.ask(1'000)});
  record::TapMessage message;
  message.transactions = {to_hex(bitcoin::serialize(tx)), "not a transaction"};
  BroadcastLog log;
  const auto after = [&](const char* fate) {
    message.fate = fate;
    log.note(message);
    return log.requests_with(bitcoin::txid_to_hex(bitcoin::txid(tx)));
  };
  for (const char* fate : {"lost", "replaced"}) {
    CHECK(after("held") == 1);
    CHECK(after(fate) == 0);
  }
  CHECK(after("passed") == 1);
  CHECK(after("held") == 2);
}

TEST_CASE("a payment after its deadline is late and not lost") {
  Story story;
  story.pay(story.ask(1'000), 26'000);
  const Judgement judged = story.judged();
  REQUIRE(wrongs_in(judged) == Wrongs{"paid-late"});
  CHECK(has_finding({judged.findings[0]}, {"paid-late", {{"waited_ms", 24'890}}}));
  CHECK(judged.paid == 1);
}

TEST_CASE("a payment is late only if the node was seen not to have it at its deadline") {
  const auto state_at = [](std::int64_t seen_ms) {
    Story story;
    story.pay(story.ask(1'000), seen_ms);
    return last_state(story);
  };
  CHECK(state_at(4'010) == OrderState::Paid);
  CHECK(state_at(4'011) == OrderState::MaybeLate);
  CHECK(state_at(4'111) == OrderState::Late);
}

TEST_CASE("the deadline of a payment leaves out holds, and starts anew after an outage") {
  Story story;
  story.pay(story.ask(1'000), 20'000);
  SECTION("a hold") {
    story.hold_blocks(2'000, 18'500);
    CHECK(last_state(story) == OrderState::Paid);
    story.payments.chain.holds[0].until_us = 10'000 * kMs;
    CHECK(last_state(story) == OrderState::Late);
  }
  SECTION("an outage") {
    story.crash(3'000, 17'500);
    CHECK(last_state(story) == OrderState::Paid);
    story.payments.absences[0].back_us = 10'000 * kMs;
    CHECK(last_state(story) == OrderState::Late);
  }
  SECTION("an outage after the deadline") {
    story.crash(8'000, 19'000);
    CHECK(last_state(story) == OrderState::Late);
  }
}

TEST_CASE("the deadline runs from the first report that an order is paid") {
  Story story;
  story.pay_each(1, 1);
  const Order order = story.ask(2'000, AttemptOutcome::Unanswered);
  story.tell(order, PaymentStatus::Paid, 10'000);
  story.tell(order, PaymentStatus::Paid, 99'000);
  SECTION("in time") {
    story.pay(order, 12'000);
    CHECK(last_state(story) == OrderState::Paid);
  }
  SECTION("late") {
    story.pay(order, 30'000);
    CHECK(last_state(story) == OrderState::Late);
  }
  SECTION("lost") {
    CHECK(wrongs_in(story.judged()) == Wrongs{"lost"});
  }
}

TEST_CASE("a payment that a fault took from the node is timed from that fault") {
  Story story;
  const Order order = story.ask(1'000);
  story.pay(order, 12'000);
  story.crash(10'000, 10'000);
  CHECK(last_state(story) == OrderState::Late);
  story.payments.faults[0].taken_back = {order.id};
  CHECK(last_state(story) == OrderState::Paid);
}

TEST_CASE("a payment that was cancelled is timed again from then") {
  Story story;
  const Order order = story.ask(1'000);
  story.pay(order, 1'200);
  const auto state_at = [&](std::int64_t back_ms) {
    story.payments.node->lapses[order.id] = {
        Lapse{10'000 * kMs, {(back_ms - 100) * kMs, back_ms * kMs}}};
    return last_state(story);
  };
  CHECK(state_at(13'000) == OrderState::Paid);
  CHECK(state_at(13'001) == OrderState::MaybeLate);
  CHECK(state_at(25'000) == OrderState::Late);
  story.hold_blocks(9'000, 23'000);
  CHECK(state_at(25'000) == OrderState::Paid);
}

TEST_CASE("a stall does not excuse an order while later ones are paid for a second deadline") {
  Story story;
  story.pay_each(1, 1);
  const Order order = story.ask(2'000);
  story.stall(2'000, 100'000);
  const auto expect = [&story](const Wrongs& expected) {
    const Judgement judged = story.judged();
    CHECK(wrongs_in(judged) == expected);
    if (expected.empty()) CHECK(judge::is_stall_doubt(judged.doubts.at(0)));
  };
  SECTION("lost") {
    story.pay_each(6, 10);
    expect({"lost"});
  }
  SECTION("late") {
    story.pay_each(6, 10);
    story.pay(order, 12'000);
    expect({"paid-late"});
  }
  SECTION("a late lease, with few payments after the deadline") {
    story.pay_each(2, 9);
    story.pay(order, 9'500);
    CHECK(story.judged().findings.empty());
    CHECK(std::ranges::count(story.judged().states, OrderState::MaybeLate) == 1);
    CHECK(service_claim(story, "paid-in-time").state() == ClaimState::Open);
  }
  SECTION("a burst") {
    for (int i = 0; i < 20; ++i) story.pay(story.ask(6'000 + 50 * i), 6'040 + 50 * i);
    expect({});
  }
  SECTION("a backlog") {
    for (int second = 6; second < 20; ++second) story.pay(story.ask(second * 1000), 21'000);
    expect({});
  }
  SECTION("the service accepts orders, and pays none") {
    for (int second = 6; second <= 10; ++second) story.ask(second * 1000);
    SECTION("promptly") {
      CHECK(story.judged().states.at(1) == OrderState::Wrong);
    }
    SECTION("one of them slowly") {
      story.payments.attempts.at(4).ended_us += 900 * kMs;
      expect({});
    }
    SECTION("while the run holds blocks") {
      story.hold_blocks(7'500, 8'500);
      expect({});
    }
  }
  SECTION("disowned") {
    story.payments.node->forgotten = {order.id};
    const Order later = story.ask(3'000);
    story.pay(later, 3'200);
    const bool knows_later = GENERATE(false, true);
    if (knows_later) story.tell(later, PaymentStatus::Paid, 4'000);
    expect(knows_later ? Wrongs{"lost"} : Wrongs{});
  }
}

TEST_CASE("a stall puts a missed deadline in doubt, and never a second payment") {
  Story story;
  story.pay_each(1, 1);
  const Order order = story.ask(2'000);
  SECTION("late") {
    story.pay(order, 9'000);
    story.stall(3'000, 8'000);  // without it the payment would be in time
    CHECK(last_state(story) == OrderState::MaybeLate);
    story.stall(3'000, 3'100);
    CHECK(last_state(story) == OrderState::Late);
  }
  SECTION("unpaid") {
    story.stall(3'000, 50'000);
    CHECK(story.judged().findings.empty());
    CHECK(has_finding(story.judged().doubts, {"unpaid-while-stalled", {{"order", order.id}}}));
    story.stall(3'000, 3'100);
    CHECK(wrongs_in(story.judged()) == Wrongs{"lost"});
  }
  SECTION("a part that returns late") {
    story.pay(order, 2'200);
    story.payments.absences = {{"payout", 10'000 * kMs, 16'000 * kMs, 5'000 * kMs, {}}};
    CHECK(wrongs_in(story.judged()) == Wrongs{"not-back-in-time"});
    story.stall(11'000, 12'000);
    CHECK(story.judged().findings.empty());
    CHECK(has_finding(story.judged().doubts, "missed-while-stalled"));
  }
  SECTION("paid twice") {
    story.pay(order, 9'000);
    story.pay(order, 9'500);
    story.stall(0, 100'000);
    CHECK(wrongs_in(story.judged()) == Wrongs{"paid-twice"});
  }
}

TEST_CASE("a service that never paid, and met no fault, does not work yet") {
  Story story;
  story.ask(1'000);
  story.ask(2'000);
  CHECK(story.judged().ruling == Ruling::Inconclusive);
  CHECK(
      judge::test::is_finding(story.judged().doubts.at(0), {"does-not-work-yet", {{"count", 2}}}));
}

TEST_CASE("an order that a working service loses without a fault says so") {
  Story story;
  story.pay_each(1, 1);
  story.ask(2'000);
  CHECK(has_finding({story.judged().findings.at(0)}, "lost-without-fault"));
  story.crash(3'000, 4'000);
  CHECK_FALSE(has_finding({story.judged().findings.at(0)}, "lost-without-fault"));
}

TEST_CASE("an order that was reported as paid may fail only if its payment was taken back") {
  Story story = crashed_service();
  const Order order = story.ask(13'000);
  story.tell(order, PaymentStatus::Failed, 15'000);
  CHECK(last_state(story) == OrderState::Failed);
  story.payments.statuses.insert(story.payments.statuses.begin(),
                                 {order.id, PaymentStatus::Paid, 14'000 * kMs});
  CHECK(wrongs_in(story.judged()) == Wrongs{"paid-then-told-failed"});
  SECTION("a reorganisation") {
    story.payments.faults[0].taken_back = {order.id};
    CHECK(story.judged().findings.empty());
  }
}

TEST_CASE("refusals during a fault are honest, and those after it need an explanation") {
  Story story = crashed_service();
  story.refuse_each(10, 13);
  story.pay_each(14, 20);
  CHECK(success_of(story) == ClaimState::Shown);
  const auto check_doubted = [&] {
    CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                      {"fewer-orders-paid", {{"unpaid", 1}, {"orders", 8}, {"unpaid_before", 0}}}));
  };
  SECTION("refused") {
    story.refuse_each(21, 21);
    check_doubted();
  }
  SECTION("failed") {
    story.tell(story.ask(21'000), PaymentStatus::Failed, 22'000);
    check_doubted();
  }
  SECTION("refused, and reported as failed after a later fault") {
    story.tell(story.ask(21'000, AttemptOutcome::Refused), PaymentStatus::Failed, 90'000);
    story.crash(50'000, 51'000);
    check_doubted();
  }
  SECTION("never delivered") {
    story.ask(21'000, AttemptOutcome::NotSent);
    check_doubted();
  }
}

TEST_CASE("the grace after a recovery ends after five seconds") {
  Story story = crashed_service();
  story.refuse_each(12, 18);
  story.pay_each(19, 30);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                    {"fewer-orders-paid", {{"unpaid", 1}}}));
}

TEST_CASE("a hold excuses refusals only if enough orders came after it") {
  Story story = crashed_service();
  story.hold_blocks(10'000, 22'000);
  story.pay_each(13, 14);
  story.refuse_each(15, 21);
  story.pay_each(24, 27);
  CHECK(success_of(story) == ClaimState::Open);
  story.pay_each(28, 28);
  CHECK(success_of(story) == ClaimState::Shown);
}

TEST_CASE("good recoveries do not outweigh one after which orders are refused") {
  Story story;
  story.pay_each(1, 4);
  story.refuse_each(5, 5);
  story.pay_each(6, 19);
  story.crash(20'000, 21'000);
  story.pay_each(23, 24);
  story.refuse_each(25, 25);
  story.crash(40'000, 41'000);
  story.pay_each(43, 140);
  story.payments.end_us = 150'000 * kMs;
  const std::optional<std::uint32_t> percent = GENERATE(std::optional<std::uint32_t>(), 90U);
  story.terms.success_percent = percent;
  CHECK(success_of(story) == ClaimState::Shown);
  story.refuse_each(26, 30);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                    {percent ? "recovery-below-objective" : "fewer-orders-paid",
                     {{"unpaid", 6}, {"orders", 8}}}));
}

TEST_CASE("earlier orders do not outweigh a few refusals after the last recovery") {
  Story story;
  story.refuse_each(2, 2);
  story.pay_each(1, 1);
  story.pay_each(3, 19);
  story.crash(20'000, 21'000);
  story.pay_each(23, 69);
  story.crash(70'000, 71'000);
  story.pay_each(73, 74);
  story.terms.success_percent = GENERATE(std::optional<std::uint32_t>(), 90U);
  CHECK(success_of(story) == ClaimState::Shown);
  story.refuse_each(75, 76);
  CHECK(success_of(story) == ClaimState::Open);
}

TEST_CASE("earlier orders do not show the last recovery, and a hold to the end excuses nothing") {
  Story story = crashed_service();
  story.pay_each(14, 30);
  story.crash(31'000, 32'000);
  story.hold_blocks(31'000, 40'000);
  CHECK(
      has_finding(service_claim(story, "orders-succeed").waivers, {"few-requests-after-recovery"}));
  story.refuse_each(32, 32);
  CHECK(success_of(story) == ClaimState::Open);
  story.pay_each(34, 34);
  CHECK(success_of(story) == ClaimState::Shown);
  story.refuse_each(35, 39);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                    {"fewer-orders-paid", {{"unpaid", 5}, {"orders", 6}}}));
}

TEST_CASE("orders that were paid during a hold do not outweigh the refusals after it") {
  Story story = crashed_service();
  story.terms.success_percent = 90;
  story.pay_each(14, 40);
  story.crash(41'000, 42'000);
  story.hold_blocks(41'000, 70'000);
  story.pay_each(44, 69);
  story.refuse_each(72, 73);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                    {"recovery-below-objective", {{"unpaid", 2}, {"orders", 2}}}));
}

TEST_CASE("a service that refuses by design is compared with itself") {
  const auto success_with = [](std::int64_t paid_after, std::uint64_t earlier_orders = 0) {
    Story story;
    story.payments.node->earlier_compared = earlier_orders;
    story.pay_each(1, 1);
    story.refuse_each(2, 6);
    story.pay_each(7, 20);
    story.crash(21'000, 22'000);
    story.pay_each(24, 23 + paid_after);
    story.refuse_each(24 + paid_after, 43);
    return success_of(story);
  };
  CHECK(success_with(13) == ClaimState::Shown);
  CHECK(success_with(8) == ClaimState::Open);
  CHECK(success_with(13, 1) == ClaimState::Open);  // an earlier run may have broken it
  CHECK(success_with(20, 1) == ClaimState::Shown);
}

TEST_CASE("success_percent decides about refusals, unless the machine stalled") {
  Story story = crashed_service();
  story.pay_each(14, 21);
  story.refuse_each(22, 23);
  story.terms.success_percent = 80;
  CHECK(success_of(story) == ClaimState::Shown);
  story.terms.success_percent = 81;  // which may be chance
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts, "success-below-objective"));
  CHECK(success_of(story) == ClaimState::Open);
  story.terms.success_percent = 96;
  CHECK(has_finding(service_claim(story, "orders-succeed").violations, "success-below-objective"));
  story.stall(14'000, 60'000);
  CHECK(success_of(story) == ClaimState::Open);
}

TEST_CASE("a fault excuses a failure only if it came before the order's deadline") {
  Story story = crashed_service();
  story.pay_each(14, 20);
  const Order order = story.ask(21'000);
  story.tell(order, PaymentStatus::Failed, 40'000);
  story.pay_each(41, 41);
  SECTION("before") {
    story.crash(24'000, 39'000);
    CHECK(success_of(story) == ClaimState::Shown);
  }
  SECTION("after") {
    story.crash(25'000, 39'000);
    CHECK(success_of(story) == ClaimState::Open);
    story.payments.faults.back().taken_back = {order.id};
    CHECK(success_of(story) == ClaimState::Shown);
  }
}

TEST_CASE("refusals before the first payment excuse none after a fault") {
  Story story;
  story.refuse_each(1, 5);
  story.pay_each(6, 9);
  story.crash(10'000, 12'000);
  story.pay_each(14, 20);
  CHECK(success_of(story) == ClaimState::Shown);
  story.refuse_each(21, 25);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts,
                    {"fewer-orders-paid", {{"unpaid_before", 0}, {"orders_before", 4}}}));
}

TEST_CASE("success_percent also holds before the first fault, after a warm-up") {
  const auto success_with = [](std::int64_t first_refused_s, std::int64_t last_refused_s) {
    Story story;
    story.terms.success_percent = 100;
    story.pay_each(1, first_refused_s - 1);
    story.refuse_each(first_refused_s, last_refused_s);
    story.pay_each(last_refused_s + 1, 9);
    story.crash(10'000, 12'000);
    story.pay_each(14, 20);
    return success_of(story);
  };
  CHECK(success_with(1, 5) == ClaimState::Shown);
  CHECK(success_with(1, 6) == ClaimState::Violated);
  CHECK(success_with(2, 2) == ClaimState::Violated);
}

TEST_CASE("a later run of a series leaves no order unpaid, even without a fault") {
  Story story;
  const auto claim = [&] { return payment_claim(story.recorded(), story.terms, "orders-succeed"); };
  story.payments.node->earlier_compared = 1;
  story.refuse_each(1, 2);
  story.pay_each(3, 9);
  CHECK(claim().id.empty());
  story.refuse_each(10, 10);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts, "orders-unpaid-in-later-run"));
  story.payments.node->earlier_compared = 0;
  CHECK(claim().id.empty());
}

TEST_CASE("without an order outside faults, the share that is paid is not shown") {
  Story story = crashed_service();
  story.pay(story.ask(12'500), 12'700);
  CHECK(success_of(story) == ClaimState::Waived);
  story.terms.success_percent = 100;
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts, "no-order-outside-faults"));
  story.pay_each(14, 14);
  CHECK(success_of(story) == ClaimState::Shown);
}

TEST_CASE("a run that ends with refusals is open, even if they are within the grace") {
  Story story = crashed_service();
  story.pay(story.ask(12'200), 12'300);
  story.ask(12'500, AttemptOutcome::Refused);
  CHECK(has_finding(service_claim(story, "orders-succeed").doubts, "no-order-outside-faults"));
  story.pay(story.ask(12'700), 12'800);
  CHECK(success_of(story) == ClaimState::Waived);
}

TEST_CASE("a service has returned when it pays an order from after its last recovery") {
  Story story = crashed_service();
  story.pay(story.ask(11'000), 12'500);
  CHECK(has_finding(service_claim(story, "service-returns").doubts, "nothing-paid-after-recovery"));
  story.pay_each(13, 13);
  CHECK(service_claim(story, "service-returns").state() == ClaimState::Shown);
}

TEST_CASE("a part that never came back is the cause that nothing was paid after it") {
  Story story = crashed_service();
  story.pay(story.ask(11'000), 12'500);
  const auto causes = [&] { return service_claim(story, "service-returns").doubts.at(0).causes; };
  CHECK(causes().empty());
  story.payments.absences.back().back_us.reset();
  CHECK(has_finding(causes(), "part-not-back"));
}

TEST_CASE("a paid order that the service no longer knows is noted, and the run passes") {
  const roulette::test::SystemRun run;
  const auto notes = [&] {
    const judge::Verdict verdict = run.judged();
    CHECK(verdict.verdict == judge::VerdictKind::Pass);
    const judge::Claim* claim = judge::find_claim(verdict.claims, "answers-match-payments");
    REQUIRE(claim != nullptr);
    return claim->notes;
  };
  CHECK(notes().empty());
  const std::string file = "state/payments.ndjson", text = run.read(file);
  const std::size_t last_line = text.rfind('\n', text.size() - 2) + 1;
  json end = json::parse(text.substr(last_line));
  end["records"] = end.at("records").get<int>() + 1;
  const json forgotten{
      {"record", "forgotten"}, {"t_us", end.at("t_us")}, {"key", run.orders[0].id}};
  run.write(file, text.substr(0, last_line) + forgotten.dump() + "\n" + end.dump() + "\n");
  CHECK(has_finding(notes(), {"paid-orders-forgotten", {{"order", run.orders[0].id}}}));
}

TEST_CASE("a replica that serves no more is noticed, although its clients fail over") {
  Story story = crashed_service();
  story.pay(story.ask(500, AttemptOutcome::Accepted, "second"), 700);
  story.pay_each(13, 20);
  for (const std::int64_t second : {14, 16, 20}) {
    story.payments.attempts.push_back({story.payments.orders.back().id, AttemptOutcome::Unanswered,
                                       second * 1000 * kMs, (second * 1000 + 5) * kMs, "",
                                       "second"});
  }
  CHECK(has_finding(service_claim(story, "service-returns").doubts,
                    {"endpoint-not-serving", {{"endpoint", "second"}}}));
  story.pay(story.ask(21'000, AttemptOutcome::Accepted, "second"), 21'200);
  CHECK(service_claim(story, "service-returns").state() == ClaimState::Shown);
}

TEST_CASE("a verdict goes by the recorded arrival of each payment") {
  const roulette::test::SystemRun run;
  const auto arrive = [&](const json& changed) {
    run.edit("state/payments.ndjson", {{"key", run.orders[2].id}}, changed);
    return run.judged();
  };
  const judge::Verdict late = arrive({{"absent_us", 40'000'000}, {"seen_us", 40'100'000}});
  CHECK(late.verdict == judge::VerdictKind::Fail);
  CHECK(has_reason(late, {"paid-late", {{"order", run.orders[2].id}}}));
  CHECK(late.stories.size() == 1);
  const judge::Verdict unsure = arrive({{"absent_us", 12'000'000}});
  CHECK(unsure.verdict == judge::VerdictKind::Inconclusive);
  CHECK(has_reason(unsure, "perhaps-paid-late"));
  CHECK(has_reason(arrive({{"key", "of-nobody"}}), "order-not-recorded"));
}

TEST_CASE("a payment lapses if the node is seen without it before it has the next") {
  roulette::test::TestChain blocks;
  Sightings sightings;
  const Order order{"", roulette::test::test_address(1), kOrderSat};
  const auto list = [&](const std::set<std::string>& mempool, std::int64_t at_us) {
    sightings.listed(mempool, at_us - 1, at_us);
    for (const std::string& txid : mempool) sightings.fetched(txid, blocks.pay({order}), at_us);
  };
  const auto lapses = [&](const std::string& mined) {
    return sightings.lapses_of(*bitcoin::script_from_address(order.address),
                               [&](const std::string& txid) { return txid == mined; });
  };
  list({"first"}, 100);
  list({"bumped"}, 200);
  CHECK(lapses("bumped").empty());
  list({}, 300);
  list({}, 800);
  SECTION("cancelled") {
    list({"again"}, 900);
    const std::vector<Lapse> found = lapses("again");
    REQUIRE(found.size() == 1);
    CHECK(found[0].gone_us == 300);
    CHECK(found[0].back.absent_us == 799);
    CHECK(found[0].back.seen_us == 900);
    CHECK(lapses("bumped").empty());  // it had left the mempool for a block
  }
  SECTION("given back, and then bumped") {
    list({"bumped"}, 850);
    list({"again"}, 900);
    CHECK(lapses("again").empty());
  }
}

TEST_CASE("a payment arrived when the node first had enough of it, whatever follows") {
  roulette::test::TestChain blocks;
  Sightings sightings;
  const Order half{"", roulette::test::test_address(1), kOrderSat / 2};
  const Bytes script = *bitcoin::script_from_address(half.address);
  const auto arrive = [&](const std::string& txid, std::int64_t at_us) {
    sightings.listed({txid}, at_us - 1, at_us);
    sightings.fetched(txid, blocks.pay({half}), at_us + 5);
  };
  arrive("a", 100);
  CHECK_FALSE(sightings.payment_of(script, kOrderSat));
  arrive("b", 200);
  arrive("c", 900);
  CHECK(sightings.payment_of(script, kOrderSat).value().absent_us == 99);
  CHECK(sightings.payment_of(script, kOrderSat).value().seen_us == 200);
  sightings.forget("a");
  CHECK(sightings.payment_of(script, kOrderSat).value().seen_us == 900);
  CHECK(sightings.first_seen_us("a") == 100);
}

TEST_CASE("a transaction that fails in its block does not date the payment that follows it") {
  using Sums = std::map<Bytes, Amount>;
  const Bytes script{1};
  Sightings sightings;
  sightings.fetched("reverted", Sums{{script, kOrderSat}}, 100);
  CHECK(sightings.payment_of(script, kOrderSat).value().seen_us == 100);
  sightings.fetched("reverted", Sums{{script, 0}}, 200);
  sightings.fetched("late", Sums{{script, kOrderSat}}, 900);
  CHECK(sightings.payment_of(script, kOrderSat).value().seen_us == 900);
}

TEST_CASE("an outage lasts until the service pays again, whenever its part is back") {
  using Holds = PaymentOutages::Holds;
  Story story = crashed_service();
  const auto outage_ms = [&story](Holds holds = Holds::Excuse) {
    return PaymentOutages(story.recorded()).longest_us({10'000 * kMs, 12'000 * kMs}, holds) / kMs;
  };
  SECTION("a replica pays meanwhile") {
    story.pay_each(10, 15);
    story.hold_blocks(10'000, 14'000);
    CHECK(outage_ms() == 200);
    CHECK(outage_ms(Holds::DoNotExcuse) == 200);
  }
  SECTION("orders are accepted, and paid long after the return") {
    story.hold_blocks(10'000, 14'000);
    story.pay(story.ask(10'000), 25'000);
    CHECK(outage_ms() == 15'000);
  }
  SECTION("the service waits for the block that the run holds") {
    story.hold_blocks(10'000, 24'000);
    story.pay(story.ask(10'000), 25'000);
    CHECK(outage_ms() == 2'000);
    CHECK(outage_ms(Holds::DoNotExcuse) == 15'000);
  }
  SECTION("a later wait is of this fault, until the next one") {
    story.pay_each(12, 15);
    story.pay(story.ask(16'000), 25'000);
    CHECK(outage_ms() == 9'000);
    story.crash(16'100, 24'000);
    CHECK(outage_ms() == 200);
  }
  SECTION("every order is refused until long after the return") {
    story.refuse_each(12, 16);
    story.pay_each(17, 18);
    story.hold_blocks(10'000, 14'000);
    CHECK(outage_ms() == 4'010);
    story.hold_blocks(10'000, 16'500);
    CHECK(outage_ms() == 200);
    CHECK(outage_ms(Holds::DoNotExcuse) == 4'010);
  }
  SECTION("some orders are declined by design") {
    story.refuse_each(12, 12);
    story.pay_each(13, 14);
    story.refuse_each(15, 17);
    story.pay_each(18, 19);
    CHECK(outage_ms() == 200);
  }
}

}  // namespace roulette::chaos::workload::payments::story
