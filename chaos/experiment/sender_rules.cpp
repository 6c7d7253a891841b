// See sender_rules.h.
#include "chaos/experiment/sender_rules.h"

#include <nlohmann/json.hpp>

#include "chaos/experiment/yaml_tree.h"
#include "common/base/assert.h"

namespace roulette::chaos {

std::vector<SenderRule> sender_rules(const Experiment& experiment) {
  std::vector<SenderRule> rules(experiment.faults.size());
  if (!experiment.system || rules.empty()) return rules;
  nlohmann::json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  ROULETTE_ASSERT(lines.ok());  // the experiment was made from this text
  const nlohmann::json& faults = document.at("extensions").at(0).at("faults");
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const nlohmann::json& fault = faults.at(i);
    rules[i].other_instance = fault.value("other_instance", false);
    rules[i].has_delay = fault.contains("recover") && fault.at("recover").contains("after_ms");
  }
  return rules;
}

bool is_restarted_by_others(const PartPlan& part) {
  return part.command.empty() && part.start.empty();
}

}  // namespace roulette::chaos
