// What displays show of a user's own service: its labels and details. See system_records.h.
//
// Invariant: requests and headers are not among it. Of a payment request there is only where it
// goes, and which answers mean what.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/payments/judge/payment_clock.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

using Json = ordered_json;

// Whatever follows may name a customer, or be a token.
std::string without_query(const std::string& url) {
  return url.substr(0, url.find('?'));
}

Json system_plan_json(const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  const Json described = judge::parts_and_taps_json(system);
  const PaymentPlan& payment = plan.payment;
  return {{"chain",
           {{"rpc", plan.chain.rpc},
            {"mine_every_ms", plan.chain.mine_every_ms},
            {"confirmations", plan.chain.confirmations}}},
          {"parts", described.at("parts")},
          {"taps", described.at("taps")},
          {"payment",
           {{"method", payment.request.method},
            {"url", without_query(payment.request.url)},
            {"accepted", payment.accepted},
            {"refused", payment.refused},
            {"tells_status", payment.status.has_value()},
            {"paid_within_s", payment.paid_within_s ? Json(*payment.paid_within_s) : Json(nullptr)},
            {"fee_from_amount_sat", plan.fee_from_amount_sat()}}}};
}

std::string status_list(const std::set<int>& statuses) {
  std::string out;
  for (const int status : statuses) out += (out.empty() ? "HTTP " : ", ") + std::to_string(status);
  return out.empty() ? "No status" : out;
}

std::string answers_in_words(const PaymentPlan& payment) {
  if (payment.driver) return "The driver says whether a payment was accepted or refused.";
  return (payment.accepted.empty() ? "Any 2xx status" : status_list(payment.accepted)) +
         " means accepted. " + status_list(payment.refused) +
         " means refused. The body can override both, if it reports an error or the experiment "
         "file tests it.";
}

Json system_words(const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  const PaymentPlan& payment = plan.payment;
  Json out = judge::payment_words();
  out["subject"] = "A payout service (" + experiment::client_in_words(payment) + ")";
  out["description"] =
      answers_in_words(payment) + " The chain is " +
      (plan.chain.driver ? "read by a chain driver" : "regtest") + " at " + plan.chain.rpc + "." +
      (payment.paid_within_s ? " A payment must reach the node within " +
                                   std::to_string(*payment.paid_within_s) + " s of its acceptance."
                             : "");
  out["tables"] = judge::part_and_tap_tables(system);
  out["completed"] = "payments in blocks";
  out["done"] = "broadcast";
  out["done_noun"] = "broadcast";
  out["members"] = {{"what", "parts that serve"}, {"all", system.parts.size()}};
  out["preflight"] =
      "No fault is injected before a first payment has reached the chain through every tap.";
  out["fault_proof"] = judge::kOwnSystemFaultProof;
  out["not_claimed"].push_back(
      "The verdict covers the service's transactions on one chain, and what it reported to its "
      "clients. It says nothing about the service's keys or database.");
  out["not_claimed"].push_back(
      "A kill happens at a message of the service, or at a given time, not at every instruction.");
  if (plan.chain.driver) {
    out["not_claimed"].push_back(
        "The chain is known only by the answers of its driver. They were compared with each other "
        "and with the taps, but no block's hash or signature was computed.");
  }
  for (const auto& [id, rule] : experiment::registry().all<judge::ClaimRule<PaymentFacts>>()) {
    if (rule->sentence != nullptr) out["invariants"][id] = rule->sentence;
  }
  if (!plan.quorum) return out;
  Json& sentences = out["invariants"];
  sentences["threshold-enforced"] = "No new order was paid while too few members were running.";
  sentences["member-rejoins"] = "Orders were paid when a member that had returned was needed.";
  sentences["quorum-continuity"] =
      "While a quorum was up, payments never stopped for longer than the objective.";
  return out;
}

void add_payout_bounds(const PayoutPlan& plan, std::vector<judge::Bound>& out) {
  const PaymentPlan& payment = plan.payment;
  if (payment.paid_within_s)
    out.push_back({"system.payment.paid_within_s", *payment.paid_within_s});
  const auto add_amount = [&](const std::string& key, const Amount& amount) {
    // A bound has 64 bits. A larger one is part of its key, so a retest must repeat it.
    const std::string name = key + (plan.chain.driver ? "" : "_sat");
    out.push_back({amount.small() ? name : name + "=" + amount.text(), amount.small().value_or(0)});
  };
  add_amount("system.payment.fee_from_amount", payment.fee_from_amount);
  if (payment.max_fee) add_amount("system.payment.max_fee", *payment.max_fee);
  if (payment.success_percent)
    out.push_back({"system.payment.success_percent", *payment.success_percent, true});
  if (payment.wallet.use() == WalletUse::Named) out.push_back({"system.payment.wallet", 1, true});
  if (payment.status)
    out.push_back({"system.payment.wait_for_open_s", payment.wait_for_open_s, true});
  out.push_back({"system.chain.hold_blocks_s", plan.chain.hold_blocks_s, true});
  out.push_back({"system.chain.confirmations", plan.chain.confirmations, true});
}

// How long the run itself kept the victim away. A supervisor may restart it earlier or later.
std::int64_t kept_away_us(const SystemHistory& history, const judge::FaultRecord& fault) {
  const std::int64_t released_us = fault.restarted_us.value_or(*fault.ready_us);
  if (judge::keeps_running(fault)) return released_us - fault.sent_us;
  const std::vector<experiment::FaultRule>& rules = history.experiment.faults;
  if (!fault.reaped_us || !fault.restarted_us || fault.rule >= rules.size()) return 0;
  if (fault.rule + 1 < rules.size() && rules[fault.rule + 1].fault->precedes_restart)
    return released_us - *fault.reaped_us;
  return std::min(released_us - *fault.reaped_us,
                  milliseconds(rules[fault.rule].recover.after_ms).us);
}

// A part may pass its probe long before the service pays, and a replica may pay in its place.
// Of one that is lost for good, only the failover counts.
std::map<std::string, judge::Recoveries> service_recoveries(const SystemHistory& history) {
  std::map<std::string, judge::Recoveries> out = judge::recoveries(history);
  if (!history.payments.node) return out;
  for (auto& [role, recoveries] : out) recoveries.ms.clear();
  const PaymentOutages outages(history.payments);
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired || judge::takes_nothing_down(fault)) continue;
    if (!fault.ready_us && !judge::stays_down(fault)) continue;
    const std::int64_t back_us = fault.ready_us.value_or(fault.sent_us);
    const std::int64_t return_us =
        fault.ready_us ? back_us - fault.sent_us - kept_away_us(history, fault) : 0;
    const auto recovery_ms = [&](PaymentOutages::Holds holds) {
      const std::int64_t outage_us = outages.longest_us({fault.sent_us, back_us}, holds);
      return judge::Wait{0, std::max(return_us, outage_us)}.ms();
    };
    judge::Recoveries& part = out[fault.role];
    part.ms.push_back(recovery_ms(PaymentOutages::Holds::Excuse));
    part.unexcused_ms =
        std::max(part.unexcused_ms, recovery_ms(PaymentOutages::Holds::DoNotExcuse));
  }
  return out;
}

}  // namespace

judge::Labels system_labels(const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  judge::Labels out =
      judge::own_system_labels(system, {{"confirmations", plan.chain.confirmations}});
  add_payout_bounds(plan, out.bounds);
  out.operation = "payment";
  out.operation_latency = "request to broadcast";
  out.plan_json = json_line(Json{{"system", system_plan_json(system)}});
  out.report_json = json_line(system_words(system));
  return out;
}

void describe_system(const SystemHistory& history, judge::Details& details) {
  judge::describe_payments(history, broadcast_progress(history), details);
  std::vector<const judge::ClientRequest*> accepted;
  for (const judge::RecordedOperation& op : history.operations) {
    if (!op.get() && outcome_of(op, history.plan().payment) == AttemptOutcome::Accepted)
      accepted.push_back(&op);
  }
  judge::describe_lanes(history, "promise", accepted, details);
  details.service_outages = order_outages(history.payments);
  details.outages = service_recoveries(history);
  details.members_up = judge::parts_up(history);
}

}  // namespace roulette::chaos::workload::payments
