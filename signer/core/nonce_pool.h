// The unused secret nonces of one connection, in RAM only.
//
// Invariant: a secret leaves at most once (take), by its public bytes, and is erased when it is
// evicted or the pool goes (rule nonce-in-ram). Never journaled, never shared between connections.
// The pool is small and bounded, so a walk finds a nonce.
#pragma once

#include <cstddef>
#include <list>
#include <optional>
#include <span>

#include "common/crypto/scheme.h"
#include "common/wire/messages.h"

namespace roulette::signer {

class NoncePool {
 public:
  // Says how many of the oldest gave way (0 or 1): they belong to requests that were refused or
  // given up, and whoever still names one gets UnknownNonce.
  std::size_t add(crypto::SecretNonce secret);
  [[nodiscard]] bool has(const wire::PubNonce& nonce) const;
  // All are in the pool and no two are equal. Attack: one nonce named for two inputs of a request
  // gives two shares under one nonce, and these give the key share away.
  [[nodiscard]] bool has_each_once(std::span<const wire::PubNonce> nonces) const;
  // Must be in the pool (asserted).
  [[nodiscard]] crypto::SecretNonce take(const wire::PubNonce& nonce);
  [[nodiscard]] const wire::PubNonce& newest() const { return entries_.back().public_nonce; }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  void clear() { *this = NoncePool(); }

  // Spares: made between requests, so that an answer need not wait for its next nonce. Nobody has
  // seen one, and none can sign, before it was taken from here and added.
  static constexpr std::size_t kMostSpares = 4;
  // As many as signed since this was last asked, within the bound: an idle signer makes none.
  [[nodiscard]] std::size_t take_demand();
  // Requests come faster than spares are made.
  [[nodiscard]] bool out_of_spares() const { return demand_ > 0 && spares_.empty(); }
  void keep_spare(crypto::SecretNonce secret);
  [[nodiscard]] std::optional<crypto::SecretNonce> take_spare();

 private:
  struct Entry {
    wire::PubNonce public_nonce{};
    crypto::SecretNonce secret;
  };
  std::list<Entry> entries_;  // oldest first
  std::list<crypto::SecretNonce> spares_;
  std::size_t demand_ = 0;
};

}  // namespace roulette::signer
