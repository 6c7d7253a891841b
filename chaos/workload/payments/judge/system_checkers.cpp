// The list of checkers for payments by a user's own service: who was paid, whether its parts came
// back, and whether the run was what its file asked for. See system_records.h.
#include <algorithm>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "chaos/judge/client_proof.h"
#include "chaos/judge/fault_claims.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/payments/customers/customer_checks.h"
#include "chaos/workload/payments/judge/after_faults.h"
#include "chaos/workload/payments/judge/coins.h"
#include "chaos/workload/payments/judge/earlier_orders.h"
#include "chaos/workload/payments/judge/listed_chain.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

// Which invariant each wrong breaks, and what the headline and the summary call it. A late payment
// breaks none, but a claim of its own.
struct Breach {
  Wrong wrong;
  std::string_view invariant;
  const char *headline, *harm;
};
constexpr Breach kBreaches[] = {
    {Wrong::PaidTwice, "no-duplicate-payment", "PAID TWICE", "made twice"},
    {Wrong::Lost, "no-lost-withdrawal", "LOST", "accepted and never made"},
    {Wrong::RefusedAndPaid, "answers-match-payments", "REFUSED AND PAID", "refused but made"},
    {Wrong::PaidButReportedFailed, "answers-match-payments", "PAID BUT TOLD FAILED",
     "made but reported as failed"},
    {Wrong::PaidThenReportedFailed, "answers-match-payments", "TOLD PAID AND THEN FAILED",
     "reported as paid, then as failed, and never made"},
    {Wrong::OtherAmount, "exact-amounts", "OF ANOTHER AMOUNT", "made with another amount"},
    {Wrong::NotBackInTime, "parts-return", "NOT BACK IN TIME", nullptr},
    {Wrong::Late, "", "PAID LATE", "made late"}};

// The states that no finding is about.
constexpr std::pair<OrderState, const char*> kStateWords[] = {
    {OrderState::Paid, "paid"},
    {OrderState::MaybeLate, "paid but perhaps late"},
    {OrderState::Refused, "refused"},
    {OrderState::Failed, "given up by the service"},
    {OrderState::NotSent, "never delivered"},
    {OrderState::Open, "still open"}};

const Breach& breach_of(Wrong wrong) {
  return *std::ranges::find(kBreaches, wrong, &Breach::wrong);
}

judge::InvariantResult result_of(const SystemHistory& history, std::string_view id,
                                 const Judgement& judged) {
  judge::Findings out(history, std::string(id));
  const auto to_return = std::ranges::count_if(history.faults, [](const judge::FaultRecord& fault) {
    return !fault.fired || !judge::stays_down(fault);
  });
  const std::uint64_t checked =
      id == "parts-return" ? static_cast<std::uint64_t>(to_return) : judged.orders;
  out.checked(checked);
  for (const PaymentFinding& finding : judged.findings) {
    if (breach_of(finding.rule).invariant == id) out.violation(finding.stated);
  }
  if (!out.failed() && !judged.doubts.empty()) out.inconclusive(judged.doubts.front());
  if (checked == 0 && (id != "parts-return" || history.faults.empty()))
    out.not_exercised({"no-fault-injected"}, "faults");
  else if (checked == 0)
    out.not_exercised({"no-part-restarted"}, "faults");
  return out.result();
}

Terms system_terms(const SystemHistory& history) {
  const PayoutPlan& plan = history.plan();
  Terms out;
  out.rules = history.rules;
  out.confirmations = plan.chain.confirmations;
  out.fee_from_amount = plan.payment.fee_from_amount;
  out.asks_status = plan.payment.status.has_value();
  out.success_percent = plan.payment.success_percent;
  out.wallet = plan.payment.wallet.use();
  out.max_fee = plan.payment.max_fee;
  out.wait_for_open_us = std::int64_t{plan.payment.wait_for_open_s} * 1'000'000;
  if (plan.payment.paid_within_s)
    out.paid_within_us = std::int64_t{*plan.payment.paid_within_s} * 1'000'000;
  return out;
}

// Where no order was ever accepted, that is what to look at first.
std::optional<judge::Finding> never_accepted(const SystemHistory& history) {
  std::vector<const judge::ClientRequest*> requests;
  for (const judge::RecordedOperation& op : history.operations) requests.push_back(&op);
  judge::Finding out("nothing-accepted");
  out.causes = judge::answers_by_status(requests);
  return out.causes.empty() ? std::nullopt : std::optional(out);
}

std::uint64_t count_of(const Judgement& judged, Wrong wrong) {
  return static_cast<std::uint64_t>(
      std::ranges::count(judged.findings, wrong, &PaymentFinding::rule));
}

std::string outcome_text(const SystemHistory& history, const Judgement& judged) {
  const auto clause = [&](Wrong wrong, const std::string& good = "") {
    const std::uint64_t count = count_of(judged, wrong);
    if (count > 0) return std::to_string(count) + " " + breach_of(wrong).headline;
    return judged.findings.empty() && !judged.doubts.empty() ? "not shown that " + good : good;
  };
  std::string out = counted(judged.orders, "payment") + ": " +
                    clause(Wrong::Lost, "none was lost") + ", " +
                    clause(Wrong::PaidTwice, "none was paid twice");
  if (judged.failed > 0 && history.rules < judge::kClaimRules)
    out += ", " + std::to_string(judged.failed) + " given up by the service";
  for (const Breach& other : std::span(kBreaches).subspan(2)) {
    if (count_of(judged, other.wrong) > 0) out += ", " + clause(other.wrong);
  }
  return out;
}

// "; 15 paid, 91 refused"
std::string states_text(const Judgement& judged) {
  std::string out;
  for (const auto& [state, words] : kStateWords) {
    const auto count = std::ranges::count(judged.accounts, state, &OrderAccount::state);
    if (count > 0) out += (out.empty() ? "; " : ", ") + std::to_string(count) + " " + words;
  }
  return out;
}

std::string coins_text(const CoinAccount& coins, const char* other_outputs) {
  std::string out;
  if (!coins.outputs.violations.empty())
    out += "; " + coins.stray + " PAID TO STRANGERS";
  else if (!coins.outputs.doubts.empty())
    out += "; UNEXPLAINED OUTPUTS";
  if (!coins.fees.violations.empty())
    out += "; " + counted(coins.fees.violation_count, "fee") + " ABOVE THE BOUND";
  else if (!coins.fees.doubts.empty())
    out += "; UNEXPLAINED FEES";
  std::vector<std::string> unchecked;
  if (coins.outputs.state() == judge::ClaimState::Waived) unchecked.emplace_back(other_outputs);
  if (coins.fees.state() == judge::ClaimState::Waived) unchecked.emplace_back("fees");
  return unchecked.empty() ? out : out + "; " + joined(unchecked, " and ") + " not checked";
}

void add_harm(const std::string& what, judge::Verdict& verdict) {
  verdict.harm += (verdict.harm.empty() ? "" : "; ") + what;
}

// Without a deadline, or without the times, every payment that arrived counts.
judge::Claim time_claim(const Payments& payments, const Terms& terms, const Judgement& judged) {
  const std::string id = "paid-in-time", key = "system.payment.paid_within_s";
  if (!terms.paid_within_us) return judge::Claim::waived(id, key, judge::Finding("no-deadline"));
  if (!payments.node) return judge::Claim::waived(id, key, judge::Finding("times-not-recorded"));
  judge::Claim out = judge::Claim::shown(id, judged.orders);
  for (const PaymentFinding& finding : judged.findings) {
    if (finding.rule == Wrong::Late) out.add(judge::Claim::violated(id, finding.stated));
  }
  const std::vector<OrderAccount>& all = judged.accounts;
  const auto first = std::ranges::find(all, OrderState::MaybeLate, &OrderAccount::state);
  if (first == all.end()) return out;
  out.doubts.push_back(judge::Finding(
      "perhaps-paid-late",
      {{"count", std::ranges::count(all, OrderState::MaybeLate, &OrderAccount::state)},
       {"order", payments.orders[first - all.begin()].id}}));
  return out;
}

void state_earlier_orders(const Payments& payments, judge::Assessment& out) {
  if (!payments.node || (payments.node->earlier_compared == 0 && payments.node->earlier.empty()))
    return;
  judge::Claim claim = earlier_orders_claim(payments);
  if (claim.violation_count > 0) {
    const std::string count = counted(claim.violation_count, "payment");
    out.outcome += "; " + count + " NOT OWED TO ORDERS OF EARLIER RUNS";
    add_harm(count + " went to orders of earlier runs that were already settled", out.verdict);
  }
  out.state(std::move(claim));
}

// A service may prune its books, and the chain has decided these orders. So this is no doubt.
void note_forgotten_orders(const Payments& payments, judge::Assessment& out) {
  if (!payments.node || payments.node->forgotten.empty()) return;
  const std::set<std::string>& orders = payments.node->forgotten;
  out.state(judge::Claim::noted(
      "answers-match-payments",
      {"paid-orders-forgotten", {{"count", orders.size()}, {"order", *orders.begin()}}}));
}

// Every order and every coin is accounted for, or leaves a claim open.
void state_accounts(const Payments& payments, const Terms& terms, const Judgement& judged,
                    judge::Assessment& out) {
  if (terms.rules < judge::kClaimRules || judged.accounts.empty()) return;
  const bool is_listed = payments.chain.listing.has_value();
  const CoinAccount coins =
      is_listed ? judge_transfers(payments, terms) : judge_coins(payments, terms);
  out.outcome += states_text(judged) + coins_text(coins, is_listed ? "other transfers" : "change");
  if (coins.outputs.violation_count > 0)
    add_harm(coins.stray + (is_listed ? " went" : " were paid") + " to strangers", out.verdict);
  if (coins.fees.violation_count > 0)
    add_harm(counted(coins.fees.violation_count, "fee") + " exceeded the bound", out.verdict);
  state_earlier_orders(payments, out);
  note_forgotten_orders(payments, out);
  out.state(time_claim(payments, terms, judged));
  for (judge::Claim& claim : service_claims(payments, terms, judged)) out.state(std::move(claim));
  for (const judge::Claim* claim : {&coins.outputs, &coins.fees}) {
    // Without a transaction of the service, `nothing-paid` says why there is nothing to check.
    if (claim->state() != judge::ClaimState::Open || !claim->doubts.empty()) out.state(*claim);
  }
}

void note_results(const SystemHistory& history, const Judgement& judged, judge::Verdict& verdict) {
  for (const Breach& breach : kBreaches) {
    if (breach.harm != nullptr)
      judge::note_harm(count_of(judged, breach.wrong), judged.orders, breach.harm, verdict);
  }
  judge::note_return_objectives(history, verdict);
}

void check_nonces(const SystemHistory& history, judge::Assessment& out) {
  judge::Verdict& verdict = out.verdict;
  const judge::InvariantResult result = transaction_nonces(history, out);
  verdict.invariants.insert(verdict.invariants.end() - 1, result);  // before parts-return
  const std::uint64_t reused = result.violation_count;
  if (reused == 0) return;
  out.outcome += "; " + counted(reused, "signature") + " WITH A REUSED NONCE";
  add_harm(counted(reused, "signature") + " reused a nonce, which can reveal the wallet's key",
           verdict);
}

void check_payments(SystemHistory& history, judge::Assessment& out) {
  take_faults(history);
  const Terms terms = system_terms(history);
  Judgement judged = judge_payments(history.payments, terms);
  for (judge::Finding& doubt : coverage_doubts(history)) judged.doubts.push_back(std::move(doubt));
  // No record says when a payment entered the mempool, only that it was not before its request.
  const auto first_paid = [&](std::int64_t from_us) {
    const auto first = judged.paid_requested_us.lower_bound(from_us);
    return first == judged.paid_requested_us.end() ? std::nullopt : std::optional(*first);
  };
  if (const auto doubt = judge::separation_doubt(history, first_paid))
    judged.doubts.push_back(*doubt);
  judge::state_fault_claims(history, first_paid, out);
  judge::Verdict& verdict = out.verdict;
  for (const Breach& breach : kBreaches) {
    if (breach.invariant.empty()) continue;
    if (verdict.invariants.empty() || verdict.invariants.back().id != breach.invariant)
      verdict.invariants.push_back(result_of(history, breach.invariant, judged));
  }
  const judge::PaymentProgress progress = service_progress(history);
  verdict.load_requested = judged.orders;
  verdict.load_acknowledged = progress.done_us.size();
  verdict.load_settled = judged.paid;
  verdict.load_rejected = judged.refused + judged.failed;
  verdict.load_indeterminate = judged.unresolved;
  const auto why = progress.done_us.empty() ? never_accepted(history) : std::nullopt;
  if (why) out.doubt(judge::Topic::Invariants, *why);
  for (const judge::Finding& doubt : judged.doubts) out.doubt(judge::Topic::Invariants, doubt);
  judge::measure_payments(history, progress, verdict);
  describe_coverage(history, out);
  verdict.stories = payment_timelines(history, judged);
  note_results(history, judged, verdict);
  out.outcome = outcome_text(history, judged);
  const std::string of_customers = check_customers(history, judged, out);
  state_accounts(history.payments, terms, judged, out);
  out.outcome += of_customers;
  if (judged.findings.empty() && !terms.asks_status)
    out.outcome += "; later retries were not observed (the file has no `status`)";
  out.watched_until_us = history.payments.end_us;
  if (history.rules >= judge::kNonceRules) check_nonces(history, out);
  if (const auto& listing = history.payments.chain.listing;
      listing && history.payments.defects.empty()) {
    out.state(chain_read_claim(history));
    out.outcome += "; on " + chain_reader_words(listing->driver);
  }
}

}  // namespace

judge::CheckerList system_checkers(const experiment::Experiment& experiment) {
  const auto history = std::make_shared<SystemHistory>();
  history->experiment = experiment;
  judge::CheckerList list = judge::own_system_list(
      history,
      {[history](const std::string& run_dir) { read_system(run_dir, *history); },
       [history](judge::Assessment& out) { check_payments(*history, out); },
       [history](judge::Details& details) { describe_system(*history, details); }},
      {"chain"});
  judge::prove_client_faults(list, history->operations);
  judge::involve_parts_by(
      list, history->operations, seconds(history->plan().chain.hold_blocks_s).us,
      [&node = history->payments.node] { return node ? node->replies : judge::WitnessReplies(); });
  list.format = {.floor_code = "floor-paid", .every_violation = true, .own_fault_doubts = true};
  list.labels = system_labels(*experiment.system);
  return list;
}

}  // namespace roulette::chaos::workload::payments
