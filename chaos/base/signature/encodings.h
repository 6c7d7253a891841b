// The bytes that a text may stand for. Internal to chaos/base/signature.
//
// Invariant: a text can be valid in several encodings, so every reading is returned, and the caller
// decides between them.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {

inline constexpr std::size_t kLongestEncodedText = 1000;  // a longer text has no reading

// As hex (with or without 0x), then as base64 or base64url (with or without padding). White space
// is ignored.
[[nodiscard]] std::vector<Bytes> byte_readings(std::string_view text);
// As hex with separators or escapes ("04:a1", "04-A1", "\x04a1"), as a list of decimal bytes, as
// one PEM block, and as base58, also behind a curve's name ("ed25519:").
[[nodiscard]] std::vector<Bytes> uncommon_byte_readings(std::string_view text);
// As a big-endian number of at most 32 bytes: byte_readings(), hex with an odd number of digits,
// decimal, and the x coordinate of a point.
[[nodiscard]] std::vector<ByteArray<32>> number_readings(std::string_view text);

// A big-endian number with more or fewer leading zeros.
[[nodiscard]] std::optional<ByteArray<32>> as_32_bytes(ByteSpan number);
// The content of a DER OCTET STRING or BIT STRING, such as CKA_EC_POINT of PKCS #11.
[[nodiscard]] std::optional<Bytes> inside_der_string(ByteSpan der);

}  // namespace roulette::chaos::inline base::signature
