// What the doubts about one run mean for its cells, and for the exploration.
//
// Invariant: a doubt is harmless only if doubts.cpp or the workload names its code as such.
// `verify` asks too, so a code that a stored exploration may have must stay on its list.
#pragma once

#include <optional>
#include <string>

#include "chaos/explore/workload_cells.h"
#include "chaos/record/interruption.h"

namespace roulette::chaos::explore {

// Whether its proven cells count: it has passed, or its only doubts are about faults that are not
// proven, or about held requests that never arrived.
[[nodiscard]] bool is_sound(const judge::Verdict& verdict);
// Whether the server behind that tap closed the connection of a held request.
[[nodiscard]] bool has_undelivered_request(const judge::Verdict& verdict, const std::string& tap);
// Whether a rollback found the data of its victim unchanged. A run has at most one rollback.
[[nodiscard]] bool had_nothing_to_roll_back(const judge::Verdict& verdict);
// Whether a doubt exists only because the machine stalled.
[[nodiscard]] bool has_stalled(const judge::Verdict& verdict);

// The first doubt that another run cannot take away, such as an unpaid order. In a run that was
// stopped, the doubts that the stop itself can cause do not count. A long stall can cause any
// doubt, so a run that met one has none: its cells are tried again.
[[nodiscard]] std::optional<judge::Finding> lasting_doubt(const WorkloadCells& workload,
                                                          const judge::Verdict& verdict);

// Who stopped the run and why, if it was stopped by a signal, a stop rule or the emergency stop.
[[nodiscard]] std::optional<record::Interruption> interruption_of(const judge::Verdict& verdict);

// The code of a doubt that no stop by the operator explains; empty if there is none. The built-in
// cluster has no list of such doubts, so there only who stopped the run is considered.
[[nodiscard]] std::string doubt_besides_stop(const experiment::Experiment& file,
                                             const judge::Verdict& verdict);

}  // namespace roulette::chaos::explore
