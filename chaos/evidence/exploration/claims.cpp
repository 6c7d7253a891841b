// See claims.h.
#include "chaos/evidence/exploration/claims.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "chaos/evidence/exploration/contents.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/closing.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/record/exploration_id.h"
#include "chaos/explore/takeover_steps.h"
#include "chaos/explore/untapped.h"
#include "chaos/record/exploration_tags.h"
#include "chaos/record/interruption.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

using explore::Cell;
using explore::Exploration;
using record::CellStatus;
using Sentences = std::vector<std::string>;

// The run from which the cells were planned.
std::optional<std::size_t> observing_run(const Exploration& exploration) {
  for (std::size_t i = exploration.runs.size(); i > 0; --i) {
    const explore::RunEntry& run = exploration.runs[i - 1];
    if (run.purpose == explore::Purpose::Observe && has_verdict(run)) return i - 1;
  }
  return std::nullopt;
}

// derived_experiment() takes from `changes` only the keys that a run may change. No exploration
// sets a floor, and a lower one would pass a run that did nothing.
bool is_derived(const experiment::Experiment& explored, const json& file) {
  json changes = file.at("extensions").at(0);
  changes.update(file);
  changes.erase("floor");
  const Result<experiment::Experiment> derived = experiment::derived_experiment(explored, changes);
  return derived && json::parse(derived->text) == file;
}

// A run has its own length, and the observing run sends no duplicates.
bool has_explored_load(const experiment::Experiment& explored, const json& file, bool observes) {
  const auto load_of = [observes](const json& document) {
    json load = document.at("extensions").at(0).value("workload", json::object());
    for (const char* key : {"duration_s", "undisturbed_s"}) load.erase(key);
    if (observes) load.erase("duplicate_share");
    return load;
  };
  json document;
  return experiment::parse_yaml(explored.text, explored.path, document) &&
         load_of(document) == load_of(file);
}

// Why the run does not show that the cell held; empty if it does. The caller compares the
// run's faults with those of all its cells.
std::string hold_defect(const Exploration& exploration, const Cell& cell,
                        const explore::RunEntry& entry, const Verification& run) {
  if (cell.rules.empty()) return "it has no faults";
  // Its own place among the run's faults, so that one fault cannot hold two cells.
  const auto listed = std::ranges::find(entry.cells, cell.result.id);
  const Sentences before(entry.cells.begin(), listed);
  if (listed == entry.cells.end() ||
      rules_of(exploration, cells_named(exploration, before)).size() != cell.rule)
    return "the run has other faults";
  for (std::size_t i = 0; i < cell.rules.size(); ++i) {
    if (!run.proven_rules.contains(cell.rule + i))
      return "the run does not prove each of its faults";
  }
  return "";
}

// Before version 3, a scope that was narrowed afterwards shows only if a cell is outside it.
std::string scope_defect(const experiment::ExploreScope& scope, const explore::CellRule& rule) {
  for (const std::string& kind : {rule.kind, kind_of(rule)}) {
    if (explore::lists(scope.skipped, kind)) return "`explore.skip` lists " + kind;
  }
  Sentences parts = rule.among;
  if (rule.target.kind == explore::TargetKind::Part) parts.push_back(rule.target.name);
  for (const std::string& part : parts) {
    if (!scope.hits(part)) return "`explore.parts` does not list " + part;
  }
  return "";
}

bool is_violation(const explore::ExplorationFinding& finding, const judge::Verdict& verdict) {
  return std::ranges::any_of(verdict.findings.fail, [&](const judge::Finding& one) {
    return one.code == finding.code && one.invariant == finding.invariant;
  });
}

}  // namespace

Claims::Claims(const Exploration& exploration, const experiment::Experiment& explored,
               const experiment::ExploreScope& scope)
    : exploration_(exploration),
      explored_(explored),
      scope_(
          experiment::scope_of_version(experiment::with_unapproved(scope, exploration.unapproved),
                                       explored, exploration.version)) {
  caveats_.not_checked = {
      "that no untried cell was removed, apart from those that every exploration must have",
      exploration.version < explore::kSkippedKindsVersion
          ? "that faults other than pauses and late retries have the lengths that the planner gives"
          : "that the faults of a plug-in's kinds have the lengths that its planner gives",
      "the sentences, times and observed victims in explore.json, which its views repeat"};
  if (!explore::needs_bound_id(exploration))
    caveats_.not_checked.emplace_back(
        "that `explore` in experiment.yaml is what the exploration began with: no run records it");
  for (const std::string& kind : experiment::scope_of_version(scope, explored, 2).kinds) {
    if (exploration.version == 1 && !scope_.allows(kind)) later_kinds_.push_back(kind);
  }
  if (!later_kinds_.empty())
    caveats_.not_checked.emplace_back(
        "that the exploration began with version 1 of explore.json, which needs no network faults");
}

void Claims::withhold_pass(const std::string& why) {
  const bool says_pass = verdict_of(exploration_) == judge::VerdictKind::Pass;
  (says_pass ? caveats_.against_pass : caveats_.not_covered).push_back(why);
}

Sentences Claims::check_references() const {
  Sentences out;
  const auto require_run = [&](const std::string& what, const std::string& folder,
                               const std::string& verdict) {
    const auto run = std::ranges::find(exploration_.runs, folder, &explore::RunEntry::folder);
    if (folder.empty() || run == exploration_.runs.end() || run->verdict != verdict)
      out.push_back(what + " does not name a run with the verdict " + verdict);
  };
  for (const Cell& cell : exploration_.cells) {
    const record::CellResult& result = cell.result;
    if (result.status == CellStatus::Exercised)
      require_run("cell " + result.id, result.run_folder, "pass");
    if (result.status == CellStatus::Failed || result.status == CellStatus::Suspected)
      require_run("cell " + result.id, result.run_folder, "fail");
  }
  for (const explore::ExplorationFinding& finding : exploration_.findings) {
    require_run("the finding " + finding.code, finding.first_run, "fail");
    if (!finding.repeated_run.empty())
      require_run("the finding " + finding.code, finding.repeated_run, "fail");
    for (const std::string& run : finding.also_runs)
      require_run("the finding " + finding.code, run, "fail");
  }
  if (!exploration_.cells.empty() && !observing_run(exploration_))
    out.emplace_back("it has cells, but no observing run");
  return out;
}

// A cell without faults is never held, so an exploration that has one admits that it cannot pass.
// It may stand for cells that the file refused, or that did not fit.
void Claims::take_lacking(const Sentences& lacking, Sentences& out) {
  const bool admitted =
      std::ranges::any_of(exploration_.cells, [](const Cell& cell) { return cell.rules.empty(); });
  for (const std::string& what : lacking) {
    if (admitted)
      record::note_once(caveats_.not_covered, what);
    else
      out.push_back("something that a pass needs is left out: " + what);
  }
}

Sentences Claims::check_cells() {
  if (exploration_.cells.empty()) return {};  // it has no plan, and cannot pass
  Sentences out;
  std::map<std::string, std::optional<explore::CellTrigger>> rows;
  for (const Cell& cell : exploration_.cells) {
    const std::string name = "cell " + cell.result.id;
    if (const std::string why = label_defect(cell); !why.empty())
      out.push_back(name + " is mislabelled: " + why);
    if (cell.rules.empty()) continue;
    const std::optional<explore::CellTrigger>& trigger = cell.rules.front().trigger;
    if (rows.emplace(cell.result.point, trigger).first->second != trigger)
      out.push_back(name + " is mislabelled: its row has cells at another pass");
    for (const explore::CellRule& rule : cell.rules) {
      if (const std::string why = scope_defect(scope_, rule); !why.empty())
        out.push_back(name + " is not of the explored file: " + why);
      if (explore::lists(later_kinds_, rule.kind))
        out.push_back("it claims version 1, which is older than the fault of " + name);
    }
  }
  caveats_.not_covered = required_.not_covered();
  if (exploration_.version >= explore::kMeasuredVersion) {
    for (const std::string& what : explore::unwatched_servers(explored_))
      caveats_.not_covered.push_back(what);
  }
  if (!later_kinds_.empty())
    caveats_.not_covered.push_back("faults of the kinds " + joined(later_kinds_, ", ") +
                                   ": version 1 of explore.json has none");
  take_lacking(required_.lacking(), out);
  const explore::SourcedCells sources(explored_, scope_, workload_, exploration_.observation);
  take_lacking(unlisted_cells(sources.first(), exploration_.cells), out);
  return out;
}

Sentences Claims::check_doubts(std::size_t index, const judge::Verdict& verdict) {
  if (verdict.verdict != judge::VerdictKind::Inconclusive) return {};
  const std::string run = "run " + std::to_string(index + 1);
  if (const std::optional<record::Interruption> stop = explore::interruption_of(verdict)) {
    if (!record::is_operators_stop(stop->by)) {
      withhold_pass(run + " was stopped for what the system did: " + stop->why);
      return {};
    }
    caveats_.not_covered.push_back("the end of " + run + ", which was stopped: " + stop->why);
  }
  const judge::Finding* doubt = lasting_doubt(workload_, verdict);
  if (doubt == nullptr) return {};
  const std::string what = run + " left a doubt that no other run can remove: " + doubt->code;
  // Version 1 let later runs make up for most doubts.
  if (exploration_.version > 1 && verdict_of(exploration_) == judge::VerdictKind::Pass)
    return {"it says pass, but " + what};
  withhold_pass(what);
  return {};
}

void Claims::weigh_errors(const std::vector<LoggedTrial>& logged) {
  for (std::size_t i = 0; i < exploration_.runs.size(); ++i) {
    if (has_verdict(exploration_.runs[i]) || confirms_error(exploration_, logged, i)) continue;
    withhold_pass("run " + std::to_string(i + 1) +
                  " has no records, and no audit log confirms that it ended with an error");
  }
}

void Claims::take_recovery(const Cell& first, const std::vector<explore::Step>& recovery) {
  constexpr std::size_t kMostOlderPoints = 150;  // what planners before version 4 read
  std::vector<explore::Step> steps = recovery;
  if (exploration_.version < explore::kSurveyVersion)
    steps.resize(std::min(steps.size(), kMostOlderPoints));
  if (steps.size() == explore::kMostRecoveryPoints)
    withhold_pass("the recovery from cell " + first.result.id + " has too many points to be read");
  if (exploration_.version >= explore::kFoldedVersion)
    steps =
        explore::folded_recovery(steps, exploration_.observation, explored_, workload_.operation);
  if (Sentences lacking = required_.lacking_in(steps, first); !lacking.empty())
    lacking_after_[first.result.id] = std::move(lacking);
}

// Where a poll has the trigger of an effect, two cells have the same rules. Earlier planners
// followed the recovery from only one of them, and no record says from which.
Sentences Claims::check_recoveries() {
  Sentences out;
  for (const Cell& first : exploration_.cells) {
    const auto lacking = lacking_after_.find(first.result.id);
    if (lacking == lacking_after_.end()) continue;
    const auto may_be_followed = [&](const Cell& other) {
      return begin_alike(other, first) && required_.needs_second_faults(other) &&
             !lacking_after_.contains(other.result.id);
    };
    if (std::ranges::none_of(exploration_.cells, may_be_followed)) {
      take_lacking(lacking->second, out);
      continue;
    }
    for (const std::string& what : lacking->second) withhold_pass(what);
  }
  return out;
}

void Claims::check_pauses(Sentences& out) {
  const explore::Topology topology = explore::topology_of(explored_, scope_, workload_);
  const explore::PlanContext context{scope_, workload_, topology, exploration_.observation};
  if (exploration_.untried_takeovers != retry_pauses_.untried_takeovers(context, exploration_))
    out.emplace_back("`untried_takeovers` is not what its runs leave out");
  if (const auto sentence = retry_pauses_.untried_takeovers_sentence(context, exploration_))
    record::note_once(caveats_.not_covered, *sentence);
  for (const Cell* pause : retry_pauses_.too_short(context, exploration_))
    out.push_back("it passes without a pause that outlasts the client's retries at " +
                  pause->result.point);
  if (exploration_.version < explore::kTakeoverPausesVersion) return;
  for (const std::string& pauses : explore::untried_pauses_of_spares(context))
    record::note_once(caveats_.not_covered, pauses);
  for (const auto& pause : retry_pauses_.without_takeover(context, exploration_)) {
    if (pause.is_too_short())
      record::note_once(
          out, "it passes without a pause that outlasts a failover at " + pause.cell->result.point);
  }
}

// Only of a pass: in any other exploration, a cell that once held may have failed since.
Sentences Claims::check_untested() {
  if (exploration_.version < explore::kSkippedKindsVersion ||
      verdict_of(exploration_) != judge::VerdictKind::Pass)
    return {};
  Sentences out;
  if (exploration_.untested != untested_)
    out.emplace_back("`untested` is not what its runs leave out");
  if (exploration_.version >= explore::kAllRecoveryCallsVersion &&
      exploration_.untried_recoveries != untried_calls_.parts())
    out.emplace_back("`untried_recoveries` is not what its runs leave out");
  for (const explore::Cell& gap : untried_calls_.gaps(exploration_.version))
    out.push_back("it passes without " + gap.result.fault);
  check_pauses(out);
  for (const std::string& what : untried_calls_.sentences())
    record::note_once(caveats_.not_covered, what);
  Sentences waivers = waivers_;
  explore::waive_missing_restarts(exploration_, explore::lasting_parts(explored_), waivers);
  explore::waive_untapped(explored_, scope_, waivers);
  explore::waive_repairs(scope_, waivers);
  if (exploration_.waivers != waivers) out.emplace_back("`waivers` are not those of its runs");
  return out;
}

Sentences Claims::check_closing(const explore::RunEntry& entry,
                                const std::set<std::uint64_t>& proven, std::uint32_t load_s) const {
  const explore::CellList cells =
      explore::closing_cells(workload_, exploration_, explore::lasting_parts(explored_));
  Sentences out;
  if (cells_named(exploration_, entry.cells) != cells)
    out.emplace_back("the closing run does not have the restart of each part that keeps running");
  else if (proven.size() != rules_of(exploration_, cells).size())
    out.emplace_back("the closing run does not prove each of its faults");
  if (cells.empty() && load_s < explore::least_closing_load_s(exploration_.observation))
    out.emplace_back("the closing run is too short");
  for (const Cell& cell : exploration_.cells) {
    if (cell.result.run_folder == entry.folder)
      out.push_back("the closing run is the one that tried the cell " + cell.result.id);
  }
  return out;
}

void Claims::check_held(const Cell& cell, const explore::RunEntry& entry, const Verification& run,
                        const std::filesystem::path& records, Sentences& out) {
  if (const std::string why = hold_defect(exploration_, cell, entry, run); !why.empty())
    return out.push_back("cell " + cell.result.id + " is listed as held, but " + why);
  explore::update_untested(workload_, cell, *run.verdict, exploration_.version, untested_);
  const explore::SourcedCells sources(explored_, scope_, workload_, exploration_.observation);
  take_lacking(unlisted_cells(sources.after(cell, records.string()), exploration_.cells), out);
  if (!required_.needs_second_faults(cell)) return;
  if (const auto recovery = explore::read_recovery(records.string(), cell.rule))
    take_recovery(cell, *recovery);
  else
    out.push_back("the recovery from cell " + cell.result.id + " cannot be read");
}

Sentences Claims::check_lessons(const explore::RunEntry& entry,
                                const std::filesystem::path& records) {
  if (exploration_.version < explore::kFoldedVersion || !explore::has_binding_lessons(entry))
    return {};
  const Result<explore::RunLessons> lessons =
      explore::read_lessons(explored_, workload_, exploration_, entry, records.string());
  if (lessons) {
    for (const std::string& what : explore::untried_call_sentences(*lessons, exploration_.cells))
      record::note_once(caveats_.not_covered, what);
    untried_calls_.add(*lessons);
    retry_pauses_.add(lessons->pauses);
  }
  Sentences out;
  take_lacking(lessons ? required_.lacking_after(*lessons)
                       : Sentences{"what follows from " + entry.folder +
                                   " is unknown: " + lessons.error().message},
               out);
  return out;
}

Sentences Claims::check_run(std::size_t index, const Verification& run,
                            const std::filesystem::path& records) {
  const explore::RunEntry& entry = exploration_.runs.at(index);
  const auto experiment = experiment::load_experiment((records / kExploredFile).string());
  const json file = experiment ? json::parse(experiment->text, nullptr, false) : json();
  if (!file.is_object() || !is_derived(explored_, file))
    return {"the run is not derived from the explored file"};
  Sentences out = check_doubts(index, *run.verdict);
  if (!has_explored_load(explored_, file, entry.cells.empty()))
    out.emplace_back("the run has another `workload` than the explored file");
  const Sentences tags = record::exploration_tags(exploration_.id, index + 1, entry.copy);
  if (experiment->tags != tags)
    out.push_back("the run does not have the tags " + joined(tags, " and "));
  if (const std::string verdict = judge::verdict_name(run.verdict->verdict);
      verdict != entry.verdict)
    out.push_back("the run is listed as " + entry.verdict + ", but its records give " + verdict);
  if (file.at("extensions").at(0).value("faults", json::array()) !=
      rules_json(rules_of(exploration_, cells_named(exploration_, entry.cells))))
    out.emplace_back("the run's faults are not those of its cells");
  for (const Cell& cell : exploration_.cells) {
    if (cell.result.run_folder != entry.folder) continue;
    if (cell.result.status == CellStatus::Exercised)
      check_held(cell, entry, run, records, out);
    else if (!explore::lists(entry.cells, cell.result.id))
      out.push_back("the run does not have the cell " + cell.result.id + ", which names it");
  }
  for (const explore::ExplorationFinding& finding : exploration_.findings) {
    const std::string& shown_by =
        finding.repeated_run.empty() ? finding.first_run : finding.repeated_run;
    if (shown_by == entry.folder && !is_violation(finding, *run.verdict))
      out.push_back("the run does not show the finding " + finding.code);
  }
  explore::note_waivers(*run.verdict, waivers_);
  if (exploration_.version >= explore::kMeasuredVersion && is_last_of_copy(exploration_, index) &&
      verdict_of(exploration_) == judge::VerdictKind::Pass)
    std::ranges::move(check_closing(entry, run.proven_rules, experiment->workload.duration_s),
                      std::back_inserter(out));
  for (std::string& what : check_lessons(entry, records)) out.push_back(std::move(what));
  if (verdict_of(exploration_) == judge::VerdictKind::Pass) {
    for (const Cell& gap : explore::untapped_gaps(explored_, scope_, records.string()))
      out.push_back("it says pass, but " + gap.result.reason);
  }
  if (!exploration_.cells.empty() && index == observing_run(exploration_)) {
    const auto seen =
        read_observation(records.string(), explored_, workload_.operation, exploration_.version);
    if (!seen || *seen != exploration_.observation)
      out.emplace_back("the observation does not match the run's records");
  }
  return out;
}

}  // namespace roulette::chaos::evidence
