// What a chain can demand of an ECDSA signature besides that it verifies: a low s (BIP 146, EIP-2),
// and the id from which the public key is recovered (SEC 1, 4.1.6).
//
// Invariant: these functions read and compute. Which form is needed is the caller's to decide.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "chaos/base/signature/public_key.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base::signature {

// Whether s is above half of the curve's order. `scheme` is one of ECDSA.
[[nodiscard]] bool has_high_s(Scheme scheme, const Signature& signature);
// Whether both have the same r, and each s is the negative of the other. Such a pair is one
// signature, because anybody can make either from the other. `scheme` is one of ECDSA.
[[nodiscard]] bool have_opposite_s(Scheme scheme, const Signature& one, const Signature& other);
// Whether the nonce point has an odd y. Of a valid signature under a key of EcdsaSecp256k1,
// for a digest below the order, as any hash is in practice.
[[nodiscard]] bool has_odd_nonce_point(const VerifyingKey& key, const Hash32& digest,
                                       const Signature& signature);
// Whether the id says so in any convention: from 0, from 27 (Bitcoin's messages, Ethereum), or from
// 35 (EIP-155).
[[nodiscard]] bool fits_nonce_point(std::int64_t recovery_id, bool is_odd);

// The bytes before or after `signature` in this encoded text.
[[nodiscard]] std::optional<std::int64_t> recovery_id_beside(const Signature& signature,
                                                             std::string_view text);
// A number, a boolean, decimal digits or hex.
[[nodiscard]] std::optional<std::int64_t> recovery_id_of(const json& value);

}  // namespace roulette::chaos::inline base::signature
