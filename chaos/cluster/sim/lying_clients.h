// Clients that ask for what must be refused, one after the other.
//
// Invariant: each lie names the answer that it must get; another one is an incident. Coordinators
// that are busy or gone may say so, or nothing.
#pragma once

#include "chaos/cluster/sim/forged_request.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class CoordinatorHost;
class Windows;

class LyingClients : WorldPart {
 public:
  LyingClients(Ground& ground, const Insider& insider, const Windows& windows,
               CoordinatorHost& coordinators)
      : WorldPart(ground), insider_(insider), windows_(windows), coordinators_(coordinators) {}

  void lie_during(std::uint64_t window);  // now and then, until it is over

 private:
  void lie(const Fault& fault);

  const Insider& insider_;
  const Windows& windows_;
  CoordinatorHost& coordinators_;
};

}  // namespace roulette::chaos::cluster::sim
