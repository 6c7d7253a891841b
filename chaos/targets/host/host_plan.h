// `system.hosts` of an experiment file, and the key `host` of a part.
//
// Invariant: a part on a host keeps its own kind. The host's agent reads it again and controls it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/place_kind.h"

namespace roulette::chaos::targets::host {

inline constexpr char kHostsKey[] = "hosts";

struct HostPlan {
  std::string name;
  std::string ssh;                            // the destination: "deploy@10.0.0.1", or an alias
  std::uint16_t port = 0;                     // 0: as ssh is configured
  std::string config, identity, known_hosts;  // files for ssh; empty: its own defaults
  bool sudo = false;                          // the agent runs under `sudo -n`
};

struct HostsPlan final : experiment::PlacePlan {
  std::vector<HostPlan> hosts;

  [[nodiscard]] std::vector<std::string> host_names() const override;
  [[nodiscard]] std::vector<std::string> destinations() const override;
};

[[nodiscard]] experiment::PlaceKind hosts_kind();

}  // namespace roulette::chaos::targets::host
