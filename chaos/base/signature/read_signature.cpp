// See read_signature.h.
#include "chaos/base/signature/read_signature.h"

#include <algorithm>
#include <memory>
#include <vector>

#include <openssl/ec.h>
#include <openssl/err.h>

#include "chaos/base/signature/containers.h"
#include "chaos/base/signature/encodings.h"
#include "common/base/freed_by.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base::signature {
namespace {

constexpr std::size_t kMostChainIdBytes = 4;  // of v, which has the chain's id (EIP-155)

// One more byte may follow: Bitcoin appends the sighash type.
std::optional<Signature> from_der(const Bytes& der) {
  if (der.front() != kDerSequence) return std::nullopt;
  const unsigned char* next = der.data();
  const std::unique_ptr<ECDSA_SIG, FreedBy<ECDSA_SIG_free>> pair(
      d2i_ECDSA_SIG(nullptr, &next, static_cast<long>(der.size())));
  ERR_clear_error();
  Signature out{};
  if (!pair || der.data() + der.size() - next > 1 ||
      BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), out.data(), 32) != 32 ||
      BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), out.data() + 32, 32) != 32)
    return std::nullopt;
  return out;
}

void add_layouts(Scheme scheme, const Bytes& bytes, std::vector<Signature>& readings) {
  const auto add = [&readings](const std::optional<Signature>& one) {
    if (one) readings.push_back(*one);
  };
  if (is_ecdsa(scheme)) add(from_der(bytes));
  add(to_array<64>(bytes));
  if (bytes.size() != 65 || scheme == Scheme::Ed25519) return;
  add(to_array<64>(ByteSpan(bytes).first(64)));  // then a recovery id, or a sighash type (BIP 341)
  // After a recovery id, or with R as a compressed point, whose y is even in BIP 340.
  if (is_ecdsa(scheme) || bytes.front() == 2) add(to_array<64>(ByteSpan(bytes).last(64)));
}

// Inside a DER string, or followed by more than one byte.
void add_uncommon_layouts(Scheme scheme, const Hash32& digest, const Bytes& bytes,
                          std::vector<Signature>& readings) {
  if (const auto inner = inside_der_string(bytes)) add_layouts(scheme, *inner, readings);
  if (bytes.size() <= 65) return;
  const ByteSpan rest = ByteSpan(bytes).subspan(64);
  const bool has_long_v =
      scheme == Scheme::EcdsaSecp256k1 && rest.size() <= kMostChainIdBytes && rest.front() != 0;
  const bool has_message = scheme == Scheme::Ed25519 && std::ranges::equal(rest, digest);  // NaCl
  if (has_long_v || has_message) std::copy_n(bytes.begin(), 64, readings.emplace_back().begin());
}

// A single reading needs no verification here, which keeps the load generator fast.
std::optional<Signature> best_of(const std::vector<Signature>& readings, const VerifyingKey& key,
                                 const Hash32& digest) {
  if (readings.empty()) return std::nullopt;
  if (std::ranges::count(readings, readings.front()) == std::ssize(readings))
    return readings.front();
  const auto valid = std::ranges::find_if(
      readings, [&](const Signature& one) { return key.verifies(digest, one); });
  return valid == readings.end() ? readings.front() : *valid;
}

}  // namespace

std::optional<Signature> read_signature(const VerifyingKey& key, const Hash32& digest,
                                        std::string_view text) {
  // Vault and OpenBao write "vault:v1:BASE64".
  if (text.starts_with("vault:v")) text.remove_prefix(text.rfind(':') + 1);
  std::vector<Signature> readings;
  for (const Bytes& bytes : byte_readings(text)) {
    add_layouts(key.scheme(), bytes, readings);
    add_uncommon_layouts(key.scheme(), digest, bytes, readings);
  }
  for (const Bytes& bytes : uncommon_byte_readings(text))
    add_layouts(key.scheme(), bytes, readings);
  return best_of(readings, key, digest);
}

std::optional<Signature> read_signature(const VerifyingKey& key, const Hash32& digest,
                                        std::string_view r, std::string_view s) {
  std::vector<Signature> readings;
  std::vector<ByteArray<32>> second_halves = number_readings(s);
  // Ed25519 encodes s with its least significant byte first, and a decimal number is not encoded.
  if (key.scheme() == Scheme::Ed25519 && consists_of(s, "0123456789") && !second_halves.empty()) {
    ByteArray<32> reversed = second_halves.back();
    std::ranges::reverse(reversed);
    second_halves.push_back(reversed);
  }
  for (const ByteArray<32>& first : number_readings(r)) {
    for (const ByteArray<32>& second : second_halves)
      std::ranges::copy(second, std::ranges::copy(first, readings.emplace_back().begin()).out);
  }
  return best_of(readings, key, digest);
}

}  // namespace roulette::chaos::inline base::signature
