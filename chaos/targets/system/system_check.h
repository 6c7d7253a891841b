// What would stop a run on a user's system from starting, for `--dry-run` and `preflight`.
//
// Invariant: it makes the run's own list of checks (start_checks.h), and then looks once at what a
// run would wait for. It executes no command of the experiment file.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/subject.h"
#include "chaos/targets/system/start_checks.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {

// What was found, or what is wrong.
using Checked = Result<std::string>;
struct WorkloadCheck {
  const char* name;
  Checked (*check)(runtime::EventLoop&, const experiment::SystemPlan&);
};

// Each part and tap as it is found now, then what the workload needs, a line each. Preflight where
// something is missing, after all lines. `at_start`: the workload's share of start_checks().
[[nodiscard]] Status check_system(const experiment::SystemPlan& plan,
                                  const std::vector<StartCheck>& at_start,
                                  const std::vector<WorkloadCheck>& workload, const Say& say);

// Whether only an agent reaches this URL, while the system is checked without one.
[[nodiscard]] bool is_beyond_dry_run(const std::string& url);
inline constexpr char kNeedsAgent[] = ", not checked: only the agent of a run reaches it";

// `error`, unless what is missing now may appear once the run has started its own parts.
[[nodiscard]] Checked unless_started(const experiment::SystemPlan& plan, const Error& error);
// Whether the run starts and stops the part that serves at this address.
[[nodiscard]] bool is_started_by_run(const experiment::SystemPlan& plan,
                                     const std::string& address);

}  // namespace roulette::chaos::targets
