// In the agent: what /proc shows of a container sooner, or better, than its engine.
//
// Invariant: these functions only read.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "chaos/base/process/held_process.h"
#include "chaos/experiment/witness_kind.h"
#include "common/base/time.h"

namespace roulette::chaos::targets::compose {

// Finds a container's next first process as soon as it has its root folder. The runtime then still
// waits for the engine's order to start, and the engine reports the pid only after that.
class StartWatch {
 public:
  explicit StartWatch(std::string id) : id_(std::move(id)) {}
  [[nodiscard]] std::optional<HeldProcess> find();
  // Whether find() finds it. Such a process has pids of its own, so its end also ends all others.
  [[nodiscard]] bool can_find(pid_t pid) const;

 private:
  std::string id_;
  std::set<pid_t> others_;
};

// Of a process. The kernel rounds its start down to a tick, so it is at most this old.
[[nodiscard]] Duration age_of(std::uint64_t start_ticks);
// Whether any connection was ever begun in the network of this process. In doubt, yes.
[[nodiscard]] bool has_ever_connected(pid_t pid);
// Whether this process or a descendant has a connection to one of these ports, or a broken one.
[[nodiscard]] bool keeps_connection(pid_t root, const std::set<std::uint16_t>& ports);
// Of the first witness among this process and its descendants.
[[nodiscard]] std::optional<experiment::WitnessAccess> node_below(pid_t root);

}  // namespace roulette::chaos::targets::compose
