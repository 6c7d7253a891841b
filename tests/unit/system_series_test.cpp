// A run's blocks against the orders of the earlier runs of its series: in the tool, which copies
// them into its records, and in a verifier, which has the records of every run.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <sys/resource.h>

#include <catch2/catch.hpp>

#include "chaos/workload/payments/judge/system_records.h"
#include "chaos/workload/payments/late_payments.h"
#include "chaos/workload/payments/series_orders.h"
#include "chaos/workload/series_files.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/payout_story.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::workload::payments::story {
namespace {

using Paid = std::vector<bitcoin::Transaction>;

// Runs on one chain. Each is judged in both ways, which must agree.
class Series {
 public:
  roulette::test::TestChain blocks;
  bool leaves_doubt = false;  // expected of the next runs

  static Order order(std::uint64_t number) {
    return {"order-" + std::to_string(number), roulette::test::test_address(number), kOrderSat};
  }

  // The violations of a run that has these orders, and blocks with these transactions.
  std::vector<judge::Finding> run(const std::vector<Order>& orders, const Paid& paid,
                                  AttemptOutcome outcome = AttemptOutcome::Accepted) {
    const std::string name = "run-" + std::to_string(++runs_);
    SystemHistory history;
    Payments& payments = history.payments;
    const ChainPoint start = blocks.chain().tip;
    blocks.mine(paid);
    payments.chain = {start, blocks.chain().tip, {blocks.chain().blocks.back()}, {}, {}};
    payments.orders = orders;
    std::vector<EarlierOrder> own;
    for (const Order& one : orders) {
      payments.attempts.push_back({one.id, outcome});
      own.push_back(
          {name, one.id, one.address, outcome == AttemptOutcome::Refused ? 0 : one.amount});
    }
    auto kept = SeriesOrders::open(folder_.path() + "/series", name);
    REQUIRE(kept.ok());
    for (const Order& one : orders) REQUIRE(kept->note(one, start).ok());
    CHECK(kept->close(own, payments.chain, payments.node.emplace()).ok() != leaves_doubt);
    const std::vector<judge::Finding> found =
        payment_claim(payments, {}, "earlier-orders-settled").violations;
    CHECK(found == verifier_(name, history));
    return found;
  }

  // A run that sends this order, and then is killed. No verifier has its records.
  void killed_run(const Order& sent) {
    auto kept = SeriesOrders::open(folder_.path() + "/series", "run-" + std::to_string(++runs_));
    REQUIRE(kept.ok());
    REQUIRE(kept->note(sent, blocks.chain().tip).ok());
  }
  [[nodiscard]] SeriesOrders next() const {
    return SeriesOrders::open(folder_.path() + "/series", "run-last").value();
  }

 private:
  roulette::test::SystemRun folder_;
  judge::SeriesCheck verifier_ = payment_series();
  int runs_ = 0;
};

}  // namespace

TEST_CASE("an order that any earlier run has paid may not be paid again") {
  Series series;
  const Order first = Series::order(1), second = Series::order(2);
  const bitcoin::Transaction payment = series.blocks.pay({first});
  CHECK(series.run({first}, {payment}).empty());
  CHECK(series.run({second}, {series.blocks.pay({second})}).empty());
  CHECK(series.run({}, {payment}).empty());  // the node had lost its block
  const auto found = series.run({}, {series.blocks.pay({first, second})});
  CHECK(found.size() == 2);
  CHECK(judge::test::has_finding(
      found, {"earlier-order-paid", {{"earlier_order", first.id}, {"run", "run-1"}}}));
}

TEST_CASE("an order that its run left unpaid may be paid once, unless it was refused") {
  Series series;
  const Order open = Series::order(1), refused = Series::order(2);
  CHECK(series.run({open}, {}, AttemptOutcome::Unanswered).empty());
  CHECK(series.run({refused}, {}, AttemptOutcome::Refused).empty());
  CHECK(series.run({}, {series.blocks.pay({open})}).empty());
  CHECK(series.run({}, {series.blocks.pay({open})}).size() == 1);
  CHECK(series.run({}, {series.blocks.pay({refused})}).size() == 1);
}

TEST_CASE("the orders and the blocks of a run that was killed are left to the next one") {
  Series series;
  CHECK_FALSE(series.next().compared_until().has_value());
  const Order first = Series::order(1), second = Series::order(2);
  CHECK(series.run({first}, {series.blocks.pay({first})}).empty());
  const ChainPoint compared = series.blocks.chain().tip;
  series.killed_run(second);
  Paid paid{series.blocks.pay({second})};
  const std::uint64_t twice = GENERATE(0U, 1U, 2U);  // the number of that order
  if (twice > 0) paid.push_back(series.blocks.pay({Series::order(twice)}));
  series.blocks.mine(paid);
  const SeriesOrders next = series.next();
  CHECK(next.compared_until().value().hash == compared.hash);
  Payments payments;
  payments.chain = {
      compared, series.blocks.chain().tip, {series.blocks.chain().blocks.back()}, {}, {}};
  REQUIRE(next.close({}, payments.chain, payments.node.emplace()).ok());
  CHECK(payment_claim(payments, {}, "earlier-orders-settled").violation_count ==
        (twice > 0 ? 1U : 0U));
}

TEST_CASE("an order that cannot be written to the series is an error") {
  const Series series;
  SeriesOrders kept = series.next();
  REQUIRE(kept.note(Series::order(1), {}).ok());
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_FSIZE, &before) == 0);
  const rlimit full_disk{0, before.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ::setrlimit(RLIMIT_FSIZE, &full_disk);
  const Status noted = kept.note(Series::order(2), {});
  ::setrlimit(RLIMIT_FSIZE, &before);
  REQUIRE(std::signal(SIGXFSZ, handler) != SIG_ERR);
  CHECK_FALSE(noted.ok());
  CHECK_FALSE(kept.note(Series::order(3), {}).ok());
}

TEST_CASE("a damaged line in a series is an error, unless it is an incomplete last one") {
  const roulette::test::SystemRun run;
  const std::filesystem::path series = run.path() + "/series";
  REQUIRE(SeriesOrders::open(series, "run-1").value().note(Series::order(1), {}).ok());
  const std::string intact = run.read("series/orders/run-1.ndjson");
  const auto is_read_with = [&](const std::string& more) {
    run.write("series/orders/run-1.ndjson", intact + more);
    const Result<SeriesOrders> next = SeriesOrders::open(series, "run-2");
    NodeFacts facts;
    const bool is_read = next && next->close({}, {}, facts).ok();
    std::filesystem::remove(series / "orders/run-2.ndjson");
    return is_read;
  };
  const std::string order = R"({"record":"earlier","t_us":0,"run":"run-1","key":"k","address":"a")";
  CHECK(is_read_with(order + R"(,"owed_sat":0})" + "\n"));
  CHECK(is_read_with(order));
  CHECK_FALSE(is_read_with(order + "}\n"));
  CHECK_FALSE(is_read_with(order + "\n" + order + R"(,"owed_sat":0})" + "\n"));
}

TEST_CASE("a series of an unknown version is refused by that version") {
  const roulette::test::SystemRun run;
  std::filesystem::create_directories(run.path() + "/series/orders");
  run.write("series/orders/run-1.ndjson", "{\"format\":\"roulette-orders\",\"version\":9}\n");
  CHECK_THAT(SeriesOrders::open(run.path() + "/series", "run-2").error().message,
             Catch::Contains("has version 9"));
}

TEST_CASE("a series forgets its oldest run only after it has been marked as full") {
  const bool is_full = GENERATE(false, true);
  const roulette::test::SystemRun run;
  const std::filesystem::path series = run.path() + "/series";
  const std::filesystem::path oldest = series / "orders/run-1.ndjson";
  std::filesystem::create_directories(oldest.parent_path());
  std::ofstream(oldest).close();
  std::ofstream(series / "orders/run-2.ndjson") << "x";
  std::filesystem::resize_file(oldest, is_full ? kMaxSeriesBytes : kMaxSeriesBytes - 1);
  CHECK(series_files(oldest.parent_path()).value().size() == 2);
  CHECK(is_series_full(series) == is_full);
  CHECK(series_files(oldest.parent_path()).value().size() == (is_full ? 1 : 2));
  CHECK(std::filesystem::exists(oldest) != is_full);
}

TEST_CASE("an order that is paid again after the node lost blocks leaves a doubt") {
  Series series;
  const Order order = Series::order(1), open = Series::order(2);
  const bitcoin::Transaction payment = series.blocks.pay({order});
  CHECK(series.run({order, open}, {payment}).empty());
  CHECK(series.blocks.unmine(1).size() == 1);
  CHECK(series.run({}, {}).empty());
  CHECK(series.run({}, {}).empty());
  SECTION("by another transaction") {
    series.leaves_doubt = true;
    CHECK(series.run({}, {series.blocks.pay({order})}).empty());
  }
  SECTION("but not if its payment is mined again, or is its first") {
    CHECK(series.run({}, {payment, series.blocks.pay({open})}).empty());
  }
}

TEST_CASE("what an earlier order was owed is no payment to a stranger") {
  Story story;
  story.terms.wallet = WalletUse::Named;
  const Order earlier = Series::order(100);
  for (const Order& paid : {story.ask(1'000), earlier}) {
    TransactionFacts& facts = story.pay(paid, 1'200);
    facts.from_wallet = true;
    facts.own = {1};
  }
  CHECK(judge_coins(story.recorded(), story.terms).outputs.violation_count == 1);
  story.payments.node->earlier = {{"run-1", earlier.id, earlier.address, kOrderSat}};
  CHECK(judge_coins(story.recorded(), story.terms).outputs.state() == judge::ClaimState::Shown);
}

TEST_CASE("a canary compares every block with the earlier orders, or reports an error") {
  const roulette::test::SystemRun run;
  const std::filesystem::path root = run.path() + "/canary";
  std::filesystem::create_directories(root / "orders");
  std::ofstream(root / "orders/00000001.txt") << "0xearlier\n";
  const std::string blocks = run.read("state/blocks.ndjson");
  std::size_t alarms = 0;
  const auto is_compared_with = [&](const std::string& line) {
    run.write("state/blocks.ndjson", blocks + line + "\n");
    const record::Raise count = [&alarms](const record::Alarm& /*alarm*/) { ++alarms; };
    return check_late_payments(root, 2, run.path(), false, count).ok();
  };
  const auto listed_block = [](const std::string& amount) {
    const std::string hash = '"' + std::string(64, 'a') + '"';
    return R"({"record":"listed","t_us":1,"height":1,"hash":)" + hash + R"(,"parent":)" + hash +
           R"(,"transactions":[{"txid":)" + hash + R"(,"payer":"0xwallet","fee":"1",)" +
           R"("transfers":[{"from":"0xwallet","to":"0xearlier","amount":)" + amount + "}]}]}";
  };
  CHECK(is_compared_with(listed_block(R"("5")")));
  CHECK(alarms == 1);
  CHECK_FALSE(is_compared_with(listed_block("5")));
  CHECK_FALSE(is_compared_with(listed_block(R"("5")").substr(0, 200)));
  CHECK_FALSE(is_compared_with(R"({"record":"block","t_us":1,"hex":"00"})"));
}

TEST_CASE("a run fails by the earlier order in its records") {
  const roulette::test::SystemRun run;
  const auto verdict_with = [&](const json& changed) {
    run.edit("state/payments.ndjson", {{"key", run.orders[0].id}}, changed);
    return run.judged();
  };
  const judge::Verdict verdict = verdict_with({{"record", "earlier"},
                                               {"run", "run-1"},
                                               {"address", run.orders[0].address},
                                               {"owed_sat", 0}});
  CHECK(verdict.verdict == judge::VerdictKind::Fail);
  CHECK(judge::test::has_reason(verdict, {"earlier-order-paid", {{"txid", run.txids[0]}}}));
  CHECK(verdict_with({{"txids", json::array({run.txids[0]})}}).findings.fail.empty());
  CHECK(judge::test::has_reason(verdict_with({{"address", "none"}}), "record-invalid"));
}

}  // namespace roulette::chaos::workload::payments::story
