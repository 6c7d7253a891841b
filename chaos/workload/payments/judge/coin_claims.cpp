// Where the coins of the service went, other than to its orders: strangers and fees.
//
// Invariant: only what the file names can be violated. Otherwise a transaction is compared with
// those before the first fault and in the first run of its series, and one that differs leaves a
// doubt.
#include <algorithm>
#include <map>
#include <utility>

#include "chaos/judge/claim_rule.h"
#include "chaos/workload/payments/judge/listed_chain.h"
#include "chaos/workload/payments/judge/payment_facts.h"

namespace roulette::chaos::workload::payments {
namespace {

using judge::Claim;
using judge::Finding;

constexpr std::int64_t kMagnitude = 10;
constexpr std::int64_t kOrdinaryFeeRate = 50;  // sat/vB: a fee bump may reach it from any baseline

void doubt_spend(Claim& out, const char* code, const std::string& txid,
                 std::initializer_list<judge::Argument> more = {}) {
  Finding doubt(code, more);
  doubt.arguments["count"] = std::int64_t{1};
  doubt.arguments["txid"] = txid;
  count_doubt(out.doubts, std::move(doubt));
}

const UsualCoins* first_run_of(const Payments& payments) {
  return payments.node && payments.node->usual ? &*payments.node->usual : nullptr;
}

// Without a transaction of the service, `nothing-paid` says why there is nothing to check.
std::optional<Claim> if_checked(const PaymentFacts& facts, Claim claim) {
  const bool is_empty = claim.state() == judge::ClaimState::Open && claim.doubts.empty();
  return facts.orders.empty() || is_empty ? std::nullopt : std::optional(std::move(claim));
}

// ---- outputs-accounted ----

Finding to_stranger(const RecordedChain& chain, const ChainTransaction& tx, std::uint32_t index) {
  const ListedTransfer& one = tx.transfers[index];
  if (!chain.listing) {
    const std::int64_t sat = one.amount.small().value_or(0);
    return {"output-to-stranger",
            {{"txid", tx.txid}, {"vout", index}, {"sat", sat}, {"to", one.to}}};
  }
  const std::string& unit = one.asset.empty() ? chain.listing->driver.chain.unit : one.asset;
  return {"transfer-to-stranger",
          {{"txid", tx.txid}, {"amount", one.amount.text()}, {"unit", unit}, {"to", one.to}}};
}

// Up to its first payment, a service may be paying what an earlier run has left in its queue.
void check_wallet_transfers(const PaymentFacts& facts, Claim& out) {
  const bool is_named = facts.terms.wallet == WalletUse::Named;
  const auto first_payment = std::ranges::find(facts.spends, true, &Spend::pays_order);
  for (const Spend& spend : facts.spends) {
    const ChainTransaction& tx = *spend.tx;
    if (spend.pays_from_outside) doubt_spend(out, "payment-outside-wallet", tx.txid);
    if (!spend.from_wallet && !spend.fee) doubt_spend(out, "coins-not-recorded", tx.txid);
    if (!spend.from_wallet) continue;
    ++out.checked;
    if (spend.others.empty()) continue;
    if (first_payment == facts.spends.end() || tx.height <= first_payment->tx->height) {
      doubt_spend(out, "stranger-at-start", tx.txid);
    } else if (!is_named) {
      doubt_spend(out, "transfers-unexplained", tx.txid,
                  {{"to", tx.transfers[spend.others[0]].to}});
    } else {
      for (const std::uint32_t index : spend.others)
        out.violations.push_back(to_stranger(facts.payments.chain, tx, index));
    }
  }
}

// Without a wallet, one output is taken for change.
std::size_t presumed_change(const Spend& spend) {
  return spend.from_wallet ? 0 : 1;
}

std::size_t extra_outputs(const Spend& spend) {
  return spend.others.size() - std::min(spend.others.size(), presumed_change(spend));
}

std::int64_t others_sat(const Spend& spend) {
  Amount out;
  for (const std::uint32_t index : spend.others) out += spend.tx->transfers[index].amount;
  return out.small().value_or(0);
}

// A payment is compared with payments, so that other traffic from the wallet hides no extra output.
// Change has any size. The restarts of earlier runs may have spoilt this run's baseline.
void check_output_shapes(const PaymentFacts& facts, Claim& out) {
  struct Shape {
    std::size_t outputs = 0;
    std::int64_t sat = 0;
  };
  std::map<std::pair<bool, bool>, Shape> usual;
  for (const Spend& spend : facts.spends) {
    Shape& shape = usual[{spend.pays_any_order, spend.from_wallet}];
    shape.outputs = std::max(shape.outputs, presumed_change(spend));
    if (spend.in_baseline)
      shape = {std::max(shape.outputs, spend.others.size()),
               std::max(shape.sat, others_sat(spend))};
  }
  const UsualCoins* first_run = first_run_of(facts.payments);
  for (const Spend& spend : facts.spends) {
    const Shape& shape = usual.at({spend.pays_any_order, spend.from_wallet});
    const std::int64_t sat = others_sat(spend);
    const bool larger = spend.from_wallet && !spend.pays_any_order && sat > kMagnitude * shape.sat;
    const bool grown =
        first_run != nullptr && spend.pays_any_order && extra_outputs(spend) > first_run->outputs;
    if (spend.others.size() <= shape.outputs && !larger && !grown) continue;
    doubt_spend(out, "outputs-unexplained", spend.tx->txid,
                {{"outputs", spend.others.size()}, {"sat", sat}});
  }
}

// A listed chain has no change, so there every other transfer from the wallet needs a purpose.
std::optional<Claim> outputs_accounted(const PaymentFacts& facts) {
  const Payments& payments = facts.payments;
  const std::optional<ChainListing>& listing = payments.chain.listing;
  const WalletUse wallet = facts.terms.wallet;
  Claim out{};
  for (const ChainTransaction& tx : facts.mined.all) {
    if (!listing && payments.node && !payments.node->transactions.contains(tx.txid))
      doubt_spend(out, "coins-not-recorded", tx.txid);
  }
  if (wallet == WalletUse::Named || (listing && wallet == WalletUse::Unnamed))
    check_wallet_transfers(facts, out);
  else if (wallet == WalletUse::Unnamed)
    check_output_shapes(facts, out);
  if (wallet != WalletUse::Named) {
    out.add(
        Claim::waived({}, "system.payment.wallet",
                      listing ? Finding("transfers-not-checked") : Finding("change-not-checked")));
  } else if (listing) {
    for (const std::string& address : unbalanced_wallet(*listing))
      count_doubt(out.doubts, {"wallet-balance-differs", {{"count", 1}, {"address", address}}});
  }
  return if_checked(facts, std::move(out));
}

constexpr judge::Wording kOutputWording[] = {
    {"output-to-stranger",
     "{txid}:{vout} pays {sat} sat from the wallet to {to}, which is not an order, the wallet's "
     "own or a declared destination",
     "Find what made this output. If it is intended, add it to wallet.destinations. If it is "
     "change, add its descriptor to wallet.descriptors, or raise wallet.range."},
    {"transfer-to-stranger",
     "{txid} pays {amount} {unit} from the wallet to {to}, which is not an order in that asset, "
     "the wallet's own or a declared destination",
     "Find what made this transfer. If it is intended, add its recipient to "
     "wallet.destinations."},
    {"outputs-unexplained",
     "{count#transaction} of the service paid more to unknown addresses than it did before the "
     "first fault, or in the first run of its series. The first is {txid}, with {sat} sat in "
     "{outputs#output}",
     "Name the wallet under payment.wallet, and list other intended recipients in "
     "wallet.destinations. If the wallet also pays others, set wallet.shared."},
    {"transfers-unexplained",
     "accounts that paid orders also made {count#transfer} to unknown addresses. The first is in "
     "{txid}, to {to}",
     "List the wallet's accounts under wallet.addresses, and other intended recipients in "
     "wallet.destinations. If the wallet also pays others, set wallet.shared."},
    {"payment-outside-wallet",
     "{count#transaction} paid orders from other coins than those of the named wallet, including "
     "{txid}",
     "Check wallet.name, or list every descriptor of the wallet, with a sufficient "
     "wallet.range."},
    {"stranger-at-start",
     "up to its first payment, the wallet paid unknown addresses in {count#transaction}, "
     "including {txid}. They may be orders of an earlier run",
     "Run the experiment again. If this remains, check payment.wallet."},
    {"coins-not-recorded", "the inputs of {count#transaction} are not recorded, including {txid}",
     "The node must allow `getblock` with verbosity 3, which needs Bitcoin Core 23."},
    {"wallet-balance-differs",
     "the listed transfers and fees do not explain the balance of {count#account} of the wallet, "
     "including {address}",
     "Do not set a balance during a run. The driver must list every transfer, also those that a "
     "contract makes."},
    {"change-not-checked",
     "change was not checked: without a wallet of its own, an output to a stranger can look like "
     "change",
     "Name the wallet under payment.wallet."},
    {"transfers-not-checked",
     "other transfers were not checked: the file does not name a wallet that pays only orders",
     "List the wallet's accounts under payment.wallet.addresses."},
};

// ---- fees-bounded ----

Finding above_bound(const RecordedChain& chain, const std::string& txid, const Amount& fee,
                    const Amount& most) {
  if (chain.listing) {
    const std::string& unit = chain.listing->driver.chain.fee_unit;
    return {"listed-fee-above-bound",
            {{"txid", txid}, {"fee", fee.text()}, {"most", most.text()}, {"unit", unit}}};
  }
  const std::int64_t fee_sat = fee.small().value_or(0), most_sat = most.small().value_or(0);
  return {"fee-above-bound", {{"txid", txid}, {"fee_sat", fee_sat}, {"most_sat", most_sat}}};
}

// For each virtual byte on Bitcoin, and for each transaction elsewhere.
Amount fee_rate(const Spend& spend) {
  return spend.fee.value_or(0) / spend.tx->vsize;
}

std::optional<Amount> baseline_fee_rate(const std::vector<Spend>& spends) {
  std::optional<Amount> out;
  for (const Spend& spend : spends) {
    if (spend.in_baseline && spend.fee) out = std::max(out.value_or(0), fee_rate(spend));
  }
  return out;
}

void compare_fee(const Spend& spend, const Amount& usual, bool is_listed, Claim& out) {
  const std::int64_t rate = fee_rate(spend).small().value_or(0), most = usual.small().value_or(0);
  if (is_listed && fee_rate(spend) / kMagnitude > usual)
    doubt_spend(out, "listed-fee-unexplained", spend.tx->txid);
  if (!is_listed && rate > std::max(kOrdinaryFeeRate, kMagnitude * most))
    doubt_spend(out, "fee-unexplained", spend.tx->txid, {{"rate", rate}, {"usual", most}});
}

std::optional<Claim> fees_bounded(const PaymentFacts& facts) {
  const RecordedChain& chain = facts.payments.chain;
  const std::optional<Amount>& most = facts.terms.max_fee;
  std::optional<Amount> usual = baseline_fee_rate(facts.spends);
  if (const UsualCoins* first = first_run_of(facts.payments); first != nullptr && first->fee_rate)
    usual = std::min<Amount>(usual.value_or(*first->fee_rate), *first->fee_rate);
  Claim out{};
  for (const Spend& spend : facts.spends) {
    if (facts.terms.wallet == WalletUse::Shared && !spend.pays_order) continue;
    if (!most || !spend.pays_fee) {
      if (usual) compare_fee(spend, *usual, chain.listing.has_value(), out);
    } else if (!spend.fee) {
      doubt_spend(out, "coins-not-recorded", spend.tx->txid);
    } else {
      ++out.checked;
      if (*spend.fee > *most)
        out.violations.push_back(above_bound(chain, spend.tx->txid, *spend.fee, *most));
    }
  }
  if (!most && chain.listing)
    out.add(Claim::waived({}, "system.payment.max_fee", Finding("listed-fees-not-checked")));
  else if (!most)
    out.add(Claim::waived({}, "system.payment.max_fee_sat", Finding("fees-not-checked")));
  return if_checked(facts, std::move(out));
}

constexpr judge::Wording kFeeWording[] = {
    {"fee-above-bound", "{txid} pays a fee of {fee_sat} sat, and {most_sat} sat are allowed",
     "Limit the fee before you sign, also in a recovery, or raise payment.max_fee_sat."},
    {"listed-fee-above-bound", "{txid} pays a fee of {fee} {unit}, and {most} {unit} are allowed",
     "Limit the fee before you sign, also in a recovery, or raise payment.max_fee."},
    {"fee-unexplained",
     "{count#transaction} of the service paid over ten times {usual} sat/vB, its highest fee "
     "rate before the first fault or in the first run of its series. The first is {txid}, with "
     "{rate} sat/vB",
     "Set payment.max_fee_sat to the highest fee that you intend."},
    {"listed-fee-unexplained",
     "{count#transaction} of the service paid over ten times its highest fee before the first "
     "fault. The first is {txid}",
     "Set payment.max_fee to the highest fee that you intend."},
    {"fees-not-checked", "fees were not checked against a bound", "Set payment.max_fee_sat."},
    {"listed-fees-not-checked", "fees were not checked against a bound", "Set payment.max_fee."},
};

}  // namespace

std::optional<UsualCoins> usual_coins(const Payments& payments) {
  const MinedTransactions mined = read_chain(payments.chain);
  const std::vector<Spend> spends = spends_of(payments, mined, WalletUse::Unnamed);
  if (std::ranges::none_of(spends, &Spend::pays_order)) return std::nullopt;
  const std::optional<Amount> rate = baseline_fee_rate(spends);
  UsualCoins out{0, rate ? rate->small() : std::nullopt};
  for (const Spend& spend : spends) {
    if (spend.pays_order) out.outputs = std::max<std::uint64_t>(out.outputs, extra_outputs(spend));
  }
  return out;
}

void register_coin_claims(experiment::Registry& registry) {
  judge::add_claim_rule<PaymentFacts>(registry, "outputs-accounted", {outputs_accounted},
                                      kOutputWording);
  judge::add_claim_rule<PaymentFacts>(registry, "fees-bounded", {fees_bounded}, kFeeWording);
}

}  // namespace roulette::chaos::workload::payments
