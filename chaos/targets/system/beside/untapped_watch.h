// The connections of a run's containers that pass no tap, through all their restarts.
//
// Invariant: it changes no packet. A container that could not be watched is reported as such.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/record/event_lines.h"
#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {

class UntappedWatch {
 public:
  UntappedWatch(SystemState& system, const PartVictims& parts);

  // When the parts run. It does nothing unless experiment::has_containers().
  void start();
  // Runs the loop. One for each part and port.
  [[nodiscard]] std::vector<record::UntappedEvent> end();
  void cancel() { timer_.cancel(); }

 private:
  struct Network {
    std::string part;
    Location location;
    bool is_watched = false, is_asked = false;
    Instant next_try = {};
    std::string problem = "its agent did not answer";
  };
  void follow();
  void ask(const char* operation, const Network& network, agent::Link::Answer answer);
  void watch(const std::shared_ptr<Network>& network);
  void resolve_servers(const Network& network);
  [[nodiscard]] bool has_tap_for(const Network& network, const SeenServer& server) const;
  void collect(const std::shared_ptr<Network>& network);
  void take(const Network& network, const json& reply);

  SystemState& system_;
  const PartVictims& parts_;
  std::map<std::string, std::shared_ptr<Network>> networks_;  // by Location::pod_uid
  std::set<std::shared_ptr<Network>> uncollected_;
  std::map<std::string, std::string> part_at_;                   // by address
  std::map<std::string, std::set<std::string>> servers_of_tap_;  // unless it takes a whole port
  std::map<std::pair<std::string, std::int64_t>, record::UntappedEvent> found_;
  runtime::Timer timer_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace roulette::chaos::targets
