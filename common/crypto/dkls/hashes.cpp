// See hashes.h. A 3-of-5 signature takes 35,000 short hashes. OpenSSL's EVP interface allocates
// memory for each, so Expander calls the compression function of the older interface.

// The notation of the specification, which continues in the other sources of this folder:
//
// - G, q: The generator and the order of secp256k1. Arithmetic on scalars is modulo q.
// - x_i, X_i, X: The share of signer i (the polynomial's value at i+1), its public share, and the
//   public key.
// - group: The 32-byte id that the same keys have as a `frost` group. It covers t, n, X and every
//   X_i. A group file has another id, which also covers the scheme.
// - number: A signer id, index or count: 4 bytes, big endian, starting at 0.
// - scalar: 32 bytes, big endian, less than q. A hash that is used as a scalar is reduced modulo q.
// - point: 33 bytes, compressed. The point at infinity is not valid.
// - xy(P): Both coordinates of P: 64 bytes, big endian.
// - block: 16 bytes. Bit m is bit m mod 8 of byte m div 8, where bit 0 is the least significant. In
//   GF(2^128) it is the coefficient of z^m, modulo z^128 + z^7 + z^2 + z + 1.
// - H(`name`, ...): The BIP 340 tagged SHA-256 hash of the concatenated arguments. The tag is
//   `quorum-roulette/dkls/2/` followed by the name.
// - E(`name`, context, index, key): The concatenation of
//   H(`name`, context, 32 zero bytes, index, key, c) for the single bytes c = 0, 1, 2. The key is a
//   block. The 96 bytes are read as three scalars, or the first 80 as five blocks.
// - Sig(`name`, key, message): A 64-byte BIP 340 signature in whose three tags the tag of the name
//   replaces `BIP0340`.
//
// A message is the concatenation of its fields, and has exactly one valid length. A word in square
// brackets, such as [format], names a check of docs/cluster/threshold-ecdsa.md.
//
// A set-up or session takes 32 fresh bytes from the caller's random source. In case that source is
// weak, each value that signer i draws also depends on its share and on a purpose. A drawn block is
// the first 16 bytes of a value.
//
//   value number c = H("random-value", H("random-key", fresh bytes, x_i, purpose), c)

#define OPENSSL_API_COMPAT 10101

#include "common/crypto/dkls/hashes.h"

#include <openssl/sha.h>

#include "common/base/assert.h"

namespace roulette::crypto::dkls {

std::string tag_text(std::string_view name) {
  return std::string("quorum-roulette/dkls/2/").append(name);
}

Randomness::Randomness(EntropySource& entropy, std::span<const std::uint8_t, 32> share,
                       const Hash32& purpose) {
  Hash32 fresh;
  entropy.fill(fresh);
  key_ = Sha256(tag<"random-key">()).update(fresh).update(share).update(purpose).finish();
}

Hash32 Randomness::next() {
  return hash<"random-value">(key_, drawn_++);
}

struct Expander::Prefix {
  SHA256_CTX state;
};

Expander::Expander(const Tag& name, const Hash32& context) : prefix_(std::make_unique<Prefix>()) {
  const std::array<Hash32, 2> padded{context, Hash32{}};
  ROULETTE_ASSERT(SHA256_Init(&prefix_->state) == 1 &&
                  SHA256_Update(&prefix_->state, name.prefix().data(), name.prefix().size()) == 1 &&
                  SHA256_Update(&prefix_->state, &padded, sizeof padded) == 1);
}

Expander::~Expander() = default;

// The prefix is two whole blocks. The rest of an input and its padding (FIPS 180-4, section 5.1.1)
// are one more. The three compressions are independent, so the processor can overlap them.
std::array<Hash32, 3> Expander::operator()(std::size_t index, Block key) const {
  constexpr std::size_t kCounterAt = 4 + sizeof key,
                        kBits = 8 * (2 * SHA256_CBLOCK + kCounterAt + 1);
  const std::uint32_t number = __builtin_bswap32(static_cast<std::uint32_t>(index));
  ByteArray<SHA256_CBLOCK> blocks[3];
  SHA256_CTX states[3];
#pragma GCC unroll 3
  for (std::uint8_t c = 0; c < 3; ++c) {
    blocks[c] = {};
    memcpy(&blocks[c][0], &number, sizeof number);
    memcpy(&blocks[c][4], &key, sizeof key);
    blocks[c][kCounterAt] = c;
    blocks[c][kCounterAt + 1] = 0x80;
    blocks[c][62] = kBits >> 8;
    blocks[c][63] = kBits & 0xff;
    memcpy(states[c].h, prefix_->state.h, sizeof states[c].h);
  }
  for (std::size_t c = 0; c < 3; ++c) SHA256_Transform(&states[c], blocks[c].data());
  std::array<std::uint32_t, 3 * 8> words;
#pragma GCC unroll 24
  for (std::size_t i = 0; i < words.size(); ++i)
    words[i] = __builtin_bswap32(states[i / 8].h[i % 8]);
  return std::bit_cast<std::array<Hash32, 3>>(words);
}

}  // namespace roulette::crypto::dkls
