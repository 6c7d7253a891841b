// The processes that followed the faults of a run, with the syncs and renames that each one made.
//
// It only reads the records. recovery_calls.h decides which of these calls need a kill.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/power/named_call.h"
#include "chaos/explore/observe/passes.h"
#include "chaos/record/content_loss.h"
#include "chaos/record/fault_line.h"

namespace roulette::chaos::explore {

inline constexpr char kAllFiles[] = "all files";  // what sync() and syncfs() sync

// How a recovery has changed what an earlier process had stored.
struct FileChange {
  using Kind = record::ContentLoss;
  Kind kind = Kind::Removed;
  std::string file;  // see in_folder()
  // Just: since the previous call. Earlier: before that call. ByCall: by this call, a rename.
  // Synced: no change is known, and `kind` means nothing. This call syncs the file, and a trigger
  // can name the call only by its number, which another sync may have in another recovery.
  enum class When : std::uint8_t { Just, Earlier, ByCall, Synced };
  When when = When::Just;

  [[nodiscard]] bool is_newly_empty() const {
    return kind == Kind::Emptied && when != When::Earlier;
  }
  auto operator<=>(const FileChange&) const = default;
};

using RunFaults = std::vector<record::FaultLine>;

struct RestartedCall {
  power::NamedCall call;
  std::int64_t at_us = 0;
  bool is_beyond_limit = false, fails = false;
  std::uint64_t repeats = 0;  // see record::PartLine
  std::set<FileChange> changes = {};
  bool files_left_out = false;
};

// Of the process that followed a fault.
struct ProcessCalls {
  const record::FaultLine& restart;
  const record::FaultLine* next = nullptr;  // the next fault that hit its part, if any
  std::vector<RestartedCall> calls;

  [[nodiscard]] bool recovers_at(std::int64_t at_us) const {
    return at_us <= std::max(restart.ready_us.value_or(0), restart.passed_us.value_or(0));
  }
  [[nodiscard]] bool is_early(std::int64_t at_us) const {
    return at_us <= restart.ready_us.value_or(0);
  }
  // Unlike !is_early(), false if it never became ready.
  [[nodiscard]] bool is_ready_at(std::int64_t at_us) const {
    return at_us > restart.ready_us.value_or(at_us);
  }
};

[[nodiscard]] FileChange synced_file(const power::NamedCall& call);

// The narrowest under which these steps have such a call. Unlike a filter that is made from one
// name, it is known to match again.
[[nodiscard]] std::optional<std::string> usual_filter(
    std::initializer_list<const std::vector<Step>*> lists, const std::string& part,
    power::NamedCall call);

[[nodiscard]] Result<std::vector<RestartedCall>> read_restarted_calls(const std::string& run_dir,
                                                                      const std::string& part);

// The result refers to `faults`.
[[nodiscard]] std::vector<ProcessCalls> restarted_processes(
    const std::string& part, const std::vector<RestartedCall>& recorded, const RunFaults& faults);

// Those of `parts` whose calls the observing run intercepted, and this run did not.
[[nodiscard]] Result<std::vector<std::string>> read_not_intercepted(
    const std::string& run_dir, const Observation& observation,
    const std::vector<std::string>& parts);

}  // namespace roulette::chaos::explore
