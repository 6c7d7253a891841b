// What one run showed about the cells that it was given, and which of them may have caused what
// went wrong in it.
//
// Invariant: the order of the suspects only decides what is tried next. No cell is held or violated
// because of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {

enum class InjectionStatus : std::uint8_t { NotTried, NotReached, NotProven, Proven };

struct CellOutcome {
  InjectionStatus injection = InjectionStatus::NotTried;
  std::string reason;  // unless it is proven
  std::vector<std::string> victim_names;
  std::uint32_t rule = 0;
  std::uint64_t fault_id = 0;
  double took_ms = 0;
  std::uint32_t waited_ms = 0;  // see Cell
};

struct RunOutcome {
  std::string folder;                         // as in RunEntry
  std::optional<judge::VerdictKind> verdict;  // nothing: the run ended with an error
  bool interrupted = false;                   // by a signal, a stop rule or the emergency stop
  std::string summary;                        // the first reason against a pass
  // Of a failure: invariant, code, text and remedy. Another violation may have chosen the suspects.
  ExplorationFinding finding;
  std::vector<CellOutcome> cells;     // in the run's order
  std::vector<std::size_t> suspects;  // positions in `cells`, the likeliest first
  CellList earlier_suspects;          // of the exploration: see earlier_causes.h
  bool only_harms_earlier = false;    // every violation is about an operation of an earlier run
  bool has_early_violation = false;   // it had cells, and a wrong answer before their first fault
  bool harm_without_fault = false;    // an operation went wrong that no fault was injected into
  bool held_its_message = false;      // the first suspect held a message of a harmed operation
  bool is_about_fault = false;        // `finding` names one of this run's faults
  bool has_lasting_doubt = false;     // about the system, such as a stall (doubts.h)
  bool stopped_by_rule = false;       // for what the system did, not by an operator
  std::uint32_t held_ms = 0;          // see WorkloadHold
  TimeSpent spent;
  judge::MissingWrite missing_write = judge::MissingWrite::None;  // that the remedy asks for

  [[nodiscard]] bool failed_early() const {
    return has_early_violation && verdict == judge::VerdictKind::Fail;
  }
};

// `cells` are those of the run, in its order. Does not set `folder`.
[[nodiscard]] Result<RunOutcome> read_outcome(const WorkloadCells& workload,
                                              const std::string& run_dir,
                                              const judge::Verdict& verdict,
                                              const std::vector<const Cell*>& cells);

// The part of it that needs no verdict. The suspects are those for `findings`, unless that is null.
[[nodiscard]] Result<RunOutcome> read_cells(const WorkloadCells& workload,
                                            const std::string& run_dir,
                                            const std::vector<judge::Finding>* findings,
                                            const std::vector<const Cell*>& cells);

[[nodiscard]] bool is_about_earlier_run(const WorkloadCells& workload,
                                        const judge::Finding& finding);

// Removes a remedy that tells the service to make a write that it was observed to make.
void check_remedy(const Observation& observation, RunOutcome& outcome);

}  // namespace roulette::chaos::explore
