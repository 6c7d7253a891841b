// The connections of a run to the hosts and the Kubernetes cluster of a user's system.
//
// Invariant: they are opened before any part is used, and only for what the file's faults need. An
// agent that is lost keeps the run from passing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/agent/link.h"

namespace roulette::chaos::targets {

class KubernetesApi;  // pods/kubernetes_api.h
class NodeAgents;     // nodes/node_agents.h

// A network namespace of a part: its host's, or that of one of its pods.
struct Location {
  std::string name;              // "host a", "pod pay/payout-7d9f-x2x"
  agent::Link* agent = nullptr;  // null: there is none on its node, or not yet
  std::string pod_uid = {};      // empty: the agent's own namespace
  std::string node = {};         // of a pod
  std::vector<std::string> addresses = {};
};

class Places {
 public:
  using Line = std::function<void(const std::string&)>;
  // Opens nothing. `plan` is that of with_part_signals(), and outlives this object.
  Places(runtime::EventLoop& loop, const experiment::SystemPlan& plan, Line trouble)
      : loop_(loop), plan_(plan), trouble_(std::move(trouble)) {}

  // Blocks. A dry run connects and checks, and creates nothing in a cluster.
  [[nodiscard]] Status open(const Line& say, bool dry_run);
  void close();
  // The hosts with their clocks, and the cluster, for environment.json. Null if there are none.
  [[nodiscard]] nlohmann::json environment() const;

  [[nodiscard]] runtime::EventLoop& loop() const { return loop_; }
  [[nodiscard]] const experiment::SystemPlan& plan() const { return plan_; }
  [[nodiscard]] bool is_dry_run() const { return dry_run_; }
  void trouble(const std::string& what) const { trouble_(what); }
  // Null before open() has succeeded, or where the file has no such place.
  [[nodiscard]] agent::Link* host(const std::string& name) const;
  [[nodiscard]] KubernetesApi* kubernetes() const { return kubernetes_.get(); }
  [[nodiscard]] NodeAgents* nodes() const { return nodes_.get(); }

 private:
  runtime::EventLoop& loop_;
  const experiment::SystemPlan& plan_;
  Line trouble_;
  bool dry_run_ = false;
  std::map<std::string, std::unique_ptr<agent::Link>> hosts_;
  std::shared_ptr<KubernetesApi> kubernetes_;
  std::shared_ptr<NodeAgents> nodes_;
};

}  // namespace roulette::chaos::targets
