// See payment_cells.h.
#include "chaos/workload/payments/explore/payment_cells.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "chaos/base/text/words.h"
#include "chaos/workload/payments/chain_faults.h"
#include "chaos/workload/payments/customers/customer_plan.h"
#include "chaos/workload/payments/customers/overdraw.h"
#include "chaos/workload/payments/explore/broadcasts.h"
#include "chaos/workload/payments/explore/payment_follower.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr double kLeastWatchS = 10;

// The last hold is followed by the watches of open_orders.h. The last orders are sent meanwhile.
double time_after_cells_s(const PayoutPlan& plan) {
  return plan.chain.hold_blocks_s +
         std::max<double>(kLeastWatchS, plan.payment.paid_within_s.value_or(0));
}

// What the file waives in every run.
std::string unchecked_words(const PayoutPlan& plan) {
  std::vector<std::string> out;
  if (plan.payment.wallet.use() != WalletUse::Named)
    out.emplace_back(plan.chain.driver ? "other transfers" : "change");
  if (!plan.payment.max_fee) out.emplace_back("fees");
  if (!plan.payment.paid_within_s) out.emplace_back("deadlines");
  if (!plan.payment.status) out.emplace_back("later retries");
  if (plan.payment.customers && !plan.payment.customers->can_create) out.emplace_back("overdrafts");
  return out.empty() ? "" : "not checked: " + joined(out, ", ");
}

// ---- the node ----

// Of Bitcoin Core's RPC. To sign changes nothing either, but a signed transaction is a hand-over.
std::vector<std::string> reading_node_calls() {
  return split_at(
      "analyzepsbt combinepsbt converttopsbt createpsbt createrawtransaction decodepsbt "
      "decoderawtransaction decodescript deriveaddresses estimatesmartfee finalizepsbt "
      "getaddressinfo getbalance getbalances getbestblockhash getblock getblockchaininfo "
      "getblockcount getblockhash getblockheader getdescriptorinfo getmempoolentry getmempoolinfo "
      "getnetworkinfo getrawmempool getrawtransaction getreceivedbyaddress gettransaction gettxout "
      "gettxspendingprevout getwalletinfo listlockunspent listreceivedbyaddress listsinceblock "
      "listtransactions listunspent listwallets scantxoutset testmempoolaccept validateaddress",
      ' ');
}

std::vector<std::string> spending_node_calls() {
  return {"bumpfee",  "psbtbumpfee",        "send",          "sendall",
          "sendmany", "sendrawtransaction", "sendtoaddress", "submitpackage"};
}

// Of Ethereum's JSON-RPC. The calls of any other chain may all change something.
void add_ethereum_calls(explore::WorkloadCells& out) {
  for (std::string& name :
       split_at("eth_blockNumber eth_call eth_chainId eth_estimateGas eth_feeHistory eth_gasPrice "
                "eth_getBalance eth_getBlockByHash eth_getBlockByNumber eth_getCode eth_getLogs "
                "eth_getTransactionByHash eth_getTransactionCount eth_getTransactionReceipt "
                "eth_maxPriorityFeePerGas net_version",
                ' '))
    out.operation.reading_calls.push_back(std::move(name));
  for (const char* name : {"eth_sendRawTransaction", "eth_sendTransaction"})
    out.operation.spending_calls.emplace_back(name);
}

// Whether the URL leads to the part's `ready` address, directly or through taps.
bool leads_to(const experiment::SystemPlan& system, const std::string& url,
              const experiment::PartPlan& part) {
  std::string address = experiment::address_of_url(url);
  for (const experiment::TapPlan& tap : system.taps) {
    if (experiment::same_address(tap.listen, address)) address = tap.to;
  }
  return !part.ready.empty() && experiment::same_address(part.ready, address);
}

bool is_the_node(const experiment::SystemPlan& system, const experiment::PartPlan& part) {
  return ("/" + part.target.program).ends_with("/bitcoind") ||
         leads_to(system, payout_plan(system).chain.rpc, part);
}

// The tool mines and reads blocks through a tap if `chain.rpc` names one.
void note_taps_before_node(const experiment::SystemPlan& system, explore::WorkloadCells& out) {
  for (const experiment::TapPlan& tap : system.taps) {
    const auto leads_to_tap = [&](const std::string& url) {
      return experiment::same_address(tap.listen, experiment::address_of_url(url));
    };
    if (!leads_to_tap(payout_plan(system).chain.rpc)) continue;
    out.own_taps[tap.name] = "chain.rpc";
    if (std::ranges::none_of(payout_plan(system).payment.request.urls, leads_to_tap))
      out.operation.taps_without_requests.push_back(tap.name);
  }
}

}  // namespace

explore::WorkloadCells payment_cells(const experiment::Experiment& explored) {
  const std::shared_ptr<const experiment::SystemPlan>& system = explored.system;
  explore::WorkloadCells out;
  note_taps_before_node(*system, out);
  out.operation.effect = explore::Effect::LaterCall;
  out.operation.mark_irreversible = [system](explore::Recording& recording) {
    mark_broadcasts(recording, *system);
  };
  out.operation.reading_calls = reading_node_calls();
  out.operation.spending_calls = spending_node_calls();
  const bool has_driver = payout_plan(*system).chain.driver.has_value();
  if (has_driver) add_ethereum_calls(out);
  // Through a tap, the questions about the mempool would be recorded as steps.
  out.follower = [system, watches_mempool = out.own_taps.empty() && !has_driver](
                     explore::ObservingRun& run, runtime::EventLoop& loop) {
    return payment_follower(run, loop, *system, watches_mempool);
  };
  out.kinds = chain_kinds(payout_plan(*system).chain.confirmations);
  const auto& customers = payout_plan(*system).payment.customers;
  if (customers && customers->can_create) out.kinds.push_back(overdraw_cells());
  for (const experiment::PartPlan& part : system->parts) {
    if (is_the_node(*system, part)) out.dependencies.push_back(part.name);
  }
  out.recognises_repeats = payout_plan(*system).payment.can_duplicate();
  out.effect_words = "broadcast a payment or to make a signature";
  out.untested = unchecked_words(payout_plan(*system));
  out.untested_without["orphan"] = "lost blocks not tested";
  out.declines_by_design = payout_plan(*system).payment.success_percent.value_or(100) < 100;
  out.watch_s = time_after_cells_s(payout_plan(*system));
  out.hold_s = payout_plan(*system).chain.hold_blocks_s;
  out.unfinished_doubts = {"never-answered",
                           "no-order",
                           "nothing-accepted",
                           "nothing-paid",
                           "nothing-paid-after-fault",
                           "orders-still-open",
                           "refused-after-no-answer",
                           "status-never-final",
                           "too-few-confirmations",
                           "transactions-unmined",
                           "unpaid-before-deadline",
                           "unpaid-without-deadline",
                           "nothing-paid-after-recovery",
                           "balance-not-asked",
                           "balance-order-open",
                           "balance-read-early",
                           "overdraft-not-raced"};
  out.earlier_operation_argument = "earlier_order";
  out.harmless_doubts = {
      "floor-paid",      "hold-missing",      "mined-during-hold",      "too-few-signatures",
      "watch-too-short", "perhaps-paid-late", "no-order-outside-faults"};
  return out;
}

}  // namespace roulette::chaos::workload::payments
