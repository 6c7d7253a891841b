// The public keys that a text may stand for, as HSMs, key services and wallets print them.
//
// Invariant: a reading is only a candidate. The caller checks that it is a point of its curve.
#pragma once

#include <string_view>
#include <vector>

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

// As hex, base64 or PEM. Each reading is a raw key or a SubjectPublicKeyInfo.
[[nodiscard]] std::vector<Bytes> plain_key_readings(std::string_view text);
// In all other forms of docs/guides/signers.md. A text that is a valid key above must keep that
// meaning, because stored runs are judged by it, so these count only for a text that is not.
[[nodiscard]] std::vector<Bytes> wrapped_key_readings(std::string_view text);
// The chain code and then the compressed key of an extended public key (BIP 32); else empty.
[[nodiscard]] Bytes extended_public_key_in(std::string_view text);
// In PEM, as a JWK, or as an extended key of BIP 32.
[[nodiscard]] bool is_private_key(std::string_view text);

}  // namespace roulette::chaos::inline base::signature
