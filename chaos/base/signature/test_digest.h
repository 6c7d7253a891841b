// The digests that a run asks a signer to sign.
//
// Invariant: each is a BIP 340 tagged hash under a tag of this tool, so it cannot be the sighash of
// a transaction or the hash of any other protocol's message.
#pragma once

#include <string_view>

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

inline constexpr std::string_view kTestDigestTag = "quorum-roulette/test-digest";

[[nodiscard]] Hash32 test_digest(std::string_view preimage);
// The bytes whose plain SHA-256 is that digest, for signers that hash their input themselves.
[[nodiscard]] Bytes test_message(std::string_view preimage);

}  // namespace roulette::chaos::inline base::signature
