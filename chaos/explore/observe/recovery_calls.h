// The syncs and renames that a part made while it recovered: from its restart until an operation
// had succeeded again. A crash there can damage what the first crash left intact.
//
// Invariant: each call is a step or is listed as untried. `verify` reads them again, so this is
// part of the format.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/explore/observe/provoked.h"

namespace roulette::chaos::explore {

// Whether the part has work of its own, unlike a database, a broker or an idle standby.
[[nodiscard]] bool has_own_work(const Observation& observation, const std::string& part);

struct UntriedCall {
  // LikeOperation: it came before the part was ready, and operations make it too. A kill may hit
  // one of theirs instead, so it counts as tried only by one of `early_rules`.
  // NotIntercepted: only before kLaterPassesVersion.
  enum class Reason : std::uint8_t { Seldom, Repeated, NotIntercepted, LikeOperation };
  Reason reason = Reason::Seldom;
  Step step;  // its `via` is the part; with NotIntercepted it has nothing else
};

// How a recovery has changed what an earlier process had stored.
struct FileChange {
  enum class Kind : std::uint8_t { Removed, Emptied, Shortened, Overwritten };
  Kind kind = Kind::Removed;
  std::string file;  // see in_folder()

  auto operator<=>(const FileChange&) const = default;
};

// The first call after a change. A crash there leaves other files than one at the same call of a
// recovery without that change.
struct CallAfterChange {
  ProvokedStep call;
  FileChange change;
};

struct RecoveryCalls {
  std::vector<ProvokedStep> steps;
  std::vector<UntriedCall> untried;
  std::set<std::size_t> early_rules;  // whose faults hit a restarted part before it was ready
  std::vector<CallAfterChange> after_changes;
  // By the rule of a fault: the changes just before the call at which it hit a restarted part.
  std::map<std::size_t, std::set<FileChange>> changes_at_faults;
};

// Those of `parts` whose calls the observing run intercepted, and this run did not.
[[nodiscard]] Result<std::vector<std::string>> read_not_intercepted(
    const std::string& run_dir, const Observation& observation,
    const std::vector<std::string>& parts);

// Of these parts, as this version of explore.json reads them. An error if a recovery made more
// calls than the run has recorded.
[[nodiscard]] Result<RecoveryCalls> read_recovery_calls(const std::string& run_dir,
                                                        const Observation& observation,
                                                        const std::vector<std::string>& parts,
                                                        std::uint64_t version);

}  // namespace roulette::chaos::explore
