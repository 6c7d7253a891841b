// Judging a system under test: see system_verdict.h.
#include "chaos/judge/system/system_verdict.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/judge/checkers.h"
#include "chaos/judge/coverage.h"
#include "chaos/judge/latency.h"
#include "chaos/judge/system/system_coverage.h"
#include "chaos/judge/system/system_records.h"
#include "chaos/judge/system/system_story.h"
#include "chaos/judge/whole_records.h"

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

InvariantResult result_of(const History& history, const Broken& broken, const Judgement& judged,
                          std::size_t faults) {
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

void count(const History& history, const Judgement& judged, Verdict& verdict) {
  verdict.load_requested = judged.orders;
  verdict.load_settled = judged.paid;
  verdict.load_rejected = judged.refused + judged.failed;
  verdict.load_indeterminate = judged.unresolved;
  verdict.load_acknowledged = first_accepted(history).size();
  for (const FaultRecord& fault : history.faults) {
    ++verdict.faults_requested;
    verdict.faults_fired += fault.fired ? 1 : 0;
    if (!fault.fired || !fault_defect(history, fault).empty()) continue;
    ++verdict.faults_proven;
    ++verdict.faults_by_point[fault.point];
  }
  verdict.coverage.points_tested = verdict.faults_by_point;
}

// Whether it is the run that its file and seed ask for.
void weigh_run(const History& history, const RunFacts& facts, Verdict& verdict, Reasons& reasons) {
  weigh_ending(facts, reasons);
  std::vector<Finding>& doubts = reasons.inconclusive;
  for (const std::string& exit : facts.unasked_exits)
    doubts.push_back(Finding("unasked-exit", {{"exit", exit}}));
  const auto& phases = history.events.phases;
  if (std::none_of(phases.begin(), phases.end(),
                   [](const Phase& phase) { return phase.name == "settle"; }))
    doubts.emplace_back("run-not-ended");
  if (facts.schedule_hash.empty()) doubts.emplace_back("schedule-not-recorded");
  weigh_schedule(history, facts, verdict, reasons);
  const chaos::Floor& floor = history.experiment.floor;
  if (verdict.load_settled < floor.settled) {
    doubts.push_back(
        Finding("floor-paid", {{"count", verdict.load_settled}, {"wanted", floor.settled}}));
  }
  weigh_fault_floors(floor, verdict, reasons);
}

// What ran, and the terms of the experiment, by which verify_bundle.py judges: it reads no YAML.
std::optional<Finding> terms_defect(const std::string& run_dir, const chaos::SystemPlan& plan) {
  const std::string name = "environment.json";
  std::ifstream in(run_dir + "/" + name, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  const json told = json::parse(text.str(), nullptr, false);
  if (!told.is_object() || told.value("format", json()) != "roulette-environment" ||
      told.dump(2, ' ', false, json::error_handler_t::replace) + "\n" != text.str())
    return Finding("file-reformatted", {{"file", name}});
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

std::string counted(std::uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

// Where no order was ever accepted, that is what to look at first: each status, with its last text.
std::optional<Finding> never_accepted(const History& history) {
  if (!first_accepted(history).empty()) return std::nullopt;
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

// "2 kills, 1 lost message".
std::string proven_faults(const History& history) {
  std::uint64_t kills = 0, losses = 0, pauses = 0;
  for (const FaultRecord& fault : history.faults) {
    if (!fault.fired || !fault_defect(history, fault).empty()) continue;
    ++(loses_message(fault) ? losses : pauses_victim(fault) ? pauses : kills);
  }
  std::string out = kills > 0 || losses + pauses == 0 ? counted(kills, "kill") : "";
  const auto add = [&](std::uint64_t count, const char* what) {
    if (count > 0) out += (out.empty() ? "" : ", ") + counted(count, what);
  };
  add(losses, "lost message");
  add(pauses, "pause");
  return out;
}

std::string headline_of(const History& history, const Judgement& judged) {
  const auto found = [&](Wrong wrong) {
    return std::count_if(judged.findings.begin(), judged.findings.end(),
                         [&](const system::Finding& finding) { return finding.rule == wrong; });
  };
  const auto told = [&](Wrong wrong, const std::string& bad, const std::string& good) {
    if (found(wrong) > 0) return std::to_string(found(wrong)) + " " + bad;
    return judged.findings.empty() && !judged.doubts.empty() ? "not shown that " + good : good;
  };
  std::string out = proven_faults(history) + ", " + counted(judged.orders, "payment") + ": " +
                    told(Wrong::Lost, "LOST", "none was lost") + ", " +
                    told(Wrong::PaidTwice, "PAID TWICE", "none was paid twice");
  if (judged.failed > 0) out += ", " + std::to_string(judged.failed) + " given up by the service";
  const std::pair<Wrong, const char*> others[] = {
      {Wrong::RefusedAndPaid, "REFUSED AND PAID"},
      {Wrong::PaidButToldFailed, "PAID BUT TOLD FAILED"},
      {Wrong::OtherAmount, "OF ANOTHER AMOUNT"},
      {Wrong::NotBackInTime, "NOT BACK IN TIME"}};
  for (const auto& [wrong, bad] : others) {
    if (found(wrong) > 0) out += ", " + std::to_string(found(wrong)) + " " + bad;
  }
  if (judged.findings.empty() && !history.experiment.system->payment.status)
    out += "; later retries were not observed (the file has no `status`)";
  return out;
}

}  // namespace

Result<JudgedRun> judge_system_records(const std::string& run_dir,
                                       const chaos::Experiment& experiment, const RunFacts& facts) {
  std::error_code error;
  if (!std::filesystem::is_directory(run_dir, error))
    return Error{ErrorKind::Io, run_dir + ": not a folder that can be read"};
  JudgedRun out;
  History& history = out.history;
  history.experiment = experiment;
  history.rules = facts.rules;
  history.recorded_under = facts.recorded_under;
  load::client(run_dir, history);
  load::faults(run_dir, history);
  load::events(run_dir, history);
  const system::Payments payments = system_payments(run_dir, history);
  Judgement judged = judge_payments(payments, system_terms(history));
  const std::vector<Finding> uncovered = coverage_doubts(history, payments);
  judged.doubts.insert(judged.doubts.end(), uncovered.begin(), uncovered.end());

  Verdict& verdict = out.verdict;
  verdict.of_own_system = true;
  verdict.rules = facts.rules;
  verdict.seed = experiment.seed;
  verdict.memory_mb = facts.memory_mb;
  for (const Broken& broken : all_invariants())
    verdict.invariants.push_back(result_of(history, broken, judged, payments.faults.size()));
  Reasons reasons;
  for (const InvariantResult& result : verdict.invariants)
    reasons.fail.insert(reasons.fail.end(), result.findings.begin(), result.findings.end());
  count(history, judged, verdict);
  std::vector<Finding>& doubts = reasons.inconclusive;
  if (const auto why = never_accepted(history)) doubts.push_back(*why);
  doubts.insert(doubts.end(), judged.doubts.begin(), judged.doubts.end());
  if (const auto defect = terms_defect(run_dir, *experiment.system)) doubts.push_back(*defect);
  weigh_run(history, facts, verdict, reasons);
  if (doubts.empty()) weigh_wholeness(run_dir, history, facts, reasons);
  conclude(verdict, std::move(reasons));
  measure(history, verdict);
  describe_coverage(history, payments, verdict);
  verdict.headline = headline_of(history, judged);
  verdict.stories = stories_of(history, payments, judged);
  return out;
}

}  // namespace roulette::check
