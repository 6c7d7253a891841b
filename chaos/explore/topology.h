// The parts, taps and hosts of an explored file, reduced to what decides which cells they can have.
//
// Invariant: it follows from the file alone, and keeps the file's order.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/part_kind.h"

namespace roulette::chaos::explore {

struct WorkloadCells;

struct ExploredPart {
  std::string name;
  std::string host;  // empty: this machine, or pods
  bool in_scope = false;
  bool is_dependency = false;  // see WorkloadCells::dependencies
  bool is_remote = false, in_pods = false, is_container = false;
  std::optional<experiment::SignalObstacle> signal_obstacle;  // then it can only be removed
  bool has_disposable_data = false;
  bool is_supervised = false;  // others restart it
  bool can_stay_down = false;  // after a kill, for as long as the run wants
  bool is_replicated = false;  // it may have several instances

  [[nodiscard]] bool takes_signals() const { return in_scope && !signal_obstacle; }
};

struct ExploredTap {
  std::string name;
  std::string address;             // that its clients connect to
  bool is_for_procedures = false;  // `explore.procedure_taps` lists it
  bool is_standby = false;         // `explore.standby_taps` does
  // Equal for the taps that redirect connections to the members of the quorum, and for those that
  // redirect the members' connections to one server. Empty for any other tap, and where the run
  // does not watch the connections of the tap's part.
  std::string family = {};
};

struct Topology {
  std::vector<ExploredPart> parts;
  std::vector<ExploredTap> taps;
  std::vector<std::string> hosts;
  // With `leader` in the file: the parts that can have each role, if all of them can be hit.
  std::vector<std::string> leaders, followers;

  // Each is false for a name that no part has.
  [[nodiscard]] bool takes_signals(const std::string& part) const;
  [[nodiscard]] bool is_dependency(const std::string& part) const;
  // From the network, and without any other part.
  [[nodiscard]] bool can_be_cut_off(const std::string& part) const;

  [[nodiscard]] bool has_several_parts(const std::string& host) const;
};

// Of a file that explore_scope() accepted.
[[nodiscard]] Topology topology_of(const experiment::Experiment& explored,
                                   const experiment::ExploreScope& scope,
                                   const WorkloadCells& workload);

}  // namespace roulette::chaos::explore
