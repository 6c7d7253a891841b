// The taps that no message passed in the observing run. The service may bypass such a tap, so it
// prevents a pass. The traffic of a procedure or a failover does not rule that out: only the user
// knows it.
//
// Invariant: an exploration passes with such a tap only if `explore.procedure_taps` or
// `explore.standby_taps` lists it, and a fault has held at one of its messages, during a procedure
// or after another fault. The exception is unused_member_taps().
#pragma once

#include <string>
#include <vector>

#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// The unlisted taps without traffic whose ExploredTap::family has some: a quorum need not use all
// its members. They prevent no pass, because a connection that bypassed one is a gap (untapped.h).
[[nodiscard]] std::vector<std::string> unused_member_taps(const Topology& topology,
                                                          const Observation& observation);
// A listed tap is left out if one of `cells` has a fault there during a procedure, and while a
// procedure has yet to be observed: its cell prevents a pass until then. Likewise, a standby's is
// left out if a cell has a second fault there, and with `may_fail_over`.
[[nodiscard]] std::vector<ExploredTap> idle_taps(const Topology& topology,
                                                 const Observation& observation,
                                                 const std::vector<Cell>& cells,
                                                 bool may_fail_over);
// A gap_cell() for each of them. A failover may come for as long as any cell is open.
[[nodiscard]] std::vector<Cell> idle_tap_gaps(const Topology& topology,
                                              const Observation& observation,
                                              const std::vector<Cell>& cells);

}  // namespace roulette::chaos::explore
