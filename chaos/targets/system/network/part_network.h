// Network faults of parts that have a network namespace of their own, and the distances between
// their sites. An agent there applies them.
#pragma once

#include <memory>

#include "chaos/fault/network_control.h"
#include "chaos/targets/agent/service.h"
#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {

class PartNetwork : public fault::NetworkControl {
 public:
  [[nodiscard]] static std::unique_ptr<PartNetwork> create(SystemState& system, PartVictims& parts);
  virtual ~PartNetwork() = default;
  // When all parts serve: checks that the planned faults are possible, and sets up the distances.
  [[nodiscard]] virtual Status start(const Say& say) = 0;
  // Removes everything. Distances that cannot be shown to have held are a trouble of the run.
  virtual void stop() = 0;
  // What was measured of the distances, for environment.json. Null without any.
  [[nodiscard]] virtual json environment() const = 0;
};

// Two of start_checks(). The second adds a table that matches no packet, and removes it at once.
[[nodiscard]] Status check_hosts_are_apart(const Places& places, const Say& say);
[[nodiscard]] Status check_network_rights(const Places& places, const Part& part);

// The agent's side of it.
[[nodiscard]] std::unique_ptr<agent::Service> network_service(agent::Session& session);

}  // namespace roulette::chaos::targets
