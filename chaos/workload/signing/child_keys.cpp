// See child_keys.h.
#include "chaos/workload/signing/child_keys.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <openssl/hmac.h>
#include <secp256k1.h>

#include "chaos/base/signature/key_forms.h"
#include "chaos/base/text/words.h"
#include "common/base/assert.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::uint32_t kHighestChild = 0x7fff'ffff;  // that is not hardened
constexpr int kChainCodeBytes = 32;

std::optional<std::vector<std::uint32_t>> fixed_steps_of(const std::string& pattern) {
  if (!pattern.starts_with("m/") || !pattern.ends_with("/*")) return std::nullopt;
  const std::vector<std::string> words = split_at(pattern, '/');
  std::vector<std::uint32_t> out;
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    std::uint32_t& step = out.emplace_back();
    std::from_chars(words[i].data(), words[i].data() + words[i].size(), step);
    if (std::to_string(step) != words[i] || step > kHighestChild) return std::nullopt;
  }
  return out;
}

// CKDpub. BIP 32 puts the chance of an invalid child below 1 in 2^127.
Bytes extended_child(const Bytes& parent, std::uint32_t index) {
  Bytes data(parent.begin() + kChainCodeBytes, parent.end());
  for (int shift = 24; shift >= 0; shift -= 8)
    data.push_back(static_cast<std::uint8_t>(index >> shift));
  ByteArray<64> hash{};
  secp256k1_pubkey point;
  std::size_t size = 33;
  const secp256k1_context* const context = secp256k1_context_static;
  ROULETTE_ASSERT(HMAC(EVP_sha512(), parent.data(), kChainCodeBytes, data.data(), data.size(),
                       hash.data(), nullptr) != nullptr);
  ROULETTE_ASSERT(secp256k1_ec_pubkey_parse(context, &point, data.data(), size) == 1);
  ROULETTE_ASSERT(secp256k1_ec_pubkey_tweak_add(context, &point, hash.data()) == 1);
  Bytes out(parent.size());
  std::copy(hash.begin() + kChainCodeBytes, hash.end(), out.begin());
  secp256k1_ec_pubkey_serialize(context, &out[kChainCodeBytes], &size, &point,
                                SECP256K1_EC_COMPRESSED);
  return out;
}

Result<signature::VerifyingKey> key_within(signature::Scheme scheme, const Bytes& extended) {
  return signature::VerifyingKey::parse(scheme, to_hex(ByteSpan(extended).last(33)));
}

}  // namespace

std::uint32_t child_index(const Hash32& digest, std::optional<std::int64_t> slot) {
  std::uint32_t first = 0;
  for (std::size_t i = 0; i < 4; ++i) first = first << 8U | digest[i];
  return (slot ? static_cast<std::uint32_t>(*slot) : first) & kHighestChild;
}

bool is_derivation_pattern(const std::string& pattern) {
  return fixed_steps_of(pattern).has_value();
}

Result<ChildKeys> ChildKeys::parse(signature::Scheme scheme, const std::string& xpub,
                                   const std::string& pattern) {
  ChildKeys out;
  out.scheme_ = scheme;
  out.parent_ = signature::extended_public_key_in(xpub);
  const auto steps = fixed_steps_of(pattern);
  if (!steps || out.parent_.empty() || !key_within(scheme, out.parent_))
    return Error{ErrorKind::Usage, "child keys need an extended public key: give an xpub or tpub"};
  out.prefix_ = pattern.substr(0, pattern.size() - 1);
  for (const std::uint32_t step : *steps) out.parent_ = extended_child(out.parent_, step);
  return out;
}

std::string ChildKeys::path(std::uint32_t index) const {
  return prefix_ + std::to_string(index);
}

signature::VerifyingKey ChildKeys::key(std::uint32_t index) const {
  return key_within(scheme_, extended_child(parent_, index)).value();
}

}  // namespace roulette::chaos::workload::signing
