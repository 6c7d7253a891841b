// Turning the folders of a deployment into manifests: see kubernetes_deployment.h.
#include "chaos/cluster/provision/kubernetes_deployment.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>

#include "chaos/base/process/own_files.h"
#include "chaos/cluster/provision/deployment.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/experiment/document_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostSecretFileBytes = 512 << 10;  // a whole Secret may have 1 MiB
constexpr char kAgentNamespaceSuffix[] = "-agent";
constexpr std::size_t kMostNamespaceLength = 63 - (sizeof kAgentNamespaceSuffix - 1);
constexpr char kClusterDriver[] = "cluster_driver.py";
constexpr char kDnsLabelCharacters[] = "abcdefghijklmnopqrstuvwxyz0123456789-";

bool is_kubernetes_name(const std::string& name, const std::string& characters, std::size_t most) {
  const auto is_edge = [](char c) { return c != '-' && c != '.'; };
  return !name.empty() && name.size() <= most && consists_of(name, characters) &&
         is_edge(name.front()) && is_edge(name.back());
}

// The cluster's files number the ports in this order: docs/cluster/deploying.md, "Firewall".
std::vector<ProcessPorts> ports_of_processes(const ClusterPlan& plan, std::uint16_t first_port) {
  const std::vector<RoleQuorum> quorums = role_quorums(plan);
  std::vector<ProcessPorts> out;
  int next = first_port;
  for (const Role role :
       {Role::Signer, Role::Ledger, Role::Coordinator, Role::Etcd, Role::Bitcoind}) {
    const std::uint16_t count = std::ranges::find(quorums, role, &RoleQuorum::role)->count;
    for (std::uint16_t i = 0; i < count; ++i)
      out.push_back({{role, i},
                     static_cast<std::uint16_t>(next + i),
                     static_cast<std::uint16_t>(next + count + i)});
    next += 2 * count;
  }
  return out;
}

Status write_manifests(const KubernetesCluster& cluster, const fs::path& folder) {
  if (const Status made = runtime::create_folder_durably(folder); !made) return made;
  for (const auto& [file, objects] : manifests_of(cluster)) {
    const Status written =
        runtime::write_file_durably(folder / file, as_bytes(objects.dump(2) + "\n"), 0644);
    if (!written) return written;
  }
  return {};
}

Result<std::map<std::string, Bytes>> files_in_folder(const fs::path& folder) {
  std::map<std::string, Bytes> out;
  std::error_code failed;
  for (fs::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
    auto content = runtime::read_whole_file(it->path(), kMostSecretFileBytes);
    if (!content) return content.error();
    out[it->path().filename().string()] = std::move(content).value();
  }
  if (failed) return Error{ErrorKind::Io, folder.string() + ": " + failed.message()};
  return out;
}

// Replaces hosts/ with secrets/.
Status write_secrets(const KubernetesCluster& cluster, const fs::path& out) {
  if (const Status made = runtime::create_folder_durably(out / "secrets"); !made) return made;
  for (const ProcessPorts& process : cluster.processes) {
    const ProcessName& name = process.name;
    const auto files = files_in_folder(out / "hosts" / cluster.hosts.of(name.index) / name.text());
    if (!files) return files.error();
    const Status written =
        runtime::write_file_durably(out / "secrets" / (name.text() + ".json"),
                                    as_bytes(secret_of(cluster, name, *files).dump(2) + "\n"));
    if (!written) return written;
  }
  std::error_code failed;
  fs::remove_all(out / "hosts", failed);
  if (!failed) return {};
  return Error{ErrorKind::Io, (out / "hosts").string() +
                                  ": contains secrets and could not be removed; delete it "
                                  "yourself: " +
                                  failed.message()};
}

// A part for each process, and a crash of the last one of each role that can spare it.
void add_pod_crashes(const KubernetesCluster& cluster, json& extension) {
  constexpr int kFirstCrashMs = 5000, kBetweenCrashesMs = 5000, kAfterCrashesMs = 10'000;
  int at_ms = kFirstCrashMs;
  for (const RoleQuorum& quorum : role_quorums(cluster.plan)) {
    if (quorum.role == Role::Bitcoind) continue;  // the run reads the chain from it
    std::string part;
    for (std::uint16_t i = 0; i < quorum.count; ++i) {
      part = ProcessName{quorum.role, i}.text();
      extension["system"]["parts"][part] = {
          {"pods",
           {{"namespace", cluster.options.name_space}, {"workload", "statefulset/" + part}}},
          {"returns_within_ms", 120'000}};
    }
    if (quorum.count == quorum.needed) continue;
    extension["faults"].push_back(
        {{"target", {{"part", part}}}, {"trigger", {{"at_ms", at_ms}}}, {"signal", "SIGKILL"}});
    at_ms += kBetweenCrashesMs;
  }
  extension["workload"] = {
      {"clients", 2}, {"rate_per_s", 2}, {"duration_s", (at_ms + kAfterCrashesMs) / 1000}};
  extension["blast_radius"] = {{"pods", extension["faults"].size()}};
  extension["floor"] = {{"settled", 10}, {"kills", extension["faults"].size()}};
}

Status write_pod_experiment(const KubernetesCluster& cluster, const fs::path& out) {
  const auto client = read_json(out / "client" / "client.json");
  if (!client) return client.error();
  const json& node = client->at("nodes").at(0);
  const json command = json::array({"python3", (out / "client" / kClusterDriver).string(),
                                    (out / "client" / "client.json").string()});
  json extension{{"name", "quorum-roulette"}, {"version", 1}};
  extension["system"] = {
      {"kubernetes",
       {{"context", cluster.options.context},
        {"agent",
         {{"image", cluster.options.image},
          {"namespace", cluster.options.name_space + kAgentNamespaceSuffix}}}}},
      {"chain", {{"rpc", node.at("rpc")}, {"cookie", node.at("cookie")}, {"mine_every_ms", 1000}}},
      {"payment",
       {{"driver", {{"command", command}, {"idempotent", true}, {"status", true}}},
        {"paid_within_s", 45}}}};
  add_pod_crashes(cluster, extension);
  const json document{
      {"title", "The cluster on Kubernetes pays each withdrawal once while its pods crash"},
      {"description",
       "Hypothesis: every accepted withdrawal is paid exactly once when one pod of each role is "
       "killed. See docs/cluster/deploying.md for what this experiment needs."},
      {"extensions", json::array({extension})}};
  return runtime::write_file_durably(out / "experiment.yaml",
                                     as_bytes(experiment::yaml_document(document)), 0644);
}

Result<Bytes> shipped_cluster_driver() {
  const auto experiments = shipped(Shipped::Experiments);
  if (!experiments)
    return Error{ErrorKind::Preflight,
                 "the shipped experiments are missing: install the package again"};
  return runtime::read_whole_file(*experiments / "deployed" / kClusterDriver, kMostSecretFileBytes);
}

}  // namespace

Result<std::vector<std::string>> service_addresses(const ClusterPlan& plan,
                                                   const std::string& first) {
  if (first.empty())
    return Error{ErrorKind::Usage,
                 "--kubernetes needs --service-address: a free address in the cluster's Service "
                 "range, such as 10.96.0.100"};
  in_addr address{};
  if (inet_pton(AF_INET, first.c_str(), &address) != 1)
    return Error{ErrorKind::Usage,
                 "--service-address: '" + first + "' is not a numeric IPv4 address"};
  const std::uint32_t count = std::ranges::max(role_quorums(plan), {}, &RoleQuorum::count).count;
  const std::uint32_t number = ntohl(address.s_addr);
  if (number % 256 == 0 || number % 256 + count > 255)
    return Error{ErrorKind::Usage, "--service-address: the cluster needs " + std::to_string(count) +
                                       " addresses from " + first +
                                       " upwards, each ending in 1 to 254"};
  std::vector<std::string> out;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::array<char, INET_ADDRSTRLEN> text{};
    address.s_addr = htonl(number + i);
    out.emplace_back(inet_ntop(AF_INET, &address, text.data(), INET_ADDRSTRLEN));
  }
  return out;
}

Status check_kubernetes(const ClusterPlan& plan, const KubernetesOptions& options) {
  const auto refuse = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  const std::string& name = options.name_space;
  if (!is_kubernetes_name(name, kDnsLabelCharacters, kMostNamespaceLength))
    return refuse("--namespace must be 1 to " + std::to_string(kMostNamespaceLength) +
                  " lower-case letters, digits and inner hyphens");
  if (name == "default" || name.starts_with("kube-"))
    return refuse("--namespace: " + name +
                  " is shared, and the manifests block all other traffic in their namespace: name "
                  "a new one");
  if (options.image.empty() ||
      !consists_of(lower_case(options.image), std::string(kDnsLabelCharacters) + "._/:@"))
    return refuse("--image must name the image from tools/image, such as registry.example/qr:1");
  if (!options.storage_class.empty() &&
      !is_kubernetes_name(options.storage_class, std::string(kDnsLabelCharacters) + ".", 253))
    return refuse("--storage-class must be lower-case letters, digits, inner hyphens and dots");
  if (plan.keys != "dealt")
    return refuse("--kubernetes supports only --keys dealt: use --hosts for --keys dkg");
  return {};
}

Status write_kubernetes_deployment(const ClusterPlan& plan, const Hosts& hosts,
                                   const KubernetesOptions& options, const std::string& out,
                                   EntropySource& entropy) {
  const auto driver = shipped_cluster_driver();
  if (!driver) return driver.error();
  Status done = write_deployment(plan, hosts, {}, out, entropy, Reached::ThroughServices);
  if (!done) return done;
  std::error_code failed;
  const fs::path folder = fs::absolute(out, failed);
  if (failed) return Error{ErrorKind::Io, out + ": " + failed.message()};
  const KubernetesCluster cluster{plan, hosts, options, ports_of_processes(plan, hosts.first_port)};
  done = write_secrets(cluster, folder);
  if (done) done = write_manifests(cluster, folder / "manifests");
  if (done) done = runtime::write_file_durably(folder / "client" / kClusterDriver, *driver, 0755);
  return done ? write_pod_experiment(cluster, folder) : done;
}

}  // namespace roulette::chaos::cluster
