// See fault_keys.h.
#include "chaos/experiment/fault_keys.h"

#include <algorithm>
#include <map>
#include <vector>

#include "chaos/fault/fault_kind.h"
#include "common/base/assert.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

void set_fault_keys(json& schema, bool of_cluster) {
  std::vector<std::string> signals, actions;
  std::map<std::string, std::pair<std::uint32_t, std::uint32_t>> limits;
  for (const fault::FaultKind* kind : fault::fault_table()) {
    if (!(of_cluster ? kind->applies_to_cluster() : kind->applies_to_system())) continue;
    (kind->rule_key == fault::RuleKey::Signal ? signals : actions).push_back(kind->name);
    for (const fault::FaultParameter& one : kind->parameters) {
      if (of_cluster && !one.on_cluster) continue;
      auto& [least, most] = limits.try_emplace(one.name, one.least, one.most).first->second;
      least = std::min(least, one.least);
      most = std::max({most, one.most, one.most_in_schema});
    }
  }
  json& keys = schema.at("definitions").at("fault").at("properties");
  keys["signal"]["enum"] = signals;
  keys["do"]["enum"] = actions;
  for (const auto& [name, range] : limits) {
    // A parameter must not change what another key of a rule means. The cluster's schema is the
    // published one, which has the built-in parameters already.
    ROULETTE_ASSERT(of_cluster || !keys.contains(name));
    keys[name] = {{"type", "integer"}, {"minimum", range.first}, {"maximum", range.second}};
  }
}

}  // namespace

void set_system_fault_keys(json& schema) {
  set_fault_keys(schema, false);
}

void set_cluster_fault_keys(json& schema) {
  set_fault_keys(schema, true);
}

}  // namespace roulette::chaos::experiment
