// Payments on a chain that a driver reads: amounts of any size, the keys of the file, and the
// rules.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/workload/payments/driver/listed_orders.h"
#include "chaos/workload/payments/judge/earlier_orders.h"
#include "chaos/workload/payments/judge/listed_chain.h"
#include "common/bitcoin/transaction.h"
#include "tests/unit/payment_claims.h"

namespace roulette::chaos::workload::payments {
namespace {

Amount big(const std::string& digits) {
  return Amount::parse(digits).value();
}

const Amount kEthers = big("20000000000000000001");  // above 2^64

// One accepted order for 20 ether, and a driver that tells the truth about what was transferred.
struct ListedStory {
  ListedStory() {
    payments.orders = {{"1", "0xorder", kEthers}};
    payments.attempts = {{"1", AttemptOutcome::Accepted, 10, 20}};
    payments.end_us = 100'000'000;
    payments.node.emplace();
    payments.chain.listing = ChainListing{{{"test", "wei", "wei", {"0xwallet"}, {"0xcold"}}}};
    listing().balances = {{"0xorder"}, {"0xwallet", kEthers + kEthers + kEthers + kEthers}};
    listing().balances[1].after = listing().balances[1].before;
    terms.wallet = WalletUse::Named;
    terms.paid_within_us = 1'000'000;
    payments.node->arrivals["1"] = {20, 30};
  }
  ChainListing& listing() { return payments.chain.listing.value(); }
  ListedStory& send(const std::string& to, const Amount& amount, const std::string& asset = "",
                    const Amount& fee = 21) {
    ChainPoint& tip = payments.chain.tip;
    const std::string parent = bitcoin::txid_to_hex(tip.hash);
    tip.hash[0] = static_cast<std::uint8_t>(++tip.height);
    const std::string hash = bitcoin::txid_to_hex(tip.hash);
    listing().blocks.push_back(
        {tip.height, hash, parent, {{hash, "0xwallet", fee, {{"0xwallet", to, amount, asset}}}}});
    payments.node->transactions[hash].seen_us = tip.height;
    listing().balances[1].after -= (asset.empty() ? amount : 0) + fee;
    if (to == "0xorder" && asset.empty()) listing().balances[0].after += amount;
    return *this;
  }
  ListedStory& pay() { return send("0xorder", kEthers); }
  [[nodiscard]] std::string defect() const {
    const auto found = listing_defect(payments);
    return found ? found->code : "";
  }
  [[nodiscard]] Judgement judged() const {
    REQUIRE(defect().empty());
    return judge_payments(payments, terms);
  }
  [[nodiscard]] CoinAccount transfers() const { return judge_coins(payments, terms); }

  Payments payments;
  Terms terms;
};

Result<experiment::Experiment> listed_file(const std::string& chain, const std::string& payment,
                                           const std::string& amount = "{amount}") {
  return experiment::parse_experiment(
      R"(title: t
description: d
extensions:
  - name: quorum-roulette
    version: 1
    workload: {duration_s: 20}
    system:
      parts:
        node: {command: [anvil], ready: {tcp: "127.0.0.1:1"}}
        payout: {command: [payout], ready: {tcp: "127.0.0.1:2"}}
      chain: {rpc: "http://127.0.0.1:1", )" +
          chain + "}\n      payment: {request: {url: \"http://127.0.0.1:2/{address}/" + amount +
          "\"}, " + payment + "}\n",
      "e.yaml");
}

constexpr char kListedDriver[] = "driver: {command: [driver]}";
constexpr char kListedAmounts[] =
    R"(min_amount: "18446744073709551615", max_amount: "18446744073709551617")";

TEST_CASE("amounts are exact on both sides of 64 bits") {
  const Amount most = INT64_MAX;
  CHECK((most + 1).text() == "9223372036854775808");
  CHECK_FALSE((most + 1).small());
  CHECK((most + 1 - 1).small() == INT64_MAX);
  CHECK(most < most + 1);
  CHECK(big("99999999999999999999") + 1 == big("100000000000000000000"));
  CHECK(big("100000000000000000000") - 1 == big("99999999999999999999"));
  CHECK(big("99999999999999999999") < big("100000000000000000000"));
  CHECK(kEthers - kEthers == 0);
  CHECK((kEthers + kEthers - 1) / kEthers == 1);
  CHECK((kEthers + kEthers) / kEthers == 2);
  CHECK(kEthers / 7 == big("2857142857142857143"));
  CHECK(kEthers % 1000 == 1);
  CHECK(Amount(7) / kEthers == 0);
  CHECK(kEthers.with_decimals(18) == "20.000000000000000001");
  CHECK(Amount(1500).with_decimals(8) == "0.00001500");
  CHECK(Amount(1500).with_decimals(0) == "1500");
  for (const std::string& text :
       std::vector<std::string>{"", "-1", "01", "1.5", "1e3", "0x1", " 1", std::string(101, '1')})
    CHECK_FALSE(Amount::parse(text));
}

TEST_CASE("a listed order is paid once only with its exact amount in its own asset") {
  CHECK(ListedStory().pay().judged().ruling == Ruling::Pass);
  const judge::Finding twice = ListedStory().pay().pay().judged().findings.at(0);
  CHECK(twice.code == "paid-twice");
  CHECK(twice.text_argument("paid") == "40000000000000000002");
  CHECK(twice.text_argument("unit") == "wei");
  for (const Amount& amount : {kEthers - 1, kEthers + 1})
    CHECK(ListedStory().send("0xorder", amount).judged().findings.at(0).code == "other-amount");
  const Judgement in_token = ListedStory().send("0xorder", kEthers, "0xtoken").judged();
  REQUIRE(in_token.findings.size() == 1);
  CHECK(in_token.findings[0].code == "other-asset");
  ListedStory with_gas;
  with_gas.send("0xorder", 1, "gas").payments.statuses = {{"1", PaymentStatus::Failed, 50}};
  CHECK(with_gas.judged().findings.empty());
  CHECK(ListedStory().send("0xorder", 0).judged().paid == 0);
}

TEST_CASE("listed signatures with one nonce reveal the key, unless they are the same signature") {
  const auto state_with = [](const std::vector<ListedSignature>& signatures) {
    ListedStory story;
    story.pay().pay();
    for (std::size_t i = 0; i < signatures.size(); ++i)
      story.listing().blocks[i].transactions[0].signatures = {signatures[i]};
    return payment_claim(story.payments, story.terms, "nonce-unique").state();
  };
  const std::string r(64, '1'), other(64, '2'), one = std::string(63, '0') + "1";
  const std::string minus_one = "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364140";
  CHECK(state_with({{r, one}, {other, one}}) == judge::ClaimState::Shown);
  CHECK(state_with({{r, one}, {r, other}}) == judge::ClaimState::Violated);
  CHECK(state_with({{r, one}, {r, minus_one}}) == judge::ClaimState::Waived);
  CHECK(state_with({}) == judge::ClaimState::Waived);
}

TEST_CASE("a listing that contradicts itself shows nothing") {
  ListedStory story;
  story.pay().pay().send("0xcold", 1);
  std::vector<ListedBlock>& blocks = story.listing().blocks;
  SECTION("a skipped block") {
    blocks.erase(blocks.begin() + 1);
    CHECK(story.defect() == "exported-block-unlinked");
  }
  SECTION("a block of another branch") {
    blocks[1].parent = blocks[2].hash;
    CHECK(story.defect() == "exported-block-unlinked");
  }
  SECTION("a missing last block") {
    blocks.pop_back();
    CHECK(story.defect() == "exported-chain-short");
  }
  SECTION("a hidden payment, also if the address is said to have had it before") {
    blocks[1].transactions.clear();
    story.listing().balances[0].before = kEthers;
    CHECK(story.defect() == "order-balance-differs");
  }
  SECTION("a missing balance") {
    story.listing().balances.erase(story.listing().balances.begin());
    CHECK(story.defect() == "order-balance-differs");
  }
  SECTION("one transaction in two blocks") {
    blocks[1].transactions = blocks[0].transactions;
    CHECK(story.defect() == "transaction-listed-twice");
  }
}

TEST_CASE("every listed transfer from the wallet needs a purpose") {
  using enum judge::ClaimState;
  CHECK(ListedStory().pay().send("0xcold", 5).transfers().outputs.state() == Shown);
  CHECK(ListedStory().pay().send("0xother", 5).transfers().outputs.state() == Violated);
  CHECK(ListedStory().pay().send("0xorder", 5, "0xtoken").transfers().outputs.state() == Violated);
  CHECK(ListedStory().send("0xother", 5).pay().transfers().outputs.state() == Open);
  ListedStory story;
  story.pay().send("0xother", 5);
  story.terms.wallet = WalletUse::Unnamed;
  CHECK(story.transfers().outputs.doubts.at(0).code == "transfers-unexplained");
  story.terms.wallet = WalletUse::Shared;
  CHECK(story.transfers().outputs.state() == Waived);
  story.terms.wallet = WalletUse::Named;
  story.listing().blocks[1].transactions[0].transfers.clear();
  CHECK(story.transfers().outputs.doubts.at(0).code == "wallet-balance-differs");
}

TEST_CASE("a listed fee is held against its bound, or else against those before the first fault") {
  ListedStory story;
  story.pay().send("0xcold", 1, "", kEthers);
  story.payments.faults = {{.unproven = {}, .at_us = 2}};
  CHECK(story.transfers().fees.doubts.at(0).code == "listed-fee-unexplained");
  story.terms.max_fee = kEthers;
  CHECK(story.transfers().fees.state() == judge::ClaimState::Shown);
  story.terms.max_fee = kEthers - 1;
  CHECK(story.transfers().fees.violations.at(0).code == "listed-fee-above-bound");
}

TEST_CASE("a listed payment may not exceed what an order of an earlier run is owed") {
  ListedStory story;
  story.pay().send("0xearlier", kEthers);
  story.payments.node->earlier_compared = 1;
  story.payments.node->earlier = {{"run-1", "0", "0xearlier", kEthers}};
  CHECK(payment_claim(story.payments, story.terms, "earlier-orders-settled").state() ==
        judge::ClaimState::Shown);
  CHECK(story.transfers().outputs.state() == judge::ClaimState::Shown);
  story.payments.node->earlier[0].owed = kEthers - 1;
  CHECK(payment_claim(story.payments, story.terms, "earlier-orders-settled")
            .violations.at(0)
            .text_argument("owed") == "20000000000000000000");
}

TEST_CASE("a key of one kind of chain is refused in a file of the other") {
  const auto refusal = [](const Result<experiment::Experiment>& read) {
    return read ? "" : read.error().message;
  };
  using Catch::Contains;
  const std::string driver = kListedDriver, amounts = kListedAmounts;
  CHECK(refusal(listed_file(driver, amounts)).empty());
  CHECK_THAT(refusal(listed_file(driver, "paid_within_s: 5")), Contains("`min_amount`"));
  CHECK_THAT(refusal(listed_file(driver, amounts + ", max_fee_sat: 5")), Contains("`max_fee`"));
  CHECK_THAT(refusal(listed_file(driver + ", cookie: c", amounts)), Contains("with a driver"));
  CHECK_THAT(refusal(listed_file(driver, amounts, "{amount_sat}")), Contains("{amount_decimal}"));
  CHECK_THAT(refusal(listed_file(driver, R"(min_amount: "2", max_amount: "1")")),
             Contains("more than max_amount"));
  CHECK_THAT(refusal(listed_file(driver, R"(min_amount: "0", max_amount: "1")")),
             Contains("above 0"));
  CHECK_THAT(refusal(listed_file(driver, R"(min_amount: "1.5", max_amount: "2")")),
             Contains("min_amount"));
  CHECK_THAT(refusal(listed_file("cookie: c", amounts)), Contains("needs `chain.driver`"));
  CHECK_THAT(refusal(listed_file("confirmations: 1", "paid_within_s: 5")), Contains("'cookie'"));
}

TEST_CASE("an exploration with a chain driver spares the node, and plans no lag") {
  const experiment::ExploreScope scope =
      experiment::explore_scope(listed_file(kListedDriver, kListedAmounts).value()).value();
  CHECK(scope.parts == std::vector<std::string>{"payout"});
  CHECK(scope.allows("evict"));
  CHECK_FALSE(scope.allows("lag"));
}

TEST_CASE("listed orders have every amount of their range, and no other") {
  const experiment::Experiment file = listed_file(kListedDriver, kListedAmounts).value();
  ListedOrders orders(payout_plan(*file.system).payment, [] { return "0xorder"; });
  experiment::Prng prng(1);
  std::set<std::string> drawn;
  for (std::uint64_t n = 0; n < 50; ++n)
    drawn.insert(std::get<std::string>(orders.next(n, prng).at("amount")));
  CHECK(drawn == std::set<std::string>{"18446744073709551615", "18446744073709551616",
                                       "18446744073709551617"});
}

}  // namespace
}  // namespace roulette::chaos::workload::payments
