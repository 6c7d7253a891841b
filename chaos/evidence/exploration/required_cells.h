// The cells that every explore.json of version 1 to 5 must list at its sites (required_sites.h).
//
// A cell is recognised by its rules alone: its position, `danger` and labels are never read here,
// and a planner may add any other cells. The built-in kinds need the cells of a fixed table, and a
// workload's kinds those of WorkloadCells::required. Only a plug-in's kind that neither names is
// asked whether it has a cell at each of its sites.
//
// Invariant: the table is part of the format. It has every cell that the first planners of these
// versions made, so none can be removed unnoticed. To require more would refuse stored
// explorations, so that needs a new version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/evidence/exploration/required_sites.h"
#include "chaos/explore/run_lessons.h"

namespace roulette::chaos::evidence {

class RequiredCells {
 public:
  // The arguments must outlive it.
  RequiredCells(const explore::Exploration& exploration, const experiment::Experiment& explored,
                const experiment::ExploreScope& scope, const explore::WorkloadCells& workload);
  RequiredCells(const RequiredCells&) = delete;
  RequiredCells& operator=(const RequiredCells&) = delete;

  // Each returns sentences.
  // What a pass needs, and the exploration does not list.
  [[nodiscard]] std::vector<std::string> lacking() const;
  // The same for the points that the recovery from `first` passed, if needs_second_faults().
  [[nodiscard]] std::vector<std::string> lacking_in(const std::vector<explore::Step>& recovery,
                                                    const explore::Cell& first) const;
  // The same for what a run that passed has shown, from version 3 on.
  [[nodiscard]] std::vector<std::string> lacking_after(const explore::RunLessons& lessons) const;
  // The points, parts and kinds that have no cell and need none, and why.
  [[nodiscard]] std::vector<std::string> not_covered() const;

  // Also true for a crash at a poll that has the trigger of an effect: its rules are the same.
  [[nodiscard]] bool needs_second_faults(const explore::Cell& cell) const;

 private:
  struct Required {
    std::string kind;
    explore::CellTarget victim = {};  // None: any
    // At one of these, where null is any time. Empty: anywhere.
    std::vector<const explore::Step*> at = {};
    std::uint32_t least_ms = 0;
    std::string second_kind = {};                          // of a fault during the recovery from it
    std::uint32_t least_second_ms = 0, least_hold_ms = 0;  // the latter of each probe
  };
  using List = std::vector<Required>;

  [[nodiscard]] std::uint32_t least_down_ms(const explore::CellTarget& victim,
                                            const explore::Step* step) const;
  [[nodiscard]] std::uint32_t least_down_ms(const explore::CellRule& kill_of_sender) const;
  [[nodiscard]] std::vector<std::string> lacking_of(const List& all) const;
  [[nodiscard]] std::vector<std::string> kinds_at_provoked(const explore::Step& step) const;
  [[nodiscard]] List at_sites(const RequiredSites::List& sites) const;
  void add_built_in(const RequiredSite& site, List& out) const;
  void add_rolling_restart(const RequiredSite& site, List& out) const;
  void add_of_workload(const RequiredSite& site, List& out) const;
  void add_of_other_kinds(const RequiredSite& site, List& out) const;
  [[nodiscard]] std::vector<explore::CellRules> other_cells(explore::Situation at) const;
  [[nodiscard]] static bool meets(const explore::Cell& cell, const Required& required);
  [[nodiscard]] static std::size_t cells_needed(const Required& required, const List& all);

  const std::uint64_t version_;
  const bool passes_;
  const std::vector<explore::Cell>& cells_;
  const explore::Observation& observation_;
  const experiment::ExploreScope& scope_;
  const explore::WorkloadCells& workload_;
  const explore::Topology topology_;
  const RequiredSites sites_{observation_, topology_, workload_, version_};
  std::vector<explore::RequiredKind> workload_kinds_;
  std::vector<const explore::ExploredKind*> other_kinds_;  // that the scope allows
};

// Whether both begin with the same kind of fault at the same trigger.
[[nodiscard]] bool begin_alike(const explore::Cell& one, const explore::Cell& other);

}  // namespace roulette::chaos::evidence
