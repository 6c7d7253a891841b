// A line of faults.ndjson (docs/reference/records.md). Times are monotonic.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/power/power_loss.h"

namespace roulette::chaos::record {

class FieldVisitor;

// What the workload saw of a fault of the chain or of a client, under names that its kind chooses.
// A name is used in only one of the three maps.
struct Seen {
  std::map<std::string, std::int64_t> numbers;
  std::map<std::string, std::string> texts;
  std::map<std::string, std::vector<std::string>> lists;

  [[nodiscard]] std::vector<std::string> list(const std::string& name) const {
    return lists.contains(name) ? lists.at(name) : std::vector<std::string>{};
  }
};

// In `seen` of a part that has ended: the kind of probe by which its orchestrator knows that it
// serves again. A probe that only opens a connection is left out.
inline constexpr char kSeenReadyBy[] = "ready_by";
// In `seen` of a part that has come back: it had no process between `reaped_us` and this time.
inline constexpr char kSeenDownUntilUs[] = "down_until_us";

// What was done to one victim and what was seen of it. A fault's kind proves it from these.
struct FaultFacts {
  std::map<std::string, std::uint32_t> parameters;
  std::int64_t send_result = -1, sent_us = 0;  // the result is 0 or -errno
  std::optional<std::int64_t> wtermsig, exit_code, reaped_us, restarted_us, ready_us;
  bool stopped = false, continued = false, shutdown_started = false, escalated = false;
  std::optional<std::int64_t> token_calls, token_back_us;
  std::optional<power::PowerLoss> dropped;
  Seen seen;
};

struct FaultLine : FaultFacts {
  std::uint64_t fault_id = 0, rule = 0, occurrence = 0;
  std::string role, point, victim, trigger_process, signal, recover, why_not, stays_away;
  // The part that sent the message it was injected at, and what that part is to the victim.
  std::string sender, sender_relation;
  std::string probe;  // the invariant that the fault was declared to exercise; usually empty
  std::optional<std::int64_t> hit_sequence;
  std::optional<std::int64_t> reached_us;  // since when a message or a call was held for it
  std::optional<std::uint64_t> let_pass;   // of one that was armed in vain: passes of its point
  bool fired = false, proven = false, has_hit = false, has_proof = false, over_budget = false;

  // The judge does not check the rest.
  std::string trigger;
  std::optional<std::int64_t> pid, anchor_us;
  std::int64_t hit_us = 0;
  std::uint64_t hit_occurrence = 0;
  std::optional<bool> had_turn;  // only in a sequence, like the next two
  std::optional<std::int64_t> due_us, passed_us;

  void fields(FieldVisitor& field);
};

// Released records have no field for the next two, so these functions read the stored names.
// The fault's trigger was a time, and not a step, a message or a call.
[[nodiscard]] inline bool is_timed_point(std::string_view point) {
  return point.ends_with(".at_time");
}
// Stricter: the point has the form that a schedule gives to such a fault, GROUP.process.at_time.
[[nodiscard]] inline bool is_scheduled_timed_point(std::string_view point) {
  return point.ends_with(".process.at_time");
}
// The fields that a power loss adds to a fault's `proof` and to an `exited` event.
void power_loss_fields(FieldVisitor& field, std::optional<power::PowerLoss>& loss);

}  // namespace roulette::chaos::record
