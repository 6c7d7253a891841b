// The recoveries of a run that changed a stored file, and the kills that met such a change.
//
// Invariant: a repair counts as hit only if the killed process had made it. That a cell had the
// same first fault is not enough, because that fault may not damage the file each time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "chaos/explore/observe/recovery_calls.h"
#include "chaos/explore/record/cell_rule.h"

namespace roulette::chaos::explore {

// A change, and the system call that follows it.
struct Repair {
  std::string part, point;
  std::uint32_t occurrence = 1;
  FileChange change;

  auto operator<=>(const Repair&) const = default;
};

struct RunRepairs {
  std::map<Repair, CallAfterChange> seen;
  std::set<Repair> hit;
};

// `rules` are the faults of the run.
[[nodiscard]] RunRepairs repairs_of(const RecoveryCalls& calls, const CellRules& rules);

}  // namespace roulette::chaos::explore
