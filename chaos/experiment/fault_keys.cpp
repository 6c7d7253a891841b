// See fault_keys.h.
#include "chaos/experiment/fault_keys.h"

#include <algorithm>
#include <map>
#include <vector>

#include "chaos/base/text/words.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/assert.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

// One key of a rule, for all kinds that have a parameter of that name.
struct SharedParameter {
  std::uint32_t least = 0, most = 0;
  std::string meaning = {};
  std::vector<std::string> kinds = {};
};

void set_fault_keys(json& schema, bool of_cluster) {
  std::vector<std::string> signals, actions;
  std::map<std::string, SharedParameter> parameters;
  for (const fault::FaultKind* kind : fault::fault_table()) {
    if (!(of_cluster ? kind->applies_to_cluster() : kind->applies_to_system())) continue;
    (kind->rule_key == fault::RuleKey::Signal ? signals : actions).push_back(kind->name);
    for (const fault::FaultParameter& one : kind->parameters) {
      if (of_cluster && !one.on_cluster) continue;
      SharedParameter& shared =
          parameters.try_emplace(one.name, SharedParameter{one.least, one.most}).first->second;
      shared.least = std::min(shared.least, one.least);
      shared.most = std::max(shared.most, one.most);
      if (shared.meaning.empty()) shared.meaning = one.meaning;
      shared.kinds.push_back("`" + kind->name + "`");
    }
  }
  json& keys = schema.at("definitions").at("fault").at("properties");
  keys["signal"]["enum"] = signals;
  keys["do"]["enum"] = actions;
  for (const auto& [name, shared] : parameters) {
    // A parameter must not change what another key of a rule means. The cluster's schema is the
    // published one, which has the built-in parameters already.
    ROULETTE_ASSERT(of_cluster || !keys.contains(name));
    if (!keys.contains(name))
      keys[name]["description"] = shared.meaning + (shared.meaning.empty() ? "" : " ") + "For " +
                                  joined(shared.kinds, ", ") + ".";
    keys[name].update({{"type", "integer"}, {"minimum", shared.least}, {"maximum", shared.most}});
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
