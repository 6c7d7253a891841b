// See disturbance.h.
#include "chaos/engine/escalation/disturbance.h"

#include <algorithm>
#include <set>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::engine::escalation {
namespace {

using experiment::Experiment;

constexpr char kExtension[] = "/extensions/0";

std::optional<Level> level_of_signal(const std::string& signal, const std::string& recover) {
  if (signal == "SIGTERM") return recover == "none" ? Level::Loss : Level::Term;
  if (signal == "SIGKILL") return recover == "none" ? Level::Loss : Level::Kill;
  return std::nullopt;
}

Error refused(const Experiment& experiment, int line, const std::string& what) {
  return experiment::error_at(experiment.path, line, what);
}

// What the file does at most, and to whom.
struct Budget {
  std::string group;
  Level level = Level::Term;
  std::uint32_t injections = 0, victims = 0;
};

// What a rule's `target` names. Members of a quorum that it draws or lists are one group.
std::string group_of(const Experiment& experiment, const experiment::FaultInstance& fault) {
  const std::vector<std::string>& listed = experiment.faults.at(fault.rule).target.parts;
  return listed.empty() ? fault.victims.front().group : joined(listed, ", ");
}

Result<Budget> budget_of(const Experiment& experiment) {
  Budget out;
  experiment::Schedule schedule = experiment::draw_schedule(experiment);
  std::erase_if(schedule.instances,  // a probe is not a disturbance whose strength can vary
                [&](const auto& one) { return !experiment.faults.at(one.rule).probe.empty(); });
  if (schedule.instances.empty())
    return refused(experiment, 1,
                   "no fault is injected during the load: add one, because a search only uses the "
                   "faults in the file");
  for (const experiment::FaultInstance& instance : schedule.instances) {
    const int line = experiment.faults.at(instance.rule).line;
    const auto level =
        level_of_signal(instance.fault.text(), targets::recover_name(instance.recover.how));
    if (!level || targets::takes_records(instance.recover.how))
      return refused(experiment, line,
                     "a search uses only SIGTERM, SIGKILL and a permanent loss "
                     "(`recover: {how: none}`): leave other faults out");
    if (instance.trigger_process)
      return refused(experiment, line,
                     "a search varies how often a fault occurs: give this fault a time "
                     "(at_ms or every_ms) and no point");
    if (instance.over_budget)
      return refused(experiment, line,
                     "a search stays within the blast radius: leave out "
                     "over_budget");
    const std::string group = group_of(experiment, instance);
    if (!out.group.empty() && out.group != group)
      return refused(experiment, line,
                     "a search targets one role or part, here " + out.group + ": put " + group +
                         " into a file of its own");
    out.group = group;
    out.level = std::max(out.level, *level);
    out.victims = std::max(out.victims, static_cast<std::uint32_t>(instance.victims.size()));
    ++out.injections;
  }
  return out;
}

// Evenly over the disturbed phase; the last one leaves as much time as lies between two.
json faults_of(const Experiment& experiment, const std::string& group, const Disturbance& d) {
  const std::uint64_t begin = std::uint64_t{experiment.workload.undisturbed_s} * 1000;
  const std::uint64_t span = std::uint64_t{experiment.workload.duration_s} * 1000 - begin;
  json out = json::array();
  for (std::uint32_t i = 1; i <= d.injections; ++i) {
    json rule = experiment::subject_of(experiment).step_rule(experiment, group, d.victims);
    rule["trigger"] = {{"at_ms", begin + span * i / (d.injections + 1)}};
    rule["signal"] = d.level == Level::Term ? "SIGTERM" : "SIGKILL";
    if (d.level == Level::Loss) rule["recover"] = {{"how", "none"}};
    out.push_back(std::move(rule));
  }
  return out;
}

}  // namespace

const char* level_name(Level level) {
  switch (level) {
    case Level::Term:
      return "SIGTERM";
    case Level::Kill:
      return "SIGKILL";
    case Level::Loss:
      return "loss";
  }
  return "";
}

std::string describe(const Disturbance& d) {
  return std::string(level_name(d.level)) + ", " + counted(d.injections, "time") + ", " +
         std::to_string(d.victims) + " at once";
}

Result<Staircase> staircase_of(const Experiment& experiment) {
  const Result<Budget> budget = budget_of(experiment);
  if (!budget) return budget.error();
  Staircase out{budget->group, {}};
  // What is lost for good is lost once.
  const Level repeated_level = std::min(budget->level, Level::Kill);
  for (std::uint32_t injections = 1; injections < budget->injections; injections *= 2)
    out.steps.push_back({Level::Term, injections, 1});
  for (std::uint32_t victims = 1; victims <= budget->victims; ++victims)
    out.steps.push_back({Level::Term, budget->injections, victims});
  if (repeated_level == Level::Kill)
    out.steps.push_back({Level::Kill, budget->injections, budget->victims});
  if (budget->level == Level::Loss)
    for (std::uint32_t victims = 1; victims <= budget->victims; ++victims)
      out.steps.push_back({Level::Loss, 1, victims});
  return out;
}

Result<Experiment> disturbed(const Experiment& experiment, const Disturbance& disturbance) {
  const Result<Budget> budget = budget_of(experiment);
  if (!budget) return budget.error();
  json document;
  const auto lines = experiment::parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  json& extension = document.at(json::json_pointer(kExtension));
  extension["seed"] = experiment.seed;
  extension["workload"]["duration_s"] = experiment.workload.duration_s;
  extension["faults"] = faults_of(experiment, budget->group, disturbance);
  // Each fault must have been injected, or a step would hold that nobody tried.
  extension["floor"] = {{"settled", 1}, {"kills", disturbance.injections * disturbance.victims}};
  document["title"] = experiment.title + " (" + describe(disturbance) + ")";
  return experiment::parse_experiment(experiment::json_document(document), experiment.path);
}

std::optional<Level> level_of(const std::string& faults) {
  const json rules = json::parse(faults, nullptr, false);
  if (!rules.is_array()) return std::nullopt;
  std::optional<Level> out;
  for (const json& rule : rules) {
    if (!rule.is_object()) return std::nullopt;
    if (rule.contains("probe")) continue;
    const json recover = rule.value("recover", json::object());
    const auto level =
        level_of_signal(rule.value("signal", std::string()),
                        recover.is_object() ? recover.value("how", std::string()) : std::string());
    if (!level) return std::nullopt;
    out = std::max(out.value_or(*level), *level);
  }
  return out;
}

}  // namespace roulette::chaos::engine::escalation
