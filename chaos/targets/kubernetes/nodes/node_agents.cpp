// The run's side of node_agents.h: which nodes need an agent, and the start of each.
#include "chaos/targets/kubernetes/nodes/node_agents.h"

#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chaos/targets/agent/kept_agents.h"
#include "chaos/targets/kubernetes/cluster_connection.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/nodes/agent_job.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr std::size_t kMaxAgentStartsPerNode = 3;

AgentPowers powers_for(const experiment::PartPlan& part) {
  if (pods_of(part) == nullptr) return {};
  return {part.signals.kill || part.signals.term || part.signals.pause,
          part.needs.network || part.needs.node_loss || part.needs.taps || part.needs.resolves,
          pods_of(part)->reads_credentials, part.needs.keeps_down, part.needs.uses_volumes()};
}

// The other parts are the far side of a network fault, so then their nodes need an agent too.
Result<std::set<std::string>> nodes_needing_agents(const Places& places) {
  bool cuts = false;
  for (const experiment::PartPlan& part : places.plan().parts)
    cuts |= pods_of(part) != nullptr && part.needs.network;
  std::set<std::string> nodes;
  for (const experiment::PartPlan& part : places.plan().parts) {
    const AgentPowers powers = powers_for(part);
    if (pods_of(part) == nullptr || !(cuts || powers.any())) continue;
    const auto pods = api_of(places).pods(*pods_of(part));
    if (!pods) return pods.error().with_context("part " + part.name);
    const bool enters_pods = part.needs.taps || part.needs.resolves || part.needs.network;
    for (const json& pod : *pods) {
      if (enters_pods && pod.value(json::json_pointer("/spec/hostNetwork"), false))
        return Error{ErrorKind::Preflight,
                     "part " + part.name +
                         ": its pods use their node's network (hostNetwork), so a network fault or "
                         "a tap would affect the whole node: remove those from the file"};
      nodes.insert(pod.value(json::json_pointer("/spec/nodeName"), ""));
    }
  }
  nodes.erase("");  // not scheduled yet
  return nodes;
}

class AgentsInPods final : public NodeAgents {
 public:
  AgentsInPods(Places& places, AgentPowers powers) : places_(places), powers_(powers) {}
  ~AgentsInPods() override {
    close();
    for (auto& [node, attempts] : attempts_) {
      Attempt& last = *attempts.back();
      if (last.link && !last.failure)
        agent::keep_agent(last.key, {std::move(last.job), std::move(last.link)});
    }
  }

  Status start_all(const std::set<std::string>& nodes) {
    for (const std::string& node : nodes) start(node);
    for (const std::string& node : nodes) {
      Attempt& attempt = *attempts_[node].back();
      if (attempt.pending.valid()) adopt(node, attempt);
      if (attempt.failure) return *attempt.failure;
    }
    return {};
  }

  Result<agent::Link*> on(const std::string& node) override {
    const std::string none = "node " + node + " has no agent";
    if (!powers_.any()) return Error{ErrorKind::Refused, none + ": no fault of the file needs one"};
    if (places_.is_dry_run() || node.empty()) return Error{ErrorKind::Preflight, none + " yet"};
    if (!attempts_.contains(node) && !closed_) start(node);
    if (!attempts_.contains(node)) return Error{ErrorKind::Refused, none + ": the run has ended"};
    Attempt& last = *attempts_[node].back();
    if (last.pending.valid()) {
      if (last.pending.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        return Error{ErrorKind::Preflight, none + " yet: its pod is starting"};
      adopt(node, last);
    }
    if (!last.failure) return last.link.get();
    if (attempts_[node].size() < kMaxAgentStartsPerNode && !closed_) start(node);
    return *last.failure;
  }

  bool is_starting(const std::string& node) const override {
    return attempts_.contains(node) && attempts_.at(node).back()->pending.valid();
  }

  void close() override {
    if (closed_.exchange(true)) return;
    for (auto& [node, attempts] : attempts_) {
      for (const std::unique_ptr<Attempt>& attempt : attempts) {
        if (attempt->pending.valid()) adopt(node, *attempt);
        if (attempt->link) attempt->link->on_lost([](const std::string&) {});
        const bool stays = agent::keeps_agents() && !attempt->failure && attempt->link->undo_all();
        if (stays) continue;
        attempt->job->remove();
        if (!attempt->failure) attempt->failure = Error{ErrorKind::Refused, "the run has ended"};
      }
    }
  }

 private:
  struct Attempt {
    std::string key;                // for agent::keep_agent()
    std::shared_ptr<AgentJob> job;  // belongs to the thread of `pending` while that is valid
    std::unique_ptr<agent::Link> link;
    std::optional<Error> failure;
    std::future<Result<std::unique_ptr<agent::Link>>> pending;
  };

  std::string key_of(const std::string& node, AgentPowers powers) const {
    const KubernetesPlan& plan = kubernetes_of(places_.plan());
    return json::array({plan.context, plan.kubeconfig, plan.agent_namespace, plan.agent_image,
                        plan.runtime_socket, node, powers.network, powers.credentials,
                        powers.keeps_down, powers.volumes})
        .dump();
  }

  // One with more powers than this run needs will do.
  bool take_kept(const std::string& node, Attempt& attempt) {
    AgentPowers wider = powers_;
    wider.signals = wider.network = true;
    for (const AgentPowers powers : {wider, powers_}) {
      attempt.key = key_of(node, powers);
      std::optional<agent::KeptAgent> kept = agent::take_agent(attempt.key, places_.loop());
      if (!kept) continue;
      attempt.job = std::static_pointer_cast<AgentJob>(kept->home);
      use(node, attempt, std::move(kept->link));
      return true;
    }
    return false;
  }

  void start(const std::string& node) {
    Attempt& attempt = *attempts_[node].emplace_back(std::make_unique<Attempt>());
    if (take_kept(node, attempt)) return;
    attempt.key = key_of(node, powers_);
    attempt.job = std::make_shared<AgentJob>(shared_api_of(places_), kubernetes_of(places_.plan()),
                                             powers_, node);
    attempt.pending = std::async(std::launch::async, [this, job = attempt.job.get()] {
      return job->start(places_.loop(), closed_);
    });
  }

  // Waits for the start to end.
  void adopt(const std::string& node, Attempt& attempt) {
    auto link = attempt.pending.get();
    if (!link) {
      attempt.failure = link.error();
      return;
    }
    use(node, attempt, std::move(link).value());
  }

  void use(const std::string& node, Attempt& attempt, std::unique_ptr<agent::Link> link) {
    attempt.link = std::move(link);
    attempt.link->on_lost([this, node, &attempt](const std::string& why) {
      attempt.failure =
          Error{ErrorKind::Network, "the agent on node " + node + " was lost: " + why};
      places_.lose(attempt.failure->message);
    });
  }

  Places& places_;
  AgentPowers powers_;
  std::atomic<bool> closed_ = false;
  std::map<std::string, std::vector<std::unique_ptr<Attempt>>> attempts_;  // by node, oldest first
};

}  // namespace

Result<std::unique_ptr<NodeAgents>> NodeAgents::open(Places& places, const Places::Line& say) {
  const KubernetesPlan& plan = kubernetes_of(places.plan());
  AgentPowers powers;
  for (const experiment::PartPlan& part : places.plan().parts) {
    const AgentPowers own = powers_for(part);
    if (own.any() && plan.agent_image.empty())
      return Error{ErrorKind::Preflight,
                   "part " + part.name +
                       ": signals, disk and network faults, taps and `via` in pods need an agent "
                       "on their nodes: "
                       "add `agent: {image: IMAGE, namespace: NAME}` under `kubernetes`, or use "
                       "evict-pod or delete-pod (docs/guides/kubernetes.md)"};
    powers = {powers.signals || own.signals, powers.network || own.network,
              powers.credentials || own.credentials, powers.keeps_down || own.keeps_down,
              powers.volumes || own.volumes};
  }
  // A later run of the exploration may send signals, and keep a pod down.
  if (powers.any() && agent::keeps_agents()) powers.signals = powers.keeps_down = true;
  auto agents = std::make_unique<AgentsInPods>(places, powers);
  if (!powers.any()) return std::unique_ptr<NodeAgents>(std::move(agents));

  const Result<std::set<std::string>> nodes = nodes_needing_agents(places);
  if (!nodes) return nodes.error();
  const std::string where = "agent pods in namespace " + plan.agent_namespace;
  const AgentJob sample(shared_api_of(places), plan, powers, nodes->empty() ? "" : *nodes->begin());
  if (const Status allowed = sample.check(); !allowed) return allowed.error().with_context(where);
  say(where + (places.is_dry_run() ? ": allowed, for " : ": starting on ") +
      (nodes->empty() ? "no node yet" : joined(*nodes, ", ")));
  if (!places.is_dry_run()) {
    if (const Status started = agents->start_all(*nodes); !started) return started.error();
  }
  return std::unique_ptr<NodeAgents>(std::move(agents));
}

}  // namespace roulette::chaos::targets::kubernetes
