// The processes that followed the faults of a run, with the syncs and renames that each one made.
//
// It finds the phases of each process and its temporary files. recovery_calls.h decides which of
// the calls need a kill.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/power/named_call.h"
#include "chaos/explore/observe/file_change.h"
#include "chaos/explore/observe/passes.h"
#include "chaos/record/fault_line.h"

namespace roulette::chaos::explore {

inline constexpr char kAllFiles[] = "all files";  // what sync() and syncfs() sync
// Of the files with one FileChange::file. If more differ in `unnumbered`, they may be random.
inline constexpr std::size_t kMostUnrelatedFiles = 8;

// The calls of a repair follow each other closely, unlike those of a timer.
[[nodiscard]] bool follows_closely(std::int64_t earlier_us, std::int64_t at_us);

using RunFaults = std::vector<record::FaultLine>;

struct RestartedCall {
  power::NamedCall call;
  std::int64_t at_us = 0;
  bool is_beyond_limit = false, fails = false;
  std::uint64_t repeats = 0;  // see record::PartLine
  std::set<FileChange> changes = {};
  bool files_left_out = false;
  FileChange subject = {};                 // its own file, as FileChange::When::Synced
  std::set<FileChange> of_leftovers = {};  // these need no kill, if `changes` has them
};

// Of the process that followed a fault.
struct ProcessCalls {
  const record::FaultLine& restart;
  const record::FaultLine* next = nullptr;  // the next fault that hit its part, if any
  std::vector<RestartedCall> calls;
  // Until then, its calls are taken for those of its start.
  std::optional<std::int64_t> started_us = restart.ready_us;
  // The last time at which it may repair something, and at which no new procedure had begun. Both
  // are 0 unless its late repairs are tested.
  std::int64_t watched_us = 0, undisturbed_us = 0;

  [[nodiscard]] bool recovers_at(std::int64_t at_us) const {
    return at_us <= std::max(restart.ready_us.value_or(0), restart.passed_us.value_or(0));
  }
  [[nodiscard]] bool may_repair_at(std::int64_t at_us) const {
    return recovers_at(at_us) || at_us <= watched_us;
  }
  [[nodiscard]] bool is_early(std::int64_t at_us) const { return at_us <= started_us.value_or(0); }
  // Unlike !is_early(), false if it never became ready.
  [[nodiscard]] bool has_started_at(std::int64_t at_us) const {
    return at_us > started_us.value_or(at_us);
  }
  // The index of the call that renames the file of this sync right away, if there is one.
  [[nodiscard]] std::optional<std::size_t> rename_after(std::size_t sync) const;
  [[nodiscard]] const RestartedCall* call_at_next_fault() const;  // null if it hit none
  [[nodiscard]] bool is_killed_at(const RestartedCall& call) const;
};

[[nodiscard]] bool is_crash(const record::FaultLine& fault);

// The narrowest under which these steps have such a call. Unlike a filter that is made from one
// name, it is known to match again.
[[nodiscard]] std::optional<std::string> usual_filter(
    std::initializer_list<const std::vector<Step>*> lists, const std::string& part,
    power::NamedCall call);

// Its paths have padded UUIDs, unless an observed point names them.
[[nodiscard]] Result<std::vector<RestartedCall>> read_restarted_calls(
    const std::string& run_dir, const std::string& part, const Observation& observation);

using CallsByPart = std::map<std::string, std::vector<RestartedCall>>;
// Those that this part and another one have both synced or renamed, by FileChange::identity().
[[nodiscard]] std::set<std::string> shared_files(const std::string& part, const CallsByPart& all);

// The result refers to `faults`.
[[nodiscard]] std::vector<ProcessCalls> restarted_processes(
    const std::string& part, const std::vector<RestartedCall>& recorded, const RunFaults& faults,
    const Observation& observation, bool is_waived);

// Those of `parts` whose calls the observing run intercepted, and this run did not.
[[nodiscard]] Result<std::vector<std::string>> read_not_intercepted(
    const std::string& run_dir, const Observation& observation,
    const std::vector<std::string>& parts);

}  // namespace roulette::chaos::explore
