// See binding.h.
#include "chaos/workload/signing/messages/binding.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "chaos/base/signature/keccak.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::workload::signing {
namespace {

bool occurs_in(const std::vector<Bytes>& covered, ByteSpan wanted) {
  return std::ranges::any_of(
      covered, [&](const Bytes& one) { return !std::ranges::search(one, wanted).empty(); });
}

// Protocol Buffers' base 128 varint.
Bytes slot_as_varint(std::uint64_t slot) {
  Bytes out;
  for (; slot >= 0x80; slot >>= 7U) out.push_back(static_cast<std::uint8_t>(slot | 0x80U));
  out.push_back(static_cast<std::uint8_t>(slot));
  return out;
}

// Nothing: the encoding has no room for this slot.
std::optional<Bytes> encoded_slot(const std::string& encoding, std::uint64_t slot) {
  if (encoding == "varint") return slot_as_varint(slot);
  if (encoding == "decimal") {
    const std::string digits = std::to_string(slot);
    return Bytes(digits.begin(), digits.end());
  }
  Bytes out;  // the least significant byte first
  for (std::uint64_t rest = slot; rest != 0; rest >>= 8U)
    out.push_back(static_cast<std::uint8_t>(rest));
  if (encoding == "rlp") {
    if (slot == 0 || slot >= 0x80) out.push_back(static_cast<std::uint8_t>(0x80 + out.size()));
  } else {
    const std::size_t width = encoding.starts_with("uint32") ? 4 : 8;
    if (out.size() > width) return std::nullopt;
    out.resize(width);
  }
  if (!encoding.ends_with("-le")) std::ranges::reverse(out);
  return out;
}

}  // namespace

Bytes hashed_message(const std::string& hash, ByteSpan message) {
  if (hash == "none") return {message.begin(), message.end()};
  const auto function = hash == "keccak256" ? signature::keccak256
                        : hash == "sha256d" ? crypto::sha256d
                                            : crypto::sha256;
  const Hash32 out = function(message);
  return {out.begin(), out.end()};
}

std::vector<Bytes> covered_bytes(Bytes message, const std::vector<Bytes>& inner) {
  std::vector<Bytes> out;
  out.push_back(std::move(message));
  for (const Bytes& one : inner) {
    const auto is_covered = [&](const char* hash) {
      return occurs_in(out, hashed_message(hash, one));
    };
    if (std::ranges::any_of(std::array{"sha256", "sha256d", "keccak256"}, is_covered))
      out.push_back(one);
  }
  return out;
}

bool has_digest(const std::vector<Bytes>& covered, const Hash32& digest) {
  return occurs_in(covered, digest) || occurs_in(covered, as_bytes(to_hex(digest)));
}

bool has_slot(const std::vector<Bytes>& covered, const SlotPlace& place, std::int64_t slot) {
  const auto encoded = encoded_slot(place.encoding, static_cast<std::uint64_t>(slot));
  if (slot < 0 || !encoded) return false;
  Bytes wanted = from_hex(place.after_hex).value_or(Bytes{});
  roulette::append(wanted, *encoded);
  for (const Bytes& one : covered) {
    for (std::size_t end = wanted.size(); end <= one.size(); ++end) {
      const bool has_more_digits =
          place.encoding == "decimal" && end < one.size() && one[end] >= '0' && one[end] <= '9';
      if (!has_more_digits &&
          std::ranges::equal(ByteSpan(one).first(end).last(wanted.size()), wanted))
        return true;
      if (place.after_hex.empty()) break;
    }
  }
  return false;
}

}  // namespace roulette::chaos::workload::signing
