// Everything of a cluster that is a file: folders, keys, certificates, shares, configurations,
// command lines.
//
// Invariant: secrets stand in secrets/ (0700) with mode 0600 and nowhere else; every address is
// loopback, or a host's that was named. It starts nothing; the daemons' own pages
// (docs/cluster/configuration.md) say what each key means.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/run_identity.h"
#include "common/base/entropy.h"

namespace roulette::chaos::cluster {

// What an account pays besides the amount; the network's fee comes out of it.
inline constexpr std::int64_t kWithdrawalFeeSat = 10'000;

// What a signer's token is told to do; beside it (.faults) what it then did.
[[nodiscard]] std::filesystem::path token_control(const ClusterFiles& files,
                                                  const ProcessName& signer);

// A cluster on several machines: process i of each role is on host i mod n, under a port of its
// own. Its etcd speaks TLS under an authority of its own, its nodes take a password; the keys of
// both authorities stay (secrets/ca.key, secrets/etcd/ca.key).
struct Hosts {
  std::vector<std::string> addresses;  // numeric IPv4
  std::uint16_t first_port = 7100;
  std::string operator_address;  // may ask the nodes besides them; empty: nobody
  std::string state_dir;  // where the processes keep what they write, on each host
  [[nodiscard]] const std::string& of(std::uint16_t index) const {
    return addresses[index % addresses.size()];
  }
};

// With a `relay`, each process is given the addresses of its routes there.
[[nodiscard]] Result<ClusterFiles> make_cluster_files(const ClusterPlan& plan,
                                                      const std::string& run_dir,
                                                      const Binaries& binaries,
                                                      EntropySource& entropy,
                                                      const Hosts* hosts = nullptr,
                                                      Relay* relay = nullptr);

}  // namespace roulette::chaos::cluster
