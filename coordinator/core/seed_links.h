// Which pairs of signers can sign together in an interactive scheme, and the relay of the set-ups
// that link the others (docs/cluster/threshold-ecdsa.md).
//
// Invariant: a pair is linked while both signers report the same seed id. The coordinator cannot
// read a set-up and keeps no state of one. It asks again until the pair is linked.
#pragma once

#include <optional>
#include <vector>

#include "common/base/rate_limit.h"
#include "coordinator/core/signer_pool.h"
#include "coordinator/core/step.h"

namespace roulette::coordinator {

class SeedLinks {
 public:
  SeedLinks(const crypto::SigningGroup& group, SignerPool& signers);

  void reported(SignerId by, const std::vector<wire::SeedId>& seeds);
  // For each pair of this signer that is not linked, if both can serve. While no quorum is linked,
  // the pairs of one quorum get a head start of limits::kQuorumHeadStart.
  void request_setups(Step& s, SignerId id);
  void relay(Step& s, SignerId from, const wire::SetupMessage& message);

  [[nodiscard]] bool linked(SignerId a, SignerId b) const;

 private:
  struct Side {
    std::optional<Hash32> seed_id;
    RateLimit relayed;  // keeps one signer from filling the connection to another
  };
  [[nodiscard]] std::size_t side(SignerId of, SignerId peer) const {
    return std::size_t{of.value()} * size_ + peer.value();
  }

  // The t signers that can serve and have the most links among them, or all if they are fewer.
  [[nodiscard]] std::vector<SignerId> best_linked(Instant now) const;
  [[nodiscard]] std::size_t links_with(SignerId id, const std::vector<SignerId>& others) const;

  SignerPool& signers_;
  std::size_t threshold_;
  std::optional<Instant> unlinked_since_;  // since when t signers can serve, but lack a link
  std::uint16_t size_;                     // zero unless the scheme is interactive
  std::vector<Side> sides_;
};

}  // namespace roulette::coordinator
