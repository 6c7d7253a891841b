// The Job that holds an agent on a node (docs/guides/kubernetes.md).
//
// Invariant: its container exits when the agent has gone or never came, and Kubernetes then deletes
// the Job and its pod. Neither step needs the run.
#pragma once

#include <string>

#include "chaos/targets/kubernetes/pod_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

// The pod's only writable folder, and the file in it to which the agent writes its pid.
inline constexpr char kAgentPodFolder[] = "/tmp";
inline constexpr char kAgentPidFile[] = "/tmp/roulette-agent.pid";
// Where the pod has `agent.runtime_socket`.
inline constexpr char kAgentRuntimeSocket[] = "/run/runtime.sock";

// The Job's deadline until its agent answers: it ends a pod that never starts. Then it is extended.
inline constexpr int kAgentStartDeadlineS = 180;
inline constexpr int kAgentRunDeadlineS = 7 * 24 * 3600;

struct AgentPowers {
  bool signals = false, network = false, credentials = false;
  bool keeps_down = false, volumes = false;
  [[nodiscard]] bool any() const { return signals || network || credentials || volumes; }
};

[[nodiscard]] json agent_job_manifest(const KubernetesPlan& plan, AgentPowers powers,
                                      const std::string& name, const std::string& node);

// `script`, such that the container stays while it runs.
[[nodiscard]] std::string agent_session_script(const std::string& script);

}  // namespace roulette::chaos::targets::kubernetes
