// The recoveries of a run that changed a stored file, and the kills that met such a change.
//
// Invariant: a repair counts as hit only if the killed process had made it. That a cell had the
// same first fault is not enough, because that fault may not damage the file each time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/explore/observe/recovery_calls.h"
#include "chaos/explore/record/cell_rule.h"

namespace roulette::chaos::explore {

// A change, and the system call that follows it.
struct Repair {
  std::string part, point;
  std::uint32_t occurrence = 1;
  FileChange change;
  // Of FileChange::unnumbered, which can be equal for two files if no run has recorded both.
  std::string whole_path = {};

  auto operator<=>(const Repair&) const = default;
};

struct RunRepairs {
  std::map<Repair, CallAfterChange> seen;
  std::set<Repair> hit;
  NameUses names;
};

// `rules` are the faults of the run.
[[nodiscard]] RunRepairs repairs_of(const RecoveryCalls& calls, const CellRules& rules);

// Those of all runs.
class AllRepairs {
 public:
  void add(const RunRepairs& run);
  [[nodiscard]] const std::set<Repair>& seen() const { return seen_; }
  [[nodiscard]] bool is_hit(const Repair& repair) const;
  // Many unrelated files have its pattern, and no other run has its path. So its name is random.
  [[nodiscard]] bool is_one_of_many(const Repair& repair) const;
  // It needs a kill, and none has hit it or the same change to a file with another number or
  // random name, nor the same change at another place if that will do. That prevents a pass.
  [[nodiscard]] bool lacks_kill(const Repair& repair) const;

 private:
  [[nodiscard]] const NameUse* use_of(const std::string& part, const std::string& name) const;
  [[nodiscard]] bool is_like(const Repair& hit, const Repair& repair) const;
  [[nodiscard]] bool are_temporary(const FileChange& hit, const Repair& repair) const;
  [[nodiscard]] bool stands_for(const Repair& hit, const Repair& repair) const;

  std::set<Repair> seen_, hit_;
  std::map<Repair, KillPlace> needed_;
  NameUses names_;
  std::set<std::string> with_fixed_folders_;  // the parts that have used a path in several runs
};

// For the reason of a gap: how the file waives the repairs of this part.
[[nodiscard]] std::string repairs_waiver_remedy(const std::string& part);
// Adds `all-repairs-tested` to `waivers`, which stays sorted, if the scope waives any part's.
void waive_repairs(const experiment::ExploreScope& scope, std::vector<std::string>& waivers);

}  // namespace roulette::chaos::explore
