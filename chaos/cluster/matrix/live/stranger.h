// A coordinator that the tool plays: it asks signers what they must refuse, and brings replicas a
// command that changes nothing.
//
// Invariant: it never sends a request that a signer could grant (it names no transaction and no
// signer), so no nonce is used and no record written for it; and it proposes nothing that the books
// could take (the disconnection of a block that no chain has). It reads nothing.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "chaos/cluster/target/cluster.h"
#include "common/runtime/tls_transport.h"

namespace roulette::chaos::cluster {

class Stranger {
 public:
  // Connects to every signer and replica of the cluster and stays connected.
  [[nodiscard]] static Result<std::unique_ptr<Stranger>> create(runtime::EventLoop& loop,
                                                                const Cluster& cluster);

  // One request to each signer, one command to each replica but the lowest, which others prefer:
  // to those that are connected.
  void ask(Role role);
  [[nodiscard]] std::size_t connected(Role role) const;

 private:
  std::unique_ptr<runtime::TlsTransport> transport_;
  ProcessName self_;
  BootId boot_;
  std::map<ConnectionId, ProcessName> open_;
  std::uint64_t commands_ = 0;
};

}  // namespace roulette::chaos::cluster
