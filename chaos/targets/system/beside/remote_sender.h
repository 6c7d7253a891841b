// Which remote part sent a message that a tap beside it holds, and which one it is for.
//
// Invariant: a part is the sender only if the agent found the client's socket in the part's own
// container, or in its process or a descendant. Sharing a pod or a host proves nothing.
#pragma once

#include <string>

#include "chaos/tap/tap_route.h"
#include "chaos/targets/senders.h"
#include "chaos/targets/system/part_victims.h"

namespace roulette::chaos::targets {

class RemoteSender {
 public:
  // Until this object is destroyed, faults of the parts at the route's location hit that location.
  RemoteSender(const SystemState& system, const PartVictims& parts, const tap::TapRoute& route);
  ~RemoteSender();
  RemoteSender(const RemoteSender&) = delete;
  RemoteSender& operator=(const RemoteSender&) = delete;

  // Empty: the sender is no part, or is not known.
  [[nodiscard]] const std::string& part() const { return part_; }
  // Known only for a container, which the faults of that part then hit.
  [[nodiscard]] const std::string& receiver() const { return receiver_; }
  [[nodiscard]] Sender relative_to(const std::string& victim) const;

 private:
  void find_receiver(const std::string& server);

  const SystemState& system_;
  const PartVictims& parts_;
  std::string location_, problem_, part_, receiver_;
};

}  // namespace roulette::chaos::targets
