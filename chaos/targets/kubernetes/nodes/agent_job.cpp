// See agent_job.h.
#include "chaos/targets/kubernetes/nodes/agent_job.h"

#include <array>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>
#include <vector>

#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "common/base/bytes.h"
#include "common/json/json.h"
#include "common/runtime/process.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr std::chrono::seconds kAgentPodStartLimit{120};
constexpr std::chrono::milliseconds kAgentPodPollInterval{250};
constexpr Duration kAgentAttachLimit = seconds(10);
constexpr std::array<std::pair<const char*, const char*>, 8> kAgentPermissions{
    {{"create", "jobs.batch"},
     {"get", "jobs.batch"},
     {"update", "jobs.batch"},
     {"delete", "jobs.batch"},
     {"create", "pods"},
     {"list", "pods"},
     {"get", "pods"},
     {"create", "pods/exec"}}};

std::string new_agent_job_name() {
  std::array<std::uint8_t, 5> suffix{};
  runtime::KernelEntropy().fill(suffix);
  return "roulette-agent-" + to_hex(suffix);
}

// Null where there is no such member.
json agent_field(const json& object, const char* pointer) {
  const json::json_pointer at(pointer);
  return object.contains(at) ? object.at(at) : json();
}

std::string agent_text(const json& object, const char* pointer) {
  const json found = agent_field(object, pointer);
  return found.is_string() ? found.get<std::string>() : "";
}

// Why waiting for this pod is pointless; else empty.
std::string agent_pod_failure(const json& pod) {
  const std::string reason = agent_text(pod, "/status/containerStatuses/0/state/waiting/reason");
  if (reason == "ImagePullBackOff" || reason == "InvalidImageName" || reason.starts_with("Create"))
    return reason + ": " + agent_text(pod, "/status/containerStatuses/0/state/waiting/message") +
           "; check `agent.image`";
  const std::string phase = agent_text(pod, "/status/phase");
  if (phase != "Failed" && phase != "Succeeded") return "";
  return "it has ended: " + agent_text(pod, "/status/message") +
         agent_text(pod, "/status/containerStatuses/0/state/terminated/message");
}

}  // namespace

AgentJob::AgentJob(std::shared_ptr<KubernetesApi> api, KubernetesPlan plan, AgentPowers powers,
                   std::string node)
    : api_(std::move(api)),
      plan_(std::move(plan)),
      powers_(powers),
      node_(std::move(node)),
      name_(new_agent_job_name()),
      jobs_path_("/apis/batch/v1/namespaces/" + plan_.agent_namespace + "/jobs"),
      pods_path_("/api/v1/namespaces/" + plan_.agent_namespace + "/pods") {}

Result<json> AgentJob::call(const std::string& method, const std::string& path,
                            const json& body) const {
  Result<ApiAnswer> answer = api_->request(method, path, body);
  if (!answer) return answer.error();
  if (answer->status / 100 == 2) return std::move(answer->body);
  return Error{ErrorKind::Preflight, "the API server answered " + std::to_string(answer->status) +
                                         ": " + agent_text(answer->body, "/message")};
}

Status AgentJob::check() const {
  for (const auto& [verb, resource] : kAgentPermissions) {
    if (const Status allowed = api_->may(verb, resource, plan_.agent_namespace); !allowed)
      return Error{ErrorKind::Preflight,
                   allowed.error().message + "; docs/deploy/kubernetes-agent-role.yaml has all"};
  }
  const json job = agent_job_manifest(plan_, powers_, name_, node_);
  // Pod Security admits any Job, and refuses only its pod.
  json pod = job["spec"]["template"];
  pod["metadata"]["name"] = name_;
  if (const auto admitted = call("POST", pods_path_ + "?dryRun=All", pod); !admitted) {
    Error refusal = admitted.error();
    if (refusal.message.find("PodSecurity") != std::string::npos)
      refusal.message +=
          "; set `agent.namespace` to a namespace with the label "
          "pod-security.kubernetes.io/enforce=privileged";
    return refusal;
  }
  const auto admitted = call("POST", jobs_path_ + "?dryRun=All", job);
  return admitted ? Status() : admitted.error();
}

Result<std::string> AgentJob::running_pod(const std::atomic<bool>& cancelled) const {
  const auto deadline = std::chrono::steady_clock::now() + kAgentPodStartLimit;
  while (!cancelled && std::chrono::steady_clock::now() < deadline) {
    const auto list =
        call("GET", pods_path_ + "?labelSelector=app.kubernetes.io%2Finstance%3D" + name_, nullptr);
    if (!list) return list.error();
    const json pod = agent_field(*list, "/items/0");
    if (agent_text(pod, "/status/phase") == "Running") return agent_text(pod, "/metadata/name");
    if (const std::string failure = agent_pod_failure(pod); !failure.empty())
      return Error{ErrorKind::Preflight, "its pod cannot start: " + failure};
    // A Job whose pod has failed is deleted at once.
    if (pod.is_null() && !call("GET", jobs_path_ + "/" + name_, nullptr)) break;
    std::this_thread::sleep_for(kAgentPodPollInterval);
  }
  return Error{ErrorKind::Preflight,
               "its pod did not start: check that `agent.image` has `sh` and `sleep`, and see "
               "`kubectl events --namespace " +
                   plan_.agent_namespace + "`"};
}

Result<std::unique_ptr<agent::Link>> AgentJob::connect(runtime::EventLoop& loop,
                                                       const std::string& pod) const {
  std::vector<std::string> exec = api_->kubectl();
  exec.insert(exec.end(), {"exec", "--stdin", "--namespace", plan_.agent_namespace, "--container",
                           "agent", pod, "--", "sh", "-c"});
  const auto shell = [exec](const std::string& script) {
    std::vector<std::string> words = exec;
    words.push_back(agent_session_script(script));
    return words;
  };
  auto link = agent::Link::open(loop, {"node " + node_, shell, powers_.network});
  if (!link) return link;
  const auto attached = (*link)->ask("container", "attach", json::object(), kAgentAttachLimit);
  if (!attached) return attached.error();
  if (const Status extended = extend_deadline(); !extended) return extended.error();
  return link;
}

Status AgentJob::extend_deadline() const {
  const std::string path = jobs_path_ + "/" + name_;
  Result<json> job = call("GET", path, nullptr);
  if (!job) return job.error();
  if (!agent_field(*job, "/spec").is_object() || !agent_field(*job, "/metadata").is_object())
    return Error{ErrorKind::Corrupt, "the API server did not return its Job"};
  (*job)["spec"]["activeDeadlineSeconds"] = kAgentRunDeadlineS;
  (*job)["metadata"].erase("resourceVersion");  // a change of its status is no conflict
  const auto updated = call("PUT", path, *job);
  return updated ? Status() : updated.error();
}

Result<std::unique_ptr<agent::Link>> AgentJob::start(runtime::EventLoop& loop,
                                                     const std::atomic<bool>& cancelled) {
  created_ = true;  // also if the response is lost
  const auto job = call("POST", jobs_path_, agent_job_manifest(plan_, powers_, name_, node_));
  const Result<std::string> pod = job ? running_pod(cancelled) : job.error();
  auto link = pod ? connect(loop, *pod) : pod.error();
  if (link) return link;
  remove();
  return link.error().with_context("the agent on node " + node_);
}

void AgentJob::remove() {
  if (!std::exchange(created_, false)) return;
  // If this fails, the Job ends with the agent's lease.
  static_cast<void>(call("DELETE", jobs_path_ + "/" + name_ + "?propagationPolicy=Background", {}));
}

}  // namespace roulette::chaos::targets::kubernetes
