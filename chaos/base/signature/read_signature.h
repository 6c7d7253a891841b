// Decodes the signature in a signer's response, in any of the usual encodings
// (docs/guides/signers.md).
//
// Invariant: a text may have several readings, such as 65 bytes with a recovery id at either end.
// The reading that verifies is returned, and an invalid one only if none verifies. A wrong guess
// therefore never fails a valid signature, and never accepts a text that contains none.
#pragma once

#include <optional>
#include <string_view>

#include "chaos/base/signature/public_key.h"

namespace roulette::chaos::inline base::signature {

// Nothing: the text is not a signature of the key's scheme in any known encoding.
[[nodiscard]] std::optional<Signature> read_signature(const VerifyingKey& key, const Hash32& digest,
                                                      std::string_view text);
// The same for a signature that is given as two values.
[[nodiscard]] std::optional<Signature> read_signature(const VerifyingKey& key, const Hash32& digest,
                                                      std::string_view r, std::string_view s);

}  // namespace roulette::chaos::inline base::signature
