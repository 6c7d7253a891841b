// The list of checkers for payments by a user's own service: who was paid, whether its parts came
// back, and whether the run was what its file asked for. See system_records.h.
#include <algorithm>
#include <map>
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

// Which invariant each wrong breaks; a violation's first word is the wrong's own name.
struct Broken {
  const char* invariant;
  std::vector<Wrong> wrongs;
};

const std::vector<Broken>& all_invariants() {
  static const std::vector<Broken> kAll = {
      {"no-duplicate-payment", {Wrong::PaidTwice}},
      {"no-lost-withdrawal", {Wrong::Lost}},
      {"answers-match-payments", {Wrong::RefusedAndPaid, Wrong::PaidButToldFailed}},
      {"exact-amounts", {Wrong::OtherAmount}},
      {"parts-return", {Wrong::NotBackInTime}}};
  return kAll;
}

InvariantResult result_of(const SystemHistory& history, const Broken& broken,
                          const Judgement& judged, std::size_t faults) {
  Findings out(history, broken.invariant);
  const bool of_parts = broken.wrongs.front() == Wrong::NotBackInTime;
  const std::uint64_t checked = of_parts ? faults : judged.orders;
  out.checked(checked);
  for (const system::Finding& finding : judged.findings) {
    if (std::find(broken.wrongs.begin(), broken.wrongs.end(), finding.rule) == broken.wrongs.end())
      continue;
    out.violation(finding.stated);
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
  const auto told = [&](Wrong wrong, const std::string& bad, const std::string& good) {
    if (count_of(judged, wrong) > 0) return std::to_string(count_of(judged, wrong)) + " " + bad;
    return judged.findings.empty() && !judged.doubts.empty() ? "not shown that " + good : good;
  };
  std::string out = counted(judged.orders, "payment") + ": " +
                    told(Wrong::Lost, "LOST", "none was lost") + ", " +
                    told(Wrong::PaidTwice, "PAID TWICE", "none was paid twice");
  if (judged.failed > 0) out += ", " + std::to_string(judged.failed) + " given up by the service";
  const std::pair<Wrong, const char*> others[] = {
      {Wrong::RefusedAndPaid, "REFUSED AND PAID"},
      {Wrong::PaidButToldFailed, "PAID BUT TOLD FAILED"},
      {Wrong::OtherAmount, "OF ANOTHER AMOUNT"},
      {Wrong::NotBackInTime, "NOT BACK IN TIME"}};
  for (const auto& [wrong, bad] : others) {
    if (count_of(judged, wrong) > 0)
      out += ", " + std::to_string(count_of(judged, wrong)) + " " + bad;
  }
  if (judged.findings.empty() && !history.plan().payment.status)
    out += "; later retries were not observed (the file has no `status`)";
  return out;
}

void note_results(const SystemHistory& history, const Judgement& judged, Verdict& verdict) {
  const std::pair<Wrong, const char*> harms[] = {
      {Wrong::PaidTwice, "made twice"},
      {Wrong::Lost, "accepted and never made"},
      {Wrong::RefusedAndPaid, "refused but made"},
      {Wrong::PaidButToldFailed, "made but reported as failed"},
      {Wrong::OtherAmount, "made with another amount"}};
  for (const auto& [wrong, what] : harms)
    note_harm(count_of(judged, wrong), judged.orders, what, verdict);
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
  for (const Broken& broken : all_invariants())
    verdict.invariants.push_back(result_of(history, broken, judged, history.faults.size()));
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
