// One agent's Job in the cluster, from its creation to its deletion.
//
// Every call blocks, and may come from any one thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "chaos/targets/agent/link.h"
#include "chaos/targets/kubernetes/nodes/agent_manifest.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

class KubernetesApi;

class AgentJob {
 public:
  // It may outlive the run that has made it.
  AgentJob(std::shared_ptr<KubernetesApi> api, KubernetesPlan plan, AgentPowers powers,
           std::string node);
  ~AgentJob() { remove(); }
  AgentJob(const AgentJob&) = delete;
  AgentJob& operator=(const AgentJob&) = delete;

  // Whether the user's permissions and the cluster's admission rules allow it. Creates nothing.
  [[nodiscard]] Status check() const;
  // Creates the Job and starts the agent in its pod. After an error, the Job is deleted.
  [[nodiscard]] Result<std::unique_ptr<agent::Link>> start(runtime::EventLoop& loop,
                                                           const std::atomic<bool>& cancelled);
  void remove();

 private:
  [[nodiscard]] Result<json> call(const std::string& method, const std::string& path,
                                  const json& body) const;
  [[nodiscard]] Result<std::string> running_pod(const std::atomic<bool>& cancelled) const;
  [[nodiscard]] Result<std::unique_ptr<agent::Link>> connect(runtime::EventLoop& loop,
                                                             const std::string& pod) const;
  [[nodiscard]] Status extend_deadline() const;

  const std::shared_ptr<KubernetesApi> api_;
  const KubernetesPlan plan_;
  AgentPowers powers_;
  std::string node_, name_, jobs_path_, pods_path_;
  bool created_ = false;
};

}  // namespace roulette::chaos::targets::kubernetes
