// `cluster:` of an experiment file as values, and how an Experiment holds them.
//
// Invariant: copies of an Experiment share their plan until one of them is edited.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::cluster {

// In the file, and the name of the cluster's entries in the registry.
inline constexpr char kClusterKey[] = "cluster";
inline constexpr Role kClusterRoles[] = {Role::Signer, Role::Coordinator, Role::Ledger, Role::Etcd,
                                         Role::Bitcoind};
// Blocks on a payment, its own among them, until it is settled: what Genesis of our clusters says.
inline constexpr std::uint32_t kSettleDepth = 3;

[[nodiscard]] std::uint64_t default_snapshot_interval();

struct ClusterPlan {
  std::string scheme = "frost";
  bool client_signatures = true;  // coordinators and signers check who asked
  std::string keys = "dealt";     // by the tool; or "dkg": by the signers, and nobody knows the key
  std::string vault = "file";     // what each signer's share is sealed under: "file" or "token"
  std::uint16_t signers = 5;
  std::uint16_t threshold = 3;
  std::uint16_t coordinators = 2;
  std::uint16_t ledgers = 3;
  std::uint16_t etcd = 3;
  std::string log = "etcd";  // or "remote-etcd" (the user's own; `etcd` is 0), or "sqlite"
  std::string chain = "bitcoind";
  std::uint16_t nodes = 1;  // Bitcoin nodes: with two, coordinators fall back to the second
  std::uint32_t block_interval_ms = 1000;                         // steady mining
  std::uint64_t snapshot_interval = default_snapshot_interval();  // entries; 0: no snapshot
  std::uint32_t commit_delay_ms = 0;  // of journals and tables; no file sets it (`roulette bench`)
  std::uint32_t token_timeout_ms = 5000;  // a token silent for longer ends its signer
  bool faulty_tokens = false;  // some fault is a token's: the module that can have it is loaded
  std::set<ProcessName> lose_power;  // possible victims of a power loss: writes are watched
  experiment::SitePlan sites;
  bool relayed = false;  // its processes talk through a relay, for network faults or distances
  // `floor: {unmined_payments: 1}`: inconclusive unless a block that held a payment was un-mined.
  bool requires_unmined_payment = false;
  bool names_requirements = false;  // the experiment's text has `require`
};

// An experiment on this cluster, without a file and without faults.
[[nodiscard]] experiment::Experiment experiment_on(const ClusterPlan& plan);
// Of an experiment on the cluster.
[[nodiscard]] const ClusterPlan& cluster_plan(const experiment::Experiment& experiment);
// The same, to change it. An experiment that has no plan gets the default one. Do not keep the
// reference across a copy of the experiment.
[[nodiscard]] ClusterPlan& editable_plan(experiment::Experiment& experiment);

}  // namespace roulette::chaos::cluster
