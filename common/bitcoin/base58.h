// Base58 with Bitcoin's digits, without a checksum.
//
// Invariant: decode_base58(encode_base58(b)) == b. Both take quadratic time, so the caller limits
// the length.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/bytes.h"

namespace roulette::bitcoin {

[[nodiscard]] std::string encode_base58(ByteSpan bytes);
// Nothing if the text has another character.
[[nodiscard]] std::optional<Bytes> decode_base58(std::string_view text);

}  // namespace roulette::bitcoin
