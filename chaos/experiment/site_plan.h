// `sites` and `round_trip_ms` of a cluster or a system: which processes or parts are together, and
// how far apart the groups are.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace roulette::chaos::experiment {

struct SitePlan {
  std::map<std::string, std::vector<std::string>> members;  // by site
  // By pair of sites, in alphabetical order. A pair that is missing has no distance.
  std::map<std::pair<std::string, std::string>, std::uint32_t> round_trips_ms;

  // Empty for a process or part that is at no site.
  [[nodiscard]] std::string site_of(const std::string& member) const;
  // Between two processes or parts; 0 within a site, and for one that is at no site.
  [[nodiscard]] std::uint32_t round_trip_ms(const std::string& a, const std::string& b) const;
  [[nodiscard]] std::uint32_t longest_round_trip_ms() const;
};

}  // namespace roulette::chaos::experiment
