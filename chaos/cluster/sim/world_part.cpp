// What one run begins with: see world_part.h.
#include "chaos/cluster/sim/world_part.h"

#include "chaos/cluster/sim/simulated_client.h"

namespace roulette::chaos::cluster::sim {
namespace {

wire::Genesis genesis_of(const Wallet& wallet) {
  wire::Genesis genesis;
  genesis.cluster_id = kClusterId;
  genesis.wallet_script = wallet.script;
  genesis.signature_form = wallet.group->scheme().facts().signatures;
  genesis.wallet_output_key = crypto::WalletKey::from(wallet.group->wallet_key()).value();
  genesis.accounts = {"alice", "bob"};
  return genesis;
}

}  // namespace

const Wallet& Wallets::of(std::uint32_t share_epoch) {
  const auto known = by_epoch_.find(share_epoch);
  if (known != by_epoch_.end()) return known->second;
  const Shape& shape = options_.shape;
  const Wallet& dealt = wallet_of(options_.scheme, shape.signers, shape.threshold, share_epoch);
  const bool frost = options_.scheme == SimScheme::Frost;
  return by_epoch_.emplace(share_epoch, frost ? stocked(dealt, drawn_nonces_) : dealt)
      .first->second;
}

Ground::Ground(const WorldOptions& run, Plants broken)
    : options(run),
      plants(std::move(broken)),
      prng(options.seed),
      wallets(options),
      scheme(wallets.of(1).group->scheme()),
      genesis(genesis_of(wallets.of(1))),
      clients(options.clients_sign ? simulated_clients(kClusterId, genesis.accounts) : nullptr) {}

}  // namespace roulette::chaos::cluster::sim
