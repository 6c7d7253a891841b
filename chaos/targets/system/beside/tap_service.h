// The agent's side of a tap that runs beside a part on another host or in a pod.
//
// Invariant: a redirect is removed before its tap stops, and neither outlives the agent.
#pragma once

#include <memory>

#include "chaos/targets/agent/service.h"

namespace roulette::chaos::targets {

// The service "tap". Every operation has `id`, which is also the topic of the tap's lines.
//   open {id, pod_uid, listen, to}  Without `listen`, connections to `to` are redirected. A name in
//                                   `to` is resolved as in that pod. With `by_port`, it stands
//                                   for every other machine.
//   order {id, order}               A command of the tap's control channel.
//   begin-fault {id, order}         Replies when the network fault is in effect.
//   end-lease {id}                  The tap forwards everything from now on.
//   close {id}
[[nodiscard]] std::unique_ptr<agent::Service> tap_service(agent::Session& session);

}  // namespace roulette::chaos::targets
