// See seed_links.h.
#include "coordinator/core/seed_links.h"

#include <algorithm>

#include "coordinator/core/limits.h"

namespace roulette::coordinator {

SeedLinks::SeedLinks(const crypto::SigningGroup& group, SignerPool& signers)
    : signers_(signers),
      size_(group.scheme().facts().interactive ? group.n() : std::uint16_t{0}),
      sides_(std::size_t{size_} * size_,
             Side{std::nullopt, {limits::kRelayedSetupBurst, limits::kRelayedSetupInterval}}) {}

void SeedLinks::reported(SignerId by, const std::vector<wire::SeedId>& seeds) {
  for (std::uint16_t peer = 0; peer < size_; ++peer) {
    const auto found = std::ranges::find(seeds, SignerId(peer), &wire::SeedId::peer);
    sides_[side(by, SignerId(peer))].seed_id =
        found == seeds.end() ? std::nullopt : std::optional(found->id);
  }
}

void SeedLinks::request_setups(Step& s, SignerId id) {
  for (std::uint16_t i = 0; i < size_; ++i) {
    const SignerId peer(i);
    if (peer == id || linked(id, peer) || !signers_.known(id, s.now) ||
        !signers_.known(peer, s.now))
      continue;
    const SignerId higher = std::max(id, peer);
    signers_.send(s, std::min(id, peer), wire::SetupRequest{higher, signers_.epoch(higher)});
  }
}

void SeedLinks::relay(Step& s, SignerId from, const wire::SetupMessage& message) {
  if (message.peer.value() >= size_ || message.peer == from) return;
  RateLimit& relayed = sides_[side(from, message.peer)].relayed;
  if (!relayed.allows(s.now)) return;
  relayed.count(s.now);
  signers_.send(s, message.peer, wire::SetupMessage{from, message.attempt, message.body});
}

bool SeedLinks::linked(SignerId a, SignerId b) const {
  const std::optional<Hash32>& seed_id = sides_[side(a, b)].seed_id;
  return seed_id && seed_id == sides_[side(b, a)].seed_id;
}

}  // namespace roulette::coordinator
