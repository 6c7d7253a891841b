// See ecdsa_form.h.
#include "chaos/base/signature/ecdsa_form.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "chaos/base/signature/encodings.h"
#include "common/base/assert.h"
#include "common/base/strings.h"
#include "common/crypto/point.h"

namespace roulette::chaos::inline base::signature {
namespace {

// SEC 2, 2.4.1 and 2.4.2. The halves are rounded down.
constexpr char kOrderK1[] = "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141";
constexpr char kOrderR1[] = "ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551";
constexpr char kHalfOrderK1[] = "7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0";
constexpr char kHalfOrderR1[] = "7fffffff800000007fffffffffffffffde737d56d38bcf4279dce5617e3192a8";
constexpr std::size_t kMostRecoveryIdBytes = 4;
constexpr std::int64_t kFirstPlainId = 0, kLastPlainId = 3, kFirstOffsetId = 27;

ByteArray<32> half_of(const Signature& signature, std::size_t from) {
  ByteArray<32> out{};
  std::copy_n(signature.begin() + from, out.size(), out.begin());
  return out;
}

std::optional<std::int64_t> id_around(const Signature& signature, ByteSpan bytes) {
  if (bytes.size() <= signature.size() || bytes.size() > signature.size() + kMostRecoveryIdBytes)
    return std::nullopt;
  if (std::ranges::equal(bytes.subspan(1), signature)) return bytes.front();
  if (!std::ranges::equal(bytes.first(signature.size()), signature)) return std::nullopt;
  std::int64_t out = 0;
  for (const std::uint8_t byte : bytes.subspan(signature.size())) out = out * 256 + byte;
  return out;
}

}  // namespace

bool has_high_s(Scheme scheme, const Signature& signature) {
  return to_hex(half_of(signature, 32)) >
         (scheme == Scheme::EcdsaP256 ? kHalfOrderR1 : kHalfOrderK1);
}

bool have_opposite_s(Scheme scheme, const Signature& one, const Signature& other) {
  ByteArray<32> sum{};
  int carry = 0;
  for (std::size_t i = sum.size(); i-- > 0; carry /= 256) {
    carry += one.at(32 + i) + other.at(32 + i);
    sum.at(i) = static_cast<std::uint8_t>(carry % 256);
  }
  return half_of(one, 0) == half_of(other, 0) && carry == 0 &&
         to_hex(sum) == (scheme == Scheme::EcdsaP256 ? kOrderR1 : kOrderK1);
}

// s R = r Q + z G. If that does not hold for the point with an even y, it holds for the other.
bool has_odd_nonce_point(const VerifyingKey& key, const Hash32& digest,
                         const Signature& signature) {
  const auto public_point =
      crypto::Point::parse(to_array<33>(key.bytes()).value_or(ByteArray<33>{}));
  ROULETTE_ASSERT(key.scheme() == Scheme::EcdsaSecp256k1 && public_point.has_value());
  const ByteArray<32> r = half_of(signature, 0);
  ByteArray<33> compressed{2};
  std::ranges::copy(r, compressed.begin() + 1);
  const std::optional<crypto::Point> even = crypto::Point::parse(compressed);
  return !even || crypto::multiply(half_of(signature, 32), *even) !=
                      crypto::multiply_add(r, *public_point, digest);
}

bool fits_nonce_point(std::int64_t recovery_id, bool is_odd) {
  if (recovery_id >= kFirstOffsetId) return ((recovery_id - kFirstOffsetId) % 2 == 1) == is_odd;
  return recovery_id >= kFirstPlainId && recovery_id <= kLastPlainId &&
         (recovery_id % 2 == 1) == is_odd;
}

std::optional<std::int64_t> recovery_id_beside(const Signature& signature, std::string_view text) {
  for (const auto readings : {byte_readings, uncommon_byte_readings}) {
    for (const Bytes& bytes : readings(text)) {
      if (const auto id = id_around(signature, bytes)) return id;
      if (const auto id = id_around(signature, inside_der_string(bytes).value_or(Bytes{})))
        return id;
    }
  }
  return std::nullopt;
}

std::optional<std::int64_t> recovery_id_of(const json& value) {
  if (value.is_boolean()) return value.get<bool>() ? 1 : 0;
  const std::string whole = value.is_string() ? value.text() : value.dump();
  std::string_view text = whole;
  const bool is_decimal = consists_of(text, "0123456789");
  if (text.starts_with("0x")) text.remove_prefix(2);
  std::uint32_t out = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out, is_decimal ? 10 : 16);
  if (read.ec != std::errc{} || read.ptr != end) return std::nullopt;
  return out;
}

}  // namespace roulette::chaos::inline base::signature
