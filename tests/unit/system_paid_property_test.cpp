// Payout services with planted bugs, and honest ones, on generated chains with reorganisations: the
// judge finds exactly what each did wrong.
//
// Invariant: the truth of an order is fixed when its behaviour is drawn, before any block exists,
// and is never computed from blocks or by the judge's own words.
#include <algorithm>
#include <map>
#include <set>

#include <catch2/catch.hpp>

#include "chaos/experiment/prng.h"
#include "tests/unit/payment_claims.h"
#include "tests/unit/system_chain.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;

namespace {

constexpr std::int64_t kSecondUs = 1'000'000;
constexpr std::int64_t kFee = 150;
constexpr std::uint64_t kHistories = 1'500;

// How a payout service treats one order, and what is wrong with that.
struct Behaviour {
  const char* name;
  std::vector<std::vector<double>> transactions;  // shares of the amount, by output
  std::vector<AttemptOutcome> answers;
  std::vector<PaymentStatus> statuses;
  std::set<std::string> wrong;
  bool undecided = false;
  bool late = false;  // its last transaction is made when everything else is mined
};

const std::vector<Behaviour>& behaviours() {
  using enum roulette::chaos::workload::payments::AttemptOutcome;
  static const std::vector<Behaviour> kAll = {
      {"pays", {{1}}, {Accepted}, {}, {}},
      {"pays, asked three times",
       {{1}},
       {Unanswered, Unanswered, Accepted},
       {PaymentStatus::Paid},
       {}},
      {"pays and never answers", {{1}}, {Unanswered}, {}, {}},
      {"pays in two parts", {{0.5, 0.5}}, {Accepted}, {}, {}},
      {"refuses", {}, {Refused, Refused}, {}, {}},
      {"accepts, fails and says so",
       {},
       {Accepted},
       {PaymentStatus::Open, PaymentStatus::Failed},
       {}},
      {"a batch that pays twice", {{1, 1}}, {Accepted}, {PaymentStatus::Paid}, {"paid-twice"}},
      {"one output for two requests", {{2}}, {Unanswered, Accepted}, {}, {"other-amount"}},
      {"broadcasts before it records", {{1}, {1}}, {Unanswered, Accepted}, {}, {"paid-twice"}},
      {"a fee bumped with other coins",
       {{1}, {1}},
       {Accepted},
       {PaymentStatus::Paid},
       {"paid-twice"}},
      {"a retry after the end", {{1}, {1}}, {Accepted, Accepted}, {}, {"paid-twice"}, false, true},
      {"refuses and pays", {{1}}, {Refused}, {}, {"refused-and-paid"}},
      {"pays and says failed",
       {{1}},
       {Accepted},
       {PaymentStatus::Failed},
       {"paid-but-told-failed"}},
      {"pays twice and says failed",
       {{1}, {1}},
       {Accepted},
       {PaymentStatus::Failed},
       {"paid-twice", "paid-but-told-failed"}},
      {"pays half", {{0.5}}, {Accepted}, {}, {"other-amount"}},
      {"pays half too much", {{1, 0.5}}, {Accepted}, {}, {"other-amount"}},
      {"forgets", {}, {Accepted}, {PaymentStatus::Open}, {"lost"}},
      {"says paid and does not pay", {}, {Unanswered}, {PaymentStatus::Paid}, {"lost"}},
      {"nobody knows", {}, {Unanswered, Unanswered}, {PaymentStatus::Open}, {}, true},
      {"refused once, unanswered once", {}, {Refused, Unanswered}, {}, {}, true},
      {"pays and calls the retry a conflict",
       {{1}},
       {Unanswered, Refused},
       {PaymentStatus::Open},
       {},
       true},
  };
  return kAll;
}

struct World {
  chaos::experiment::Prng draw;
  test::TestChain blocks;
  Payments payments;
  std::map<std::string, std::set<std::string>> truth;
  std::vector<bitcoin::Transaction> made, late;
  std::string description;
  bool undecided = false;

  explicit World(std::uint64_t seed) : draw(seed) {}

  void order(std::uint64_t number, const Behaviour& behaviour, bool fees) {
    const std::string id = "pay-" + std::to_string(number);
    const Order order{id, test::test_address(number), draw.between(10'000, 1'000'000) * 2};
    payments.orders.push_back(order);
    std::int64_t now = draw.between(0, 50) * kSecondUs;
    for (const AttemptOutcome outcome : behaviour.answers) {
      payments.attempts.push_back({id, outcome, now, now + kSecondUs});
      now += 2 * kSecondUs;
    }
    for (const PaymentStatus status : behaviour.statuses)
      payments.statuses.push_back({id, status, now += kSecondUs});
    for (std::size_t i = 0; i < behaviour.transactions.size(); ++i) {
      std::vector<Order> outputs;
      for (const double share : behaviour.transactions[i]) {
        const auto part =
            static_cast<std::int64_t>(share * static_cast<double>(order.amount.small().value()));
        const std::int64_t fee =
            fees && part == order.amount.small().value() ? draw.between(0, kFee) : 0;
        outputs.push_back({"", order.address, part - fee});
      }
      const bool last = i + 1 == behaviour.transactions.size();
      (behaviour.late && last ? late : made).push_back(blocks.pay(outputs));
    }
    if (!behaviour.wrong.empty()) truth[id] = behaviour.wrong;
    undecided = undecided || behaviour.undecided;
    description += id + ": " + behaviour.name + "\n";
  }

  // In any order, with reorganisations in which each transaction finds another block.
  void mine() {
    while (!made.empty()) {
      std::vector<bitcoin::Transaction> block;
      while (!made.empty() && draw.below(3) != 0) {
        const auto at = static_cast<std::ptrdiff_t>(draw.below(made.size()));
        block.push_back(made[static_cast<std::size_t>(at)]);
        made.erase(made.begin() + at);
      }
      blocks.mine(block);
      if (draw.below(4) == 0) {
        const auto back = blocks.unmine(draw.below(blocks.size() + 1));
        made.insert(made.end(), back.begin(), back.end());
        if (draw.below(2) == 0) blocks.mine({});
      }
    }
    if (!late.empty()) blocks.mine(late);
    payments.chain = blocks.chain();
    payments.end_us = 1'000 * kSecondUs;
  }
};

}  // namespace

TEST_CASE("the judge finds exactly what a payout service did wrong, over reorganisations") {
  std::set<std::string> seen;
  std::size_t passed = 0, undecided = 0;
  for (std::uint64_t seed = 1; seed <= kHistories; ++seed) {
    World world(seed);
    const bool honest = world.draw.below(3) == 0;
    const bool fees = world.draw.below(2) == 0;
    const std::uint64_t orders = static_cast<std::uint64_t>(world.draw.between(1, 8));
    world.order(0, behaviours()[0], fees);
    for (std::uint64_t number = 1; number <= orders; ++number) {
      const Behaviour& drawn = behaviours()[world.draw.below(honest ? 6 : behaviours().size())];
      world.order(number, drawn, fees);
      seen.insert(drawn.name);
    }
    world.mine();
    Terms terms;
    terms.paid_within_us = 30 * kSecondUs;
    terms.fee_from_amount = fees ? kFee : 0;
    const Judgement judged = judge_payments(world.payments, terms);

    std::map<std::string, std::set<std::string>> found;
    for (const chaos::judge::Finding& finding : judged.findings)
      found[finding.text_argument("order")].insert(finding.code);
    INFO("seed " << seed << "\n" << world.description);
    REQUIRE(found == world.truth);
    REQUIRE(judged.doubts.empty() == !world.undecided);
    const Ruling expected = !world.truth.empty() ? Ruling::Fail
                            : world.undecided    ? Ruling::Inconclusive
                                                 : Ruling::Pass;
    REQUIRE(judged.ruling == expected);
    passed += expected == Ruling::Pass ? 1 : 0;
    undecided += expected == Ruling::Inconclusive ? 1 : 0;
  }
  CHECK(seen.size() == behaviours().size());
  CHECK(passed > 100);
  CHECK(undecided > 10);
}
