// See public_key.h.
#include "chaos/base/signature/public_key.h"

#include <array>
#include <set>
#include <string>
#include <utility>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <sodium.h>

#include "chaos/base/signature/key_forms.h"
#include "common/base/assert.h"
#include "common/base/freed_by.h"
#include "common/crypto/ecdsa.h"
#include "common/crypto/ed25519.h"
#include "common/crypto/schnorr.h"

namespace roulette::chaos::inline base::signature {
namespace {

using OpenSslKey = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, FreedBy<EVP_PKEY_CTX_free>>;

struct SchemeFacts {
  std::string_view name;
  const char* curve;  // OpenSSL's name
  const char* forms;  // of a raw key
};

// In the order of Scheme.
constexpr std::array<SchemeFacts, 4> kSchemes{{
    {"bip340", "secp256k1", "x-only (32 bytes), compressed (33) or uncompressed (65)"},
    {"ecdsa-secp256k1", "secp256k1", "compressed (33 bytes) or uncompressed (64 or 65)"},
    {"ecdsa-p256", "prime256v1", "compressed (33 bytes) or uncompressed (64 or 65)"},
    {"ed25519", "ED25519", "32 bytes"},
}};

const SchemeFacts& facts_of(Scheme scheme) {
  return kSchemes.at(static_cast<std::size_t>(scheme));
}

// Null unless `point` is a SEC 1 encoding of a point on the curve.
OpenSslKey key_on_curve(std::string curve, Bytes point) {
  std::array parameters{
      OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, curve.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()),
      OSSL_PARAM_construct_end()};
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  EVP_PKEY* key = nullptr;
  if (context && EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.data());
  return OpenSslKey(key);
}

// The raw key in a SubjectPublicKeyInfo (RFC 5280), if it is of this scheme's curve.
std::optional<Bytes> raw_key_in(Scheme scheme, const Bytes& der) {
  const unsigned char* next = der.data();
  const OpenSslKey key(d2i_PUBKEY(nullptr, &next, static_cast<long>(der.size())));
  if (!key || next != der.data() + der.size()) return std::nullopt;
  std::array<char, 64> group{};
  const bool has_group =
      EVP_PKEY_get_group_name(key.get(), group.data(), group.size(), nullptr) == 1;
  const std::string_view curve = facts_of(scheme).curve;
  if (has_group ? curve != group.data() : EVP_PKEY_is_a(key.get(), facts_of(scheme).curve) != 1)
    return std::nullopt;
  Bytes raw(65);
  std::size_t size = 0;
  if (EVP_PKEY_get_octet_string_param(key.get(), OSSL_PKEY_PARAM_PUB_KEY, raw.data(), raw.size(),
                                      &size) != 1)
    return std::nullopt;
  raw.resize(size);
  return raw;
}

// What VerifyingKey::bytes() returns, or nothing if `raw` is not a valid key.
std::optional<Bytes> canonical_key(Scheme scheme, Bytes raw) {
  if (scheme == Scheme::Ed25519) {
    if (raw.size() != 32 || sodium_init() < 0 ||
        crypto_core_ed25519_is_valid_point(raw.data()) != 1)
      return std::nullopt;
    return raw;
  }
  if (raw.size() == 32 && scheme == Scheme::Bip340) raw.insert(raw.begin(), 2);
  if (raw.size() == 64) raw.insert(raw.begin(), 4);
  if ((raw.size() != 33 && raw.size() != 65) || !key_on_curve(facts_of(scheme).curve, raw))
    return std::nullopt;
  if (raw.size() == 65) raw[0] = raw.back() % 2 == 0 ? 2 : 3;
  return Bytes(raw.begin() + (scheme == Scheme::Bip340 ? 1 : 0), raw.begin() + 33);
}

std::set<Bytes> keys_among(Scheme scheme, const std::vector<Bytes>& readings) {
  std::set<Bytes> keys;
  for (const Bytes& bytes : readings) {
    if (auto key = canonical_key(scheme, raw_key_in(scheme, bytes).value_or(bytes)))
      keys.insert(std::move(*key));
  }
  return keys;
}

bool verifies_p256(EVP_PKEY* key, const Hash32& digest, const Signature& signature) {
  const std::unique_ptr<ECDSA_SIG, FreedBy<ECDSA_SIG_free>> pair(ECDSA_SIG_new());
  ROULETTE_ASSERT(pair && ECDSA_SIG_set0(pair.get(), BN_bin2bn(signature.data(), 32, nullptr),
                                         BN_bin2bn(signature.data() + 32, 32, nullptr)) == 1);
  ByteArray<72> der{};  // the longest DER of two 32-byte numbers
  unsigned char* end = der.data();
  const int size = i2d_ECDSA_SIG(pair.get(), &end);
  const KeyContext context(EVP_PKEY_CTX_new_from_pkey(nullptr, key, nullptr));
  ROULETTE_ASSERT(size > 0 && context && EVP_PKEY_verify_init(context.get()) == 1);
  const bool valid = EVP_PKEY_verify(context.get(), der.data(), static_cast<std::size_t>(size),
                                     digest.data(), digest.size()) == 1;
  ERR_clear_error();  // TLS connections of this thread read the same error queue
  return valid;
}

bool verifies_secp256k1(const crypto::PubKey33& key, const Hash32& digest,
                        const Signature& signature) {
  const std::optional<crypto::CompactEcdsa> low = crypto::with_low_s(signature);
  const std::optional<Bytes> der = low ? crypto::der_of(*low) : std::nullopt;
  return der && crypto::ecdsa_verify(key, digest, *der);
}

}  // namespace

std::optional<Scheme> scheme_named(std::string_view name) {
  for (std::size_t i = 0; i < kSchemes.size(); ++i) {
    if (kSchemes[i].name == name) return static_cast<Scheme>(i);
  }
  return std::nullopt;
}

VerifyingKey::VerifyingKey(Scheme scheme, Bytes bytes) : scheme_(scheme), bytes_(std::move(bytes)) {
  if (scheme_ == Scheme::EcdsaP256) p256_ = key_on_curve(facts_of(scheme_).curve, bytes_);
}

Result<VerifyingKey> VerifyingKey::parse(Scheme scheme, std::string_view text) {
  if (is_private_key(text))
    return Error{ErrorKind::Usage, "this is a private key: remove it, and give the public key"};
  std::set<Bytes> keys = keys_among(scheme, plain_key_readings(text));
  if (keys.empty()) keys = keys_among(scheme, wrapped_key_readings(text));
  ERR_clear_error();
  if (keys.size() == 1) return VerifyingKey(scheme, *keys.begin());
  if (!keys.empty())
    return Error{ErrorKind::Usage, "this is another key in each of two encodings: give it as PEM"};
  const SchemeFacts& facts = facts_of(scheme);
  return Error{ErrorKind::Usage, "this is not a valid " + std::string(facts.name) +
                                     " public key: give it as PEM, or as hex or base64 of the " +
                                     "point: " + facts.forms};
}

bool VerifyingKey::verifies(const Hash32& digest, const Signature& signature) const {
  if (scheme_ == Scheme::EcdsaP256) return verifies_p256(p256_.get(), digest, signature);
  if (const auto compressed = to_array<33>(bytes_))
    return verifies_secp256k1(*compressed, digest, signature);
  const ByteArray<32> key = to_array<32>(bytes_).value_or(ByteArray<32>{});
  if (scheme_ == Scheme::Bip340) return crypto::schnorr_verify(key, digest, signature);
  return crypto::verify_ed25519(key, digest, signature);
}

bool VerifyingKey::verifies_bytes(ByteSpan input, const Signature& signature) const {
  if (const auto digest = to_array<32>(input)) return verifies(*digest, signature);
  const auto key = to_array<32>(bytes_);
  return scheme_ == Scheme::Ed25519 && key && crypto::verify_ed25519(*key, input, signature);
}

}  // namespace roulette::chaos::inline base::signature
