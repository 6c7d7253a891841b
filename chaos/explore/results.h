// Enters cells and what runs have shown about them into an exploration.
//
// Invariant: each run that was not stopped decides a cell or uses up one of its attempts, so an
// exploration ends. A cell that has held changes only if a finding is traced to it.
#pragma once

#include <cstddef>
#include <string>

#include "chaos/explore/outcome.h"
#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

// A cell whose id the exploration has already is left out.
void add_cells(const CellPlan& plan, Exploration& exploration);

void decide(Cell& cell, record::CellStatus status, const std::string& reason,
            const std::string& run_folder, const CellOutcome& seen);

// Of runs[run], which was not a repetition and did not fail.
void record_cells(std::size_t run, const RunOutcome& outcome, Exploration& exploration);

// runs[run] may have injected faults, and has no verdict that can be used.
void rule_out_pass(std::size_t run, const std::string& why, Exploration& exploration);

}  // namespace roulette::chaos::explore
