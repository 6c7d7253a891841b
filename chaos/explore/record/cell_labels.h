// The labels of a cell in explore.json and in the grid: its id, its row and its column.
//
// Invariant: they follow from the cell's rules, and are part of the format. `verify` refuses a cell
// whose labels say something else, so a change here needs a new version of explore.json.
#pragma once

#include <string>

#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::explore {

inline constexpr char kAnyTimeRow[] = "(any time)";

// The row of a step is its point, then one of these or nothing, then kRowNumber and a number if
// several steps would have the same row.
inline constexpr char kAtTimes[] = " (at times)";
inline constexpr char kInTheBackground[] = " (background)";
inline constexpr char kRowNumber[] = " #";

// `row`: that of the first rule's step; empty if the rule has no trigger. `rules` is not empty.
[[nodiscard]] Cell labelled_cell(const std::string& row, const CellTarget& victim, CellRules rules);
// A cell without rules, in the row "(missing)".
[[nodiscard]] Cell labelled_gap(const std::string& name);
// For a cell that differs from another only in how long its one rule lasts.
void add_duration_to_id(Cell& cell);
// For cells that would share an id. Adds the trigger of each fault between the first and the last.
// For a procedure or a rolling restart, also adds the last trigger if that has an `after`.
void add_inner_points_to_id(Cell& cell);

// "sender", a part's name, "host NAME", "(leader)"; empty for any other target.
[[nodiscard]] std::string victim_label(const CellTarget& victim);
// Cell::victim of a cell that was read from explore.json.
[[nodiscard]] CellTarget stored_victim(const Cell& cell);

// A rollback with no fault after it.
[[nodiscard]] bool is_plain_rollback(const CellRules& rules);
// A rollback that a pass does not need. Its run must show that there was nothing to roll back.
[[nodiscard]] bool is_waived_rollback(const Cell& cell);
inline constexpr char kWhyRollbackIsWaived[] =
    "its data did not change in the first seconds of load";
// The entry of such a cell in the list of what was not tested.
[[nodiscard]] std::string waived_rollback_sentence(const Cell& cell);
// Which label claims something else than the rules do; empty if none does.
[[nodiscard]] std::string label_defect(const Cell& cell);

}  // namespace roulette::chaos::explore
