// `roulette deploy`: the files of a cluster on several machines, or on Kubernetes.
#include <arpa/inet.h>

#include <algorithm>
#include <iostream>
#include <set>

#include "chaos/cli/command.h"
#include "chaos/cluster/commands/shape_flags.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/provision/deployed_key.h"
#include "chaos/cluster/provision/deployment.h"
#include "chaos/cluster/provision/kubernetes_deployment.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/governed.h"
#include "common/crypto/schemes.h"
#include "common/etcd/version.h"
#include "common/runtime/process.h"
#include "common/runtime/round_trip.h"

namespace roulette::chaos::cluster {
namespace {

struct DeployOptions {
  ClusterPlan plan;
  std::optional<std::uint16_t> signers, threshold;
  std::vector<std::string> hosts, host_keys;
  std::string out, operator_address, key_proof, state_dir = "/var/lib/roulette";
  std::uint16_t first_port = 7100;
  std::optional<int> passphrase_fd;
  std::uint32_t round_trip_ms = 0;
  bool kubernetes = false;
  KubernetesOptions manifests;
  std::string service_address;
};

constexpr std::size_t kMostHosts = 64;
constexpr std::uint32_t kPortsAtMost = 2 * (128 + 8 + 7 + 7 + 2);

bool numeric(const std::string& address) {
  in_addr unused{};
  return inet_pton(AF_INET, address.c_str(), &unused) == 1;
}

Status check_host_list(const DeployOptions& options) {
  const auto refuse = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  if (options.hosts.size() < 2 || options.hosts.size() > kMostHosts)
    return refuse("--hosts must list 2 to " + std::to_string(kMostHosts) + " machines");
  for (const std::string& host : options.hosts)
    if (!numeric(host)) return refuse("--hosts: '" + host + "' is not a numeric IPv4 address");
  if (std::set(options.hosts.begin(), options.hosts.end()).size() != options.hosts.size())
    return refuse("--hosts lists a machine twice");
  return {};
}

Status check(const DeployOptions& options, const ClusterPlan& plan) {
  const auto refuse = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  const Status place =
      options.kubernetes ? check_kubernetes(plan, options.manifests) : check_host_list(options);
  if (!place) return place;
  if (!options.operator_address.empty() && !numeric(options.operator_address))
    return refuse("--operator: '" + options.operator_address + "' is not a numeric IPv4 address");
  if (key_in_token(plan))
    return refuse(
        "the key of " + plan.scheme +
        " is generated in its token, on its own machine: see docs/cluster/configuration.md");
  if (const Status shape = check_shape(plan); !shape) return shape.error();
  if (plan.signers > 128 || plan.coordinators < 1 || plan.coordinators > 8)
    return refuse("--signers must be at most 128, and --coordinators 1 to 8");
  if (options.first_port < 1024 || options.first_port + kPortsAtMost > 65535)
    return refuse("--first-port must be at least 1024 and leave room for " +
                  std::to_string(kPortsAtMost) + " more");
  if (options.state_dir.empty() || options.state_dir.front() != '/')
    return refuse("--state-dir must be an absolute path");
  if (options.passphrase_fd && plan.keys != "dealt")
    return refuse(
        "--passphrase-fd seals dealt shares; with --keys dkg each signer's operator gives it to "
        "`roulette-signer make-host-key`");
  return {};
}

Result<runtime::SignerPassphrases> read_passphrases(const DeployOptions& options,
                                                    const ClusterPlan& plan) {
  std::set<std::uint16_t> wanted;
  for (std::uint16_t i = 0; options.passphrase_fd && i < plan.signers; ++i) wanted.insert(i);
  return runtime::read_signer_passphrases(options.passphrase_fd, plan.signers, wanted,
                                          runtime::PassphraseUse::Seals);
}

int say_members(const DeployOptions& options) {
  const auto hash = give_members(options.out, options.host_keys);
  if (!hash) return report_error(hash.error());
  std::cerr
      << "wrote members.json for each signer and coordinator, with the hash " << to_hex(*hash)
      << ". Next: run `roulette-signer members` at each signer. When all operators have compared "
         "the hash that it prints, they pass it to `roulette-signer ceremony --members-hash`"
      << std::endl;
  return kExitPass;
}

int say_address(const DeployOptions& options) {
  const auto address = take_key(options.out, options.key_proof);
  if (!address) return report_error(address.error());
  std::cerr << "wrote the wallet configuration for the ledgers, coordinators and client. Every "
               "signer has stored its recovery data and made a test signature. Wallet address:"
            << std::endl;
  std::cout << *address << std::endl;
  return kExitPass;
}

int write_for_kubernetes(const DeployOptions& options, const ClusterPlan& plan) {
  const auto addresses = service_addresses(plan, options.service_address);
  if (!addresses) return report_error(addresses.error());
  const Hosts hosts{*addresses, options.first_port, options.operator_address, kPodStateFolder};
  runtime::KernelEntropy entropy;
  const Status made =
      write_kubernetes_deployment(plan, hosts, options.manifests, options.out, entropy);
  if (!made) return report_error(made.error());
  int nodes = 1;
  for (const RoleQuorum& quorum : role_quorums(plan)) {
    const int spare = quorum.count - quorum.needed;
    if (spare > 0)
      nodes = std::max(nodes, (quorum.count + spare - 1) / spare);
    else
      std::cerr << "note: payments stop without " << ProcessName{quorum.role, 0}.text()
                << ", so its disruption budget blocks `kubectl drain`" << std::endl;
  }
  std::cerr << "wrote the deployment, for " << nodes << " or more nodes and the Service addresses "
            << addresses->front() << " to " << addresses->back() << "\nnext: `kubectl apply -f` "
            << options.out << "/manifests, then `kubectl create -f` " << options.out
            << "/secrets (docs/cluster/deploying.md)" << std::endl;
  return kExitPass;
}

int write_files(const DeployOptions& options) {
  ClusterPlan plan = options.plan;
  set_shape(plan, options.signers, options.threshold);
  if (options.round_trip_ms > 0) plan.sites.round_trips_ms[{"near", "far"}] = options.round_trip_ms;
  if (const Status sense = check(options, plan); !sense) return report_error(sense.error());
  if (options.kubernetes) return write_for_kubernetes(options, plan);
  Hosts hosts{options.hosts, options.first_port, options.operator_address, options.state_dir};
  runtime::KernelEntropy entropy;
  const auto passphrases = read_passphrases(options, plan);
  if (!passphrases) return report_error(passphrases.error());
  if (const Status made = write_deployment(plan, hosts, *passphrases, options.out, entropy); !made)
    return report_error(made.error());
  // A machine that holds n-t+1 signers ends the quorum with it.
  const std::size_t n = options.hosts.size();
  const std::size_t most = (plan.signers + n - 1) / n;
  if (most > static_cast<std::size_t>(plan.signers - plan.threshold))
    std::cerr << "note: one machine has " << most << " of " << plan.signers << " signers, and "
              << plan.threshold << " must sign: if it fails, signing stops" << std::endl;
  std::cerr << "wrote the deployment: copy " << options.out
            << "/hosts/ADDRESS to each machine; do not copy authority/ or "
            << "client/ to any of them (docs/cluster/deploying.md)" << std::endl;
  std::cerr << "install etcd " << etcd_api::kVersionsWithoutStaleReads
            << " on the machines: older versions can serve stale reads" << std::endl;
  if (options.passphrase_fd)
    std::cerr << "start each signer with --passphrase-fd (docs/cluster/deploying.md, \"Units\")"
              << std::endl;
  if (plan.keys == "dkg")
    std::cerr << "next: `roulette-signer make-host-key` on each signer's machine "
                 "(docs/cluster/keys.md)"
              << std::endl;
  return kExitPass;
}

int deploy_command(const DeployOptions& options) {
  return evidence::govern::run_logged(
      evidence::govern::acts::kProvisioned, "deploy", options.out, [&] {
        if (!options.host_keys.empty()) return say_members(options);
        return options.key_proof.empty() ? write_files(options) : say_address(options);
      });
}

std::string deployable_schemes() {
  std::string out;
  for (const crypto::SchemeKind& kind : crypto::all_schemes()) {
    if (!kind.in_token) out += (out.empty() ? "" : ", ") + std::string(kind.facts().name);
  }
  return out;
}

const cli::Registration kDeployCommand(cli::Task::Operate, "deploy", [](cli::Command& c) {
  c.summary = "Write the configuration and keys of a cluster on several machines or Kubernetes";
  c.details = "It starts nothing. See docs/cluster/deploying.md.";
  c.example = "roulette deploy cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3";
  c.exit_codes = "2 also means that the key proof is not valid.";
  auto& o = c.runs(deploy_command);
  o.plan.coordinators = 3;
  o.plan.nodes = 2;
  c.text("OUT", o.out, "Folder to create").required();
  c.text("--hosts ADDRESS", o.hosts, "Spread the cluster over these IPv4 hosts").comma_separated();
  add_cluster_shape(c, o.plan, o.signers, o.threshold);
  std::ranges::find(c.flags, "--scheme", &cli::Flag::name)->help =
      "Sign with one of " + deployable_schemes();
  c.number("--passphrase-fd FD", o.passphrase_fd,
           "Read the shares' passphrases from this file descriptor: one line, or one per signer")
      .needs("--hosts");
  c.text("--operator ADDRESS", o.operator_address, "Let this address call the Bitcoin nodes too");
  c.text("--state-dir FOLDER", o.state_dir, "Keep the processes' state here on each machine");
  c.number("--first-port PORT", o.first_port, "Assign ports upwards from this one");
  c.number("--round-trip-ms MS", o.round_trip_ms,
           "Lengthen the cluster's timeouts for machines this far apart", 0,
           runtime::kMostRoundTripMs);
  c.text("--host-keys FILE", o.host_keys,
         "Continue --keys dkg with the output of each signer's make-host-key")
      .excludes({"--hosts"});
  c.text("--key-proof FILE", o.key_proof, "Finish --keys dkg with the coordinator's key-proof.json")
      .excludes({"--hosts", "--host-keys"});
  c.toggle("--kubernetes", o.kubernetes, "Write Kubernetes manifests, Secrets and an experiment")
      .excludes({"--hosts", "--host-keys", "--key-proof", "--state-dir"});
  c.text("--image NAME", o.manifests.image, "Run this image from tools/image; required")
      .needs("--kubernetes");
  c.text("--service-address ADDRESS", o.service_address,
         "Give the Services fixed IPv4 addresses upwards from this one; required")
      .needs("--kubernetes");
  c.text("--namespace NAME", o.manifests.name_space, "Create this namespace for the cluster")
      .needs("--kubernetes");
  c.text("--storage-class NAME", o.manifests.storage_class, "Claim volumes of this class")
      .by_default("the cluster's default class")
      .needs("--kubernetes");
  c.text("--context NAME", o.manifests.context, "Name this kubectl context in the experiment")
      .needs("--kubernetes");
});

}  // namespace
}  // namespace roulette::chaos::cluster
