// Customers' balances: how they are read, and each rule by one small history.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/workload/payments/customers/balance_rules.h"
#include "chaos/workload/payments/customers/customer_client.h"
#include "chaos/workload/payments/payment_plan.h"
#include "tests/unit/system_chain.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::int64_t kSecondUs = 1'000'000;

// "shown", or the state and the first finding.
std::string claim_words(const judge::Claim& claim) {
  std::string out = judge::claim_state_name(claim.state());
  for (const auto* findings : {&claim.violations, &claim.doubts, &claim.waivers}) {
    if (!findings->empty()) return out + " " + findings->front().code;
  }
  return out;
}

// One customer with 100,000 sat, whose balance is read long after its orders.
struct CustomerCase {
  test::TestChain blocks;
  Payments payments;
  CustomerPlan plan;
  OpeningLine opening{.id = "ann", .reading = {.balance = Balance{100'000, 0}}};
  ClosingLine closing{.id = "ann", .asked_us = 60 * kSecondUs};

  std::vector<ClosingLine> interim;

  CustomerCase& order(std::int64_t sat, AttemptOutcome outcome, bool is_paid) {
    const std::size_t number = payments.orders.size() + 1;
    const Order one{"pay-" + std::to_string(number), test::test_address(number), sat, "ann"};
    payments.orders.push_back(one);
    payments.attempts.push_back({one.id, outcome, kSecondUs, 2 * kSecondUs});
    if (!payments.node) payments.node.emplace();
    if (!is_paid) return *this;
    blocks.mine({blocks.pay({one})});
    payments.node->arrivals[one.id] = {2 * kSecondUs, 3 * kSecondUs};
    return *this;
  }
  CustomerCase& paid(std::int64_t sat) { return order(sat, AttemptOutcome::Accepted, true); }
  CustomerCase& refused(std::int64_t sat) { return order(sat, AttemptOutcome::Refused, false); }
  CustomerAccount ending_at(const std::string& balance) {
    payments.chain = blocks.chain();
    closing.reading.balance = Balance::parse(balance);
    return judge_customers(payments, {{{"ann", opening}}, {{"ann", closing}}, {{"ann", interim}}},
                           plan);
  }
  std::string balances(const std::string& balance) {
    return claim_words(ending_at(balance).balances);
  }
};

std::string balance_read_from(const std::string& body, std::size_t decimals) {
  CustomerPlan plan;
  plan.decimals = decimals;
  const BalanceReading reading = balance_in(json::parse(body), plan);
  CHECK(reading.problem.empty() == reading.balance.has_value());
  return reading.balance ? reading.balance->text() : "unread";
}

std::string defect_of_customers(const std::string& customers, const std::string& body) {
  const auto defect = payment_defect(read_payment(
      json::parse(R"({"request": {"url": "http://127.0.0.1:1/pay/{address}", "body": )" + body +
                  R"(}, "customers": )" + customers + "}")));
  return defect ? defect->pointer : "";
}

}  // namespace

TEST_CASE("a balance is read exactly, or not at all") {
  CHECK(balance_read_from(R"({"balance": 1500})", 0) == "1500");
  CHECK(balance_read_from(R"({"balance": "-0.00001500"})", 8) == "-1500");
  CHECK(balance_read_from(R"({"balance": 0.000015})", 8) == "1500");
  CHECK(balance_read_from(R"({"balance": "0E-8"})", 8) == "0");
  CHECK(balance_read_from(R"({"balance": "12.5000"})", 1) == "125");
  CHECK(balance_read_from(R"({"balance": "90.000000000000000001"})", 18) == "90000000000000000001");
  CHECK(balance_read_from(R"({"balance": 90.000000000000000001})", 18) == "unread");
  for (const char* value : {"1.5", R"("")", R"(".")", R"("1,5")", R"("1e")", R"("--1")", "null"})
    CHECK(balance_read_from(R"({"balance": )" + std::string(value) + "}", 0) == "unread");
}

TEST_CASE("a customer's balance must fall by each payment once") {
  CustomerCase one;
  one.paid(20'000).paid(30'000).refused(7'000);
  CHECK(one.balances("50000") == "shown");
  CHECK(one.balances("50001") == "violated balance-too-high");
  CHECK(one.balances("49999") == "violated balance-too-low");
  CHECK(one.balances("-1") == "violated balance-too-low");
  const auto blamed = [&](const char* balance) {
    return one.ending_at(balance).balances.violations.at(0).text_argument("order");
  };
  CHECK(blamed("80000") == "pay-2");  // refunded
  CHECK(blamed("30000") == "pay-1");  // debited twice
  CHECK(blamed("43000") == "pay-3");  // refused, and debited
  one.closing.reading.held = Balance{7'000, 0};
  CHECK(one.balances("50000") == "violated funds-still-held");
}

TEST_CASE("a stall excuses a wrong balance only until the service has paid five later orders") {
  CustomerCase one;
  one.paid(20'000).plan.settles_within_s = 5;
  judge::Events events;
  events.stalls = {{"cpu", 0, 60 * kSecondUs, 60 * kSecondUs}};
  one.payments.deadlines = judge::Deadlines(events);
  const bool is_corrected = GENERATE(false, true);
  if (is_corrected) one.interim = {{"ann", 50 * kSecondUs, {.balance = Balance{100'000, 0}}}};
  const char* const closing = is_corrected ? "80000" : "100000";
  for (std::int64_t second = 10; second < 20; second += 2) {
    CHECK(one.balances(closing) == "open balance-while-stalled");
    one.paid(1'000).payments.orders.back().customer = "bob";
    one.payments.attempts.back().sent_us = second * kSecondUs;
    one.payments.node->arrivals[one.payments.orders.back().id] = {0, (second + 1) * kSecondUs};
  }
  CHECK(one.balances(closing) ==
        (is_corrected ? "violated balance-high-meanwhile" : "violated balance-too-high"));
}

TEST_CASE("a customer's fees may vary, but not by a whole order") {
  CustomerCase one;
  one.paid(20'001).plan.fee = {{100, 150}, 25};  // 50.0025 sat
  CHECK(one.balances("79850") == "violated balance-too-high");
  CHECK(one.balances("79849") == "shown");
  CHECK(one.balances("79798") == "shown");
  CHECK(one.balances("79797") == "violated balance-too-low");
  one.plan.fee = {{0, 20'001}, 0};
  CHECK(one.balances("79999") == "open balance-fees-too-wide");
}

TEST_CASE("a balance that cannot be compared leaves its claim open") {
  CustomerCase one;
  one.paid(20'000);
  CHECK(one.balances("") == "open balance-unreadable");
  CHECK(
      claim_words(judge_customers(one.payments, {{{"ann", one.opening}}, {}}, one.plan).balances) ==
      "open balance-not-asked");
  SECTION("it was read before it had to be final") {
    one.closing.asked_us = 7 * kSecondUs;
    CHECK(one.balances("80000") == "open balance-read-early");
  }
  SECTION("an order may still be paid") {
    CHECK(one.order(9'000, AttemptOutcome::Unanswered, false).balances("80000") ==
          "open balance-order-open");
  }
  SECTION("the service still calls a paid order open") {
    one.payments.statuses = {{"pay-1", PaymentStatus::Open, 50 * kSecondUs}};
    CHECK(one.balances("100000") == "open balance-order-open");
  }
  SECTION("an earlier run left an order open") {
    one.opening.unsettled = true;
    CHECK(one.balances("70000") == "open balance-began-unsettled");
  }
}

TEST_CASE("a refund counts although it is debited again") {
  CustomerCase one;
  one.paid(20'000).interim = {{"ann", 7 * kSecondUs, {.balance = Balance{100'000, 0}}},
                              {"ann", 8 * kSecondUs, {.balance = Balance{80'000, 0}}}};
  CHECK(one.balances("80000") == "shown");  // the first had time to settle
  one.interim.push_back({"ann", 9 * kSecondUs, {.balance = Balance{100'000, 0}}});
  CHECK(one.balances("80000") == "violated balance-high-meanwhile");
  one.payments.faults.push_back({.unproven = {}, .taken_back = {"pay-1"}});
  CHECK(one.balances("80000") == "shown");
}

TEST_CASE("a balance must not change between two runs") {
  CustomerCase one;
  one.paid(20'000).opening.left = Balance{90'000, 0};
  CHECK(one.balances("80000") == "violated balance-changed-later");
  one.opening.listed = true;
  CHECK(one.balances("80000") == "open balance-changed-later");
}

TEST_CASE("of two simultaneous orders beyond a balance, only one may be paid") {
  CustomerCase one;
  one.paid(60'000);
  CHECK(claim_words(one.ending_at("40000").overdrafts) == "waived overdraft-not-tried");
  one.opening.raced = true;
  SECTION("both are paid, whatever the balance says") {
    CHECK(claim_words(one.paid(60'000).ending_at("40000").overdrafts) == "violated overdrawn");
  }
  SECTION("the refusal is excused") {
    const CustomerAccount account = one.refused(60'000).ending_at("40000");
    CHECK(claim_words(account.overdrafts) == "shown");
    CHECK(account.provoked == std::set<std::string>{"pay-2"});
  }
  SECTION("one after the other shows nothing") {
    one.refused(60'000).payments.attempts.back().sent_us = 3 * kSecondUs;
    CHECK(claim_words(one.ending_at("40000").overdrafts) == "open overdraft-not-raced");
  }
  SECTION("a refusal that the balance does not explain is not excused") {
    const CustomerAccount account = one.refused(40'000).ending_at("40000");
    CHECK(claim_words(account.overdrafts) == "open overdraft-not-raced");
    CHECK(account.provoked.empty());
  }
}

TEST_CASE("customers need a way to be named, funded and read") {
  const std::string named = R"({"by": "{customer}"})";
  const std::string read = R"("balance": {"request": {"url": "/c/{customer}"}})";
  const std::string at = "/payment/customers";
  CHECK(defect_of_customers(R"({"ids": ["a", "b"], )" + read + "}", named).empty());
  CHECK(defect_of_customers(R"({"ids": ["a"], )" + read + "}", "{}").empty());
  CHECK(defect_of_customers(R"({"ids": ["a", "b"], )" + read + "}", "{}") == "/payment/request");
  CHECK(defect_of_customers(R"({"ids": ["a", "a"], )" + read + "}", named) == at + "/ids");
  CHECK(defect_of_customers(R"({"ids": ["a", "."], )" + read + "}", named) == at + "/ids");
  CHECK(defect_of_customers(R"({"ids": [".."], )" + read + "}", named) == at + "/ids");
  CHECK(defect_of_customers(R"({"ids": ["a..b"], )" + read + "}", named).empty());
  CHECK(defect_of_customers("{" + read + "}", named) == at);
  CHECK(defect_of_customers(R"({"ids": ["a"]})", named) == at);
  CHECK(defect_of_customers(R"({"create": {}, )" + read + "}", named) == at + "/create");
  CHECK(defect_of_customers(R"({"create": {"request": {"url": "/c/{id}"}}, )" + read + "}",
                            named) == at + "/create/request");
  CHECK(defect_of_customers(R"({"ids": ["a"], "balance": {"amount": "sum"}})", named) ==
        at + "/balance");
}

}  // namespace roulette::chaos::workload::payments
