// All that an exploration knows about the workload.
//
// Invariant: no other file of chaos/explore asks which workload it has. With the default members, a
// workload is explored at its taps, system calls and parts, and an operation takes effect with its
// response.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/explored_kind.h"
#include "chaos/explore/observe/follower.h"

namespace roulette::chaos::explore {

// Parts that serve together, and can do without some of each other.
struct Quorum {
  std::vector<std::string> members;
  bool has_spare = false;                            // the others can do without one member
  std::uint32_t outage_ms = 0;                       // the longest that the file allows
  std::map<std::string, std::string> member_of_tap;  // where all its traffic is that member's
  // A rule that shows that the member takes part again, or each one if `member` is empty. Nothing
  // if the scope allows none.
  std::function<std::optional<CellRule>(const PlanContext&, const std::string& member)> probe;

  // A spare member stays away for longer than the allowed outage, or a run could not tell a slow
  // failover from none.
  [[nodiscard]] std::uint32_t away_ms() const { return outage_ms + 500; }
  [[nodiscard]] bool can_spare(const std::string& part) const {
    return has_spare && lists(members, part);
  }
};

struct WorkloadCells {
  // ---- the observing run
  OperationShape operation;
  // Unset: an operation is complete with its response.
  std::function<std::unique_ptr<Follower>(ObservingRun&, runtime::EventLoop&)> follower;

  // ---- the plan
  std::vector<ExploredKind> kinds;  // of its own
  // Parts that the service needs and that are not under test. They get fewer faults.
  std::vector<std::string> dependencies;
  // The taps that the run's own calls pass, each with the key of the file that leads through it.
  std::map<std::string, std::string> own_taps;
  bool recognises_repeats = false;  // the service can tell that a request is a repeated one
  std::optional<Quorum> quorum;
  std::string effect_words = "complete an operation";  // after "no message was seen to"
  // Sentences: which of its own kinds are left out, and why. May be unset.
  std::function<std::vector<std::string>(const PlanContext&)> not_planned;
  std::vector<std::string> not_judged;  // sentences: objectives that no run is judged by
  // What a pass leaves out, for its headline, unless a run shows more: "threshold not tested".
  std::string untested;
  // By a kind that is tried only on request: what a pass leaves out without it.
  std::map<std::string, std::string> untested_without;
  // What takes its place once this cell has held in the run with this verdict. Nothing for a cell
  // that has no part in it. May be unset.
  std::function<std::optional<std::string>(const Cell&, const judge::Verdict&)> untested_after;
  // What follows all of that: "system calls of db not tested". workload_cells() sets it.
  std::string untraced;

  // ---- the runs
  bool declines_by_design = false;  // the observation then sends another operation instead
  double watch_s = 0;               // about how long a run goes on after its last cell
  double hold_s = 0;  // for how long it keeps operations from completing after each fault
  // The argument by which its findings name an operation of an earlier run. May be empty.
  std::string earlier_operation_argument;
  std::vector<std::string> harmless_doubts;    // codes of its findings: see doubts.h
  std::vector<std::string> unfinished_doubts;  // those that are harmless in a stopped run only
  std::vector<std::string> summary_doubts;     // those that are as harmless as their causes
};

// A workload's entry in the registry. Without one, it has the default WorkloadCells.
struct WorkloadExplorer {
  WorkloadCells (*cells)(const experiment::Experiment& explored) = nullptr;
};

// Exploration::untested before any cell has held.
[[nodiscard]] std::string first_untested(const WorkloadCells& workload,
                                         const experiment::ExploreScope& scope);
// Updates `untested` for a cell that has held: see WorkloadCells::untested_after.
void update_untested(const WorkloadCells& workload, const Cell& held, const judge::Verdict& verdict,
                     std::string& untested);

// Of a file with `system`. The result does not refer to `explored`.
[[nodiscard]] WorkloadCells workload_cells(const experiment::Experiment& explored);

}  // namespace roulette::chaos::explore
