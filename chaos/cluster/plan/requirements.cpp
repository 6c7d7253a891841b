// See requirements.h.
#include "chaos/cluster/plan/requirements.h"

#include <algorithm>
#include <set>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr char kExtensionPointer[] = "/extensions/0";
// A shorter loss of the quorum shows no refusal (refusal.cpp): 1 s to notice it, 0.5 s to refuse.
constexpr std::uint32_t kLeastLossMs = 1500;

// Of a signer. What is struck within the blast radius waits until the others are back.
bool can_lose_quorum(const experiment::Experiment& experiment) {
  const ClusterPlan& plan = cluster_plan(experiment);
  const std::size_t spare = plan.signers - plan.threshold;
  bool may_go_over = experiment::most_down(experiment, role_name(Role::Signer)) > spare;
  std::set<targets::Victim> away;
  for (const experiment::FaultInstance& fault : experiment::draw_schedule(experiment).instances) {
    if (fault.fault->effect == fault::FaultEffect::Slows) continue;  // it signs on
    if (fault.fault->network) continue;  // the signers run, so none is proven unable to sign
    const bool long_enough =
        fault.recover.how == targets::RecoverHow::None || fault.recover.after_ms >= kLeastLossMs;
    for (const targets::Victim& victim : fault.victims) {
      if (!long_enough || victim.group != role_name(Role::Signer)) continue;
      may_go_over = may_go_over || fault.over_budget;
      away.insert(victim);
    }
  }
  return may_go_over && away.size() > spare;
}

// The list as a line of the file, before the first key of the section that stands on a line of its
// own: what people wrote stays readable in the run's folder. Nothing where there is no such line.
std::optional<std::string> inserted(const experiment::Experiment& experiment, const json& document,
                                    const experiment::LineMap& lines, const json& wanted) {
  const std::string list = joined(wanted.get<std::vector<std::string>>(), ", ");
  for (const auto& [key, value] : document.at(json::json_pointer(kExtensionPointer)).items()) {
    const auto line = lines.find(std::string(kExtensionPointer) + "/" + key);
    if (line == lines.end()) continue;
    std::size_t begin = 0;
    for (int i = 1; i < line->second && begin != std::string::npos; ++i) {
      const auto end = experiment.text.find('\n', begin);
      begin = end == std::string::npos ? end : end + 1;
    }
    if (begin == std::string::npos) continue;
    const auto at = experiment.text.find_first_not_of(' ', begin);
    if (at == std::string::npos || experiment.text.compare(at, key.size() + 1, key + ":") != 0)
      continue;
    const std::string indent = experiment.text.substr(begin, at - begin);
    std::string text = experiment.text;
    text.insert(begin, std::string(indent).append("require: [").append(list).append("]\n"));
    text.insert(begin, indent + "# Not in the file: what its faults can trigger.\n");
    return text;
  }
  return std::nullopt;
}

std::vector<std::string> triggered_by(const experiment::Experiment& experiment) {
  std::vector<std::string> out;
  for (const std::string id : kInvariants) {
    const bool has_nonces = facts_of(cluster_plan(experiment)).recorded_nonce_size() > 0;
    if (id == "nonce-never-reused" && !has_nonces) continue;
    if (id == "safe-refusal" && !can_lose_quorum(experiment)) continue;
    out.push_back(id);
  }
  return out;
}

}  // namespace

Result<experiment::Experiment> with_requirements(const experiment::Experiment& experiment) {
  if (cluster_plan(experiment).names_requirements) return experiment;
  return with_new_requirements(experiment);
}

Result<experiment::Experiment> with_new_requirements(const experiment::Experiment& experiment) {
  const std::vector<std::string> required = triggered_by(experiment);
  if (required == experiment.require) return experiment;
  json document;
  const auto lines = experiment::parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  json& extension = document.at(json::json_pointer(kExtensionPointer));
  std::optional<std::string> text;
  if (!extension.contains("require")) text = inserted(experiment, document, *lines, required);
  extension["require"] = required;
  json again;
  if (!text || !experiment::parse_yaml(*text, experiment.path, again) || again != document)
    text = document.dump(1) + "\n";
  const auto read = experiment::parse_experiment(*text, experiment.path);
  if (!read) return read.error();
  // Everything else as it is: flags gave it values that no file has.
  experiment::Experiment out = experiment;
  out.text = read->text;
  out.require = read->require;
  editable_plan(out).names_requirements = true;
  return out;
}

}  // namespace roulette::chaos::cluster
