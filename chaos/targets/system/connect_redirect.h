// Leads the connections of parts that the run starts through a tap that has no `listen`, so that
// they need no other address. It intercepts their connect(2), which needs no privilege.
//
// Invariant: only a part's TCP connections to the tap's `to` get another port. Nothing else on this
// machine is affected, and once the tool has died the parts connect directly again.
#pragma once

#include <utility>
#include <vector>

#include "chaos/base/power/call_listener.h"
#include "chaos/base/power/call_traps.h"
#include "chaos/base/power/caller.h"
#include "chaos/experiment/system_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

// Gives each such tap a free address as its `listen`, and its clients PartNeeds::redirects.
[[nodiscard]] Result<experiment::SystemPlan> with_redirects(experiment::SystemPlan plan);

// A point at a send names the port of `to`, because the tap's differs from run to run.
[[nodiscard]] power::CallTraps::DialledPorts dialled_ports(
    const std::vector<experiment::Redirect>& redirects);

// Thread-safe.
class ConnectRedirect {
 public:
  explicit ConnectRedirect(std::vector<experiment::Redirect> redirects)
      : redirects_(std::move(redirects)) {}

  // Of a call of connect(2).
  [[nodiscard]] power::CallAnswer answer(power::SystemCall& call);

 private:
  const std::vector<experiment::Redirect> redirects_;
  power::Callers callers_;
};

}  // namespace roulette::chaos::targets
