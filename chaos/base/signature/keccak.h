// Keccak-256, as Ethereum uses it. Its padding differs from that of SHA3-256 (FIPS 202), and
// OpenSSL has it only from version 3.2 on. It is for public data only.
#pragma once

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

[[nodiscard]] Hash32 keccak256(ByteSpan data);

}  // namespace roulette::chaos::inline base::signature
