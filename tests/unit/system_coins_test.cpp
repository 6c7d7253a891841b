// Where the coins of a payout service went: strangers and fees, with and without a named wallet.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/judge/wording.h"
#include "chaos/workload/payments/series_coins.h"
#include "chaos/workload/payments/wallet_addresses.h"
#include "tests/unit/expected_finding.h"
#include "tests/unit/payout_story.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::workload::payments::story {
namespace {

using judge::test::has_finding;

Order stranger(std::int64_t sat = 100'000'000) {
  return {"", roulette::test::test_address(999), sat};
}

// It paid two orders, and crashed at 10 s. The last output of each transaction is its change.
struct CoinStory : Story {
  bool node_knows_wallet;

  explicit CoinStory(WalletUse wallet, bool known = true) : node_knows_wallet(known) {
    terms.wallet = wallet;
    spend({ask(1'000)}, 1'200);
    spend({ask(2'000)}, 2'200);
    crash(10'000, 12'000);
  }
  TransactionFacts& spend(const std::vector<Order>& outputs, std::int64_t at_ms = 20'000,
                          std::int64_t fee_sat = kUsualFeeSat) {
    TransactionFacts& facts = mine(blocks.pay(outputs), at_ms, fee_sat);
    facts.from_wallet = node_knows_wallet;
    if (node_knows_wallet) facts.own = {static_cast<std::int64_t>(outputs.size())};
    return facts;
  }
  CoinAccount coins() { return judge_coins(recorded(), terms); }
};

bool is_clear(const judge::Claim& claim) {
  return claim.violations.empty() && claim.doubts.empty();
}

std::string wallet_refusal(const std::string& wallet) {
  std::string text = roulette::test::system_experiment();
  text.insert(text.find("        paid_within_s"), "        wallet: " + wallet + "\n");
  const auto parsed = experiment::parse_experiment(text, "f.yaml");
  return parsed ? std::string() : parsed.error().message;
}

}  // namespace

TEST_CASE("batches, consolidations, fee bumps and other users of the node are ordinary") {
  const WalletUse wallet = GENERATE(WalletUse::Named, WalletUse::Unnamed);
  const bool is_node_wallet = GENERATE(false, true);
  const bool has_bound = GENERATE(false, true);
  CoinStory story(wallet, wallet == WalletUse::Named || is_node_wallet);
  story.spend({story.ask(19'000), story.ask(19'100), story.ask(19'200)});
  story.spend({});
  story.spend({story.ask(19'300)}, 20'000, 20 * kUsualFeeSat);
  story.mine(story.blocks.pay({stranger(), stranger()}), 20'000, 1'000'000);
  if (has_bound) story.terms.max_fee = 5'000;
  const CoinAccount coins = story.coins();
  CHECK(is_clear(coins.outputs));
  CHECK(is_clear(coins.fees));
  CHECK((coins.outputs.state() == judge::ClaimState::Shown) == (wallet == WalletUse::Named));
  CHECK((coins.fees.state() == judge::ClaimState::Shown) == has_bound);
}

TEST_CASE("a named wallet may pay only orders, itself and declared destinations") {
  CoinStory story(WalletUse::Named);
  std::vector<Order> outputs{stranger()};
  if (GENERATE(false, true)) outputs.push_back(story.ask(19'000));
  TransactionFacts& facts = story.spend(outputs, GENERATE(5'000, 20'000));
  CHECK(has_finding(
      story.coins().outputs.violations,
      {"output-to-stranger", {{"vout", 0}, {"sat", 100'000'000}, {"to", stranger().address}}}));
  facts.declared = {0};
  CHECK(story.coins().outputs.state() == judge::ClaimState::Shown);
  facts.own.clear();  // the change went astray
  CHECK(has_finding(story.coins().outputs.violations,
                    {"output-to-stranger", {{"vout", outputs.size()}}}));
}

TEST_CASE("a named wallet that is not shown to be the service's leaves a doubt") {
  CoinStory story(WalletUse::Named);
  TransactionFacts& facts = story.spend({story.ask(19'000)});
  facts.from_wallet = false;
  CHECK(has_finding(story.coins().outputs.doubts, "payment-outside-wallet"));
  facts.spent_sat.reset();
  CHECK(has_finding(story.coins().outputs.doubts, "coins-not-recorded"));
  story.payments.node->transactions.clear();
  CHECK(has_finding(story.coins().outputs.doubts, "coins-not-recorded"));
  CHECK(story.coins().outputs.violations.empty());
}

TEST_CASE("a stranger before the first payment may be an order of an earlier run") {
  Story story;
  story.terms.wallet = WalletUse::Named;
  story.mine(story.blocks.pay({stranger()}), 500).from_wallet = true;
  TransactionFacts& payment = story.pay(story.ask(1'000), 1'200);
  payment.from_wallet = true;
  payment.own = {1};
  const CoinAccount coins = judge_coins(story.recorded(), story.terms);
  CHECK(has_finding(coins.outputs.doubts, "stranger-at-start"));
  CHECK(coins.outputs.violations.empty());
}

TEST_CASE("without a named wallet, a new kind of output after a fault is a doubt") {
  CoinStory story(WalletUse::Unnamed, GENERATE(false, true));
  story.spend({story.ask(19'000), stranger()});
  CHECK(has_finding(story.coins().outputs.doubts, {"outputs-unexplained", {{"count", 1}}}));
  CHECK(story.coins().outputs.violations.empty());
  const auto check_explained = [&] {
    CHECK(is_clear(story.coins().outputs));
    CHECK(story.coins().outputs.state() == judge::ClaimState::Waived);
  };
  SECTION("the service also did that before") {
    story.spend({story.ask(3'000), stranger()}, 3'200);
    check_explained();
  }
  SECTION("the file says that it pays others") {
    story.terms.wallet = WalletUse::Shared;
    check_explained();
  }
}

TEST_CASE("without a named wallet, a payment that nobody ordered is a doubt") {
  SECTION("from the node's wallet that pays the orders") {
    CoinStory story(WalletUse::Unnamed);
    story.spend({stranger(1'000)}, 3'000);
    story.spend({stranger(10'000)});
    CHECK(is_clear(story.coins().outputs));
    story.spend({stranger()});
    CHECK(has_finding(story.coins().outputs.doubts, "outputs-unexplained"));
  }
  SECTION("from the change of a payment") {
    CoinStory story(WalletUse::Unnamed, false);
    const bitcoin::Transaction payment = story.blocks.pay({story.ask(19'000)});
    bitcoin::Transaction unordered = story.blocks.pay({stranger()});
    unordered.inputs[0].outpoint = {bitcoin::txid(payment), 1};
    story.mine(payment, 19'200);
    story.mine(unordered, 20'000);
    CHECK(has_finding(story.coins().outputs.doubts, "outputs-unexplained"));
  }
}

TEST_CASE("a fee is held against max_fee_sat, or else against the fees before the fault") {
  CoinStory story(GENERATE(WalletUse::Named, WalletUse::Unnamed, WalletUse::Shared));
  story.spend({story.ask(19'000)}, 20'000, 500'000);
  CHECK(has_finding(story.coins().fees.doubts, {"fee-unexplained", {{"count", 1}}}));
  story.terms.max_fee = 500'000;
  CHECK(story.coins().fees.state() == judge::ClaimState::Shown);
  story.terms.max_fee = 499'999;
  CHECK(has_finding(story.coins().fees.violations, {"fee-above-bound", {{"fee_sat", 500'000}}}));
}

TEST_CASE("in a series, what precedes a run's first order is not usual") {
  CoinStory story(WalletUse::Unnamed);
  story.spend({stranger()}, 500, 500'000);
  story.spend({stranger()}, 20'000, 500'000);
  CHECK(is_clear(story.coins().outputs));
  CHECK(is_clear(story.coins().fees));
  story.payments.node->earlier_compared = 1;
  CHECK(has_finding(story.coins().outputs.doubts, {"outputs-unexplained", {{"count", 2}}}));
  CHECK(has_finding(story.coins().fees.doubts, {"fee-unexplained", {{"count", 2}}}));
}

TEST_CASE("a later run of a series is also compared with the first one") {
  const roulette::test::SystemRun folder;
  const bool is_node_wallet = GENERATE(false, true);
  const auto coins_of = [&](const std::string& run, std::size_t strangers, std::int64_t fee_sat) {
    CoinStory story(WalletUse::Unnamed, is_node_wallet);
    std::vector<Order> outputs(strangers, stranger());
    outputs.push_back(story.ask(3'000));
    story.spend(outputs, 3'200, fee_sat);
    const Payments& recorded = story.recorded();
    REQUIRE(share_usual_coins(folder.path() + "/series", run, recorded.orders, recorded.chain,
                              *story.payments.node)
                .ok());
    return story.coins();
  };
  const std::size_t usual = GENERATE(0U, 1U);
  CHECK(is_clear(coins_of("run-1", usual, kUsualFeeSat).outputs));
  const CoinAccount same = coins_of("run-2", usual, 20 * kUsualFeeSat);
  CHECK(is_clear(same.outputs));
  CHECK(is_clear(same.fees));
  for (const char* run : {"run-3", "run-4"}) {
    const CoinAccount changed = coins_of(run, usual + 1, 500'000);
    CHECK(has_finding(changed.outputs.doubts, "outputs-unexplained"));
    CHECK(has_finding(changed.fees.doubts, "fee-unexplained"));
    CHECK_THAT(judge::text_of(changed.outputs.doubts.at(0)), Catch::Contains("series"));
    CHECK_THAT(judge::text_of(changed.fees.doubts.at(0)), Catch::Contains("series"));
  }
}

TEST_CASE("the payment of an earlier run's order is compared with payments") {
  CoinStory story(WalletUse::Unnamed);
  const Order earlier{"old", roulette::test::test_address(100), kOrderSat};
  story.payments.node->earlier = {{"run-1", earlier.id, earlier.address, kOrderSat}};
  story.payments.node->earlier_compared = 1;
  story.spend({earlier, stranger(1'000)}, 500);
  CHECK(has_finding(story.coins().outputs.doubts, "outputs-unexplained"));
  story.spend({story.ask(3'000), stranger(1'000)}, 3'200);
  CHECK(is_clear(story.coins().outputs));
}

TEST_CASE("the fee of a consolidation is bounded only for a named wallet") {
  const auto state_with = [](WalletUse wallet) {
    CoinStory story(wallet);
    story.terms.max_fee = 1'000;
    story.spend({}, 20'000, 500'000);
    return story.coins().fees.state();
  };
  CHECK(state_with(WalletUse::Named) == judge::ClaimState::Violated);
  CHECK(state_with(WalletUse::Unnamed) == judge::ClaimState::Open);
  CHECK(state_with(WalletUse::Shared) == judge::ClaimState::Shown);
}

TEST_CASE("a wallet is named in one way, and without a private key") {
  CHECK(wallet_refusal("{name: payouts}").empty());
  CHECK(wallet_refusal(R"yaml({descriptors: ["wpkh(tpubD6Nz/0/*)"]})yaml").empty());
  CHECK(wallet_refusal("{name: payouts, shared: true}").starts_with("f.yaml:14: "));
  for (const std::string& key : {std::string("tprv8Zgx"), "c" + std::string(51, 'V')}) {
    const std::string refusal = wallet_refusal("{descriptors: [\"wpkh(" + key + ")\"]}");
    CHECK(refusal.starts_with("f.yaml:14: "));
    CHECK(refusal.find(key) == std::string::npos);
  }
}

TEST_CASE("the URL of a wallet replaces that of another, and keeps a prefix and a query") {
  CHECK(wallet_url("http://127.0.0.1:1", "a b") == "http://127.0.0.1:1/wallet/a%20b");
  CHECK(wallet_url("http://127.0.0.1:1/wallet/x", "") == "http://127.0.0.1:1/wallet/");
  CHECK(wallet_url("https://127.0.0.1/btc/?k=/v", "a") == "https://127.0.0.1/btc/wallet/a?k=/v");
}

}  // namespace roulette::chaos::workload::payments::story
