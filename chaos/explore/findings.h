// Makes a finding of a failed run, and finds the fewest cells that show it again.
//
// The likeliest cell is repeated three times, and the cell after it is tried too. If that does not
// show the finding, the cells that the failed run had injected are replayed, and halved. All of
// that follows from the record, so a later call continues it. Invariant: only fired faults are
// blamed.
#pragma once

#include <cstddef>
#include <optional>

#include "chaos/explore/outcome.h"

namespace roulette::chaos::explore {

// Of runs[run], which failed and was not a repetition. False if it joins an earlier finding.
bool record_failure(std::size_t run, const RunOutcome& outcome, Exploration& exploration);

struct Repetition {
  std::size_t finding = 0;
  CellList cells;
};
// Nothing if no finding needs a further run, or none before a run under way has ended. Unless it
// `keeps_going`, a repeated finding makes the others wait for good.
[[nodiscard]] std::optional<Repetition> next_repetition(const Exploration& exploration,
                                                        bool keeps_going);
// Of runs[run], which was made for this finding. Returns whether the finding has fewer cells now,
// or was repeated for the first time.
bool record_repetition(std::size_t run, std::size_t finding, const RunOutcome& outcome,
                       Exploration& exploration);

[[nodiscard]] bool has_reproduction(const Exploration& exploration);
// Then every further run would fail alike.
[[nodiscard]] bool fails_without_faults(const Exploration& exploration);

}  // namespace roulette::chaos::explore
