// The target of a fault. It is named by text, because not every victim is a process of the built-in
// cluster.
//
// Invariant: within a run one name is one victim. Only Victims (chaos/targets/victims.h) knows what
// it is, and whether it runs.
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
