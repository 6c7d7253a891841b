// Power losses in the records: what the fault's line says was dropped, beside what the tool's log
// says of the same end.
//
// Invariant: a power loss counts only when its victim was killed, everything it wrote could be
// followed, and something was seen of it. That nothing was unsynced is a fact, no defect.
#pragma once

#include <optional>
#include <string>

#include "chaos/judge/record_reader.h"

namespace roulette::check {

// From a fault's `proof` or an `exited`; nothing where it has no `dropped`.
[[nodiscard]] std::optional<Dropped> read_dropped(Fields& fields);
// Nothing when the fault's own proof is whole.
[[nodiscard]] std::optional<Finding> power_loss_defect(const FaultRecord& fault);
// Nothing when the tool's log told the same of the victim's end; also of every other fault.
[[nodiscard]] std::optional<Finding> untold_loss(const History& history, const FaultRecord& fault);

}  // namespace roulette::check
