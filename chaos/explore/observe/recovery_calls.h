// The syncs and renames that a part made while it recovered: from its restart until an operation
// had succeeded again, and the unusual ones for some seconds more. A crash there can damage what
// the first crash left intact.
//
// Invariant: each call is a step or is listed as untried.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/explore/observe/provoked.h"
#include "chaos/explore/observe/restarted_processes.h"

namespace roulette::chaos::explore {

// Whether the part has work of its own, unlike a database, a broker or an idle standby.
[[nodiscard]] bool has_own_work(const Observation& observation, const std::string& part);

struct UntriedCall {
  // LikeOperation: it came before the part was ready, and operations make it too. A kill may hit
  // one of theirs instead, so it counts as tried only by one of `early_rules`.
  // FilesLeftOut: a change to one of the part's files may have gone unseen.
  // Late: it may be a repair, but came long after the restart or after many like it, or its file
  // may have a random name.
  enum class Reason : std::uint8_t { Seldom, Repeated, LikeOperation, FilesLeftOut, Late };
  Reason reason = Reason::Seldom;
  Step step;  // its `via` is the part; with FilesLeftOut, that is all
};

// Where a kill must meet a change, the strictest first.
enum class KillPlace : std::uint8_t {
  OwnPass,
  // Of its point. Operations pass that too, or run beside it, so the number of a pass depends on
  // the work that was waiting.
  AnyPass,
  // Of its part. An operation's call also finds what a replica has overwritten in a shared file.
  AnyCall
};

// The first call after a change, or after a further one during the start. A crash there
// leaves other files than one at the same call of a recovery without that change.
struct CallAfterChange {
  ProvokedStep call;
  FileChange change;
  std::optional<KillPlace> needed_kill;  // nothing if a pass needs none
};

// How many restarted processes have used a name. A temporary file has a random one, so one process
// syncs it, and at most one removes it.
struct NameUse {
  std::size_t calls = 0, changes = 0;
  bool is_known = false;                  // the observation has it, or it stands for all files
  std::size_t runs = 1;                   // that have the name
  std::set<std::string> unnumbered = {};  // those of the files with this pattern

  [[nodiscard]] bool is_lasting() const { return is_known || calls > 1 || changes > 1; }
};
// By part, and by both FileChange::file and FileChange::path.
using NameUses = std::map<std::pair<std::string, std::string>, NameUse>;

struct RecoveryCalls {
  std::vector<ProvokedStep> steps;
  std::vector<UntriedCall> untried;
  std::set<std::size_t> early_rules;  // whose faults hit a restarted part before it was ready
  std::vector<CallAfterChange> after_changes;
  // By the rule of a fault: the changes of the call at which it hit a restarted part.
  std::map<std::size_t, std::set<FileChange>> changes_at_faults;
  NameUses names;
};

// An error if a recovery of these parts made more calls than the run has recorded. Each unusual
// call and each change needs a kill, but of the `waived` parts only a call that recurs and a file
// that is newly empty before the part is ready.
[[nodiscard]] Result<RecoveryCalls> read_recovery_calls(const std::string& run_dir,
                                                        const Observation& observation,
                                                        const std::vector<std::string>& parts,
                                                        const std::vector<std::string>& waived);

}  // namespace roulette::chaos::explore
