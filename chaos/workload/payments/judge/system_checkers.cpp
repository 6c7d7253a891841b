// The list of checkers for payments by a user's own service: who was paid, whether its parts came
// back, and whether the run was what its file asked for. See system_records.h.
#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "chaos/judge/client_proof.h"
#include "chaos/judge/involved_parts.h"
#include "chaos/judge/own_system.h"
#include "chaos/workload/payments/judge/system_records.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::payments {
namespace {

// Which invariant each wrong breaks, and what the headline and the summary call it.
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
    {Wrong::OtherAmount, "exact-amounts", "OF ANOTHER AMOUNT", "made with another amount"},
    {Wrong::NotBackInTime, "parts-return", "NOT BACK IN TIME", nullptr}};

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
  out.fee_from_amount_sat = plan.payment.fee_from_amount_sat;
  out.asks_status = plan.payment.status.has_value();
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
  if (judged.failed > 0) out += ", " + std::to_string(judged.failed) + " given up by the service";
  for (const Breach& other : std::span(kBreaches).subspan(2)) {
    if (count_of(judged, other.wrong) > 0) out += ", " + clause(other.wrong);
  }
  if (judged.findings.empty() && !history.plan().payment.status)
    out += "; later retries were not observed (the file has no `status`)";
  return out;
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
  verdict.harm += (verdict.harm.empty() ? "" : "; ") + counted(reused, "signature") +
                  " reused a nonce, which can reveal the wallet's key";
}

void check_payments(SystemHistory& history, judge::Assessment& out) {
  take_faults(history);
  Judgement judged = judge_payments(history.payments, system_terms(history));
  for (judge::Finding& doubt : coverage_doubts(history)) judged.doubts.push_back(std::move(doubt));
  // No record says when a payment entered the mempool, only that it was not before its request.
  const auto first_paid = [&](std::int64_t from_us) {
    const auto first = judged.paid_requested_us.lower_bound(from_us);
    return first == judged.paid_requested_us.end() ? std::nullopt : std::optional(*first);
  };
  if (const auto doubt = judge::separation_doubt(history, first_paid))
    judged.doubts.push_back(*doubt);
  judge::Verdict& verdict = out.verdict;
  for (const Breach& breach : kBreaches) {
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
  out.watched_until_us = history.payments.end_us;
  if (history.rules >= judge::kNonceRules) check_nonces(history, out);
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
  judge::involve_parts_by(list, history->operations,
                          seconds(history->plan().chain.hold_blocks_s).us);
  list.format = {.floor_code = "floor-paid", .every_violation = true, .own_fault_doubts = true};
  list.labels = system_labels(*experiment.system);
  return list;
}

}  // namespace roulette::chaos::workload::payments
