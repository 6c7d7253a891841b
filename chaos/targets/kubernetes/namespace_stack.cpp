// See namespace_stack.h.
#include "chaos/targets/kubernetes/namespace_stack.h"

#include <iostream>
#include <utility>

#include "chaos/cli/discover/system_draft.h"
#include "chaos/targets/kubernetes/namespace_parts.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

class NamespaceStack final : public experiment::Stack {
 public:
  explicit NamespaceStack(KubernetesPlan plan) : plan_(std::move(plan)) {}

  Result<json> describe(const json& written, const experiment::WitnessKind* witness) override {
    if (const std::string why = cli::namespace_defect(plan_.name_space); !why.empty())
      return Error{ErrorKind::Usage, "`kubernetes.namespace`: " + why};
    if (plan_.agent_image.empty())
      return Error{
          ErrorKind::Usage,
          "a namespace describes itself only with agents on its nodes: add `agent: "
          "{image: IMAGE, namespace: NAME}` under `kubernetes` (docs/guides/kubernetes.md)"};
    if (witness != nullptr) witness_url_ = string_member(witness_keys_in(written, *witness), "rpc");
    if (const Status read = read_namespace(); !read)
      return read.error().with_context("namespace " + plan_.name_space);
    return contents_.system_keys(written, witness);
  }

  // The node's tap has the witness's address, however the file spells that.
  std::optional<experiment::StackServer> server_at(const std::string& address) override {
    std::optional<experiment::StackServer> out = contents_.server_at(address, pods_);
    const std::string node = experiment::address_of_url(witness_url_);
    if (out && contents_.full_address(node) == out->to) out->to = node;
    return out;
  }

 private:
  Status read_namespace() {
    const bool is_first = api_ == nullptr;
    if (is_first) {
      auto opened = KubernetesApi::open(plan_);
      if (!opened) return opened.error();
      api_ = std::move(opened).value();
    }
    for (const char* kind :
         {"deployments.apps", "statefulsets.apps", "daemonsets.apps", "services"}) {
      if (const Status allowed = api_->may("list", kind, plan_.name_space); !allowed)
        return Error{ErrorKind::Preflight, allowed.error().message};
    }
    std::vector<std::string> warnings;
    Result<std::vector<ClusterWorkload>> workloads =
        list_workloads(*api_, plan_.name_space, warnings);
    const std::string path = "/api/v1/namespaces/" + plan_.name_space;
    const Result<json> services = workloads ? api_->get(path + "/services") : workloads.error();
    const Result<json> pods = services ? api_->get(path + "/pods") : services.error();
    if (!pods) return pods.error();
    pods_ = api_field(*pods, "/items");
    contents_ = {plan_.name_space, plan_.release, std::move(workloads).value(), {}};
    for (const json& service : api_field(*services, "/items"))
      contents_.services.push_back(read_cluster_service(service));
    if (Status known = contents_.declare_replaceable(plan_.replaceable); !known) return known;
    const std::string node = experiment::address_of_url(witness_url_);
    if (Status chosen = contents_.narrow(plan_.ignored, node); !chosen) return chosen;
    for (const ClusterWorkload& one : contents_.workloads) {
      if (one.is_replaceable()) continue;
      warnings.push_back("the pods of " + one.text() + " are never evicted or deleted, because " +
                         "that loses " + one.data_in_pod() + ", so repeated kills wait for " +
                         "CrashLoopBackOff: if it may be lost, list the workload under " +
                         "`kubernetes.replaceable`");
    }
    for (const std::string& warning : warnings) {
      if (is_first) std::cerr << "warning: " << warning << "\n";
    }
    return {};
  }

  const KubernetesPlan plan_;
  std::unique_ptr<KubernetesApi> api_;
  NamespaceContents contents_;  // these three as of the last describe()
  json pods_;
  std::string witness_url_;
};

}  // namespace

std::shared_ptr<experiment::Stack> namespace_stack(const json& value) {
  KubernetesPlan plan = read_kubernetes_plan(value);
  if (plan.name_space.empty()) return nullptr;
  return std::make_shared<NamespaceStack>(std::move(plan));
}

}  // namespace roulette::chaos::targets::kubernetes
