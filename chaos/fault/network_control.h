// The network of a system under test, as the kinds of network fault use it.
//
// Invariants: a fault is in effect when begin() returns. It ends without the tool, too: at the
// latest a few seconds after its length has passed, or after the tool has died.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "chaos/fault/fault_facts.h"
#include "chaos/fault/network_action.h"
#include "common/base/result.h"

namespace roulette::chaos::fault {

struct NetworkFault {
  std::uint32_t id = 0;
  NetworkAction action = NetworkAction::Partition;
  std::vector<std::string> victims;  // processes, parts or one tap; they still reach each other
  std::vector<std::string> peers;    // as Fault::peers; a victim in this list is ignored
  Duration length{};
  Duration delay{}, jitter{};  // in each direction, between delay - jitter and delay + jitter
};

// What proves a network fault (docs/guides/network-faults.md).
struct NetworkEvidence {
  // Packets, reads or connections of the system's own that met the fault. Probes do not count.
  std::int64_t affected = 0;
  // Of a delay: the shortest time by which a packet or read was in fact held.
  std::int64_t least_delay_us = 0;
  std::string method;   // "relay", "tap" or "nftables"
  std::string problem;  // why it cannot count, such as a probe that got through; else empty
  Seen details = {};    // for people: probes, addresses, pods, the node
};

class NetworkControl {
 public:
  // On an error, nothing is left in place.
  [[nodiscard]] virtual Status begin(const NetworkFault& fault) = 0;
  // Removes it. `healed` is called once, from the loop, when traffic can pass again.
  virtual void end(std::uint32_t id, std::function<void(NetworkEvidence)> healed) = 0;

 protected:
  ~NetworkControl() = default;
};

}  // namespace roulette::chaos::fault
