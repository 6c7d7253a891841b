// A cluster for several machines, as folders to carry there: `roulette deploy`.
//
// Invariant: hosts/<address>/<process>/ has all that this process reads and nothing that only
// another one needs; paths in its configuration are relative to that folder, but for what it
// writes. The authorities' keys and the client's are in authority/ and client/ and in no host's
// folder. Starts nothing.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/cluster/target/cluster_files.h"
#include "common/runtime/passphrase.h"

namespace roulette::chaos::cluster {

// Through Services, the hosts' addresses are not the processes' own: they listen on all of theirs,
// and calls come from the addresses of pods, which are not known beforehand.
enum class Reached : std::uint8_t { Directly, ThroughServices };
// Where an etcd member behind a Service serves /livez, /readyz and /metrics without TLS.
inline constexpr std::uint16_t kEtcdProbePort = 2381;

// Makes `out`, which must not exist. Errors leave what was written. The dealt share of a signer in
// `passphrases` is sealed with its passphrase, and has no key file.
[[nodiscard]] Status write_deployment(const ClusterPlan& plan, const Hosts& hosts,
                                      const runtime::SignerPassphrases& passphrases,
                                      const std::string& out, EntropySource& entropy,
                                      Reached reached = Reached::Directly);

}  // namespace roulette::chaos::cluster
