// Which doubts about one run stay when later runs of the exploration pass.
//
// Invariant: a doubt is harmless only if its code is listed as such, here or by the workload.
// `verify` asks too, so a code that a stored exploration may have must stay on its list.
#pragma once

#include <optional>
#include <string>

#include "chaos/explore/workload_cells.h"
#include "chaos/record/interruption.h"

namespace roulette::chaos::explore {

// The first doubt that another run cannot take away, such as a stall. Null if there is none.
// In a run that was stopped, the doubts that the stop itself can cause do not count.
[[nodiscard]] const judge::Finding* lasting_doubt(const WorkloadCells& workload,
                                                  const judge::Verdict& verdict);

// Who stopped the run and why, if it was stopped by a signal, a stop rule or the emergency stop.
[[nodiscard]] std::optional<record::Interruption> interruption_of(const judge::Verdict& verdict);

// The code of a doubt that no stop by the operator explains; empty if there is none. The built-in
// cluster has no list of such doubts, so there only who stopped the run is considered.
[[nodiscard]] std::string doubt_besides_stop(const experiment::Experiment& file,
                                             const judge::Verdict& verdict);

}  // namespace roulette::chaos::explore
