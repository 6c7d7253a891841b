// See seed_links.h.
#include "coordinator/core/seed_links.h"

#include <algorithm>

#include "coordinator/core/limits.h"

namespace roulette::coordinator {

SeedLinks::SeedLinks(const crypto::SigningGroup& group, SignerPool& signers)
    : signers_(signers),
      threshold_(group.t()),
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

std::size_t SeedLinks::links_with(SignerId id, const std::vector<SignerId>& others) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(others, [&](SignerId other) { return linked(id, other); }));
}

std::vector<SignerId> SeedLinks::best_linked(Instant now) const {
  std::vector<SignerId> out;
  for (std::uint16_t i = size_; i-- > 0;)  // of equals, the highest id is dropped first
    if (signers_.known(SignerId(i), now)) out.emplace_back(i);
  while (out.size() > threshold_)
    out.erase(std::ranges::min_element(out, {}, [&](SignerId id) { return links_with(id, out); }));
  return out;
}

// The head start is bounded, so a signer that never completes its set-ups blocks no other pair
// (rule any-quorum).
void SeedLinks::request_setups(Step& s, SignerId id) {
  const std::vector<SignerId> first = best_linked(s.now);
  const auto lacks_link = [&](SignerId one) { return links_with(one, first) + 1 < first.size(); };
  const bool unlinked = first.size() == threshold_ && std::ranges::any_of(first, lacks_link);
  const bool changed = unlinked != unlinked_since_.has_value();  // which concerns every signer
  if (changed) unlinked_since_ = unlinked ? std::optional(s.now) : std::nullopt;
  const bool head_start = unlinked_since_ && s.now - *unlinked_since_ < limits::kQuorumHeadStart;
  const auto ready = [&](SignerId one) {
    return head_start ? std::ranges::count(first, one) > 0 : signers_.known(one, s.now);
  };
  for (std::uint16_t high = 1; high < size_; ++high) {
    for (std::uint16_t low = 0; low < high; ++low) {
      const SignerId lower(low), higher(high);
      if ((changed || lower == id || higher == id) && !linked(lower, higher) && ready(lower) &&
          ready(higher))
        signers_.send(s, lower, wire::SetupRequest{higher, signers_.epoch(higher)});
    }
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
