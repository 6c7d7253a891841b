// Building the objects: see kubernetes_objects.h.
//
// Each process is a StatefulSet of one pod, because the pods of one StatefulSet cannot mount
// different Secrets. Service `member-I` stands for machine I of docs/cluster/deploying.md: its
// named ports lead to the processes with the index I, on whichever nodes they run.
#include "chaos/cluster/provision/kubernetes_objects.h"

#include <algorithm>
#include <utility>

#include "chaos/cluster/provision/deployment.h"
#include "common/base/base64.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr char kAppLabel[] = "app.kubernetes.io/name";
constexpr char kAppName[] = "quorum-roulette";
constexpr char kRoleLabel[] = "app.kubernetes.io/component";
constexpr char kIndexLabel[] = "quorum-roulette/index";
// On other namespaces, to let their pods in.
constexpr char kClientLabel[] = "quorum-roulette/client";
constexpr char kMonitoringLabel[] = "quorum-roulette/monitoring";
constexpr char kNodeTopology[] = "kubernetes.io/hostname";
constexpr char kEtcdProbePortName[] = "etcd-metrics";
constexpr char kSecretMount[] = "/etc/roulette";
constexpr char kPrivateMount[] = "/run/roulette";
constexpr int kPodUser = 65532;  // as in tools/image
constexpr int kApiServicePort = 80;

std::string role_word(Role role) {
  const std::string name = ProcessName{role, 0}.text();
  return name.substr(0, name.rfind('-'));
}

// A port's name has at most 15 characters.
std::pair<std::string, std::string> port_names(Role role) {
  if (role == Role::Etcd) return {"etcd-client", "etcd-peer"};
  if (role == Role::Bitcoind) return {"node-rpc", "node-p2p"};
  if (role == Role::Coordinator) return {"coordinator-tls", "api"};
  return {role_word(role) + "-tls", role_word(role) + "-http"};
}

json role_labels(Role role) {
  return {{kAppLabel, kAppName}, {kRoleLabel, role_word(role)}};
}

json process_labels(const ProcessName& name) {
  json labels = role_labels(name.role);
  labels[kIndexLabel] = std::to_string(name.index);
  return labels;
}

json matching_labels(const json& labels) {
  return {{"matchLabels", labels}};
}

json namespaced(const KubernetesCluster& cluster, const char* version, const char* kind,
                const std::string& name) {
  return {{"apiVersion", version},
          {"kind", kind},
          {"metadata",
           {{"name", name},
            {"namespace", cluster.options.name_space},
            {"labels", {{kAppLabel, kAppName}}}}}};
}

json namespace_object(const KubernetesCluster& cluster) {
  return {{"apiVersion", "v1"},
          {"kind", "Namespace"},
          {"metadata",
           {{"name", cluster.options.name_space},
            {"labels",
             {{kAppLabel, kAppName},
              {"pod-security.kubernetes.io/enforce", "restricted"},
              {"pod-security.kubernetes.io/warn", "restricted"}}}}}};
}

// ---- Services ----

json service_port(const std::string& name, int port) {
  return {{"name", name}, {"port", port}, {"targetPort", name}};
}

std::string member_service_name(std::size_t index) {
  return "member-" + std::to_string(index);
}

json service_objects(const KubernetesCluster& cluster) {
  json out = json::array();
  for (std::size_t i = 0; i < cluster.hosts.addresses.size(); ++i) {
    json ports = json::array();
    for (const ProcessPorts& process : cluster.processes) {
      if (process.name.index != i) continue;
      const auto names = port_names(process.name.role);
      ports.push_back(service_port(names.first, process.main));
      ports.push_back(service_port(names.second, process.second));
    }
    json service = namespaced(cluster, "v1", "Service", member_service_name(i));
    // Members become ready by talking to each other, so they must be reachable before that.
    service["spec"] = {{"clusterIP", cluster.hosts.addresses[i]},
                       {"publishNotReadyAddresses", true},
                       {"selector", {{kAppLabel, kAppName}, {kIndexLabel, std::to_string(i)}}},
                       {"ports", ports}};
    out.push_back(service);
  }
  // Last, so that the address that Kubernetes gives it is none of the fixed ones.
  json api = namespaced(cluster, "v1", "Service", "api");
  api["spec"] = {{"selector", role_labels(Role::Coordinator)},
                 {"ports", json::array({service_port("api", kApiServicePort)})}};
  out.push_back(api);
  return out;
}

// ---- network policies ----

json pods_of_role(Role role) {
  return {{"podSelector", matching_labels(role_labels(role))}};
}

json namespaces_with(const char* label) {
  return {{"namespaceSelector", matching_labels({{label, "true"}})}};
}

json policy_rule(const char* direction, const json& peer, const std::string& port) {
  return {{direction, json::array({peer})},
          {"ports", json::array({json{{"protocol", "TCP"}, {"port", port}}})}};
}

struct AllowedFlow {
  Role from, to;
  std::string port;
};

std::vector<AllowedFlow> allowed_flows() {
  const auto to_main = [](Role from, Role to) {
    return AllowedFlow{from, to, port_names(to).first};
  };
  return {to_main(Role::Coordinator, Role::Signer),
          to_main(Role::Coordinator, Role::Ledger),
          to_main(Role::Coordinator, Role::Coordinator),
          to_main(Role::Coordinator, Role::Bitcoind),
          to_main(Role::Ledger, Role::Ledger),
          to_main(Role::Ledger, Role::Etcd),
          {Role::Etcd, Role::Etcd, port_names(Role::Etcd).second},
          {Role::Bitcoind, Role::Bitcoind, port_names(Role::Bitcoind).second}};
}

json ingress_from_outside(const KubernetesCluster& cluster, Role role) {
  json rules = json::array();
  const auto names = port_names(role);
  if (role != Role::Bitcoind)
    rules.push_back(policy_rule("from", namespaces_with(kMonitoringLabel),
                                role == Role::Etcd ? kEtcdProbePortName : names.second));
  if (role == Role::Coordinator)
    rules.push_back(policy_rule("from", namespaces_with(kClientLabel), names.second));
  const std::string& address = cluster.hosts.operator_address;
  if (!address.empty() && (role == Role::Coordinator || role == Role::Bitcoind))
    rules.push_back(policy_rule("from", {{"ipBlock", {{"cidr", address + "/32"}}}},
                                role == Role::Bitcoind ? names.first : names.second));
  return rules;
}

json policy_objects(const KubernetesCluster& cluster) {
  const json both = json::array({"Ingress", "Egress"});
  const char* version = "networking.k8s.io/v1";
  json deny = namespaced(cluster, version, "NetworkPolicy", "deny-by-default");
  deny["spec"] = {{"podSelector", json::object()}, {"policyTypes", both}};
  json out = json::array({deny});
  for (const RoleQuorum& quorum : role_quorums(cluster.plan)) {
    json ingress = ingress_from_outside(cluster, quorum.role);
    json egress = json::array();
    for (const AllowedFlow& flow : allowed_flows()) {
      if (flow.to == quorum.role)
        ingress.push_back(policy_rule("from", pods_of_role(flow.from), flow.port));
      if (flow.from == quorum.role)
        egress.push_back(policy_rule("to", pods_of_role(flow.to), flow.port));
    }
    json policy = namespaced(cluster, version, "NetworkPolicy", role_word(quorum.role));
    policy["spec"] = {{"podSelector", matching_labels(role_labels(quorum.role))},
                      {"policyTypes", both},
                      {"ingress", ingress},
                      {"egress", egress}};
    out.push_back(policy);
  }
  return out;
}

// ---- quorums ----

json budget_objects(const KubernetesCluster& cluster) {
  json out = json::array();
  for (const RoleQuorum& quorum : role_quorums(cluster.plan)) {
    json budget = namespaced(cluster, "policy/v1", "PodDisruptionBudget", role_word(quorum.role));
    budget["spec"] = {{"minAvailable", quorum.needed},
                      {"selector", matching_labels(role_labels(quorum.role))}};
    out.push_back(budget);
  }
  return out;
}

json spread_constraints(const RoleQuorum& quorum) {
  const auto constraint = [&quorum](const char* key, int skew, const char* otherwise) {
    return json{{"topologyKey", key},
                {"maxSkew", skew},
                {"whenUnsatisfiable", otherwise},
                {"labelSelector", matching_labels(role_labels(quorum.role))}};
  };
  json out = json::array({constraint(kNodeTopology, 1, "ScheduleAnyway")});
  if (quorum.count == quorum.needed) return out;  // no placement survives the loss of a node
  // With fewer nodes than `minDomains` the scheduler takes the emptiest node to have no pod, and
  // with that many it has none. `maxSkew` is therefore the most pods that any node gets.
  json limit = constraint(kNodeTopology, quorum.count - quorum.needed, "DoNotSchedule");
  limit["minDomains"] = quorum.count + 1;
  out.push_back(limit);
  return out;
}

// ---- pods ----

// The files of a Secret belong to root and are readable by the pod's group, which a signer refuses.
// Each start therefore copies them into memory, for the process's user alone.
std::string start_script(const ProcessName& name) {
  const std::string own = kPrivateMount;
  const std::string state = std::string(kPodStateFolder) + "/" + name.text();
  const bool daemon = name.role != Role::Etcd && name.role != Role::Bitcoind;
  const std::string program = daemon ? "/usr/lib/roulette/roulette-" + role_word(name.role) +
                                           " --config " + own + "/config.json"
                                     : "sh " + own + "/command";
  return "umask 077 && rm -f " + own + "/* && cp -L " + kSecretMount + "/* " + own +
         " && mkdir -p " + state + "/data && exec " + program;
}

json probe_of(Role role, bool readiness) {
  json probe{{"periodSeconds", readiness ? 2 : 10},
             {"timeoutSeconds", 5},
             {"failureThreshold", readiness ? 3 : 6}};
  if (role == Role::Bitcoind) {
    probe["tcpSocket"] = {{"port", port_names(role).first}};
    return probe;
  }
  const char* alive = role == Role::Etcd ? "/livez" : "/healthz";
  probe["httpGet"] = {{"path", readiness ? "/readyz" : alive},
                      {"port", role == Role::Etcd ? kEtcdProbePortName : port_names(role).second}};
  return probe;
}

json container_of(const KubernetesCluster& cluster, const ProcessPorts& process) {
  const Role role = process.name.role;
  const auto port = [](const std::string& name, int number) {
    return json{{"name", name}, {"containerPort", number}};
  };
  const auto mount = [](const char* name, const char* path) {
    return json{{"name", name}, {"mountPath", path}};
  };
  json ports = json::array(
      {port(port_names(role).first, process.main), port(port_names(role).second, process.second)});
  if (role == Role::Etcd) ports.push_back(port(kEtcdProbePortName, kEtcdProbePort));
  // A long log or chain takes minutes to load.
  json startup = probe_of(role, false);
  startup["periodSeconds"] = 2;
  startup["failureThreshold"] = 300;
  return {
      {"name", role_word(role)},
      {"image", cluster.options.image},
      {"imagePullPolicy", "IfNotPresent"},
      {"command", json::array({"sh", "-c", start_script(process.name)})},
      {"ports", ports},
      {"startupProbe", startup},
      {"readinessProbe", probe_of(role, true)},
      {"livenessProbe", probe_of(role, false)},
      {"resources", {{"requests", {{"cpu", "100m"}, {"memory", "128Mi"}}}}},
      {"terminationMessagePolicy", "FallbackToLogsOnError"},
      {"securityContext",
       {{"allowPrivilegeEscalation", false},
        {"readOnlyRootFilesystem", true},
        {"capabilities", {{"drop", json::array({"ALL"})}}}}},
      {"volumeMounts", json::array({mount("secret", kSecretMount), mount("private", kPrivateMount),
                                    mount("state", kPodStateFolder)})}};
}

json pod_spec(const KubernetesCluster& cluster, const ProcessPorts& process,
              const RoleQuorum& quorum) {
  const json secret{{"name", "secret"},
                    {"secret", {{"secretName", process.name.text()}, {"defaultMode", 0440}}}};
  const json memory{{"name", "private"},
                    {"emptyDir", {{"medium", "Memory"}, {"sizeLimit", "16Mi"}}}};
  return {{"automountServiceAccountToken", false},
          {"enableServiceLinks", false},
          {"securityContext",
           {{"runAsNonRoot", true},
            {"runAsUser", kPodUser},
            {"runAsGroup", kPodUser},
            {"fsGroup", kPodUser},
            {"fsGroupChangePolicy", "OnRootMismatch"},
            {"seccompProfile", {{"type", "RuntimeDefault"}}}}},
          {"topologySpreadConstraints", spread_constraints(quorum)},
          {"containers", json::array({container_of(cluster, process)})},
          {"volumes", json::array({secret, memory})}};
}

json volume_claim(const KubernetesCluster& cluster, Role role) {
  // etcd's default quota is 2 GiB, and defragmentation needs as much again.
  json spec{{"accessModes", json::array({"ReadWriteOnce"})},
            {"resources", {{"requests", {{"storage", role == Role::Etcd ? "8Gi" : "4Gi"}}}}}};
  if (!cluster.options.storage_class.empty())
    spec["storageClassName"] = cluster.options.storage_class;
  return {{"metadata", {{"name", "state"}}}, {"spec", spec}};
}

json stateful_set_objects(const KubernetesCluster& cluster) {
  json out = json::array();
  const std::vector<RoleQuorum> quorums = role_quorums(cluster.plan);
  for (const ProcessPorts& process : cluster.processes) {
    const RoleQuorum& quorum = *std::ranges::find(quorums, process.name.role, &RoleQuorum::role);
    const json labels = process_labels(process.name);
    json set = namespaced(cluster, "apps/v1", "StatefulSet", process.name.text());
    set["metadata"]["labels"] = labels;
    // OnDelete: separate StatefulSets would otherwise all restart at once for a new image.
    set["spec"] = {
        {"replicas", 1},
        {"serviceName", member_service_name(process.name.index)},
        {"updateStrategy", {{"type", "OnDelete"}}},
        {"selector", matching_labels(labels)},
        {"template",
         {{"metadata", {{"labels", labels}}}, {"spec", pod_spec(cluster, process, quorum)}}},
        {"volumeClaimTemplates", json::array({volume_claim(cluster, process.name.role)})}};
    out.push_back(set);
  }
  return out;
}

json object_list(const json& items) {
  return {{"apiVersion", "v1"}, {"kind", "List"}, {"items", items}};
}

}  // namespace

std::vector<RoleQuorum> role_quorums(const ClusterPlan& plan) {
  const auto majority = [](std::uint16_t count) {
    return static_cast<std::uint16_t>(count / 2 + 1);
  };
  return {{Role::Signer, plan.signers, plan.threshold},
          {Role::Coordinator, plan.coordinators, 1},
          {Role::Ledger, plan.ledgers, majority(plan.ledgers)},
          {Role::Etcd, plan.etcd, majority(plan.etcd)},
          {Role::Bitcoind, plan.nodes, 1}};
}

std::map<std::string, json> manifests_of(const KubernetesCluster& cluster) {
  std::map<std::string, json> out;
  out["0-namespace.json"] = object_list(json::array({namespace_object(cluster)}));
  out["1-network-policies.json"] = object_list(policy_objects(cluster));
  out["2-services.json"] = object_list(service_objects(cluster));
  out["3-disruption-budgets.json"] = object_list(budget_objects(cluster));
  out["4-stateful-sets.json"] = object_list(stateful_set_objects(cluster));
  return out;
}

json secret_of(const KubernetesCluster& cluster, const ProcessName& name,
               const std::map<std::string, Bytes>& files) {
  json secret = namespaced(cluster, "v1", "Secret", name.text());
  secret["metadata"]["labels"] = process_labels(name);
  for (const auto& [file, content] : files) secret["data"][file] = encode_base64(content);
  return secret;
}

}  // namespace roulette::chaos::cluster
