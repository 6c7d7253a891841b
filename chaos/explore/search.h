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
#include <string>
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
  // In place of record(), for a run without a verdict. One that may have injected a fault rules out
  // a pass. Any other stays listed only if the audit log has it, which then accounts for it.
  void record_error(bool began_load, bool logged);
  // In place of record(): the run did not fail, but tested another build than the earlier ones.
  void record_other_build(const std::string& why);
  // Before a later call: a run that the last one left unfinished rules out a pass.
  void account_for_errors();
  // Takes up the newest finding again, if its repetition never began. `first`: that run's outcome.
  void resume(const Trial& trial, const RunOutcome& first);

  // Whether a finding is being repeated or shrunk.
  [[nodiscard]] bool investigates() const { return !candidates_.empty(); }

 private:
  [[nodiscard]] bool is_hold(const Cell& cell) const;
  void rule_out_pass(std::size_t run, const std::string& why);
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
