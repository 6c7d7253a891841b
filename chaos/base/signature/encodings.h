// The bytes that a text may stand for. Internal to chaos/base/signature.
//
// Invariant: a text can be valid in several encodings, so every reading is returned, and the caller
// decides between them.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

inline constexpr std::size_t kLongestEncodedText = 1000;  // a longer text has no reading

// As hex (with or without 0x), then as base64 or base64url (with or without padding). White space
// is ignored.
[[nodiscard]] std::vector<Bytes> byte_readings(std::string_view text);
// As a big-endian number of at most 32 bytes: those readings, hex with an odd number of digits,
// decimal, and the x coordinate of a compressed point.
[[nodiscard]] std::vector<ByteArray<32>> number_readings(std::string_view text);

}  // namespace roulette::chaos::inline base::signature
