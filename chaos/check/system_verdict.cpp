// Judging a system under test: see system_verdict.h.
#include "chaos/check/system_verdict.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/check/checkers.h"
#include "chaos/check/coverage.h"
#include "chaos/check/latency.h"
#include "chaos/check/system_records.h"
#include "chaos/check/system_story.h"
#include "chaos/check/whole_records.h"
#include "chaos/check/wording.h"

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

Finding system_doubt(const std::string& text) {
  return Finding("system-doubt").with_detail(text);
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
    const Argument subject =
        of_parts ? Argument("part", finding.part) : Argument("order", finding.order);
    out.violation(Finding(system::wrong_name(finding.rule), {subject}).with_detail(finding.text));
  }
  if (!out.failed() && !judged.doubts.empty())
    out.inconclusive(system_doubt(judged.doubts.front()));
  if (checked == 0) out.not_exercised({"no-fault-injected"});
  return out.result();
}

void count(const History& history, const Judgement& judged, Verdict& verdict) {
  verdict.load_requested = judged.orders;
  verdict.load_settled = judged.paid;
  verdict.load_rejected = judged.refused + judged.failed;
  verdict.load_indeterminate = judged.unresolved;
  std::set<std::string> accepted;
  for (const Operation& op : history.operations) {
    if (!op.get() && history.experiment.system->payment.accepted.contains(op.status))
      accepted.insert(op.key);
  }
  verdict.load_acknowledged = accepted.size();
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
void weigh_run(const History& history, const RunFacts& facts, Verdict& verdict,
               std::vector<std::string>& doubts) {
  if (facts.interrupted) doubts.push_back("interrupted: " + facts.interruption);
  doubts.insert(doubts.end(), facts.problems.begin(), facts.problems.end());
  for (const std::string& exit : facts.unasked_exits) doubts.push_back("unasked exit: " + exit);
  const auto& phases = history.events.phases;
  if (std::none_of(phases.begin(), phases.end(),
                   [](const Phase& phase) { return phase.name == "settle"; }))
    doubts.emplace_back("events.ndjson ends before the run did");
  if (facts.schedule_hash.empty())
    doubts.emplace_back("no record says which schedule was followed");
  Reasons reasons;
  weigh_schedule(history, facts, verdict, reasons);
  for (const Finding& doubt : reasons.inconclusive) doubts.push_back(text_of(doubt));
  const chaos::Floor& floor = history.experiment.floor;
  const auto least = [&](std::uint64_t have, std::uint64_t want, const char* what) {
    if (have < want)
      doubts.push_back("floor: " + std::to_string(have) + " " + what + ", at least " +
                       std::to_string(want) + " wanted");
  };
  least(verdict.load_settled, floor.settled, "payments in blocks");
  least(verdict.faults_proven, floor.kills, "proven faults");
  least(verdict.faults_by_point.size(), floor.points, "different points");
}

// What ran, and the terms of the experiment, by which verify_bundle.py judges: it reads no YAML.
std::string terms_defect(const std::string& run_dir, const chaos::SystemPlan& plan) {
  const std::string name = "environment.json";
  std::ifstream in(run_dir + "/" + name, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  const json told = json::parse(text.str(), nullptr, false);
  if (!told.is_object() || told.value("format", json()) != "roulette-environment" ||
      told.dump(2, ' ', false, json::error_handler_t::replace) + "\n" != text.str())
    return name + " is not as the tool wrote it";
  if (told.value("terms", json()) != json::parse(chaos::terms_json(plan)))
    return name + " does not tell the terms of the experiment";
  const json parts = told.value("parts", json::object()), taps = told.value("taps", json::object());
  for (const chaos::PartPlan& part : plan.parts) {
    const json ran = parts.value(part.name, json::object());
    if (!ran.contains("pid") || !ran.contains("executable"))
      return name + " does not say which process " + part.name + " was";
  }
  for (const chaos::TapPlan& tap : plan.taps) {
    if (!taps.contains(tap.name)) return name + " does not say where " + tap.name + " stood";
  }
  return told.contains("chain") ? "" : name + " does not say which node was asked";
}

std::string counted(std::uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

// Where nobody was ever promised anything, that is what to look at first; empty otherwise.
std::string never_accepted(const History& history) {
  std::map<std::string, std::uint64_t> answers;
  for (const Operation& op : history.operations) {
    if (op.get()) continue;
    if (history.experiment.system->payment.accepted.contains(op.status)) return "";
    ++answers[op.answered ? "HTTP " + std::to_string(op.status) : "no answer"];
  }
  std::string out;
  for (const auto& [answer, times] : answers)
    out +=
        (out.empty() ? "the service accepted no request (`accepted` says what counts): " : ", ") +
        answer + " " + counted(times, "time");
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
    return judged.ruling == system::Ruling::Inconclusive ? "not shown that " + good : good;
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
  const Judgement judged = judge_payments(payments, system_terms(*experiment.system));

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
  std::vector<std::string> doubts = judged.doubts;
  if (const std::string defect = terms_defect(run_dir, *experiment.system); !defect.empty())
    doubts.push_back(defect);
  weigh_run(history, facts, verdict, doubts);
  if (std::string why = never_accepted(history); !why.empty())
    doubts.insert(doubts.begin(), std::move(why));
  for (const std::string& doubt : doubts) reasons.inconclusive.push_back(system_doubt(doubt));
  if (doubts.empty()) weigh_wholeness(run_dir, history, facts, reasons);
  conclude(verdict, std::move(reasons));
  measure(history, verdict);
  verdict.headline = headline_of(history, judged);
  verdict.stories = stories_of(history, payments, judged);
  return out;
}

}  // namespace roulette::check
