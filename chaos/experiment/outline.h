// An experiment as the live page and governance read it: labels, groups of targets, what a fault
// may hit, and what an approval binds.
//
// Invariant: these are data to show or to compare. No reader branches on them to find out which
// kind of system is tested. Signed plans contain `approval_scope` and `locations`, so their text
// never changes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/place_kind.h"
#include "chaos/experiment/schedule.h"

namespace roulette::chaos::experiment {

// Targets that work while enough of them are up.
struct TargetGroup {
  std::string name, label;  // "ledger" (Victim::group), "ledger replicas"
  std::uint32_t members = 0;
  std::optional<std::uint32_t> needed;    // nothing: a majority
  std::vector<std::string> targets = {};  // empty: those whose Victim::group is `name`
};

struct Outline {
  std::string operation = "operation", operations = "operations";
  std::vector<std::string> steps;            // of an operation that are recorded during the run
  std::vector<std::string> periodic_events;  // that the tool writes with or without load
  std::uint32_t settle_depth = 0;  // blocks until a payment is settled, if its events show blocks
  std::vector<TargetGroup> groups;
  std::string quorum;                            // the group with a threshold, if there is one
  std::vector<std::string> lane_order;           // the groups whose processes a chart shows first
  std::map<std::string, std::string> locations;  // target -> "unit payout.service"
  std::map<std::string, std::uint32_t> shared_limits;  // blast radii that span several groups
  std::string approval_scope;  // as `approvals_for` of a people file names it
  std::string base_folder;     // where the file's relative paths start; empty if it has no paths
  PlacePlans places;           // the other machines and clusters that its faults can reach
  std::map<std::string, std::vector<std::string>> sites;  // their targets
};
[[nodiscard]] Outline outline_of(const Experiment& experiment);

// The fault's own victims; for a target that the run finds, every part that it can be.
[[nodiscard]] std::vector<targets::Victim> possible_victims(const Experiment& experiment,
                                                            const FaultInstance& fault);

}  // namespace roulette::chaos::experiment
