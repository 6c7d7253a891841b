// See claims.h.
#include "chaos/evidence/exploration/claims.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "chaos/evidence/exploration/contents.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/explore/doubts.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/explore/record/exploration_id.h"
#include "chaos/explore/untapped.h"
#include "chaos/judge/stated_verdict.h"
#include "chaos/record/exploration_tags.h"
#include "chaos/record/interruption.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

using explore::Cell;
using explore::Exploration;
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

// Its own file says how many faults close it, so no cell can be taken off that list afterwards.
bool is_closed(const Exploration& exploration, const explore::RunEntry& entry,
               const Verification& run, std::size_t closing_rules) {
  const explore::CellList closing = closing_cells(exploration);
  const explore::CellList all = cells_named(exploration, entry.cells);
  const std::size_t rules = rules_of(exploration, all).size();
  if (closing_rules != rules_of(exploration, closing).size() || closing.size() > all.size())
    return false;
  for (std::size_t i = 1; i <= closing_rules; ++i) {
    if (!run.proven_rules.contains(rules - i)) return false;
  }
  return std::equal(closing.rbegin(), closing.rend(), all.rbegin());
}

// Why the run does not show that the cell held; empty if it does. The caller compares the
// run's faults with those of all its cells.
std::string hold_defect(const Exploration& exploration, const Cell& cell,
                        const explore::RunEntry& entry, const Verification& run) {
  if (cell.rules.empty()) return "it has no faults";
  if (entry.verdict != "pass" && (exploration.older || !explore::is_sound(*run.verdict)))
    return "its run has not passed, and has doubts beyond those about single faults";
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
    : exploration_(exploration), explored_(explored), scope_(scope) {
  caveats_.not_checked = {
      "whether the plan is complete: a cell that no run tried may have been removed, a second "
      "fault may have been moved to the search, and the lengths of faults are not compared with a "
      "plan",
      "the sentences, times and observed victims in explore.json, which its views repeat"};
  if (!explore::needs_bound_id(exploration))
    caveats_.not_checked.emplace_back(
        "that `explore` in experiment.yaml is what the exploration began with: no run records it");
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
    if (run == exploration_.runs.end() || folder.empty() || !has_verdict(*run))
      out.push_back(what + " does not name a run with a verdict");
    else if (!verdict.empty() && run->verdict != verdict)
      out.push_back(what + " does not name a run with the verdict " + verdict);
  };
  for (const Cell& cell : exploration_.cells) {
    const record::CellResult& result = cell.result;
    if (cell.has_held() || is_waived_rollback(cell))
      require_run("cell " + result.id, result.run_folder, "");
    if (cell.has_failed()) require_run("cell " + result.id, result.run_folder, "fail");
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

void Claims::object(const std::string& what, Sentences& out) {
  if (is_older_)
    withhold_pass(what);
  else
    out.push_back(what);
}

Sentences Claims::check_cells() {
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
    }
  }
  caveats_.not_covered = explore::unwatched_servers(explored_);
  for (const Cell& cell : exploration_.cells) {
    if (is_waived_rollback(cell)) caveats_.not_covered.push_back(waived_rollback_sentence(cell));
  }
  const auto unheld = std::ranges::count_if(exploration_.cells, [](const Cell& cell) {
    return cell.tier == explore::Tier::Search && !cell.has_held() && !cell.has_failed() &&
           !is_waived_rollback(cell);
  });
  if (unheld > 0)
    caveats_.not_covered.push_back(counted(static_cast<std::size_t>(unheld), "cell") +
                                   " of the search without a result, which a pass does not need");
  // verdict_of() has required this of the current version.
  if (verdict_of(exploration_) == judge::VerdictKind::Pass && !have_all_held(exploration_))
    withhold_pass("not every cell has held in a run that passed");
  return out;
}

Sentences Claims::check_doubts(std::size_t index, const judge::Verdict& verdict) {
  const std::string run = "run " + std::to_string(index + 1);
  is_older_ = is_older_ || verdict.older.has_value();
  if (verdict.today() == judge::VerdictKind::Fail && verdict.stated() != judge::VerdictKind::Fail)
    withhold_pass("today's rules find a violation in " + run + ": " + verdict.reasons.front());
  else if (judge::is_unconfirmed_pass(verdict))
    withhold_pass("the records of " + run + " are damaged: " + verdict.reasons.front());
  if (verdict.stated() != judge::VerdictKind::Inconclusive ||
      verdict.today() != judge::VerdictKind::Inconclusive)
    return {};
  if (const std::optional<record::Interruption> stop = explore::interruption_of(verdict)) {
    if (!record::is_operators_stop(stop->by)) {
      withhold_pass(run + " was stopped for what the system did: " + stop->why);
      return {};
    }
    caveats_.not_covered.push_back("the end of " + run + ", which was stopped: " + stop->why);
  }
  const std::optional<judge::Finding> doubt = lasting_doubt(workload_, verdict);
  if (!doubt) return {};
  const std::string what = run + " left a doubt that no other run can remove: " + doubt->code;
  if (!is_older_ && verdict_of(exploration_) == judge::VerdictKind::Pass)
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

// Only of a pass: in any other exploration, a cell that once held may have failed since.
Sentences Claims::check_untested() {
  if (is_older_)
    caveats_.not_checked.emplace_back(
        "the observation, waivers, findings and closing that an earlier release lists");
  if (is_older_ || verdict_of(exploration_) != judge::VerdictKind::Pass) return {};
  Sentences out;
  if (exploration_.untested != untested_)
    out.emplace_back("`untested` is not what its runs leave out");
  Sentences waivers = waivers_;
  explore::waive_untapped(explored_, scope_, waivers);
  if (exploration_.waivers != waivers) out.emplace_back("`waivers` are not those of its runs");
  return out;
}

// An earlier release had other findings and observations.
void Claims::check_as_current(std::size_t index, const Verification& run,
                              const std::filesystem::path& records, Sentences& out) {
  const explore::RunEntry& entry = exploration_.runs.at(index);
  for (const explore::ExplorationFinding& finding : exploration_.findings) {
    const std::string& shown_by =
        finding.repeated_run.empty() ? finding.first_run : finding.repeated_run;
    if (shown_by == entry.folder && !is_violation(finding, *run.verdict))
      out.push_back("the run does not show the finding " + finding.code);
  }
  explore::note_waivers(*run.verdict, waivers_);
  if (!exploration_.cells.empty() && index == observing_run(exploration_)) {
    const auto seen = read_observation(records.string(), explored_, workload_.operation);
    if (!seen || *seen != exploration_.observation)
      out.emplace_back("the observation does not match the run's records");
  }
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
  if (const std::string verdict = judge::verdict_name(run.verdict->stated());
      verdict != entry.verdict)
    out.push_back("the run is listed as " + entry.verdict + ", but its records give " + verdict);
  if (file.at("extensions").at(0).value("faults", json::array()) !=
      rules_json(rules_of(exploration_, cells_named(exploration_, entry.cells))))
    out.emplace_back("the run's faults are not those of its cells");
  const bool closed = is_closed(exploration_, entry, run, experiment::closing_rules(*experiment));
  for (const Cell& cell : exploration_.cells) {
    if (cell.result.run_folder != entry.folder) continue;
    if (cell.has_held()) {
      const std::string why = closed ? hold_defect(exploration_, cell, entry, run)
                                     : "its run does not end with the closing cells";
      if (why.empty())
        explore::update_untested(workload_, cell, *run.verdict, untested_);
      else
        object("cell " + cell.result.id + " is listed as held, but " + why, out);
    } else if (!explore::lists(entry.cells, cell.result.id)) {
      out.push_back("the run does not have the cell " + cell.result.id + ", which names it");
    } else if (is_waived_rollback(cell) && !(explore::is_sound(*run.verdict) &&
                                             explore::had_nothing_to_roll_back(*run.verdict))) {
      out.push_back("the run does not show that cell " + cell.result.id +
                    " had nothing to roll back");
    }
  }
  if (!is_older_) check_as_current(index, run, records, out);
  if (verdict_of(exploration_) == judge::VerdictKind::Pass) {
    for (const Cell& gap : explore::untapped_gaps(explored_, scope_, records.string()))
      object((is_older_ ? "" : "it says pass, but ") + gap.result.reason, out);
  }
  return out;
}

}  // namespace roulette::chaos::evidence
