// Decides which cells each run of an exploration gets, and what its outcome means for them.
//
// Invariants: a cell is held only by a run that passed and proved it. A failed run makes a finding
// at once, but violates only the cells that fail again without the others. Every run either decides
// a cell or uses up one of its attempts, so the search ends. It starts no run and reads no file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "chaos/explore/outcome.h"
#include "chaos/explore/plan.h"

namespace roulette::chaos::explore {

class Search {
 public:
  // `lasting`: see lasting_parts().
  Search(Exploration& exploration, WorkloadCells workload, std::vector<std::string> lasting = {});

  void add(const CellPlan& plan);
  // `load_s`: about how long the cells may take; there is always one. `in_flight`: trials that have
  // not been recorded yet. It shares no open cell with them, and only one repeats a finding.
  // Only a closing run has its `copy`. Nothing when no run is left, or none before one of those has
  // been recorded.
  [[nodiscard]] std::optional<Trial> next(double load_s,
                                          std::span<const Trial> in_flight = {}) const;
  // The run is in Exploration::runs, with its verdict.
  void record(const Trial& trial, const RunOutcome& outcome);
  // In place of record(), if the run has no verdict. One that may have injected a fault rules
  // out a pass. Any other stays listed only if the audit log has it, which then accounts for it;
  // it is the last run, because none starts while another is starting.
  void record_error(const Trial& trial, bool began_load, bool logged);
  // In place of record(): the run tested another build, or its records cannot be read.
  void record_unusable(const std::string& why, const Trial& trial = {});
  // Before a later call: a run that the last one left unfinished rules out a pass.
  void account_for_errors();
  // Takes up the newest finding again, if its repetition never began. `first`: that run's outcome.
  void resume(const Trial& trial, const RunOutcome& first);

  // Whether a finding is being repeated or shrunk, or its rate is being measured.
  [[nodiscard]] bool investigates() const { return !investigations_.empty(); }

 private:
  struct Investigation {
    std::string first_run;                 // of its finding
    std::deque<CellList> candidates = {};  // to try next; without any, the rate is measured
    std::vector<CellList> tried = {};
    CellList suspects = {};                    // the cells that are marked for it
    std::map<std::size_t, Cell> decided = {};  // the earlier state of suspects that had a result
    bool tries_earlier_cells = false;          // see earlier_causes.h
  };

  void rule_out_pass(std::size_t run, const std::string& why);
  void take_pass(const Trial& trial, const RunOutcome& outcome);
  void take_survey(const Trial& trial, const RunOutcome& outcome);
  void take_doubt(const Trial& trial, const RunOutcome& outcome);
  void decide(std::size_t cell, record::CellStatus status, const std::string& reason,
              const RunOutcome& outcome, const CellOutcome& seen);

  // ---- search_findings.cpp
  [[nodiscard]] bool is_hold(const Cell& cell) const;
  [[nodiscard]] ExplorationFinding& finding_of(const Investigation& investigation) const;
  [[nodiscard]] bool lacks_rate(const ExplorationFinding& finding) const;
  [[nodiscard]] Trial next_repetition() const;
  void take_failure(const Trial& trial, const RunOutcome& outcome);
  [[nodiscard]] Investigation suspect(const Trial& trial, const RunOutcome& outcome);
  [[nodiscard]] bool join_known_cause(const Investigation& investigation);
  [[nodiscard]] std::optional<std::size_t> hold_of_at_least(std::uint32_t for_ms);
  void drop_unused_hold();
  void try_if_longer_suspect(std::size_t added);
  void take_repetition(const Trial& trial, const RunOutcome& outcome);
  void clear_suspects(Investigation& investigation);
  void take_smaller_cause(const Trial& trial, const RunOutcome& outcome);
  [[nodiscard]] std::deque<CellList> smaller_causes(const CellList& failing,
                                                    const RunOutcome& outcome) const;

  Exploration& exploration_;
  WorkloadCells workload_;
  std::vector<std::string> lasting_;
  std::deque<Investigation> investigations_;  // the first is in progress
  std::set<std::size_t> set_back_;     // cells that were in a run which failed or had no verdict
  std::set<std::size_t> doubted_;      // suspects of a lasting doubt that have not yet run alone
  std::size_t most_cells_ = SIZE_MAX;  // of one run; lowered while runs are inconclusive
};

// Whether a cell is still to be tried, or to be tried again.
[[nodiscard]] bool is_open(const Cell& cell);

}  // namespace roulette::chaos::explore
