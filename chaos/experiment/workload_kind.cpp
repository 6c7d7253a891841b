// See workload_kind.h.
#include "chaos/experiment/workload_kind.h"

#include "chaos/experiment/common_system.schema.json.h"
#include "chaos/experiment/fault_keys.h"
#include "chaos/experiment/part_kind.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/experiment/system_plan.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

using NamedKinds = std::vector<std::pair<std::string, const WorkloadKind*>>;

// A fragment only adds, so it cannot change what a key of the common part means.
void merge_fragment(const json& fragment, json& schema) {
  if (schema.is_null()) {
    schema = fragment;
    return;
  }
  ROULETTE_ASSERT(fragment.is_structured() && fragment.type() == schema.type());
  for (const auto& [name, value] : fragment.items()) {
    if (fragment.is_array())
      schema.push_back(value);
    else
      merge_fragment(value, schema[name]);
  }
}

NamedKinds workloads_in(const json& system) {
  NamedKinds out = registry().all<WorkloadKind>();
  std::erase_if(out, [&](const auto& named) { return !system.contains(named.first); });
  return out;
}

}  // namespace

const ClientPlan& SystemWorkload::client_plan() const {
  static const ClientPlan kNoRequest;
  return kNoRequest;
}

std::optional<PlanDefect> SystemWorkload::plan_defect(const SystemPlan& /*system*/) const {
  return client_defect(client_plan(), "/" + key);
}

std::optional<PlanDefect> SystemWorkload::requests_defect() const {
  return client_sending_defect(client_plan(), "/" + key);
}

json system_schema() {
  json schema = json::parse(embedded::kCommonSystemSchema);
  for (const auto& [key, kind] : registry().all<WorkloadKind>())
    merge_fragment(json::parse(kind->schema), schema);
  for (const auto& [key, kind] : registry().all<PartKind>())
    merge_fragment(json::parse(kind->schema), schema);
  for (const auto& [key, kind] : registry().all<PlaceKind>())
    merge_fragment(json::parse(kind->schema), schema);
  for (const auto& [key, kind] : registry().all<SectionKind>())
    merge_fragment(json::parse(kind->schema), schema);
  set_system_fault_keys(schema);
  return schema;
}

std::optional<PlanDefect> workload_keys_defect(const json& extension) {
  const NamedKinds all = registry().all<WorkloadKind>();
  const NamedKinds written = workloads_in(extension.at("system"));
  if (written.size() != 1) {
    const auto choice = [](const auto& named) {
      return "`" + named.first + "` (a " + named.second->service + ")";
    };
    return PlanDefect{"/system", "write either " + joined(all, " or ", choice)};
  }
  if (const auto keys_defect = written.front().second->keys_defect) {
    if (auto defect = keys_defect(extension)) return defect;
  }
  const auto chosen = read_workload_plan(extension.at("system"));
  for (const auto& [key, kind] : all) {
    if (key == chosen->key || kind->foreign_keys_defect == nullptr) continue;
    if (auto defect = kind->foreign_keys_defect(extension, *chosen)) return defect;
  }
  return std::nullopt;
}

std::shared_ptr<const SystemWorkload> read_workload_plan(const json& system) {
  const NamedKinds written = workloads_in(system);
  ROULETTE_ASSERT(written.size() == 1);
  const auto& [key, kind] = written.front();
  const std::shared_ptr<SystemWorkload> plan = kind->read(system);
  plan->key = key;
  plan->kind = *kind;
  return plan;
}

QuorumPlan read_quorum(const json& object) {
  QuorumPlan out;
  read_key(object, "parts", out.parts);
  read_key(object, "threshold", out.threshold);
  read_key(object, "nonce_field", out.nonce_field);
  read_key(object, "outage_ms", out.outage_ms);
  return out;
}

std::optional<PlanDefect> quorum_defect(const QuorumPlan& quorum, const SystemPlan& system,
                                        const std::string& at) {
  for (const std::string& member : quorum.parts) {
    if (std::ranges::count(system.parts, member, &PartPlan::name) == 0)
      return PlanDefect{at + "/parts", "there is no part '" + member + "': list it under `parts`"};
    if (std::ranges::count(quorum.parts, member) > 1)
      return PlanDefect{at + "/parts", "'" + member + "' is listed twice"};
  }
  if (quorum.threshold <= quorum.parts.size()) return std::nullopt;
  return PlanDefect{at + "/threshold",
                    "the threshold is larger than the number of members under `parts`"};
}

}  // namespace roulette::chaos::experiment
