// See base58.h.
#include "common/bitcoin/base58.h"

#include <algorithm>

namespace roulette::bitcoin {
namespace {

constexpr std::string_view kBase58Digits =
    "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
constexpr std::size_t kByteValues = 256;

// Both have their most significant digit first. Each leading zero is kept as one.
Bytes in_other_base(ByteSpan digits, std::size_t from, std::size_t to) {
  Bytes out;
  for (std::size_t carry : digits) {
    for (std::uint8_t& digit : out) {
      carry += digit * from;
      digit = static_cast<std::uint8_t>(carry % to);
      carry /= to;
    }
    for (; carry > 0; carry /= to) out.push_back(static_cast<std::uint8_t>(carry % to));
  }
  for (std::size_t i = 0; i < digits.size() && digits[i] == 0; ++i) out.push_back(0);
  std::ranges::reverse(out);
  return out;
}

}  // namespace

std::string encode_base58(ByteSpan bytes) {
  std::string out;
  for (const std::uint8_t digit : in_other_base(bytes, kByteValues, kBase58Digits.size()))
    out.push_back(kBase58Digits[digit]);
  return out;
}

std::optional<Bytes> decode_base58(std::string_view text) {
  Bytes digits;
  for (const char character : text) {
    const std::size_t digit = kBase58Digits.find(character);
    if (digit == std::string_view::npos) return std::nullopt;
    digits.push_back(static_cast<std::uint8_t>(digit));
  }
  return in_other_base(digits, kBase58Digits.size(), kByteValues);
}

}  // namespace roulette::bitcoin
