// Carries the run's own connections through an agent, so that a system need expose nothing
// (`system.via`). Names are resolved in the parts of `via`, and the agent connects from its own
// network, which no fault of a part takes away.
//
// Invariants: while it exists, CurlClient and probe_tcp() use it for every host but loopback
// (chaos/base/http/carried_route.h). A connection counts as made only when the agent has made it.
// The time in which the agent is late or lost is a stall of the tool, and never the system's.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/record/own_delay.h"
#include "chaos/targets/system/places.h"

namespace roulette::chaos::targets {

class Carrier {
 public:
  using Locations = std::function<std::vector<Location>()>;
  // `locations` is called on the loop, five times a second. The first agent among them carries all
  // connections, unless its node may be lost. Their links must outlive the result.
  [[nodiscard]] static Result<std::unique_ptr<Carrier>> open(runtime::EventLoop& loop,
                                                             Locations locations);
  virtual ~Carrier() = default;

  // Runs the loop until there is an agent, and each of these hosts has an address.
  [[nodiscard]] virtual Status check(const std::vector<std::string>& hosts) = 0;
  // Null until there is one.
  [[nodiscard]] virtual const agent::Link* link() const = 0;
  // Since the last call.
  [[nodiscard]] virtual std::vector<record::OwnDelay> take_stalls() = 0;
  // The first connection after check() that failed through no fault of the system.
  [[nodiscard]] virtual Status health() const = 0;
};

}  // namespace roulette::chaos::targets
