// Pods that Chaos Mesh and Litmus kill, as containers of this machine or as pods of a cluster: see
// foreign_plan.h and foreign_cluster.h.
//
// Invariant: a selector becomes a container's name only where it names one thing: a pod, a
// container, or the value of a single label that holds an application's name.
#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/cli/discover/system_draft.h"
#include "chaos/cli/import/foreign_cluster.h"
#include "chaos/cli/import/foreign_plan.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cli {
namespace {

using Names = std::vector<std::string>;
using Labels = PodLabels;

constexpr const char* kGraceful =
    "the fault is SIGTERM; no SIGKILL follows, and a part that does not exit is reported";

// The fields that every Kubernetes object has. Returns its namespace.
std::string read_object(ForeignFields& fields, const Names& groups) {
  const std::string version = fields.text("/apiVersion", groups.front());
  if (std::ranges::count(groups, version.substr(0, version.find('/'))) == 0)
    fields.refuse("/apiVersion", "apiVersion: expected " + groups.front() + "/v1alpha1");
  fields.take("/kind");
  const std::string name = fields.text("/metadata/name");
  if (fields.plan().title.empty()) fields.plan().title = name;
  fields.aside("/metadata", "only used by Kubernetes");
  fields.aside("/status", "the result of an earlier experiment");
  return fields.text("/metadata/namespace");
}

bool names_application(const std::string& key) {
  const Names keys{"app",
                   "name",
                   "run",
                   "component",
                   "service",
                   "k8s-app",
                   "io.kompose.service",
                   "app.kubernetes.io/name",
                   "app.kubernetes.io/instance",
                   "app.kubernetes.io/component",
                   "statefulset.kubernetes.io/pod-name"};
  return std::ranges::count(keys, key) != 0;
}

// What a manifest says about its targets, and where.
struct Selection {
  Names pods, containers;
  Labels labels;
  bool whole_pod = true;  // the fault is for the pod, whatever `containers` says
  std::string pods_at, containers_at;
  std::string remedy;  // how that tool names a container
};

Names targets_of(ForeignFields& fields, const Selection& selection) {
  Names names = selection.pods;
  if (names.empty() && selection.labels.size() == 1 && names_application(selection.labels[0].first))
    names = {selection.labels[0].second};
  if (!selection.containers.empty() && selection.containers != names) {
    if (selection.whole_pod || names.size() > 1) {
      fields.refuse(
          selection.containers_at,
          selection.whole_pod
              ? "this fault kills the whole pod, not the named container: " + selection.remedy
              : "one container name in several pods is not one target: name one pod");
      return {};
    }
    names = selection.containers;
  }
  const auto valid = [](const std::string& name) { return can_be_name(name, false); };
  if (names.empty() || !std::ranges::all_of(names, valid)) {
    fields.refuse(selection.pods_at, "the selector names no container: " + selection.remedy);
    return {};
  }
  for (const std::string& name : names)
    fields.differs(
        selection.pods_at,
        "the container '" + name + "' on this machine replaces the pods that the selector matches");
  return names;
}

// The same in a cluster. Sets the namespace and the container of `kill`.
Names cluster_targets_of(ForeignFields& fields, const Selection& selection, ForeignKill& kill) {
  const Result<std::string> space = pod_namespace(kill.space, fields.plan().cluster);
  const Result<Names> names = space ? pod_targets(selection.pods, selection.labels) : space.error();
  if (!names) {
    fields.refuse(selection.pods_at, names.error().message);
    return {};
  }
  if (selection.containers.size() > 1 ||
      !std::ranges::all_of(selection.containers, can_be_kubernetes_name))
    fields.refuse(selection.containers_at, "name one container of the pod");
  if (!selection.pods.empty() && kill.action == "delete-pod")
    fields.differs(selection.pods_at,
                   "a named pod must return under its name, as in a StatefulSet; else use labels");
  kill.in_pods = true;
  kill.space = *space;
  kill.container = selection.containers.empty() ? "" : selection.containers.front();
  return *names;
}

void take_share(ForeignFields& fields, const std::string& at, std::uint32_t percent,
                ForeignKill& kill) {
  if (const Status hit = hit_share(percent, fields.plan().cluster, kill); !hit)
    fields.refuse(at, hit.error().message);
}

// ---- Chaos Mesh ----

// The period of "@every 30s", and of cron lines with even steps of minutes or seconds.
std::optional<std::int64_t> period_of(const std::string& schedule) {
  Names words;
  std::istringstream in(schedule);
  for (std::string word; in >> word;) words.push_back(word);
  if (words.size() == 2 && words[0] == "@every") {
    // robfig/cron rounds down to whole seconds, and up to one second.
    const auto every = read_duration_ms(words[1]);
    return every ? std::optional(std::max<std::int64_t>(1000, *every / 1000 * 1000)) : every;
  }
  if (words == Names{"@hourly"}) return kForeignHourMs;
  if (words.size() == 6 && words[0] == "0") words.erase(words.begin());
  if (words.size() != 5 && words.size() != 6) return std::nullopt;
  if (!std::all_of(words.begin() + 1, words.end(), [](const auto& word) { return word == "*"; }))
    return std::nullopt;
  const std::string step = words[0] == "*" ? "*/1" : words[0];
  if (!step.starts_with("*/")) return std::nullopt;
  const auto count = read_whole_number<std::int64_t>(step.substr(2), 1, 60);
  if (!count || 60 % *count != 0) return std::nullopt;
  return *count * (words.size() == 6 ? 1000 : 60'000);
}

void read_schedule(ForeignFields& fields, const std::string& pointer, ForeignKill& kill) {
  const auto every = period_of(fields.text(pointer));
  if (!every)
    return fields.refuse(
        pointer, "a schedule by time of day cannot be imported: write `@every 30s`, up to 1h");
  // A schedule first fires one period after it was applied.
  kill.at_ms = kill.every_ms = *every;
  kill.scheduled = true;
}

// Whether the mode takes all of `count` pods. A label stands for one pod.
void read_mode(ForeignFields& fields, const std::string& spec, std::size_t count) {
  const std::string mode = fields.text(spec + "/mode", "one");
  const auto value = read_whole_number<std::size_t>(fields.text(spec + "/value"));
  const bool all = mode == "all" || (mode == "one" && count == 1) ||
                   (mode == "fixed" && value && *value == count) ||
                   (mode == "fixed-percent" && value && *value == 100);
  if (!all)
    fields.refuse(spec + "/mode",
                  "mode: a choice among pods cannot be imported; name the pods and write `all`");
}

Selection read_selector(ForeignFields& fields, const std::string& selector, ForeignKill& kill) {
  Selection out;
  out.pods_at = selector;
  out.remedy = "write `action: container-kill` and `containerNames: [NAME]`";
  Names spaces = fields.texts(selector + "/namespaces");
  const Names listed = fields.members(selector + "/pods", json::value_t::object);
  if (!listed.empty()) {
    spaces.clear();
    fields.aside(selector + "/labelSelectors", "Chaos Mesh ignores it when `pods` is given");
  }
  for (const std::string& space : listed) {
    spaces.push_back(last_key(space));
    for (const std::string& pod : fields.texts(space)) out.pods.push_back(pod);
  }
  if (spaces.size() > 1)
    fields.refuse(selector + (listed.empty() ? "/namespaces" : "/pods"),
                  fields.plan().cluster.is_given()
                      ? "namespaces: a part has one; select within a single one"
                      : "namespaces: containers on this machine have no namespaces; select within "
                        "a single one");
  if (!spaces.empty()) kill.space = spaces[0];
  if (listed.empty()) {
    for (const std::string& label :
         fields.members(selector + "/labelSelectors", json::value_t::object))
      out.labels.emplace_back(last_key(label), fields.text(label));
  }
  const Names phases = fields.texts(selector + "/podPhaseSelectors");
  if (!phases.empty() && std::ranges::count(phases, "Running") == 0)
    fields.refuse(selector + "/podPhaseSelectors", "podPhaseSelectors: only Running is supported");
  for (const char* other : {"/expressionSelectors", "/annotationSelectors", "/fieldSelectors",
                            "/nodeSelectors", "/nodes"})
    fields.refuse_if_given(selector + other, "select by `pods` or by `labelSelectors` instead");
  return out;
}

void read_spec(ForeignFields& fields, const std::string& spec, ForeignKill kill) {
  const std::string action = fields.text(spec + "/action", "pod-kill");
  if (action != "pod-kill" && action != "container-kill")
    fields.refuse(spec + "/action", action + ": only pod-kill and container-kill can be imported");
  Selection selection = read_selector(fields, spec + "/selector", kill);
  read_mode(fields, spec, std::max<std::size_t>(1, selection.pods.size()));
  selection.whole_pod = action == "pod-kill";
  selection.containers_at = spec + "/containerNames";
  selection.containers = fields.texts(selection.containers_at);
  if (selection.containers.empty() && fields.find(spec + "/containerName") != nullptr)
    selection.containers = {fields.text(spec + "/containerName")};  // Chaos Mesh 1
  if (action == "container-kill" && selection.containers.empty())
    fields.refuse(spec + "/action", "container-kill needs `containerNames: [NAME]`");
  const auto grace = read_whole_number<std::uint32_t>(fields.text(spec + "/gracePeriod", "0"));
  if (!grace) fields.refuse(spec + "/gracePeriod", "gracePeriod: write whole seconds");
  kill.asks = selection.whole_pod && grace && *grace > 0;
  if (kill.asks) fields.differs(spec + "/gracePeriod", kGraceful);
  if (!selection.whole_pod) fields.aside(spec + "/gracePeriod", "applies to pod-kill only");
  fields.aside(spec + "/duration", "a kill has no duration");
  if (fields.find(spec + "/scheduler") != nullptr)
    read_schedule(fields, spec + "/scheduler/cron", kill);  // Chaos Mesh 1
  kill.line = fields.line(selection.pods_at);
  for (const std::string& name : targets_of(fields, selection)) {
    kill.name = name;
    fields.plan().kills.push_back(kill);
  }
}

void read_cluster_mode(ForeignFields& fields, const std::string& spec, const Selection& selection,
                       ForeignKill& kill) {
  if (!selection.pods.empty()) return read_mode(fields, spec, selection.pods.size());
  const std::string mode = fields.text(spec + "/mode", "one");
  const auto value =
      read_whole_number<std::uint32_t>(fields.text(spec + "/value"), 1, kMostForeignPods);
  if (mode == "all" || (mode == "fixed-percent" && value))
    take_share(fields, spec + "/mode", mode == "all" ? 100 : *value, kill);
  else if (mode == "fixed" && value)
    kill.victims = *value;
  else if (mode != "one")
    fields.refuse(spec + "/mode",
                  "mode: write one, all, or fixed or fixed-percent with a value from 1 to 100");
}

void read_pod_action(ForeignFields& fields, const std::string& spec, Selection& selection,
                     ForeignKill& kill) {
  const std::string action = fields.text(spec + "/action", "pod-kill");
  selection.containers_at = spec + "/containerNames";
  if (action != "container-kill")
    fields.aside(selection.containers_at, "applies to container-kill only");
  if (action != "pod-kill") fields.aside(spec + "/gracePeriod", "applies to pod-kill only");
  if (action != "pod-failure") fields.aside(spec + "/duration", "a kill has no duration");
  if (action == "pod-kill") {
    kill.action = "delete-pod";
    fields.take(spec + "/gracePeriod");
    fields.differs(spec + "/gracePeriod", kOwnGracePeriod);
  } else if (action == "container-kill") {
    selection.containers = fields.texts(selection.containers_at);
    if (selection.containers.empty())
      fields.refuse(spec + "/action", "container-kill needs `containerNames: [NAME]`");
  } else if (action == "pod-failure") {
    kill.pause_ms = read_duration_ms(fields.text(spec + "/duration")).value_or(0);
    if (kill.pause_ms == 0)
      fields.refuse(spec + "/duration", "duration: write a time with its unit, such as 30s");
    fields.differs(spec + "/action",
                   "pod-failure: here one container is paused for that long, not stopped; it keeps "
                   "its memory and its connections");
  } else {
    fields.refuse(spec + "/action", "action: write pod-kill, container-kill or pod-failure");
  }
}

// The other end of a NetworkChaos. A fault cuts its victims off from every pod of a part.
void read_mesh_peers(ForeignFields& fields, const std::string& target, ForeignKill& kill) {
  if (fields.find(target) == nullptr) return;
  ForeignKill peer;
  peer.space = kill.space;
  const Selection selection = read_selector(fields, target + "/selector", peer);
  if (!selection.pods.empty())
    read_mode(fields, target, selection.pods.size());
  else if (fields.text(target + "/mode") != "all")
    fields.refuse(target + "/mode", "mode: a choice among the pods of `target` cannot be imported");
  kill.peers = cluster_targets_of(fields, selection, peer);
  kill.peer_space = peer.space;
}

void read_cluster_spec(ForeignFields& fields, const std::string& spec, bool network,
                       ForeignKill kill) {
  if (network) read_mesh_peers(fields, spec + "/target", kill);
  Selection selection = read_selector(fields, spec + "/selector", kill);
  read_cluster_mode(fields, spec, selection, kill);
  network ? read_network_action(fields, spec, kill)
          : read_pod_action(fields, spec, selection, kill);
  if (network && kill.peers.empty() && kill.victims > 1)
    fields.differs(spec + "/mode", "mode: here the victims still reach each other as before");
  if (kill.delay_ms > 0 && !kill.peers.empty())
    fields.differs(spec + "/target",
                   "target: a call through a Service is delayed only on its return");
  if (fields.find(spec + "/scheduler") != nullptr)
    read_schedule(fields, spec + "/scheduler/cron", kill);  // Chaos Mesh 1
  kill.line = fields.line(selection.pods_at);
  for (const std::string& name : cluster_targets_of(fields, selection, kill)) {
    if (kill.peer_space == kill.space && std::ranges::count(kill.peers, name) > 0)
      fields.refuse(spec + "/target", "target: it selects the victims too; name the pods of each");
    kill.name = name;
    fields.plan().kills.push_back(kill);
  }
}

void read_mesh_object(ForeignFields& fields) {
  ForeignKill kill;
  kill.space = read_object(fields, {"chaos-mesh.org", "pingcap.com"});
  const std::string paused = "/metadata/annotations/experiment.chaos-mesh.org~1pause";
  if (fields.text(paused) == "true")
    fields.refuse(paused, "the experiment is paused: remove this annotation");
  const bool in_cluster = fields.plan().cluster.is_given();
  const bool scheduled = fields.text("/kind") == "Schedule";
  const std::string type = fields.text(scheduled ? "/spec/type" : "/kind");
  const bool network = in_cluster && type == "NetworkChaos";
  const auto read = [&](const std::string& spec) {
    in_cluster ? read_cluster_spec(fields, spec, network, kill) : read_spec(fields, spec, kill);
  };
  if (!scheduled) return read("/spec");
  if (type != "PodChaos" && !network) {
    fields.take("/spec");
    return fields.refuse("/spec/type", std::string("type: only a Schedule of PodChaos ") +
                                           (in_cluster ? "or NetworkChaos " : "") +
                                           "can be imported");
  }
  read_schedule(fields, "/spec/schedule", kill);
  for (const char* own :
       {"/spec/historyLimit", "/spec/concurrencyPolicy", "/spec/startingDeadlineSeconds"})
    fields.aside(own, "only affects how Chaos Mesh runs");
  read(network ? "/spec/networkChaos" : "/spec/podChaos");
}

// ---- Litmus ----

// An experiment's list `env`. An empty value counts as not given.
class LitmusVariables {
 public:
  LitmusVariables(ForeignFields& fields, std::string at) : fields_(fields), at_(std::move(at)) {
    for (const std::string& entry : fields.members(at_, json::value_t::array)) {
      const std::string name = fields.text(entry + "/name");
      if (!entries_.emplace(name, entry).second) fields.refuse(entry, name + " is given twice");
    }
  }
  [[nodiscard]] std::string where(const std::string& name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? at_ + "/none" : found->second;
  }
  std::string text(const std::string& name, const std::string& otherwise = "") {
    read_.insert(name);
    return fields_.text(where(name) + "/value", otherwise);
  }
  // The installed ChaosExperiment may have another default than the experiment's program.
  std::string text_or_default(const std::string& name, const std::string& otherwise) {
    std::string given = text(name);
    if (!given.empty()) return given;
    fields_.differs(at_, name + " is not given: " + otherwise +
                             " is assumed, but your ChaosExperiment may set another value");
    return otherwise;
  }
  std::int64_t seconds_ms(const std::string& name, const std::string& value, std::int64_t least) {
    const auto seconds = read_whole_number<std::int64_t>(value, least, kForeignHourMs / 1000);
    if (!seconds) refuse(name, "write whole seconds from " + std::to_string(least) + " to 3600");
    return 1000 * (seconds ? *seconds : 1);
  }
  void refuse(const std::string& name, const std::string& why) {
    fields_.refuse(where(name), name + ": " + why);
  }
  void refuse_unread() {
    const Names own{"CONTAINER_RUNTIME",
                    "SOCKET_PATH",
                    "LIB",
                    "LIB_IMAGE_PULL_POLICY",
                    "LIB_IMAGE",
                    "INSTANCE_ID",
                    "DEFAULT_HEALTH_CHECK",
                    "STATUS_CHECK_TIMEOUT",
                    "STATUS_CHECK_DELAY",
                    "CONTAINER_API_TIMEOUT",
                    "SET_HELPER_DATA"};
    for (const auto& [name, entry] : entries_) {
      if (read_.contains(name) || fields_.take(entry + "/value") == nullptr) continue;
      if (std::ranges::count(own, name) != 0)
        fields_.plan().aside.push_back(
            {fields_.line(entry), name + ": only affects how Litmus runs"});
      else
        refuse(name, "this variable is unknown or cannot be imported");
    }
  }

 private:
  ForeignFields& fields_;
  std::string at_;
  std::map<std::string, std::string> entries_;
  std::set<std::string> read_;
};

Names comma_separated(const std::string& text) {
  Names out = split_at(text, ',');
  std::ranges::transform(out, out.begin(), without_margins);
  return out;
}

Labels read_labels(ForeignFields& fields, const std::string& pointer) {
  const Result<Labels> labels = equality_labels(fields.text(pointer));
  if (!labels) fields.refuse(pointer, "applabel: " + labels.error().message);
  return labels ? *labels : Labels{};
}

bool litmus_stops_gracefully(ForeignFields& fields, LitmusVariables& env, bool deletes) {
  if (!deletes) {
    const std::string signal = env.text("SIGNAL", "SIGKILL");
    if (signal != "SIGKILL" && signal != "SIGTERM")
      env.refuse("SIGNAL", "write SIGKILL or SIGTERM");
    if (signal == "SIGTERM") fields.differs(env.where("SIGNAL"), kGraceful);
    return signal == "SIGTERM";
  }
  const auto force = read_go_boolean(env.text_or_default("FORCE", "false"));
  if (!force) env.refuse("FORCE", "write true or false");
  if (force == false) fields.differs(env.where("FORCE"), kGraceful);
  return force == false;
}

// Litmus kills, waits CHAOS_INTERVAL, and repeats until TOTAL_CHAOS_DURATION is over. It waits
// RAMP_TIME before and after that. Moves `kill.at_ms` to the experiment's end.
void add_rounds(ForeignFields& fields, LitmusVariables& env, bool deletes, const Names& names,
                ForeignKill& kill) {
  const std::int64_t ramp = env.seconds_ms("RAMP_TIME", env.text("RAMP_TIME", "0"), 0);
  const std::int64_t every =
      env.seconds_ms("CHAOS_INTERVAL", env.text_or_default("CHAOS_INTERVAL", "10"), 1);
  const std::int64_t whole =
      env.seconds_ms("TOTAL_CHAOS_DURATION",
                     env.text_or_default("TOTAL_CHAOS_DURATION", deletes ? "30" : "20"), 1);
  const std::string sequence = env.text("SEQUENCE", "parallel");
  const bool serial = sequence == "serial" || sequence == "Serial";
  if (!serial && sequence != "parallel" && sequence != "Parallel")
    env.refuse("SEQUENCE", "write serial or parallel");
  else if (serial && !deletes && names.size() > 1)
    env.refuse("SEQUENCE", "write one container-kill experiment for each pod");
  std::vector<ForeignKill>& kills = fields.plan().kills;
  kill.at_ms += ramp;
  for (const std::int64_t end = kill.at_ms + whole; kill.at_ms < end; kill.at_ms += every) {
    for (std::size_t i = 0; i < names.size() && kills.size() <= kMostForeignKills; ++i) {
      if (serial && i > 0) kill.at_ms += every;
      kill.name = names[i];
      kills.push_back(kill);
    }
  }
  kill.at_ms += ramp;
}

// Litmus takes the share of the pods that match, and one pod if none is given.
Names litmus_cluster_targets(ForeignFields& fields, LitmusVariables& env,
                             const Selection& selection, ForeignKill& kill) {
  kill.action = selection.whole_pod ? "delete-pod" : "";
  kill.victims = 1;
  const std::string name = "PODS_AFFECTED_PERC";
  const auto share = read_whole_number<std::uint32_t>(env.text(name, "0"), 0, 100);
  if (!share)
    env.refuse(name, "write one whole number from 0 to 100");
  else if (*share > 0 && selection.pods.empty())
    take_share(fields, env.where(name), *share, kill);
  else if (*share > 0 && *share < 100)
    env.refuse(name, "the pods are named in TARGET_PODS: remove this");
  if (kill.victims > 1 && lower_case(env.text("SEQUENCE")) == "serial")
    env.refuse("SEQUENCE", "the victims of one fault are hit at once: write parallel");
  if (!selection.whole_pod)
    kill.asks = litmus_stops_gracefully(fields, env, false);
  else if (read_go_boolean(env.text_or_default("FORCE", "false")) != false)
    fields.differs(env.where("FORCE"), std::string("FORCE: ") + kOwnGracePeriod);
  return cluster_targets_of(fields, selection, kill);
}

void read_experiment(ForeignFields& fields, const std::string& at, const Labels& labels,
                     ForeignKill& kill) {
  const std::string name = fields.text(at + "/name");
  if (name != "pod-delete" && name != "container-kill")
    return fields.refuse(at, name + ": only pod-delete and container-kill can be imported");
  const std::string components = at + "/spec/components";
  for (const char* own : {"/statusCheckTimeouts", "/experimentImage", "/experimentAnnotations",
                          "/experimentImagePullSecrets", "/nodeSelector", "/tolerations",
                          "/resources", "/configMaps", "/secrets"})
    fields.aside(components + own, "only affects how Litmus runs");
  if (fields.text(at + "/spec/rank", "0") != "0")
    fields.refuse(at + "/spec/rank", "rank: remove it, and list the experiments in their order");
  LitmusVariables env(fields, components + "/env");
  Selection selection;
  selection.pods = comma_separated(env.text("TARGET_PODS"));
  selection.labels = labels;
  selection.whole_pod = name == "pod-delete";
  selection.pods_at = at;
  selection.containers_at = env.where("TARGET_CONTAINER");
  selection.remedy = "name it in TARGET_PODS, or in TARGET_CONTAINER of container-kill";
  const std::string container = env.text("TARGET_CONTAINER");
  if (container == "all") env.refuse("TARGET_CONTAINER", "name one container");
  if (!container.empty()) selection.containers = {container};
  const std::string share = env.text("PODS_AFFECTED_PERC", "0");
  const bool in_cluster = fields.plan().cluster.is_given();
  if (!in_cluster && share != "0" && share != "100")
    env.refuse("PODS_AFFECTED_PERC", "name the pods in TARGET_PODS, and remove this");
  if (read_go_boolean(env.text("RANDOMNESS", "false")) != false)
    env.refuse("RANDOMNESS", "the times of faults are fixed before a run: write false");
  if (!in_cluster) kill.asks = litmus_stops_gracefully(fields, env, selection.whole_pod);
  kill.line = fields.line(at);
  const Names names = in_cluster ? litmus_cluster_targets(fields, env, selection, kill)
                                 : targets_of(fields, selection);
  add_rounds(fields, env, selection.whole_pod, names, kill);
  fields.differs(at, "Litmus also waits for the pod to recover; here the times are fixed");
  env.refuse_unread();
}

}  // namespace

void read_pod_chaos(ForeignFields& fields) {
  fields.read_step("", [&] { read_mesh_object(fields); });
}

void read_chaos_engine(ForeignFields& fields) {
  ForeignKill kill;
  Labels labels;
  Names experiments;
  const bool usable = fields.read_step("", [&] {
    const std::string own_space = read_object(fields, {"litmuschaos.io"});
    const bool in_cluster = fields.plan().cluster.is_given();
    if (fields.text("/spec/engineState", "active") != "active")
      fields.refuse("/spec/engineState", "engineState: the engine is stopped; write active");
    labels = read_labels(fields, "/spec/appinfo/applabel");
    kill.space = fields.text("/spec/appinfo/appns", in_cluster ? own_space : "");
    const std::string owner = "/spec/appinfo/appkind";
    if (!in_cluster)
      fields.aside(owner, "only used by Kubernetes");
    else if (fields.take(owner) != nullptr)
      fields.differs(owner, "appkind: the labels select the pods, whichever workload owns them");
    fields.refuse_if_given("/spec/selectors", "select by appinfo or by TARGET_PODS instead");
    for (const char* own : {"/annotationCheck", "/auxiliaryAppInfo", "/monitoring",
                            "/chaosServiceAccount", "/jobCleanUpPolicy", "/components",
                            "/defaultHealthCheck", "/terminationGracePeriodSeconds"})
      fields.aside(std::string("/spec") + own, "only affects how Litmus runs");
    fields.take("/spec/experiments");
    experiments = fields.members("/spec/experiments", json::value_t::array);
  });
  if (!usable) return;
  // One after the other. A probe changes no fault, so the experiment is kept without it.
  for (const std::string& at : experiments) {
    fields.refuse_if_given(
        at + "/spec/probe",
        "probes cannot be imported: the run checks payments on the blockchain instead");
    fields.read_step(at, [&] { read_experiment(fields, at, labels, kill); });
  }
}

}  // namespace roulette::chaos::cli
