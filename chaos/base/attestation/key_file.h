// A public key in a file that a person has handed over, such as the output of `roulette key show`.
//
// Invariant: a file that could mean two keys is refused. Text around the key is ignored, except a
// fingerprint. tools/verifier/trusted_key.py has the same rules.
#pragma once

#include <optional>

#include "chaos/base/attestation/dsse.h"

namespace roulette::chaos::inline base {

// Reads DER, and PEM in UTF-8 or in UTF-16 with a byte order mark. Returns nothing if the file has
// no Ed25519 public key; it may then hold a private one. Usage if the file is ambiguous.
[[nodiscard]] Result<std::optional<PublicKey>> public_key_of_file(ByteSpan content);

}  // namespace roulette::chaos::inline base
