// What one run showed about the cells that it was given.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"
#include "chaos/judge/judged_run.h"

namespace roulette::chaos::explore {

enum class InjectionStatus : std::uint8_t { NotTried, NotReached, NotProven, Proven };

struct CellOutcome {
  InjectionStatus injection = InjectionStatus::NotTried;  // of its first fault that is not proven
  std::string reason;                                     // unless it is proven
  std::vector<std::string> victim_names;                  // none: no fault of it has fired
  std::uint32_t rule = 0;
  std::uint64_t fault_id = 0;
  std::optional<std::int64_t> due_us;  // when its turn came
  double took_ms = 0;                  // until the next cell's turn, or until it was over
  bool is_closing = false;
  bool had_nothing_to_roll_back = false;  // its victim's data was that of the run's start
};

struct RunOutcome {
  judge::VerdictKind verdict = judge::VerdictKind::Inconclusive;
  std::string summary;             // the first reason against a pass
  std::vector<CellOutcome> cells;  // in the run's order
  // The position of the cell whose trial went wrong. Only a repetition can show that it is the
  // cause. Nothing if no fault has fired.
  std::optional<std::size_t> culprit;
  ExplorationFinding finding;       // of a failure, without cells and runs
  bool only_harms_earlier = false;  // every violation is about an operation of an earlier run
  bool is_sound = false, has_stalled = false, has_lasting_doubt = false;  // see doubts.h
  bool interrupted = false;  // by a signal, a stop rule or the emergency stop
};

// `cells` are those of the run, in its order.
[[nodiscard]] RunOutcome outcome_of(const WorkloadCells& workload, const Exploration& exploration,
                                    const CellList& cells, const judge::JudgedRun& run);

}  // namespace roulette::chaos::explore
