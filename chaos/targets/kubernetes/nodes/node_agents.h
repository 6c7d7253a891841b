// The agents on the nodes of a Kubernetes cluster, each in a short-lived pod, and what they do to
// the containers there.
//
// Invariant: no agent pod is started unless a fault or a tap needs one, and none outlives its
// lease.
#pragma once

#include <memory>
#include <string>

#include "chaos/targets/agent/service.h"
#include "chaos/targets/system/places.h"

namespace roulette::chaos::targets::kubernetes {

class NodeAgents {
 public:
  // Starts the agents that the parts of `places.plan()` need, and blocks until they answer. In a
  // dry run it only checks that it could.
  [[nodiscard]] static Result<std::unique_ptr<NodeAgents>> open(Places& places,
                                                                const Places::Line& say);
  virtual ~NodeAgents() = default;
  // Never blocks. An error while the node has no agent; one is then started. A link stays valid as
  // long as this object.
  [[nodiscard]] virtual Result<agent::Link*> on(const std::string& node) = 0;
  [[nodiscard]] virtual bool is_starting(const std::string& node) const = 0;  // as of the last on()
  virtual void close() = 0;  // deletes their pods, unless they are kept
};

// The agent's service "container". Every operation has `id`: the container's id as Kubernetes
// reports it, "containerd://HEX".
//   signal {id, number}  SIGKILL or SIGSTOP to all of its processes, SIGTERM to its first one.
//                        Replies {pid} when they have ended or stopped; for SIGTERM, at once.
//                        In place of SIGTERM: the optional `stop_signal`, or else that of the
//                        optional `image`, for which the container runtime is asked.
//                        After SIGKILL with `keep_down: true`, the kubelet does not see the end.
//   is_down {id}         Replies {down}: whether it has been kept down since then.
//   volumes {id, part, step, dirs}  See DataVolumes::carry_out().
//   let_restart {id}     The kubelet sees the end.
//   resume {id}          An error if it did not outlive its pause.
//   credentials {id}     Replies {credentials}: "user:password" of the regtest node in it.
[[nodiscard]] std::unique_ptr<agent::Service> container_service(agent::Session& session);

}  // namespace roulette::chaos::targets::kubernetes
