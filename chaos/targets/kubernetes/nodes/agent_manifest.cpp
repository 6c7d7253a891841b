// See agent_manifest.h.
#include "chaos/targets/kubernetes/nodes/agent_manifest.h"

#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr char kSessionFilePrefix[] = "/tmp/roulette-session.";
constexpr int kAgentIdleS = 20;  // without any `kubectl exec`, before the agent has come
constexpr int kAgentGraceS = 10;

// The container's first process. Its exit kills all the others, so it passes SIGTERM on to the
// agent, and leaves the agent's standby a second to resume what is paused.
constexpr char kAgentContainerScript[] = R"sh(
  pid_file=$1 sessions=$2 limit=$3 idle=0
  trap 'exit 0' TERM
  until [ -s "$pid_file" ]; do
    idle=$((idle + 1))
    for file in "$sessions"*; do [ -d "/proc/${file##*.}/fd" ] && idle=0; done
    [ "$idle" -gt "$limit" ] && exit 0
    sleep 1
  done
  read -r agent <"$pid_file"
  trap 'kill "$agent"' TERM
  while [ -d "/proc/$agent" ]; do sleep 1; done
  sleep 1
)sh";

json agent_container(const std::string& image, AgentPowers powers) {
  json capabilities = json::array();
  if (powers.signals) capabilities.push_back("KILL");
  if (powers.network) {
    // The first two open and enter a pod's network namespace.
    for (const char* name : {"SYS_PTRACE", "SYS_ADMIN", "NET_ADMIN", "NET_RAW"})
      capabilities.push_back(name);
  }
  if (powers.credentials) {
    // The first opens the container's root folder, and the second a file of another user.
    if (!powers.network) capabilities.push_back("SYS_PTRACE");
    capabilities.push_back("DAC_READ_SEARCH");
  }
  if (powers.volumes) {
    if (!powers.network && !powers.credentials) capabilities.push_back("SYS_PTRACE");
    // These change the files of another user, and restore their owners and modes.
    for (const char* name : {"DAC_OVERRIDE", "CHOWN", "FOWNER", "FSETID"})
      capabilities.push_back(name);
  }
  return {{"name", "agent"},
          {"image", image},
          {"imagePullPolicy", "IfNotPresent"},
          {"command",
           {"sh", "-c", kAgentContainerScript, "roulette-agent", kAgentPidFile, kSessionFilePrefix,
            std::to_string(kAgentIdleS)}},
          {"env", json::array({{{"name", "HOME"}, {"value", kAgentPodFolder}}})},
          {"volumeMounts", json::array({{{"name", "tmp"}, {"mountPath", kAgentPodFolder}}})},
          // No limit: the kernel would kill the agent together with its standby.
          {"resources", {{"requests", {{"cpu", "100m"}, {"memory", "64Mi"}}}}},
          {"securityContext",
           {{"runAsUser", 0},
            {"readOnlyRootFilesystem", true},
            {"capabilities", {{"drop", json::array({"ALL"})}, {"add", capabilities}}}}}};
}

}  // namespace

json agent_job_manifest(const KubernetesPlan& plan, AgentPowers powers, const std::string& name,
                        const std::string& node) {
  const json labels{{"app.kubernetes.io/name", "roulette-agent"},
                    {"app.kubernetes.io/instance", name}};
  json pod{{"nodeName", node},
           {"hostPID", true},
           {"hostNetwork", powers.network},
           {"restartPolicy", "Never"},
           {"terminationGracePeriodSeconds", kAgentGraceS},
           {"automountServiceAccountToken", false},
           {"enableServiceLinks", false},
           {"tolerations", json::array({{{"operator", "Exists"}}})},
           {"volumes", json::array({{{"name", "tmp"}, {"emptyDir", json::object()}}})},
           {"containers", json::array({agent_container(plan.agent_image, powers)})}};
  if (powers.signals && !plan.runtime_socket.empty()) {
    pod["volumes"].push_back(
        {{"name", "runtime"}, {"hostPath", {{"path", plan.runtime_socket}, {"type", "Socket"}}}});
    pod["containers"][0]["volumeMounts"].push_back(
        {{"name", "runtime"}, {"mountPath", kAgentRuntimeSocket}});
  }
  // Kubernetes refuses this setting beside SYS_ADMIN.
  if (!powers.network) pod["containers"][0]["securityContext"]["allowPrivilegeEscalation"] = false;
  // A service mesh's sidecar would keep the pod running after the agent has gone.
  json metadata{{"labels", labels}, {"annotations", {{"linkerd.io/inject", "disabled"}}}};
  metadata["labels"]["sidecar.istio.io/inject"] = "false";
  // The runtime's default profile forbids a signal to a container's monitor (held_monitor.h).
  // Before 1.30, the API server drops the field with a warning, and the annotation applies.
  if (powers.keeps_down) {
    pod["containers"][0]["securityContext"]["appArmorProfile"]["type"] = "Unconfined";
    metadata["annotations"]["container.apparmor.security.beta.kubernetes.io/agent"] = "unconfined";
  }
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", {{"name", name}, {"labels", labels}}},
          {"spec",
           {{"backoffLimit", 0},
            {"ttlSecondsAfterFinished", 0},
            {"activeDeadlineSeconds", kAgentStartDeadlineS},
            {"template", {{"metadata", metadata}, {"spec", pod}}}}}};
}

std::string agent_session_script(const std::string& script) {
  return std::string(": >") + kSessionFilePrefix + "$$\n" + script;
}

}  // namespace roulette::chaos::targets::kubernetes
