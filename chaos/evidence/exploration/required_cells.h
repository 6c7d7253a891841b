// The cells that every explore.json of version 1 or 2 must list, whichever planner wrote it.
//
// They follow from the observation and the explored file. Each observed point needs them, unless
// these two give a reason; no sentence of explore.json counts as one. A cell is recognised by its
// rules, so its order, rank and labels do not matter, and a planner may add any others.
//
// Invariant: this is part of the format, and shares no code with the planner. It has every cell
// that the first planners of these versions made, so none can be removed unnoticed. To require more
// would refuse stored explorations, so that needs a new version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::evidence {

class RequiredCells {
 public:
  // The arguments must outlive it.
  RequiredCells(const explore::Exploration& exploration, const experiment::Experiment& explored,
                const experiment::ExploreScope& scope, const explore::WorkloadCells& workload);

  // Each returns sentences.
  // What a pass needs, and the exploration does not list.
  [[nodiscard]] std::vector<std::string> lacking() const;
  // The same for the points that the recovery from `first` passed, if needs_second_faults().
  [[nodiscard]] std::vector<std::string> lacking_in(const std::vector<explore::Step>& recovery,
                                                    const explore::Cell& first) const;
  // The points, parts and kinds that have no cell and need none, and why.
  [[nodiscard]] std::vector<std::string> not_covered() const;

  [[nodiscard]] bool needs_second_faults(const explore::Cell& cell) const;

 private:
  struct Point {
    const explore::Step* step = nullptr;
    bool of_operations = false;    // some pass it, and it is not a poll
    bool is_idle = false;          // only an idle system passes it
    const char* excuse = nullptr;  // why it needs no cell at all
  };
  struct Required {
    std::string kind;
    explore::CellTarget victim = {};  // None: any
    // At one of these, where null is any time. Empty: anywhere.
    std::vector<const explore::Step*> at = {};
    std::uint32_t least_ms = 0;
    std::string second_kind = {};  // of a fault during the recovery from it
  };
  using List = std::vector<Required>;

  void find_points();
  void find_effects();
  [[nodiscard]] const explore::Step* first_promise() const;
  [[nodiscard]] const explore::Step* first_sync(const std::string& part) const;
  [[nodiscard]] const explore::Step* answer_to_remote_sender() const;
  [[nodiscard]] bool can_be_hit(const std::vector<std::string>& parts) const;
  [[nodiscard]] List at_point(const Point& point) const;
  [[nodiscard]] List of_part(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_bystander(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_disk(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_tap(const std::string& tap) const;
  [[nodiscard]] List of_network() const;
  [[nodiscard]] List of_workload() const;
  [[nodiscard]] List after_effects(const std::string& second_kind) const;
  [[nodiscard]] std::vector<std::string> not_observed() const;
  [[nodiscard]] bool is_part_of_recovery(const explore::Step& step) const;
  [[nodiscard]] static bool meets(const explore::Cell& cell, const Required& required);

  const std::vector<explore::Cell>& cells_;
  const explore::Observation& observation_;
  const experiment::ExploreScope& scope_;
  const explore::WorkloadCells& workload_;
  explore::Topology topology_;
  std::vector<Point> points_;
  std::vector<const explore::Step*> effects_;
};

}  // namespace roulette::chaos::evidence
