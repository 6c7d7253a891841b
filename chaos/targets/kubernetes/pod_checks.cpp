// See pod_checks.h.
#include "chaos/targets/kubernetes/pod_checks.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

Error pods_refused(std::string why) {
  return Error{ErrorKind::Preflight, std::move(why)};
}

bool loses_pods(const experiment::PartPlan& part) {
  return part.needs.eviction || part.needs.deletion || replaces_killed_pods(part);
}

bool loses_containers(const experiment::PartPlan& part) {
  return loses_pods(part) || part.signals.kill || part.signals.term || !part.needs.image.empty();
}

bool probes_its_start(const PodFacts& pod) {
  return pod.spec.contains("readinessProbe") || pod.spec.contains("startupProbe");
}

Status check_one_pod(const experiment::PartPlan& part, const PodFacts& pod) {
  const PodsPlan& plan = *pods_of(part);
  const std::string it = "pod " + pod.name;
  if (pod.spec.is_null() || (plan.container.empty() && pod.containers.size() > 1))
    return pods_refused(it + " has the containers " + joined(pod.containers, ", ") +
                        ": name one of them with `container`");
  // A static pod is owned by its node, and deleting its object stops nothing.
  if (loses_pods(part) && (pod.owner.empty() || pod.owner.starts_with("node/")))
    return pods_refused(it +
                        " has no controller, so nothing would replace it: run it in a "
                        "Deployment or a StatefulSet");
  if (loses_pods(part) && !plan.pod.empty() && !pod.owner.starts_with("statefulset/"))
    return pods_refused("the replacement of " + it +
                        " would have another name: write `workload` or `selector`");
  if ((part.signals.kill || part.signals.term) && pod.restart_policy == "Never")
    return pods_refused(it + " has restartPolicy Never, so it would stay down: use Always");
  if (part.signals.term && pod.restart_policy == "OnFailure")
    return pods_refused(it +
                        " has restartPolicy OnFailure, so it would stay down after a clean "
                        "exit: use Always, or SIGKILL");
  return {};
}

bool includes_pod(const std::vector<PodFacts>& pods, const json& pod) {
  const std::string uid = string_member(api_field(pod, "/metadata"), "uid");
  return std::ranges::count(pods, uid, &PodFacts::uid) > 0;
}

void warn_of_probes(const experiment::PartPlan& part, const json& container,
                    std::vector<std::string>& out) {
  if (container.contains("livenessProbe") && (part.signals.pause || part.needs.network))
    out.emplace_back(
        "its liveness probe can turn a pause or a network fault into a restart, which makes the "
        "run inconclusive: keep such faults shorter than the probe tolerates");
  if (!container.contains("readinessProbe"))
    out.emplace_back(
        "it has no readiness probe, so a pod counts as ready as soon as its container starts");
  else if (api_field(container, "/readinessProbe").contains("tcpSocket"))
    out.emplace_back(
        "its readiness probe only opens a TCP connection, which also succeeds while the process "
        "is paused or cannot serve");
}

void warn_of_budgets(KubernetesApi& api, const experiment::PartPlan& part,
                     const std::vector<PodFacts>& pods, std::vector<std::string>& out) {
  const std::string& name_space = pods_of(part)->name_space;
  const Result<json> budgets =
      api.get("/apis/policy/v1/namespaces/" + name_space + "/poddisruptionbudgets");
  if (!budgets)
    return out.push_back("disruption budgets were not read: " + budgets.error().message);
  for (const json& budget : api_field(*budgets, "/items")) {
    const json& selector = api_field(budget, "/spec/selector");
    if (selector.is_null()) continue;  // it covers no pod
    const Result<json> covered = api.get(pods_path(name_space, selector));
    if (!covered) continue;
    const json& items = api_field(*covered, "/items");
    if (std::none_of(items.begin(), items.end(),
                     [&](const json& pod) { return includes_pod(pods, pod); }))
      continue;
    out.push_back(
        "disruption budget " + string_member(api_field(budget, "/metadata"), "name") + " allows " +
        counted(unsigned_member(api_field(budget, "/status"), "disruptionsAllowed"), "eviction") +
        " now: evict-pod waits for it, and all other faults ignore it");
  }
}

}  // namespace

Status check_pod_access(KubernetesApi& api, const experiment::SystemPlan& system,
                        const experiment::PartPlan& part) {
  if (gets_signals(part) && kubernetes_of(system).agent_image.empty())
    return pods_refused(
        "a signal to a pod needs an agent on its node: add `agent: {image: IMAGE, namespace: "
        "NAME}` under `kubernetes`, or write `do: evict-pod` for a graceful stop");
  const PodsPlan& plan = *pods_of(part);
  std::vector<std::pair<std::string, std::string>> needed{{"list", "pods"}, {"watch", "pods"}};
  if (!plan.workload.empty())
    needed.emplace_back("get", plan.workload.substr(0, plan.workload.find('/')) + "s.apps");
  if (part.needs.eviction) needed.emplace_back("create", "pods/eviction");
  if (part.needs.deletion || replaces_killed_pods(part)) needed.emplace_back("delete", "pods");
  if (!part.needs.image.empty()) needed.emplace_back("patch", "pods");
  for (const auto& [verb, resource] : needed) {
    if (const Status allowed = api.may(verb, resource, plan.name_space); !allowed)
      return pods_refused(allowed.error().message);
  }
  return {};
}

Status check_pods(const experiment::SystemPlan& system, const experiment::PartPlan& part,
                  const std::vector<PodFacts>& pods) {
  const std::string matches = "it matches " + counted(pods.size(), "pod");
  if (pods.size() > pods_of(part)->at_most)
    return pods_refused(matches + ", and `at_most` is " + std::to_string(pods_of(part)->at_most) +
                        ": select fewer, or raise `at_most`");
  std::set<std::string> owners;
  for (const PodFacts& pod : pods) owners.insert(pod.owner.empty() ? "no controller" : pod.owner);
  if (owners.size() > 1)
    return pods_refused("it matches pods of several owners (" + joined(owners, ", ") +
                        "): narrow the selector, or write `workload`");
  if (pods.size() > 1 && experiment::is_quorum_member(system, part.name))
    return pods_refused(matches + ", but a quorum member is exactly one pod: write `pod: NAME`");
  for (const PodFacts& pod : pods) {
    if (Status safe = check_one_pod(part, pod); !safe) return safe;
    // The faults of an exploration's sequence were not chosen by the user.
    if (system.sequence && loses_pods(part) && !pods_of(part)->replaceable &&
        !pod.data_in_pod.empty())
      return pods_refused("the removal of pod " + pod.name + " would lose " + pod.data_in_pod +
                          ": write `replaceable: false` under `pods` to remove no pod, or "
                          "`replaceable: true` if those files may be lost");
  }
  // The part's own `ready` probe and the workload would be served by a pod that has survived.
  if (part.returns_within_ms && loses_containers(part) && pods.size() > pods_of(part)->victims &&
      !std::ranges::all_of(pods, probes_its_start))
    return pods_refused(matches +
                        " without a readiness probe, so one that restarts and never serves would "
                        "count as recovered: add a readinessProbe, or remove `returns_within_ms`");
  return {};
}

Status check_pods_are_unshared(KubernetesApi& api, const experiment::SystemPlan& system,
                               const experiment::PartPlan& part,
                               const std::vector<PodFacts>& pods) {
  const PodsPlan& own = *pods_of(part);
  for (const experiment::PartPlan& other : system.parts) {
    if (other.name == part.name || pods_of(other) == nullptr ||
        pods_of(other)->name_space != own.name_space)
      continue;
    const bool same_container = own.container.empty() || pods_of(other)->container.empty() ||
                                own.container == pods_of(other)->container;
    if (!same_container && !loses_pods(part) && !part.needs.network) continue;
    const Result<std::vector<json>> theirs = api.pods(*pods_of(other));
    if (!theirs) return theirs.error().with_context("the pods of part " + other.name);
    for (const json& pod : *theirs) {
      if (!includes_pod(pods, pod)) continue;
      return pods_refused("pod " + pod_facts(pod, "").name + " also belongs to part " + other.name +
                          ", so one fault would hit both: give each part its own pods");
    }
  }
  return {};
}

std::vector<std::string> pod_warnings(KubernetesApi& api, const experiment::SystemPlan& system,
                                      const experiment::PartPlan& part,
                                      const std::vector<PodFacts>& pods) {
  std::vector<std::string> out;
  for (const PodFacts& pod : pods) {
    if (!pod.ready)
      out.push_back("pod " + pod.name + " is not ready" +
                    (pod.waiting.empty() ? "" : " (" + pod.waiting + ")"));
    if (pod.restarts > 0 && !replaces_killed_pods(part))
      out.push_back("pod " + pod.name + " has had " + counted(pod.restarts, "restart") +
                    ", so it may be in CrashLoopBackOff after its next exit");
  }
  if ((part.signals.kill || part.signals.term) && !replaces_killed_pods(part))
    out.emplace_back(
        "from the second kill of a container on, the kubelet delays its restart "
        "(CrashLoopBackOff), which can make the run inconclusive: write `replaceable: true` if its "
        "pods keep no data in an emptyDir");
  if (part.signals.term && !pods.empty() && pods.front().stop_signal.empty() &&
      kubernetes_of(system).runtime_socket.empty())
    out.emplace_back(
        "the API does not show its stop signal, so it gets SIGTERM: if its image has another "
        "STOPSIGNAL, set `agent.runtime_socket`");
  const bool gets_grace = part.needs.eviction || part.needs.deletion ||
                          (part.signals.term && pods_of(part)->own_grace_period);
  if (gets_grace && part.returns_within_ms && !pods.empty() &&
      pods.front().grace_s * 1000 >= *part.returns_within_ms)
    out.push_back("its grace period of " + std::to_string(pods.front().grace_s) +
                  " s counts towards `returns_within_ms`, so a container that ignores SIGTERM "
                  "misses that objective");
  if (pods.size() > pods_of(part)->victims &&
      (loses_pods(part) || gets_signals(part) || part.needs.network))
    out.emplace_back(
        "a timed fault may hit a pod that is idle or on standby: write one such fault for each "
        "pod, or use `target: sender`");
  if (!pods.empty()) warn_of_probes(part, pods.front().spec, out);
  if (loses_pods(part) || gets_signals(part)) warn_of_budgets(api, part, pods, out);
  for (std::string& warning : out) warning = part.name + ": " + warning;
  return out;
}

}  // namespace roulette::chaos::targets::kubernetes
