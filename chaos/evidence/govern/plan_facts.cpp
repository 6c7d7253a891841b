// See plan_facts.h.
#include "chaos/evidence/govern/plan_facts.h"

#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include <unistd.h>

#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "chaos/evidence/govern/search_plan.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/outline.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

std::string machine() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "?";
}

// The rules fix which facts a plan has, but not their types.
std::string text_of(const json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// The audit log goes into bundles, so it has only what the masked file gives.
experiment::Experiment as_recorded(const experiment::Experiment& original) {
  const std::string text = experiment::masked_file(original.text);
  if (text == original.text) return original;
  experiment::Experiment out = experiment::parse_experiment(text, original.path).value();
  out.seed = original.seed;
  out.workload = original.workload;
  return out;
}

json facts_with(const experiment::Experiment& experiment, const experiment::Schedule& schedule,
                const std::vector<targets::Victim>& victims) {
  const experiment::Outline outline = experiment::outline_of(experiment);
  std::set<std::string> names;
  json targets = json::array(), blast_radius = json::object();
  for (const targets::Victim& victim : victims) {
    names.insert(victim.name);
    blast_radius[victim.group] = experiment::most_down(experiment, victim.group);
  }
  for (const auto& [members, most] : outline.shared_limits) blast_radius[members] = most;
  for (const std::string& name : names) {
    const auto found = outline.locations.find(name);
    targets.push_back(found == outline.locations.end() ? name : name + " (" + found->second + ")");
  }
  const std::string& folder = outline.base_folder;
  std::string remote;
  for (const auto& place : outline.places) {
    for (const std::string& destination : place->destinations()) remote += "; " + destination;
  }
  const json facts{{"name", fs::path(experiment.path).filename().string()},
                   {"kind", outline.approval_scope},
                   {"experiment", to_hex(crypto::sha256(as_bytes(experiment.text)))},
                   {"seed", experiment.seed},
                   {"duration_s", experiment.workload.duration_s},
                   {"schedule", to_hex(schedule.hash)},
                   {"strikes", schedule.instances.size()},
                   {"targets", targets},
                   {"blast_radius", blast_radius},
                   {"place", folder.empty() ? "" : machine() + ":" + folder + remote}};
  // As it is read back: a name that is no UTF-8 is then the same one.
  return json::parse(json_line(facts));
}

// One of several targets that the file defines by name: see FaultTraits::names_target.
bool is_named_target(const std::string& victim) {
  const std::string target = fault::workload_target_of(victim);
  return !target.empty() && victim != fault::workload_victim(target);
}

std::string budget_text(std::uint64_t budget_s) {
  return budget_s % 60 == 0 ? counted(budget_s / 60, "minute") : counted(budget_s, "second");
}

}  // namespace

json plan_facts(const experiment::Experiment& experiment, const experiment::Schedule& schedule) {
  std::vector<targets::Victim> victims;
  for (const experiment::FaultInstance& fault : schedule.instances) {
    for (const targets::Victim& victim : experiment::possible_victims(experiment, fault))
      victims.push_back(victim);
  }
  return facts_with(as_recorded(experiment), schedule, victims);
}

json run_facts(const experiment::Experiment& experiment, const experiment::Schedule& schedule) {
  json facts = plan_facts(experiment, schedule);
  if (json footprint = experiment::footprint_of(as_recorded(experiment)); !footprint.is_null())
    facts[kFootprint] = std::move(footprint);
  return facts;
}

Result<json> exploration_facts(const experiment::Experiment& original) {
  const experiment::Experiment explored = as_recorded(original);
  const Result<experiment::ExploreScope> scope = experiment::explore_scope(explored);
  if (!scope) return scope.error();
  // The file's own faults are not run. Of those in the scope, only a probe can widen a limit.
  experiment::Experiment widest = explored;
  widest.faults.clear();
  for (const auto& [name, probe] : experiment::registry().all<experiment::ProbeKind>()) {
    if (scope->allows(name)) widest.faults.emplace_back().probe = name;
  }
  std::vector<targets::Victim> victims;
  for (const std::string& part : scope->parts) victims.emplace_back(part, part);
  json facts = facts_with(widest, {}, victims);
  // The scope does not list these, and approvers must see what each of them runs.
  for (const auto& [name, where] : experiment::outline_of(explored).locations) {
    if (is_named_target(name)) facts["targets"].push_back(name + " (" + where + ")");
  }
  facts["schedule"] = "";
  facts[kExplore] = experiment::footprint_of(explored, *scope);
  return facts;
}

std::string plan_sentence(const json& plan) {
  const auto fact = [&](const char* key) { return text_of(plan.value(key, json("?"))); };
  std::string out = "Run " + fact("name");
  const bool explores = plan.contains(kExplore);
  if (explores)
    out = "Explore " + fact("name") + " for " + budget_text(unsigned_member(plan, "duration_s")) +
          " in all, in any number of runs, and inject faults";
  else if (plan.contains(kSearch))
    out += " up to " + std::to_string(kMostSearchRuns) +
           " times with increasingly severe faults, for " + fact("duration_s") +
           " s each, and inject faults";
  else
    out += " once, for " + fact("duration_s") + " s with seed " + fact("seed") + ", and inject " +
           fact("strikes") + (fact("strikes") == "1" ? " fault" : " faults");
  if (!plan.at("targets").empty()) out += " into " + joined(plan.at("targets"), ", ", text_of);
  if (explores) out += ". " + exploration_bounds(plan);
  const char* separator = ". The most that may be down at once: ";
  for (const auto& [group, most] : plan.at("blast_radius").items())
    out += std::exchange(separator, ", ") + text_of(most) + " of " + group;
  if (!fact("place").empty()) out += ". It runs from " + fact("place");
  return out + ". The plan is valid from " + utc_text(plan.at("from")) + " until " +
         utc_text(plan.at("until")) + ".";
}

}  // namespace roulette::chaos::evidence::govern
