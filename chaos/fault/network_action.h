// What a network fault does to the traffic between its victims and their peers.
#pragma once

#include <cstdint>

namespace roulette::chaos::fault {

enum class NetworkAction : std::uint8_t {
  Partition,  // nothing passes in either direction, and no connection can be opened
  Outbound,   // what the victims send does not arrive; for a tap, what its clients send
  Inbound,    // what is sent to the victims does not arrive; for a tap, what its server sends
  Delay,      // everything arrives later, in both directions and in order
  Reset,      // connections are reset, old and new
  BlackHole,  // connections open, and no data arrives
  LoseNode,   // the Kubernetes node of the victim's pod is cut off
};

inline constexpr char kForMs[] = "for_ms";
inline constexpr char kDelayMs[] = "delay_ms";
inline constexpr char kJitterMs[] = "jitter_ms";

}  // namespace roulette::chaos::fault
