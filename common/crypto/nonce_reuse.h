// Shows what two ECDSA signatures with the same nonce reveal, without returning the secret.
#pragma once

#include "common/crypto/ecdsa.h"

namespace roulette::crypto {

struct SignedDigest {
  Hash32 digest{};
  CompactEcdsa signature{};
};

// Whether the private key that follows from the two signatures has the public key `key`. False
// unless they have the same r and different digests.
[[nodiscard]] bool reveals_private_key(const SignedDigest& a, const SignedDigest& b,
                                       const PubKey33& key);

}  // namespace roulette::crypto
