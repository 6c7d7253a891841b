// What a kind of fault tells the planner about itself: where it applies, and its cell there.
//
// Invariant: the planner finds the situations, and knows no kind by name. It offers each situation
// to every kind that names its site and that the scope allows. A kind that is neither in the
// registry nor among the workload's (workload_cells.h) is not explored.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/explore/record/exploration.h"
#include "chaos/explore/topology.h"

namespace roulette::chaos::explore {

[[nodiscard]] inline bool lists(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

// Cells are tried in falling order of danger. It falls with each call between a step and the
// nearest effect (places.h). One cell of every kind comes before the many kills further away.
inline constexpr std::uint32_t kAtEffect = 1000;    // a crash or a lost message at an effect
inline constexpr std::uint32_t kOnceEach = 978;     // of the workload, the client, disks and parts
inline constexpr std::uint32_t kOtherVictim = 920;  // the receiver of a message
inline constexpr std::uint32_t kUnlikely = 500;     // what other cells cover nearly as well
inline constexpr std::uint32_t kPerQuickStep = 5;

inline constexpr std::uint32_t kRestartEstimateMs = 1500;  // in the cost of each rule

// A step of the observation that is worth a fault (places.h), or any time.
struct FaultPlace {
  std::string row = {};        // of the grid; empty: any time
  const Step* step = nullptr;  // null: any time
  std::uint32_t distance = 0;  // to the nearest effect, in calls
  bool background = false;     // it has nothing to do with an operation
  bool polled = false;         // see Step::incidental
  bool is_effect = false;      // one of the few irreversible steps that get the most faults, first
  bool is_hand_over = false;   // the operation changes hands here: it is queued, taken or recorded
  // How often an operation waits for a result from here until the next effect, if there is one.
  std::optional<std::uint32_t> waits_to_effect = {};
};

// In the order in which the planner offers them.
enum class Site : std::uint8_t {
  // ---- at each place, unless its step is spared that (Step::spared)
  Sender,       // its sender
  AfterEffect,  // its sender, when an irreversible call has been carried out
  Receiver,     // the receiver of an operation's call, when it has answered
  Request,      // a request at a tap
  Change,       // an operation's request that writes, hands it over or is irreversible
  Answer,       // an answer at a tap
  Wait,         // the sender of an operation's call, when its result is due
  SlowCall,     // an operation's request, or the answer to an irreversible one
  Round,        // a member of the quorum, at each message that it sends or gets
  // ---- for each part
  Absence,       // any part, at its most dangerous step, for longer than the file's timers
  Dependency,    // a part that is not under test, at any time
  AnyTime,       // any other part, at any time
  Bystander,     // a part that is at neither end of the last effect, at that effect
  Sync,          // a part with data, before its first sync, if operations make it sync
  TimedSync,     // the same, if only a timer does
  EarlyPromise,  // a part with data, when an operation is accepted, or at the first effect
  LastPromise,   // the same at the last effect
  Data,          // a part with data, at any time
  // ---- once
  Member,    // each member of the quorum, at the first effect
  Workload,  // no target and no place
  Client,
  Wear,  // an answer whose loss costs little time
  // ---- the network
  EffectAnswer,   // a tap, when the answer to an irreversible call is due
  EffectRequest,  // a tap, at the irreversible call that carries an operation out
  Cut,            // any other tap, a remote part or a host
  Pods,           // a part in pods, at any time
  // ---- later
  Recovery,  // an answer while the victim of another cell recovers
  // A call that only the faults of another cell provoke.
  ProvokedSender,
  ProvokedRequest,
  ProvokedAnswer,
  // ---- with `leader` in the file
  Role,  // the leader, and a follower, at any time
};

struct Situation {
  Site site = Site::Workload;
  FaultPlace place = {};
  CellTarget victim = {};  // for the grid's column
  // Whom a rule hits here, and when. Its `kind` is that which is asked.
  CellRule aim = {};
  std::uint32_t length_ms = 0;            // how long the victim should be down, or cut off
  std::vector<std::string> cut_off = {};  // the parts that have to connect again, where known
  const Cell* first = nullptr;            // at Site::Recovery, and at a provoked call
  bool is_absence = false;                // `length_ms` outlasts the file's timers
};

struct PlanContext {
  const experiment::ExploreScope& scope;
  const WorkloadCells& workload;
  const Topology& topology;
  const Observation& observation;

  [[nodiscard]] bool is_member(const std::string& part) const;  // of the quorum
};

struct CellDraft {
  CellRules rules;
  std::uint32_t danger = 0;
  std::uint32_t extra_cost_ms = 0;  // beyond the durations in its rules
};

// What the schedule needs to know of a kind, to arrange a run.
enum class KindRole : std::uint8_t {
  Other,
  Crash,      // ends a part at once, and does nothing else; a second fault may follow it
  Stop,       // ends a part in another way
  Disk,       // changes a part's data, so it must be the first cell of its run
  LateRetry,  // repeats operations from around every earlier fault, once they are `for_ms` old
};

struct ExploredKind {
  std::string name;  // as in ExploreScope::kinds
  std::vector<Site> sites;
  // Nothing: it has no cell in this situation.
  std::function<std::optional<CellDraft>(const PlanContext&, const Situation&)> cell;
  KindRole role = KindRole::Other;
  std::string sentence_end = {};  // added to the fault's action in a cell's sentence
  // Where it is left out and why, as a sentence; empty if there is nothing to say. May be unset.
  std::function<std::string(const PlanContext&)> not_planned = {};
};

}  // namespace roulette::chaos::explore
