// See part_kind.h.
#include "chaos/experiment/part_kind.h"

#include <algorithm>

#include "chaos/experiment/registry.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

// "pid_file, systemd and command, or pods": first those that a host can have.
std::string part_kind_choices() {
  std::vector<std::string> processes;
  std::string others;
  for (const auto& [key, kind] : registry().all<PartKind>()) {
    if (kind->on_hosts)
      processes.push_back(key);
    else
      others += ", or " + key;
  }
  const std::string last = processes.back();
  processes.pop_back();
  return joined(processes, ", ") + " and " + last + others;
}

}  // namespace

std::optional<PlanDefect> target_keys_defect(const json& part) {
  const auto kinds = registry().all<PartKind>();
  const auto is_written = [&part](const auto& named) { return part.contains(named.first); };
  if (std::ranges::count_if(kinds, is_written) != 1)
    return PlanDefect{"", "a part has exactly one of " + part_kind_choices()};
  for (const auto& [key, kind] : kinds) {
    if (kind->keys_defect == nullptr) continue;
    if (auto defect = kind->keys_defect(part)) return defect;
  }
  return std::nullopt;
}

std::optional<PartTarget> read_target(const json& part, const PlacePlans& places) {
  for (const auto& [key, kind] : registry().all<PartKind>()) {
    if (!part.contains(key)) continue;
    PartTarget target = kind->read(part, places);
    target.kind = target.runner = key;
    return target;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::experiment
