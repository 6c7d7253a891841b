// The `round_trip_ms` between the sites of a system: each host and pod holds what it sends to
// another site for half of it.
//
// Invariant: a distance that cannot be shown to have held is a trouble of the run. A pod that is
// replaced gets its distances within about a second.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "chaos/targets/system/network/network_map.h"

namespace roulette::chaos::targets {

class SiteDistances {
 public:
  SiteDistances(SystemState& system, const NetworkMap& map);
  // Applies and measures them. Runs the loop.
  [[nodiscard]] Status start(const Say& say);
  void stop();
  [[nodiscard]] json environment() const;

 private:
  using SitePair = std::pair<std::string, std::string>;  // in alphabetical order
  struct Leg {
    SitePair sites;
    PlacedSide placed;
    IpAddresses targets;
  };
  using Legs = std::map<std::string, Leg>;  // by a key that changes with the rules

  [[nodiscard]] Legs wanted() const;
  [[nodiscard]] Status measure(const Say& say);
  void follow_pods();
  void add(const std::string& key, const Leg& leg);

  SystemState& system_;
  const NetworkMap& map_;
  Legs applied_;
  std::map<SitePair, std::int64_t> measured_us_;  // the shortest round trip
  std::set<SitePair> carried_;                    // the system's own packets were held
  std::map<std::string, int> missed_looks_;       // in a row, by key
  std::shared_ptr<bool> running_ = std::make_shared<bool>(false);
  runtime::Timer next_look_;
};

}  // namespace roulette::chaos::targets
