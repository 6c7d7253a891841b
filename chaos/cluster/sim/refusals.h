// Who said no, how and why: each refusal of a run in its machine's own words, counted.
//
// Invariant: what is counted was said or recorded by a machine, or by the wire's codec in front of
// it ("codec"), never by the simulator's own look at a lie. So a test can tell that a lie was
// refused by the rule against it (tests/sim/sim_rules_test.cpp).
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <string>

#include "common/base/ids.h"

namespace roulette::chaos::cluster::sim {

struct Refusal {
  Role by{};
  std::string reason;  // "policy-fee", "invalid", "blamed", "client-not-allowed", ...
  std::string detail;
  friend auto operator<=>(const Refusal&, const Refusal&) = default;
};
using Refusals = std::map<Refusal, std::size_t>;

}  // namespace roulette::chaos::cluster::sim
