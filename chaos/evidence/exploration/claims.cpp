// See claims.h.
#include "chaos/evidence/exploration/claims.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <nlohmann/json.hpp>

#include "chaos/evidence/exploration/contents.h"
#include "chaos/explore/plan.h"

namespace roulette::chaos::evidence {
namespace {

using explore::Cell;
using explore::Exploration;
using nlohmann::json;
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

// derived_experiment() takes from `changes` only the keys that a run may change.
bool is_derived(const experiment::Experiment& explored, const json& file) {
  json changes = file.at("extensions").at(0);
  changes.update(file);
  const Result<experiment::Experiment> derived = experiment::derived_experiment(explored, changes);
  return derived && json::parse(derived->text) == file;
}

// Why the run does not show that the cell held; empty if it does.
std::string hold_defect(const Cell& cell, const json& rules, const Verification& run) {
  const json own = explore::rules_json(cell.rules);
  if (own.empty()) return "it has no faults";
  for (std::size_t i = 0; i < own.size(); ++i) {
    const std::size_t rule = cell.rule + i;
    if (rule >= rules.size() || rules[rule] != own[i]) return "the run has other faults";
    if (!run.proven_rules.contains(rule)) return "the run does not prove each of its faults";
  }
  return "";
}

bool is_violation(const explore::Finding& finding, const judge::Verdict& verdict) {
  return std::ranges::any_of(verdict.findings.fail, [&](const judge::Finding& one) {
    return one.code == finding.code && one.invariant == finding.invariant;
  });
}

bool is_same_plan(const Cell& a, const Cell& b) {
  return a.rules == b.rules && a.result.point == b.result.point && a.result.blow == b.result.blow &&
         a.result.victims == b.result.victims && a.danger == b.danger;
}

// Of several planned cells with one id, an exploration keeps the first.
void require_cells(const explore::Plan& plan, const Exploration& exploration, Sentences& out) {
  std::map<std::string, const Cell*> listed;
  for (const Cell& cell : exploration.cells) listed.emplace(cell.result.id, &cell);
  std::set<std::string> planned;
  for (const Cell& cell : plan.cells) {
    const std::string& id = cell.result.id;
    if (!planned.insert(id).second) continue;
    if (!listed.contains(id))
      out.push_back("the planned cell " + id + " is missing");
    else if (!is_same_plan(*listed.at(id), cell))
      out.push_back("cell " + id + " differs from the planned one");
  }
}

void check_plan(const Claims& claims, const std::filesystem::path& records, Sentences& out) {
  const explore::WorkloadCells workload = explore::workload_cells(claims.explored);
  const auto seen =
      explore::read_observation(records.string(), claims.explored, workload.operation);
  if (!seen ||
      explore::observation_json(*seen) != explore::observation_json(claims.exploration.observation))
    out.emplace_back("the observation does not match the run's records");
  else
    require_cells(explore::plan_cells(claims.explored, claims.scope, workload, *seen),
                  claims.exploration, out);
}

// The cells with a second fault follow from the recovery in the run that held the first.
void check_second_faults(const Claims& claims, const Cell& first,
                         const std::filesystem::path& records, Sentences& out) {
  const explore::WorkloadCells workload = explore::workload_cells(claims.explored);
  if (!explore::has_second_faults(workload, first)) return;
  const auto recovery = explore::read_recovery(records.string(), first.rule);
  if (!recovery)
    out.push_back("the recovery from cell " + first.result.id + " cannot be read");
  else
    require_cells(explore::plan_second_faults(claims.explored, claims.scope, workload,
                                              claims.exploration.observation, first, *recovery),
                  claims.exploration, out);
}

}  // namespace

Sentences Claims::check_references() const {
  Sentences out;
  const auto require_run = [&](const std::string& what, const std::string& folder,
                               const std::string& verdict) {
    const auto run = std::ranges::find(exploration.runs, folder, &explore::RunEntry::folder);
    if (folder.empty() || run == exploration.runs.end() || run->verdict != verdict)
      out.push_back(what + " does not name a run with the verdict " + verdict);
  };
  for (const Cell& cell : exploration.cells) {
    const record::CellResult& result = cell.result;
    if (result.status == CellStatus::Exercised)
      require_run("cell " + result.id, result.life, "pass");
    if (result.status == CellStatus::Failed || result.status == CellStatus::Suspected)
      require_run("cell " + result.id, result.life, "fail");
  }
  for (const explore::Finding& finding : exploration.findings) {
    require_run("the finding " + finding.code, finding.first_run, "fail");
    if (!finding.repeated_run.empty())
      require_run("the finding " + finding.code, finding.repeated_run, "fail");
  }
  if (!exploration.cells.empty() && !observing_run(exploration))
    out.emplace_back("it has cells, but no observing run");
  return out;
}

Sentences Claims::check_run(std::size_t index, const Verification& run,
                            const std::filesystem::path& records) const {
  const explore::RunEntry& entry = exploration.runs.at(index);
  const auto experiment = experiment::load_experiment((records / kExploredFile).string());
  const json file = experiment ? json::parse(experiment->text, nullptr, false) : json();
  if (!file.is_object() || !is_derived(explored, file))
    return {"the run is not derived from the explored file"};
  Sentences out;
  const Sentences tags{"explore:" + exploration.id, "explore-run:" + std::to_string(index + 1)};
  if (experiment->tags != tags)
    out.push_back("the run does not have the tags " + tags[0] + " and " + tags[1]);
  if (const std::string verdict = judge::verdict_name(run.verdict->verdict);
      verdict != entry.verdict)
    out.push_back("the run is listed as " + entry.verdict + ", but its records give " + verdict);
  const json rules = file.at("extensions").at(0).value("faults", json::array());
  if (rules != explore::rules_json(rules_of(exploration, cells_named(exploration, entry.cells))))
    out.emplace_back("the run's faults are not those of its cells");
  for (const Cell& cell : exploration.cells) {
    if (cell.result.status != CellStatus::Exercised || cell.result.life != entry.folder) continue;
    if (const std::string why = hold_defect(cell, rules, run); !why.empty())
      out.push_back("cell " + cell.result.id + " is listed as held, but " + why);
    else
      check_second_faults(*this, cell, records, out);
  }
  for (const explore::Finding& finding : exploration.findings) {
    const std::string& shown_by =
        finding.repeated_run.empty() ? finding.first_run : finding.repeated_run;
    if (shown_by == entry.folder && !is_violation(finding, *run.verdict))
      out.push_back("the run does not show the finding " + finding.code);
  }
  if (!exploration.cells.empty() && index == observing_run(exploration))
    check_plan(*this, records, out);
  return out;
}

}  // namespace roulette::chaos::evidence
