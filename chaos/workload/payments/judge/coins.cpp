// See coins.h.
#include "chaos/workload/payments/judge/coins.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/bitcoin/address.h"
#include "common/bitcoin/chain_facts.h"
#include "common/bitcoin/order_address.h"

namespace roulette::chaos::workload::payments {
namespace {

using judge::Claim;
using judge::Finding;

constexpr std::int64_t kMagnitude = 10;
constexpr std::int64_t kOrdinaryFeeRate = 50;  // sat/vB: a fee bump may reach it from any baseline

// One transaction of the service.
struct Spend {
  std::string txid;
  std::int64_t height = 0, vsize = 1;
  bool pays_order = false, from_wallet = false;
  bool pays_any_order = false;  // also one of an earlier run
  bool in_baseline = false;
  std::optional<std::int64_t> fee_sat = {};
  std::map<std::int64_t, bitcoin::TxOut> others = {};  // by index: outputs of no known purpose
  std::int64_t others_sat = 0;

  // Without a wallet, one output is taken for change.
  [[nodiscard]] std::size_t presumed_change() const { return from_wallet ? 0 : 1; }
  [[nodiscard]] std::size_t extra_outputs() const {
    return others.size() - std::min(others.size(), presumed_change());
  }
};

// In a later run of a series, what precedes the first order follows the faults of other runs.
std::int64_t baseline_begins_us(const Payments& payments) {
  if (!payments.node || payments.node->earlier_compared == 0 || payments.attempts.empty()) return 0;
  return std::ranges::min_element(payments.attempts, {}, &Attempt::sent_us)->sent_us;
}

class SpendFinder {
 public:
  explicit SpendFinder(const Payments& payments) : payments_(payments) {
    for (const Order& order : payments.orders)
      ordered_.insert(*bitcoin::order_script(order.address));
    for (std::size_t i = 0; payments.node && i < payments.node->earlier.size(); ++i)
      earlier_.insert(*bitcoin::order_script(payments.node->earlier[i].address));
    std::int64_t height = payments.chain.start.height;
    for (const Bytes& raw : payments.chain.blocks) {
      const bitcoin::Block block = bitcoin::parse_block(raw).value();
      ++height;
      for (std::size_t i = 1; i < block.txids.size(); ++i)
        take(block.transactions[i], block.txids[i], height);
    }
  }

  [[nodiscard]] const std::vector<Spend>& spends() const { return spends_; }
  [[nodiscard]] const std::vector<std::string>& unrecorded() const { return unrecorded_; }

 private:
  TransactionFacts facts_of(const std::string& txid) {
    if (!payments_.node) return {};
    const auto found = payments_.node->transactions.find(txid);
    if (found != payments_.node->transactions.end()) return found->second;
    unrecorded_.push_back(txid);
    return {};
  }

  // In records of earlier releases only the first hold shows which blocks came before the fault.
  [[nodiscard]] bool is_before_faults(const TransactionFacts& facts, std::int64_t height) const {
    if (facts.seen_us < baseline_us_) return false;
    if (!fault_us_) return true;
    if (payments_.node) return facts.seen_us < *fault_us_;
    return payments_.chain.holds.empty() || height <= payments_.chain.holds.front().from_height;
  }

  void take(const bitcoin::Transaction& tx, const Hash32& txid, std::int64_t height) {
    Spend spend{bitcoin::txid_to_hex(txid), height, bitcoin::vsize(tx)};
    const TransactionFacts facts = facts_of(spend.txid);
    spend.from_wallet = facts.from_wallet;
    spend.pays_order = std::ranges::any_of(
        tx.outputs, [&](const bitcoin::TxOut& output) { return ordered_.contains(output.script); });
    const bool spends_change = std::ranges::any_of(
        tx.inputs, [&](const bitcoin::TxIn& input) { return change_.contains(input.outpoint); });
    if (!spend.pays_order && !spend.from_wallet && !spends_change) return;
    const auto is_earlier = [&](const bitcoin::TxOut& one) {
      return earlier_.contains(one.script);
    };
    spend.pays_any_order = spend.pays_order || std::ranges::any_of(tx.outputs, is_earlier);
    spend.in_baseline = is_before_faults(facts, height);
    const std::int64_t paid_sat = bitcoin::total_amount(tx.outputs).value_or(0);
    if (facts.spent_sat >= paid_sat) spend.fee_sat = *facts.spent_sat - paid_sat;
    std::set<std::int64_t> explained(facts.own.begin(), facts.own.end());
    explained.insert(facts.declared.begin(), facts.declared.end());
    for (std::uint32_t vout = 0; vout < tx.outputs.size(); ++vout) {
      const bitcoin::TxOut& output = tx.outputs[vout];
      if (output.amount_sat == 0 || ordered_.contains(output.script) ||
          earlier_.contains(output.script) || explained.contains(vout))
        continue;
      if (!spend.from_wallet) change_.insert({txid, vout});
      spend.others.emplace(vout, output);
      spend.others_sat += output.amount_sat;
    }
    spends_.push_back(std::move(spend));
  }

  const Payments& payments_;
  const std::optional<std::int64_t> fault_us_ = first_fault_us(payments_);
  const std::int64_t baseline_us_ = baseline_begins_us(payments_);
  std::set<Bytes> ordered_, earlier_;   // by this run, and by earlier ones
  std::set<bitcoin::OutPoint> change_;  // perhaps: no wallet says whose these outputs are
  std::vector<Spend> spends_;
  std::vector<std::string> unrecorded_;
};

Finding unrecorded_coins(const std::string& txid) {
  return Finding("coins-not-recorded", {{"count", 1}, {"txid", txid}});
}

// ---- outputs ----

// Up to its first payment, a service may be paying what an earlier run has left in its queue.
void check_wallet_outputs(const std::vector<Spend>& spends, CoinAccount& out) {
  const auto first_payment = std::ranges::find(spends, true, &Spend::pays_order);
  for (const Spend& spend : spends) {
    if (!spend.from_wallet) {
      if (spend.pays_order && spend.fee_sat)
        doubt_once(out.outputs, {"payment-outside-wallet", {{"count", 1}, {"txid", spend.txid}}});
      if (!spend.fee_sat) doubt_once(out.outputs, unrecorded_coins(spend.txid));
      continue;
    }
    ++out.outputs.checked;
    if (spend.others.empty()) continue;
    if (first_payment == spends.end() || spend.height <= first_payment->height) {
      doubt_once(out.outputs, {"stranger-at-start", {{"count", 1}, {"txid", spend.txid}}});
      continue;
    }
    out.stray_sat += spend.others_sat;
    for (const auto& [vout, output] : spend.others) {
      // Stored verdicts name a P2PKH or P2SH output by its script.
      const Result<std::string> address = bitcoin::address_from_script(output.script);
      const std::string to = address ? *address : "script " + to_hex(output.script);
      out.outputs.add(Claim::violated(
          out.outputs.id,
          Finding("output-to-stranger",
                  {{"txid", spend.txid}, {"vout", vout}, {"sat", output.amount_sat}, {"to", to}})));
    }
  }
}

struct OutputShape {
  std::size_t outputs = 0;
  std::int64_t sat = 0;
};

// A payment is compared with payments, so that other traffic from the wallet hides no extra output.
// Change has any size. The restarts of earlier runs may have spoilt this run's baseline.
void check_output_shapes(const std::vector<Spend>& spends, const UsualCoins* first_run,
                         Claim& out) {
  std::map<std::pair<bool, bool>, OutputShape> usual;
  for (const Spend& spend : spends) {
    OutputShape& shape = usual[{spend.pays_any_order, spend.from_wallet}];
    shape.outputs = std::max(shape.outputs, spend.presumed_change());
    if (!spend.in_baseline) continue;
    shape.outputs = std::max(shape.outputs, spend.others.size());
    shape.sat = std::max(shape.sat, spend.others_sat);
  }
  for (const Spend& spend : spends) {
    const OutputShape& shape = usual.at({spend.pays_any_order, spend.from_wallet});
    const bool larger =
        spend.from_wallet && !spend.pays_any_order && spend.others_sat > kMagnitude * shape.sat;
    const bool grown =
        first_run != nullptr && spend.pays_any_order && spend.extra_outputs() > first_run->outputs;
    if (spend.others.size() <= shape.outputs && !larger && !grown) continue;
    doubt_once(out, {"outputs-unexplained",
                     {{"count", 1},
                      {"txid", spend.txid},
                      {"outputs", spend.others.size()},
                      {"sat", spend.others_sat}}});
  }
}

// ---- fees ----

// A transaction that only spends what may be change can be somebody else's.
bool is_bounded(const Spend& spend, const Terms& terms) {
  return terms.max_fee &&
         (spend.pays_order || (spend.from_wallet && terms.wallet == WalletUse::Named));
}

void check_fee_bound(const Spend& spend, const Amount& most, Claim& out) {
  const std::int64_t most_sat = most.small().value_or(INT64_MAX);
  if (!spend.fee_sat) return doubt_once(out, unrecorded_coins(spend.txid));
  ++out.checked;
  if (*spend.fee_sat <= most_sat) return;
  out.add(Claim::violated(out.id, Finding("fee-above-bound", {{"txid", spend.txid},
                                                              {"fee_sat", *spend.fee_sat},
                                                              {"most_sat", most_sat}})));
}

std::optional<std::int64_t> baseline_fee_rate(const std::vector<Spend>& spends) {
  std::optional<std::int64_t> out;
  for (const Spend& spend : spends) {
    if (spend.in_baseline && spend.fee_sat)
      out = std::max(out.value_or(0), *spend.fee_sat / spend.vsize);
  }
  return out;
}

void check_fees(const std::vector<Spend>& spends, const UsualCoins* first_run, const Terms& terms,
                Claim& out) {
  std::optional<std::int64_t> usual_rate = baseline_fee_rate(spends);
  if (first_run != nullptr && first_run->fee_rate &&
      (!usual_rate || first_run->fee_rate < usual_rate))
    usual_rate = first_run->fee_rate;
  for (const Spend& spend : spends) {
    if (terms.wallet == WalletUse::Shared && !spend.pays_order) continue;
    if (is_bounded(spend, terms)) {
      check_fee_bound(spend, *terms.max_fee, out);
      continue;
    }
    const std::int64_t rate = spend.fee_sat.value_or(0) / spend.vsize;
    if (!usual_rate || rate <= std::max(kOrdinaryFeeRate, kMagnitude * *usual_rate)) continue;
    doubt_once(out, {"fee-unexplained",
                     {{"count", 1}, {"txid", spend.txid}, {"rate", rate}, {"usual", *usual_rate}}});
  }
}

}  // namespace

void doubt_once(Claim& claim, Finding doubt) {
  const auto known = std::ranges::find(claim.doubts, doubt.code, &Finding::code);
  if (known != claim.doubts.end()) {
    ++std::get<std::int64_t>(known->arguments.at("count"));
    return;
  }
  claim.doubts.push_back(std::move(doubt));
}

CoinAccount judge_coins(const Payments& payments, const Terms& terms) {
  const SpendFinder found(payments);
  const UsualCoins* first_run =
      payments.node && payments.node->usual ? &*payments.node->usual : nullptr;
  CoinAccount out{{.id = "outputs-accounted"}, {.id = "fees-bounded"}};
  for (const std::string& txid : found.unrecorded())
    doubt_once(out.outputs, unrecorded_coins(txid));
  if (terms.wallet == WalletUse::Named)
    check_wallet_outputs(found.spends(), out);
  else
    out.outputs.add(
        Claim::waived(out.outputs.id, "system.payment.wallet", Finding("change-not-checked")));
  if (terms.wallet == WalletUse::Unnamed)
    check_output_shapes(found.spends(), first_run, out.outputs);
  check_fees(found.spends(), first_run, terms, out.fees);
  if (!terms.max_fee)
    out.fees.add(
        Claim::waived(out.fees.id, "system.payment.max_fee_sat", Finding("fees-not-checked")));
  out.stray = std::to_string(out.stray_sat) + " sat";
  return out;
}

std::optional<UsualCoins> usual_coins(const Payments& payments) {
  const SpendFinder found(payments);
  if (std::ranges::none_of(found.spends(), &Spend::pays_order)) return std::nullopt;
  UsualCoins out{0, baseline_fee_rate(found.spends())};
  for (const Spend& spend : found.spends()) {
    if (spend.pays_order) out.outputs = std::max<std::uint64_t>(out.outputs, spend.extra_outputs());
  }
  return out;
}

}  // namespace roulette::chaos::workload::payments
