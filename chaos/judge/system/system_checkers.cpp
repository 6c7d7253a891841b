// The list of checkers for payments by a user's own service: who was paid, whether its parts came
// back, and whether the run was what its file asked for. See system_records.h.
#include <algorithm>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/system/system_records.h"
#include "common/base/strings.h"

namespace roulette::check {
namespace {

using nlohmann::json;
using system::Judgement;
using system::Wrong;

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
    {Wrong::PaidButToldFailed, "answers-match-payments", "PAID BUT TOLD FAILED",
     "made but reported as failed"},
    {Wrong::OtherAmount, "exact-amounts", "OF ANOTHER AMOUNT", "made with another amount"},
    {Wrong::NotBackInTime, "parts-return", "NOT BACK IN TIME", nullptr}};

const Breach& breach_of(Wrong wrong) {
  return *std::ranges::find(kBreaches, wrong, &Breach::wrong);
}

InvariantResult result_of(const SystemHistory& history, std::string_view id,
                          const Judgement& judged) {
  Findings out(history, std::string(id));
  const std::uint64_t checked = id == "parts-return" ? history.faults.size() : judged.orders;
  out.checked(checked);
  for (const system::Finding& finding : judged.findings) {
    if (breach_of(finding.rule).invariant == id) out.violation(finding.stated);
  }
  if (!out.failed() && !judged.doubts.empty()) out.inconclusive(judged.doubts.front());
  if (checked == 0) out.not_exercised({"no-fault-injected"});
  return out.result();
}

system::Terms system_terms(const SystemHistory& history) {
  const chaos::SystemPlan& plan = history.plan();
  system::Terms out;
  out.rules = history.rules;
  out.confirmations = plan.chain.confirmations;
  out.fee_from_amount_sat = plan.payment.fee_from_amount_sat;
  out.asks_status = plan.payment.status.has_value();
  if (plan.payment.paid_within_s)
    out.paid_within_us = std::int64_t{*plan.payment.paid_within_s} * 1'000'000;
  return out;
}

// What ran, and the terms of the experiment, by which verify_bundle.py judges: it reads no YAML.
std::optional<Finding> terms_defect(const std::string& run_dir, const chaos::SystemPlan& plan) {
  const std::string name = "environment.json";
  const json told = read_document(run_dir + "/" + name, "roulette-environment");
  if (told.is_null()) return Finding("file-reformatted", {{"file", name}});
  if (told.value("terms", json()) != json::parse(chaos::terms_json(plan)))
    return Finding("terms-differ", {{"file", name}});
  const json parts = told.value("parts", json::object()), taps = told.value("taps", json::object());
  for (const chaos::PartPlan& part : plan.parts) {
    const json ran = parts.value(part.name, json::object());
    if (!ran.contains("pid") || !ran.contains("executable"))
      return Finding("part-not-described", {{"file", name}, {"part", part.name}});
  }
  for (const chaos::TapPlan& tap : plan.taps) {
    if (!taps.contains(tap.name))
      return Finding("tap-not-described", {{"file", name}, {"tap", tap.name}});
  }
  if (told.contains("chain")) return std::nullopt;
  return Finding("file-field-missing", {{"file", name}, {"field", std::string("chain")}});
}

// Where no order was ever accepted, that is what to look at first: each status, with its last text.
std::optional<Finding> never_accepted(const SystemHistory& history) {
  std::map<int, std::pair<std::uint64_t, std::string>> answers;  // 0: none came
  for (const Operation& op : history.operations) {
    if (op.get()) continue;
    auto& [count, error] = answers[op.status];
    ++count;
    if (const std::string& said = op.answered ? op.problem : op.error; !said.empty()) error = said;
  }
  if (answers.empty()) return std::nullopt;
  Finding out("nothing-accepted");
  for (const auto& [status, seen] : answers) {
    out.causes.push_back(
        Finding(status == 0 ? "no-answers" : "answers-with-status",
                {{"status", status}, {"count", seen.first}, {"error", seen.second}}));
  }
  return out;
}

std::uint64_t count_of(const Judgement& judged, Wrong wrong) {
  return static_cast<std::uint64_t>(
      std::ranges::count(judged.findings, wrong, &system::Finding::rule));
}

std::string outcome_text(const SystemHistory& history, const Judgement& judged) {
  const auto told = [&](Wrong wrong, const std::string& good = "") {
    const std::uint64_t count = count_of(judged, wrong);
    if (count > 0) return std::to_string(count) + " " + breach_of(wrong).headline;
    return judged.findings.empty() && !judged.doubts.empty() ? "not shown that " + good : good;
  };
  std::string out = counted(judged.orders, "payment") + ": " + told(Wrong::Lost, "none was lost") +
                    ", " + told(Wrong::PaidTwice, "none was paid twice");
  if (judged.failed > 0) out += ", " + std::to_string(judged.failed) + " given up by the service";
  for (const Breach& other : std::span(kBreaches).subspan(2)) {
    if (count_of(judged, other.wrong) > 0) out += ", " + told(other.wrong);
  }
  if (judged.findings.empty() && !history.plan().payment.status)
    out += "; later retries were not observed (the file has no `status`)";
  return out;
}

void note_results(const SystemHistory& history, const Judgement& judged, Verdict& verdict) {
  for (const Breach& breach : kBreaches) {
    if (breach.harm != nullptr)
      note_harm(count_of(judged, breach.wrong), judged.orders, breach.harm, verdict);
  }
  for (const system::Absence& absence : history.payments.absences) {
    if (!absence.returns_within_us) continue;
    const std::int64_t away_us = absence.back_us.value_or(0) - absence.gone_us;
    const bool probed = history.part(absence.part)->proves_readiness();
    verdict.objectives.push_back(
        {"return of " + absence.part + (probed ? "" : " (without a readiness probe)"),
         "at most " + std::to_string(*absence.returns_within_us / 1000) + " ms",
         absence.back_us ? std::to_string(away_us / 1000) + " ms" : "not back",
         absence.back_us && away_us <= *absence.returns_within_us});
  }
}

void check_payments(SystemHistory& history, Assessment& out) {
  take_faults(history);
  Judgement judged = judge_payments(history.payments, system_terms(history));
  for (Finding& doubt : coverage_doubts(history)) judged.doubts.push_back(std::move(doubt));
  Verdict& verdict = out.verdict;
  for (const Breach& breach : kBreaches) {
    if (verdict.invariants.empty() || verdict.invariants.back().id != breach.invariant)
      verdict.invariants.push_back(result_of(history, breach.invariant, judged));
  }
  const Progress progress = service_progress(history);
  verdict.load_requested = judged.orders;
  verdict.load_acknowledged = progress.done_us.size();
  verdict.load_settled = judged.paid;
  verdict.load_rejected = judged.refused + judged.failed;
  verdict.load_indeterminate = judged.unresolved;
  const auto why = progress.done_us.empty() ? never_accepted(history) : std::nullopt;
  if (why) out.doubt(Topic::Invariants, *why);
  for (const Finding& doubt : judged.doubts) out.doubt(Topic::Invariants, doubt);
  measure_payments(history, progress, verdict);
  describe_coverage(history, verdict);
  verdict.stories = stories_of(history, judged);
  note_results(history, judged, verdict);
  out.outcome = outcome_text(history, judged);
  out.watched_until_us = history.payments.end_us;
}

// Whether it is the run that its file asks for, and came to its end.
void check_run(const SystemHistory& history, Assessment& out) {
  if (const auto defect = terms_defect(out.run_dir, history.plan()))
    out.doubt(Topic::Invariants, *defect);
  for (const std::string& exit : out.facts.unasked_exits)
    out.doubt(Topic::Ending, {"unasked-exit", {{"exit", exit}}});
  if (!phases_of(history.events).settle) out.doubt(Topic::Ending, {"run-not-ended"});
  if (out.facts.schedule_hash.empty()) out.doubt(Topic::Ending, {"schedule-not-recorded"});
}

}  // namespace

CheckerList system_checkers(const chaos::Experiment& experiment) {
  const auto history = std::make_shared<SystemHistory>();
  history->experiment = experiment;
  CheckerList list;
  list.records = history;
  list.checkers = {{[history](const std::string& run_dir) { read_system(run_dir, *history); },
                    [history](Assessment& out) { check_payments(*history, out); },
                    [history](Details& details) { describe_system(*history, details); }},
                   {.check = [history](Assessment& out) { check_run(*history, out); }}};
  list.prove = [history](const FaultRecord& fault) { return observed_defect(*history, fault); };
  list.fault_noun = [](const FaultRecord& fault) { return chaos::find_fault(fault.signal)->noun; };
  list.format = {.floor_code = "floor-paid", .every_violation = true, .own_fault_doubts = true};
  list.labels = system_labels(history->plan());
  return list;
}

}  // namespace roulette::check
