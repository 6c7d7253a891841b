// Whom a fault strikes: by text, for not everything that dies in a run is a process of a cluster of
// ours.
//
// Invariant: within a run one name is one victim. What it is, and whether it is there, only those
// know who can strike it (chaos/targets/victims.h).
#pragma once

#include <compare>
#include <string>
#include <utility>

#include "common/base/ids.h"

namespace roulette::chaos::targets {

struct Victim {
  std::string group;  // counted together by the blast radius; of a cluster: the role
  std::string name;   // "signer-3"

  Victim() = default;
  Victim(std::string group_name, std::string own_name)
      : group(std::move(group_name)), name(std::move(own_name)) {}
  // Every process of a cluster is a victim, and is passed as one.
  Victim(const ProcessName& process) : group(role_name(process.role)), name(process.text()) {}
  friend auto operator<=>(const Victim&, const Victim&) = default;
};

}  // namespace roulette::chaos::targets
