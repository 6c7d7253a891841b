// The public key of a signer under test, and the verification of its signatures.
//
// Invariant: a VerifyingKey is a valid point for its scheme, and verifies() depends only on its
// arguments. No error quotes the text of a key, because it may be a private key given by mistake.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/result.h"

struct evp_pkey_st;  // OpenSSL's EVP_PKEY

namespace roulette::chaos::inline base::signature {

enum class Scheme : std::uint8_t { Bip340, EcdsaSecp256k1, EcdsaP256, Ed25519 };

// "bip340", "ecdsa-secp256k1", "ecdsa-p256" or "ed25519".
[[nodiscard]] std::optional<Scheme> scheme_named(std::string_view name);
[[nodiscard]] constexpr bool is_ecdsa(Scheme scheme) {
  return scheme == Scheme::EcdsaSecp256k1 || scheme == Scheme::EcdsaP256;
}

// ECDSA: r and s, big-endian. BIP 340 and Ed25519: R and s, as their standards encode them. In
// every scheme, the first 32 bytes identify the nonce.
using Signature = ByteArray<64>;

class VerifyingKey {
 public:
  // Reads every form that docs/guides/signers.md lists. Errors are of kind Usage.
  [[nodiscard]] static Result<VerifyingKey> parse(Scheme scheme, std::string_view text);

  [[nodiscard]] Scheme scheme() const { return scheme_; }
  // BIP 340: x (32 bytes). ECDSA: the compressed point (33). Ed25519: as in RFC 8032 (32).
  [[nodiscard]] const Bytes& bytes() const { return bytes_; }
  // ECDSA takes `digest` as the hash, and accepts a high s. The other schemes take it as the
  // message.
  [[nodiscard]] bool verifies(const Hash32& digest, const Signature& signature) const;
  // The same, but Ed25519 takes a message of any length.
  [[nodiscard]] bool verifies_bytes(ByteSpan input, const Signature& signature) const;

 private:
  VerifyingKey(Scheme scheme, Bytes bytes);

  Scheme scheme_;
  Bytes bytes_;
  std::shared_ptr<evp_pkey_st> p256_;
};

}  // namespace roulette::chaos::inline base::signature
