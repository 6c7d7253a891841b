// Who was paid: each rule by one small history, beside one that it must not touch.
#include <functional>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "tests/unit/expected_finding.h"
#include "tests/unit/payment_claims.h"
#include "tests/unit/system_chain.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;
using chaos::judge::test::has_finding;
using chaos::judge::test::is_finding;
using test::TestChain;

namespace {

constexpr std::int64_t kSecond = 1'000'000;
constexpr std::int64_t kAmount = 20'000;

// One order, accepted and paid once, and a run that ended long after.
struct Case {
  TestChain blocks;
  Payments payments;
  Terms terms;
  Order order{"pay-1", test::test_address(1), kAmount};

  Case() {
    payments.orders = {order};
    payments.attempts = {{"pay-1", AttemptOutcome::Accepted, 1 * kSecond, 2 * kSecond}};
    payments.end_us = 100 * kSecond;
    terms.paid_within_us = 10 * kSecond;
  }
  Case& pay(std::int64_t amount_sat = kAmount) {
    blocks.mine({blocks.pay({{"", order.address, amount_sat}})});
    return *this;
  }
  // Another order, which shows that the service works.
  Case& pay_another() {
    payments.orders.push_back({"pay-0", test::test_address(9), kAmount});
    payments.attempts.push_back({"pay-0", AttemptOutcome::Accepted, 0, 1});
    blocks.mine({blocks.pay({payments.orders.back()})});
    return *this;
  }
  Judgement judge() {
    payments.chain = blocks.chain();
    return judge_payments(payments, terms);
  }
  // The only finding, or "": what else there is fails the test.
  std::string found() {
    const Judgement judged = judge();
    REQUIRE(judged.findings.size() <= 1);
    if (judged.findings.empty()) return "";
    CHECK(judged.ruling == Ruling::Fail);
    return judged.findings[0].code;
  }
  chaos::judge::Finding doubted() {
    const Judgement judged = judge();
    REQUIRE(judged.findings.empty());
    REQUIRE(judged.doubts.size() == 1);
    CHECK(judged.ruling == Ruling::Inconclusive);
    return judged.doubts[0];
  }
};

}  // namespace

TEST_CASE("payments to a base58 address are counted like any others") {
  for (const char* address :
       {"mipcBbFg9gMiCh81Kj8tqqdgoZub1ZJRfn", "2MzQwSSnBHWHqSAqtTVQ6v47XtaisrJa1Vc"}) {
    Case legacy;
    legacy.payments.orders[0].address = legacy.order.address = address;
    CHECK(legacy.pay().judge().ruling == Ruling::Pass);
    CHECK(legacy.pay().found() == Case().pay().pay().found());
    CHECK(legacy.judge().ruling == Ruling::Fail);
  }
}

TEST_CASE("an order that was accepted and paid once passes") {
  const Judgement judged = Case().pay().judge();
  CHECK(judged.ruling == Ruling::Pass);
  CHECK(judged.doubts.empty());
  CHECK(judged.paid == 1);
}

TEST_CASE("a second transaction to an order's address is paid twice, and both are named") {
  Case twice;
  const auto first = twice.blocks.pay({twice.order});
  const auto second = twice.blocks.pay({twice.order});
  twice.blocks.mine({first});
  twice.blocks.mine({second});
  const Judgement judged = twice.judge();
  REQUIRE(judged.findings.size() == 1);
  const chaos::judge::Finding& finding = judged.findings[0];
  CHECK(is_finding(finding, {"paid-twice", {{"order", "pay-1"}, {"times", 2}}}));
  REQUIRE(finding.causes.size() == 2);
  for (const auto& tx : {first, second})
    CHECK(has_finding(finding.causes,
                      {"output", {{"txid", bitcoin::txid_to_hex(bitcoin::txid(tx))}}}));
  CHECK(finding.causes[0].text_argument("block") != finding.causes[1].text_argument("block"));
  CHECK(is_finding(finding, {"paid-twice", {{"address", twice.order.address}}}));
  CHECK(has_finding(finding.causes, {"output", {{"height", 102}}}));
}

TEST_CASE("one transaction can pay twice, but one output is another amount") {
  Case batch;
  batch.blocks.mine({batch.blocks.pay({batch.order, batch.order})});
  CHECK(batch.found() == "paid-twice");
  for (const int times : {2, 9, 10}) CHECK(Case().pay(times * kAmount).found() == "other-amount");
}

TEST_CASE("one payment with the wrong decimals is another amount, and two are still two") {
  for (const std::int64_t paid_sat : {kAmount * 100, kAmount / 100}) {
    const Judgement judged = Case().pay(paid_sat).judge();
    REQUIRE(judged.findings.size() == 1);
    CHECK(judged.findings[0].code == "other-amount");
    CHECK(has_finding(judged.findings[0].causes, {"decimals-differ", {{"digits", 2}}}));
  }
  CHECK(is_finding(Case().pay(kAmount * 100).pay(kAmount * 100).judge().findings.at(0),
                   {"paid-twice", {{"times", 2}}}));
}

TEST_CASE("accepted and not paid is lost only when its time is over") {
  Case lost;
  Judgement judged = lost.pay_another().judge();
  REQUIRE(judged.findings.size() == 1);
  CHECK(judged.findings[0].code == "lost");

  // The time counts from the last return of a part.
  lost.payments.absences = {{"payout", 90 * kSecond, 95 * kSecond, {}, {}}};
  judged = lost.judge();
  CHECK(judged.findings.empty());
  CHECK(judged.ruling == Ruling::Inconclusive);
  CHECK(is_finding(judged.doubts.at(0), {"unpaid-before-deadline", {{"left_ms", 5'000}}}));

  lost.payments.absences.clear();
  lost.terms.paid_within_us.reset();
  CHECK(is_finding(lost.judge().doubts.at(0), "unpaid-without-deadline"));
}

TEST_CASE("the time of a payment does not run while blocks are held") {
  Case held;
  held.pay_another();
  const auto judged = [&](std::int64_t until_s) {
    Payments payments = held.payments;
    payments.chain = held.blocks.chain();
    payments.chain.holds = {{0, until_s * kSecond, 101, 101}};
    return judge_payments(payments, held.terms);
  };
  CHECK(judged(90).ruling == Ruling::Fail);
  CHECK(is_finding(judged(91).doubts.at(0), {"unpaid-before-deadline", {{"left_ms", 1'000}}}));
}

TEST_CASE("an order that its status leaves open is a doubt") {
  Case open;
  const Order other{"pay-2", test::test_address(2), kAmount};
  open.pay().terms.asks_status = true;
  open.payments.orders.push_back(other);
  open.payments.statuses = {{"pay-1", PaymentStatus::Paid, 5 * kSecond}};
  SECTION("it is in a block") {
    open.payments.attempts.push_back({"pay-2", AttemptOutcome::Accepted, 1, 2});
    open.blocks.mine({open.blocks.pay({other})});
    // Its status never answered.
    CHECK(is_finding(open.doubted(), {"orders-still-open", {{"count", 1}, {"order", "pay-2"}}}));
  }
  SECTION("it was refused") {
    open.payments.attempts.push_back({"pay-2", AttemptOutcome::Refused, 1, 2});
    CHECK(open.judge().ruling == Ruling::Pass);
  }
  open.payments.statuses.push_back({"pay-2", PaymentStatus::Open, 6 * kSecond});
  CHECK(is_finding(open.doubted(), {"orders-still-open", {{"count", 1}, {"order", "pay-2"}}}));
}

TEST_CASE("what the status calls paid and is not is lost, too") {
  Case reported;
  reported.payments.attempts[0].outcome = AttemptOutcome::Unanswered;
  reported.payments.statuses = {{"pay-1", PaymentStatus::Paid, 3 * kSecond}};
  CHECK(reported.pay_another().found() == "lost");
}

TEST_CASE("a refusal counts only when every request was refused") {
  Case refused;
  refused.pay();
  refused.payments.attempts[0].outcome = AttemptOutcome::Refused;
  CHECK(refused.found() == "refused-and-paid");
  // "409, I have it already", said to a client whose first request got no answer.
  refused.payments.attempts.push_back({"pay-1", AttemptOutcome::Unanswered, 0, 1 * kSecond});
  // NOLINTNEXTLINE(readability-container-size-empty): a failure shows the value
  CHECK(refused.found() == "");
  refused.payments.attempts.back().outcome = AttemptOutcome::Accepted;
  // NOLINTNEXTLINE(readability-container-size-empty): a failure shows the value
  CHECK(refused.found() == "");
}

TEST_CASE("paid while the service's own status says failed is a finding") {
  Case failed;
  failed.pay();
  failed.payments.statuses = {{"pay-1", PaymentStatus::Failed, 5 * kSecond}};
  CHECK(failed.found() == "paid-but-told-failed");
  // Whoever heard it has paid by other means, whatever is said later.
  failed.payments.statuses.push_back({"pay-1", PaymentStatus::Paid, 6 * kSecond});
  CHECK(failed.found() == "paid-but-told-failed");
}

TEST_CASE("a status that never speaks of any payment that was made is a doubt") {
  Case silent;
  silent.pay().terms.asks_status = true;
  CHECK(is_finding(silent.doubted(), {"status-never-final", {{"count", 1}}}));
  silent.payments.statuses = {{"pay-1", PaymentStatus::Open, 5 * kSecond}};
  CHECK(is_finding(silent.doubted(), "status-never-final"));
  silent.payments.statuses.push_back({"pay-1", PaymentStatus::Paid, 6 * kSecond});
  CHECK(silent.judge().ruling == Ruling::Pass);
}

TEST_CASE("a refusal behind a request without an answer is a doubt where that one was paid") {
  Case retried;
  retried.pay().payments.attempts = {{"pay-1", AttemptOutcome::Unanswered, 0, 1 * kSecond},
                                     {"pay-1", AttemptOutcome::Refused, 2 * kSecond, 3 * kSecond}};
  CHECK(is_finding(retried.doubted(), "paid-after-refusal"));
  retried.payments.statuses = {{"pay-1", PaymentStatus::Paid, 5 * kSecond}};
  CHECK(retried.judge().ruling == Ruling::Pass);
}

TEST_CASE("another amount is a finding unless the file says that a fee is taken from it") {
  CHECK(Case().pay(kAmount - 100).found() == "other-amount");
  CHECK(Case().pay(kAmount + 1).found() == "other-amount");
  Case fee;
  fee.terms.fee_from_amount = 100;
  // NOLINTNEXTLINE(readability-container-size-empty): a failure shows the value
  CHECK(fee.pay(kAmount - 100).found() == "");
  CHECK(fee.pay(kAmount - 100).found() == "paid-twice");
  Case more;
  more.terms.fee_from_amount = 100;
  CHECK(more.pay(kAmount - 101).found() == "other-amount");
  Case all;
  all.terms.fee_from_amount = kAmount / 2;
  CHECK(is_finding(all.pay().doubted(), "order-too-small"));
}

TEST_CASE("who was never answered and is paid once is fine, unpaid it is undecided") {
  Case unknown;
  unknown.payments.attempts[0].outcome = AttemptOutcome::Unanswered;
  unknown.pay();
  CHECK(unknown.judge().ruling == Ruling::Pass);
  unknown.payments.orders.push_back({"pay-2", test::test_address(2), kAmount});
  unknown.payments.attempts.push_back({"pay-2", AttemptOutcome::Unanswered, 1, 2});
  CHECK(is_finding(unknown.doubted(), {"never-answered", {{"order", "pay-2"}}}));
  // The status settles it.
  unknown.payments.statuses = {{"pay-2", PaymentStatus::Failed, 3}};
  CHECK(unknown.judge().ruling == Ruling::Pass);
  CHECK(unknown.judge().failed == 1);
}

TEST_CASE("a service that pays nothing after the last fault does not pass") {
  Case dead;
  dead.pay();
  dead.payments.faults = {{std::nullopt, 50 * kSecond}};
  CHECK(is_finding(dead.doubted(), {"nothing-paid-after-fault", {{"count", 0}, {"wanted", 1}}}));
  dead.payments.orders.push_back({"pay-2", test::test_address(2), kAmount});
  dead.payments.attempts.push_back({"pay-2", AttemptOutcome::Accepted, 51 * kSecond, 52 * kSecond});
  dead.blocks.mine({dead.blocks.pay({dead.payments.orders[1]})});
  CHECK(dead.judge().ruling == Ruling::Pass);
  dead.payments.faults[0].unproven = chaos::judge::Finding("point-not-hit");
  CHECK(has_finding({dead.doubted()}, "point-not-hit"));
}

TEST_CASE("a part has to come back, and in the time that the file gives it") {
  Case part;
  part.pay();
  part.payments.absences = {{"payout", 10 * kSecond, 14 * kSecond, 5 * kSecond, {}}};
  CHECK(part.judge().ruling == Ruling::Pass);
  part.payments.absences[0].back_us = 16 * kSecond;
  CHECK(part.found() == "not-back-in-time");
  part.payments.absences[0].back_us.reset();
  CHECK(part.found() == "not-back-in-time");
  part.payments.absences[0].returns_within_us.reset();
  CHECK(is_finding(part.doubted(), {"part-not-back", {{"part", "payout"}}}));
}

TEST_CASE("too few confirmations, and transactions that wait for a block, leave a doubt") {
  Case young;
  young.pay();
  young.terms.confirmations = 2;
  const Judgement judged = young.judge();
  CHECK(judged.ruling == Ruling::Inconclusive);
  CHECK(is_finding(judged.doubts.at(0), {"too-few-confirmations", {{"depth", 1}, {"wanted", 2}}}));
  young.blocks.mine({});
  CHECK(young.judge().ruling == Ruling::Pass);
  Case waiting;
  waiting.pay();
  Payments payments = waiting.payments;
  payments.chain = waiting.blocks.chain();
  payments.chain.unmined = {"ab"};
  CHECK(judge_payments(payments, waiting.terms).ruling == Ruling::Inconclusive);
}

TEST_CASE("a chain with a damaged, missing, foreign or surplus block shows nothing") {
  Case whole;
  whole.pay().pay();  // paid twice, were the chain whole
  whole.blocks.mine({});
  const RecordedChain chain = whole.blocks.chain();
  const auto judged = [&](const RecordedChain& changed) {
    Payments payments = whole.payments;
    payments.chain = changed;
    const Judgement judgement = judge_payments(payments, whole.terms);
    CHECK(judgement.findings.empty());
    CHECK(judgement.ruling == Ruling::Inconclusive);
    return judgement.doubts.at(0);
  };
  for (std::size_t i = 0; i < chain.blocks.size(); ++i) {
    RecordedChain changed = chain;
    changed.blocks.erase(changed.blocks.begin() + static_cast<std::ptrdiff_t>(i));
    CHECK(is_finding(judged(changed), i + 1 < chain.blocks.size() ? "exported-block-unlinked"
                                                                  : "exported-chain-short"));
    changed = chain;
    changed.blocks[i].back() ^= 1;
    CHECK(is_finding(judged(changed), "exported-block-damaged"));
  }
  RecordedChain changed = chain;
  changed.blocks.push_back(chain.blocks.back());
  CHECK(is_finding(judged(changed), "exported-block-unlinked"));
  changed = chain;
  changed.start.hash[0] ^= 1;
  CHECK(is_finding(judged(changed), {"exported-block-unlinked", {{"height", 101}}}));
  changed = chain;
  changed.tip.height += 1;
  CHECK(is_finding(judged(changed), "exported-chain-short"));
}

TEST_CASE("records that contradict themselves show nothing") {
  const auto shown = [](const std::function<void(Payments&)>& change) {
    Case twice;
    twice.pay().pay();
    change(twice.payments);
    return twice.judge();
  };
  REQUIRE(shown([](Payments&) {}).ruling == Ruling::Fail);
  const std::vector<std::pair<const char*, std::function<void(Payments&)>>> changes = {
      {"a defect of the reader",
       [](Payments& p) { p.defects = {chaos::judge::Finding("record-torn")}; }},
      {"an id twice",
       [](Payments& p) {
         p.orders.push_back({"pay-1", test::test_address(2), kAmount});
       }},
      {"an address twice",
       [](Payments& p) {
         p.orders.push_back({"pay-2", p.orders[0].address, 1});
       }},
      {"a request for nothing",
       [](Payments& p) {
         p.attempts.push_back({"pay-7", {}, 0, 0});
       }},
      {"a status of nothing",
       [](Payments& p) {
         p.statuses.push_back({"pay-7", {}, 0});
       }},
      {"an address of the main network",
       [](Payments& p) { p.orders[0].address = "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"; }}};
  for (const auto& [what, change] : changes) {
    const Judgement judged = shown(change);
    INFO(what);
    CHECK(judged.ruling == Ruling::Inconclusive);
    CHECK(judged.findings.empty());
  }
}

TEST_CASE("a run without orders or payments is no pass") {
  Case empty;
  empty.payments.attempts[0].outcome = AttemptOutcome::Refused;
  CHECK(is_finding(empty.doubted(), "nothing-paid"));
  empty.payments.attempts.clear();
  empty.payments.orders.clear();
  CHECK(is_finding(empty.judge().doubts.at(0), "no-order"));
  CHECK(empty.judge().ruling == Ruling::Inconclusive);
}
