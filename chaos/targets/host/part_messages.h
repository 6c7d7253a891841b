// What a host's control (host_control.cpp) and its agent (part_service.cpp) send each other.
//
// Invariant: a state describes one moment completely, so the one with the highest `sequence` is all
// that the run needs. The readers throw json::exception.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/experiment/part_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::host {

// After each "probe" request, the agent runs the part's readiness probes for this long.
inline constexpr Duration kProbeDemand = seconds(2);

// An Incarnation, without what only makes sense on its own machine.
struct RemoteProcess {
  std::string id, description;
  std::string start;  // empty: starts are not counted
  std::int64_t pid = 0;
  bool operator==(const RemoteProcess&) const = default;
};

struct RemotePartState {
  std::uint64_t sequence = 0;
  RemoteProcess running;  // without an id: none, because of `why_down`
  std::string why_down, terms, launch_report;
  std::string why_unknown;  // see PartControl
  bool exited = false, paused = false, left_down = false;
  RemoteProcess signalled;  // by the latest SIGKILL or SIGTERM
  std::string survivors;    // of that signal
  // Of `running`. `probe_asked_us` repeats the run's own clock from its latest "probe" request.
  bool ready = false;
  std::string why_not_ready;
  std::int64_t probe_asked_us = 0;
  // Of Restartable::follow_return(), in the wait of this number.
  std::uint64_t wait = 0;
  std::string return_error;
  bool return_refused = false;
  bool operator==(const RemotePartState&) const = default;
};

[[nodiscard]] json part_state_message(const RemotePartState& state);
[[nodiscard]] RemotePartState read_part_state(const json& message);
// Without `data` and `needs`, which apply only on the machine of the run.
[[nodiscard]] json part_plan_message(const experiment::PartPlan& part);
[[nodiscard]] Result<experiment::PartPlan> read_part_plan(const json& message);

}  // namespace roulette::chaos::targets::host
