// See plan_edits.h.
#include "chaos/evidence/programme/plan_edits.h"

#include <algorithm>

#include "chaos/base/text/shallow_json.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

json plan_object(const std::string& text) {
  const json parsed = parse_shallow<json>(text);
  return parsed.is_object() ? parsed : json::object();
}

// Null if it has none.
json plan_value(const json& tree, const std::string& pointer) {
  const json::json_pointer at(pointer);
  return tree.contains(at) ? tree.at(at) : json();
}

// Only a number can be more.
bool is_same_or_more(const json& value, const json& least) {
  return value == least ||
         (value.is_number() && least.is_number() && value.get<double>() > least.get<double>());
}

struct PartInBoth {
  std::string name;
  json found, retest;

  // Of a number whose default is 1.
  [[nodiscard]] bool has_fewer(const char* pointer) const {
    const auto count = [pointer](const json& part) {
      const json value = plan_value(part, pointer);
      return value.is_number() ? value.get<double>() : 1.0;
    };
    return count(retest) < count(found);
  }
};

std::vector<PartInBoth> parts_in_both(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_value(plan_object(found.setup), "/parts");
  const json now = plan_value(plan_object(retest.setup), "/parts");
  std::vector<PartInBoth> out;
  for (const auto& [name, part] : was.items()) {
    if (now.contains(name)) out.push_back({name, part, now.at(name)});
  }
  return out;
}

}  // namespace

std::string lightened_key(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_object(found.plan.workload), now = plan_object(retest.plan.workload);
  for (const std::string key :
       {"clients", "rate_per_s", "duration_s", "duplicate_share", "conflict_share"}) {
    if (!is_same_or_more(plan_value(now, "/" + key), plan_value(was, "/" + key)))
      return "workload." + key;
  }
  const bool had_clients = plan_value(was, "/clients") != json(0);
  if (had_clients && !is_same_or_more(plan_value(was, "/think_ms"), plan_value(now, "/think_ms")))
    return "workload.think_ms";
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    if (part.has_fewer("/pods/victims")) return "parts." + part.name + ".pods.victims";
  }
  return "";
}

std::vector<std::string> not_kept(const EvidenceRun& found, const EvidenceRun& retest) {
  const json was = plan_object(found.plan.subject), now = plan_object(retest.plan.subject);
  std::vector<std::string> names, keys;
  for (const auto& [key, value] : was.items()) {
    const json kept = plan_value(now, "/" + key);
    if (value.is_array()) {
      for (const json& name : value) {
        if (std::find(kept.begin(), kept.end(), name) == kept.end()) names.push_back(name.text());
      }
    } else if (!is_same_or_more(kept, value)) {
      keys.push_back(key);
    }
  }
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    if (part.has_fewer("/service/replicas"))
      keys.push_back("parts." + part.name + ".service.replicas");
  }
  names.insert(names.end(), keys.begin(), keys.end());
  return names;
}

std::vector<std::string> reconfigured_keys(const EvidenceRun& found, const EvidenceRun& retest) {
  std::vector<std::string> out;
  if (plan_value(plan_object(found.setup), "/cluster") !=
      plan_value(plan_object(retest.setup), "/cluster"))
    out.emplace_back("cluster");
  const bool has_upgraded = found.verdict.strength.faults.contains("upgrade");
  for (const PartInBoth& part : parts_in_both(found, retest)) {
    for (const std::string key :
         {"command", "executable", "start", "before_start", "after_start", "upgrade"}) {
      if (key == "upgrade" && !has_upgraded) continue;  // that build had no share in the failure
      if (plan_value(part.found, "/" + key) != plan_value(part.retest, "/" + key))
        out.push_back("parts." + part.name + "." + key);
    }
  }
  return out;
}

}  // namespace roulette::chaos::evidence::programme
