// Decides which cells each run of an exploration gets, and what its outcome means for them.
//
// Invariants: a cell is held only by a run that passed and proved it. A failed run makes a finding
// at once, but violates only the cells that fail again without the others. Every run either decides
// a cell or uses up one of its attempts, so the search ends. It starts no run and reads no file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/explore/outcome.h"
#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

class Search {
 public:
  Search(Exploration& exploration, WorkloadCells workload)
      : exploration_(exploration), workload_(std::move(workload)) {}

  void add(const CellPlan& plan);
  // Nothing when no cell is left. `load_s`: about how long the cells may take; there is always one.
  [[nodiscard]] std::optional<Trial> next(double load_s) const;
  // The run has been appended to Exploration::runs.
  void record(const Trial& trial, const RunOutcome& outcome);
  // Takes up the newest finding again, if its repetition never began. `first`: that run's outcome.
  void resume(const Trial& trial, const RunOutcome& first);

  // Whether a finding is being repeated or shrunk.
  [[nodiscard]] bool investigates() const { return !candidates_.empty(); }

 private:
  [[nodiscard]] bool is_hold(const Cell& cell) const;
  [[nodiscard]] CellList batch(double load_s) const;
  void take_pass(const Trial& trial, const RunOutcome& outcome);
  void take_doubt(const Trial& trial, const RunOutcome& outcome);
  void take_failure(const Trial& trial, const RunOutcome& outcome);
  void take_repetition(const Trial& trial, const RunOutcome& outcome);
  void suspect(const Trial& trial, const RunOutcome& outcome);
  void shrink(const CellList& failing, const RunOutcome& outcome);
  [[nodiscard]] std::optional<std::size_t> hold_of_at_least(std::uint32_t for_ms);
  void decide(std::size_t cell, record::CellStatus status, const std::string& reason,
              const RunOutcome& outcome, const CellOutcome& seen);

  Exploration& exploration_;
  WorkloadCells workload_;
  std::deque<CellList> candidates_;    // to try next for the newest finding
  std::vector<CellList> tried_;        // for it so far
  CellList suspects_;                  // the cells that are marked for it
  std::size_t most_cells_ = SIZE_MAX;  // of one run; lowered while runs are inconclusive
};

// Whether a cell is still to be tried, or to be tried again.
[[nodiscard]] bool is_open(const Cell& cell);

}  // namespace roulette::chaos::explore
