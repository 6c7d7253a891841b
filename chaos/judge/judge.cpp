// The one judge: what is checked of every run, around a list of checkers. See checker.h.
//
// Invariant: a missing source, a fault without proof, an unmet floor or an unchecked required
// invariant never becomes `pass` (rule no-false-pass), whatever the list.
#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/experiment/desktop_files.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/process_roles.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/run_judge.h"
#include "chaos/judge/sequence_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

namespace fs = std::filesystem;

bool was_read(const RunRecords& records, const std::string& file) {
  return std::ranges::count(records.sources, file, &Source::file) > 0;
}

// A fault that was scheduled and is not proven is a doubt, and nothing waives that.
void waive_faults(const RunRecords& records, Assessment& out) {
  if (!records.faults.empty()) return;
  const char* key = records.experiment.faults.empty() ? "faults" : "workload.duration_s";
  out.state(Claim::waived("fault-tested", key, Finding("no-fault-tested")));
}

void prove_faults(const CheckerList& list, Assessment& out) {
  Verdict& verdict = out.verdict;
  const Source& source = list.records->source(list.records->faults_file);
  if (!source.complete())
    out.doubt(Topic::Faults, Finding("faults-unreadable").because(source.first_defect()));
  if (const auto& sequence = list.records->experiment.sequence; sequence && sequence->survey)
    out.doubt(Topic::Ending, {"survey-only"});
  std::set<std::uint64_t> waived;
  for (FaultRecord& fault : list.records->faults) {
    ++verdict.faults_requested;
    verdict.faults_fired += fault.fired ? 1 : 0;
    if (fault.fired) fault.defect = list.prove(fault);
    if (fault.counts()) {
      ++verdict.faults_proven;
      ++verdict.faults_by_point[fault.point];
    } else if (fault.defect) {
      out.doubt(Topic::Faults, about(fault, "fault-not-proven").because(*fault.defect));
    } else if (is_waived(*list.records, fault)) {
      waived.insert(fault.fault_id);
    } else {
      Finding unfired = about(fault, "fault-not-fired");
      unfired.arguments["why"] = fault.why_not;
      out.doubt(Topic::Faults, unfired);
    }
  }
  verdict.coverage.points_tested = verdict.faults_by_point;
  if (verdict.faults_proven == 0) waive_faults(*list.records, out);
  if (waived.empty()) return;
  std::vector<std::string> ids;
  for (const std::uint64_t id : waived) ids.push_back(std::to_string(id));
  out.state(Claim::waived("optional-faults-injected", "sequence.optional",
                          Finding("faults-not-injected", {{"faults", ids}})));
  if (verdict.faults_proven == 0) out.doubt(Topic::Floors, {"no-fault-tested"});
}

// An interruption, the steps of the run's end that failed, and what became of the folder since.
void check_ending(Assessment& out) {
  const RunFacts& facts = out.facts;
  if (facts.interrupted) {
    out.doubt(Topic::Ending, {"interrupted",
                              {{"why", facts.interruption},
                               {"by", std::string(record::stopper_name(facts.stopped_by))}}});
  }
  for (const std::string& problem : facts.problems) {
    Finding failed("run-problem", {{"problem", problem}});
    if (std::ranges::count(facts.problems_after_stop, problem) > 0)
      failed.arguments["after_stop"] = std::int64_t{1};
    out.doubt(Topic::Ending, std::move(failed));
  }
  if (facts.damage) out.reasons[Topic::Folder].inconclusive = *facts.damage;
}

// A damaged record is part of no clean run, whether or not an invariant needs it.
void check_sources(const RunRecords& records, Assessment& out) {
  std::set<std::string> excused;  // a process that was lost for good may have exported nothing
  for (const std::string& name : records.lost()) excused.insert("state/" + name + ".ndjson");
  for (const Source& source : records.sources) {
    if (!source.complete() && (source.present || !excused.contains(source.file)))
      out.doubt(Topic::Records, source.first_defect());
  }
}

void check_nothing_unread(const RunRecords& records, Assessment& out) {
  const auto& memory_mb = out.facts.memory_mb;  // a matrix's cluster measures none
  for (const ProcessSpawned& e : records.log().spawned) {
    const std::string role = role_of_process(records.experiment, e.name);
    if (!memory_mb.empty() && !memory_mb.contains(role))
      return out.doubt(Topic::Records, {"memory-not-recorded", {{"role", role}}});
  }
  for (const std::string& name : files::record_names(fs::path(out.run_dir) / "state")) {
    // What a fault took from a signer that never came back is read by nobody.
    if (experiment::is_desktop_file(name) || name.find(".before-") != std::string::npos) continue;
    if (!was_read(records, "state/" + name))
      out.doubt(Topic::Records, {"record-of-no-process", {{"file", "state/" + name}}});
  }
}

void check_floors(const CheckerList& list, Assessment& out) {
  Verdict& verdict = out.verdict;
  const auto at_least = [&](const char* code, const std::string& what, std::uint64_t count,
                            std::uint64_t wanted) {
    if (count < wanted) out.doubt(Topic::Floors, {code, {{"count", count}, {"wanted", wanted}}});
    if (wanted == 0) return;
    verdict.objectives.push_back(
        {what, "at least " + std::to_string(wanted), std::to_string(count), count >= wanted});
  };
  const experiment::Floor& floor = list.records->experiment.floor;
  at_least(list.floor_code, "completed " + list.labels.operation + "s", verdict.load_settled,
           floor.settled);
  at_least("floor-faults", "proven faults", verdict.faults_proven, floor.kills);
  at_least("floor-points", "points with a fault", verdict.faults_by_point.size(), floor.points);
}

// "2 kills, 1 lost message", "12 kills and 3 other faults". A fault counts with its proof only.
std::string proven_faults(const CheckerList& list) {
  std::map<std::string, std::uint64_t> counts;
  for (const FaultRecord& fault : list.records->faults) {
    if (fault.counts()) ++counts[list.fault_noun(fault)];
  }
  const auto others = counts.extract("other fault");
  std::string out = counts.empty() ? "0 kills" : "";
  for (const auto& [noun, count] : counts) out += (out.empty() ? "" : ", ") + counted(count, noun);
  return others ? out + " and " + counted(others.mapped(), others.key()) : out;
}

void measure_faults(const RunRecords& records, Assessment& out) {
  for (const auto& [role, back] : recoveries(records)) {
    if (!back.ms.empty()) out.verdict.recovery_ms[role] = quantiles(back.ms);
  }
  for (const FaultRecord& fault : records.faults) {
    if (!fault.fired || !out.watched_until_us) continue;
    const std::int64_t ms = std::max<std::int64_t>(0, *out.watched_until_us - fault.sent_us) / 1000;
    out.verdict.coverage.watched_ms = std::min(out.verdict.coverage.watched_ms.value_or(ms), ms);
  }
}

Verdict assess(const std::string& run_dir, const CheckerList& list, const RunFacts& facts) {
  const RunRecords& records = *list.records;
  Verdict verdict;
  verdict.labels = list.labels;
  verdict.seed = records.experiment.seed;
  verdict.memory_mb = facts.memory_mb;
  Assessment out{run_dir, facts, verdict};
  check_sources(records, out);
  check_ending(out);
  check_schedule(records, out);
  prove_faults(list, out);
  for (const Checker& checker : list.checkers) {
    if (checker.check) checker.check(out);
  }
  check_floors(list, out);
  check_nothing_unread(records, out);
  measure_faults(records, out);
  measure_strength(list, out);
  conclude(list, out);
  verdict.headline = proven_faults(list) + ", " + out.outcome;
  const std::string strength = strength_in_brief(verdict.strength, list.labels.operation);
  if (verdict.verdict != VerdictKind::Fail && !strength.empty())
    verdict.headline += "; " + strength;
  return verdict;
}

}  // namespace

CheckerList checkers_for(const experiment::Experiment& experiment) {
  const std::string name = experiment::subject_of(experiment).judge_key();
  return experiment::registry().at<RunJudge>(name).checkers(experiment);
}

Result<JudgedRun> judge(const std::string& run_dir, CheckerList list, const RunFacts& facts) try {
  if (const Status folder = check_folder(run_dir); !folder) return folder.error();
  RunRecords& records = *list.records;
  records.interrupted = facts.interrupted;
  records.folder_version = facts.folder_version;
  for (const Checker& checker : list.checkers) {
    if (checker.read) checker.read(run_dir);
  }
  ROULETTE_ASSERT(was_read(records, "faults.ndjson") && was_read(records, "events.ndjson"));
  JudgedRun out{assess(run_dir, list, facts), list.records, {}};
  out.details = [kept = std::move(list)] {
    Details details;
    for (const Checker& checker : kept.checkers) {
      if (checker.describe) checker.describe(details);
    }
    return details;
  };
  return out;
} catch (const scratch::NoSpace& error) {
  return Error{ErrorKind::Io, error.what()};  // verify must not blame the bundle
}

Result<Verdict> judge(const std::string& run_dir, const experiment::Experiment& experiment,
                      const RunFacts& facts) {
  Result<JudgedRun> judged = judge(run_dir, checkers_for(experiment), facts);
  if (!judged) return judged.error();
  return std::move(judged->verdict);
}

Labels labels_of(const experiment::Experiment& experiment) {
  return checkers_for(experiment).labels;
}

}  // namespace roulette::chaos::judge
