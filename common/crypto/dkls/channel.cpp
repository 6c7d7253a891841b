// See channel.h.

// The notation is in hashes.cpp.
//
// The messages, by their kind (messages.h has their structs):
//
// - 0, hello: D, B, proof, signature. 194 bytes.
// - 1, choices: 128 points A_l. 4,224 bytes.
// - 2, challenges, and 3, responses: 128 hashes. 4,096 bytes.
// - 4, openings: 128 pairs of hashes o_l0, o_l1, then U, x' and t' as in round 1. 20,496 bytes.
// - 5, round 1: C_i, U (640 blocks), x' (1 block), t' (128 blocks). 12,336 bytes per digest.
// - 6, round 2: session id, R_i, salt, P_i, Γ_0, Γ_1, ψ, Y (512 × 3 scalars), η, μ. 49,444 bytes
//   per digest.
// - A share has no kind: session id, R, u_i, w_i. 129 bytes per digest.
//
// A hello is its kind (1 byte) and its body. A share is only its body, and is addressed to the
// coordinator. All other messages are sealed for one peer with AES-256-GCM, which adds 57 bytes:
//
//   kind (1 byte), seed id (32), counter (8, big endian), encrypted body, authentication tag (16)
//
// Each direction has its own key and counts its messages from 0. The GCM nonce is 4 zero bytes and
// the counter. The associated data is the first 41 bytes, followed by the request digest, or by 32
// zero bytes during set-up. The receiver does not track the counter, because sessions overlap. A
// message from other seeds fails [seeds], and one from another request fails [seal]. One from
// another session of the same request fails [session-id], in round 3.

#include "common/crypto/dkls/channel.h"

#include <openssl/evp.h>

#include "common/base/canonical.h"
#include "common/base/freed_by.h"
#include "common/crypto/dkls/hashes.h"
#include "common/crypto/publish.h"

namespace roulette::crypto::dkls {
namespace {

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, FreedBy<EVP_CIPHER_CTX_free>>;
enum class Direction : int { Decrypt = 0, Encrypt = 1 };

// With a null `out`, `in` is associated data.
void update(const Cipher& cipher, ByteSpan in, std::uint8_t* out) {
  int size = 0;
  ROULETTE_ASSERT(
      EVP_CipherUpdate(cipher.get(), out, &size, in.data(), static_cast<int>(in.size())) == 1);
}

Cipher start(Direction direction, const Hash32& key, ByteSpan header, const Hash32& request) {
  static const EVP_CIPHER* const gcm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  ByteArray<12> nonce{};
  memcpy(&nonce[4], header.last(8).data(), 8);
  Cipher cipher(EVP_CIPHER_CTX_new());
  ROULETTE_ASSERT(gcm != nullptr && cipher != nullptr);
  ROULETTE_ASSERT(EVP_CipherInit_ex2(cipher.get(), gcm, key.data(), nonce.data(),
                                     static_cast<int>(direction), nullptr) == 1);
  update(cipher, header, nullptr);
  update(cipher, request, nullptr);
  return cipher;
}

}  // namespace

Channel::Channel(const Hash32& seed_id, const Coordinates& shared, SignerId self, SignerId peer)
    : seed_id_(seed_id),
      send_key_(hash<"channel-key">(seed_id, shared, self)),
      receive_key_(hash<"channel-key">(seed_id, shared, peer)) {}

Bytes Channel::seal(Kind kind, const Hash32& request, ByteSpan body) {
  CanonicalWriter header;
  header.u8(static_cast<std::uint8_t>(kind));
  header.raw(seed_id_);
  header.u64(sent_++);
  const Cipher cipher = start(Direction::Encrypt, send_key_, header.view(), request);
  Bytes out = header.take();
  out.resize(kHeaderBytes + body.size() + kTagBytes);
  update(cipher, body, &out[kHeaderBytes]);
  std::uint8_t* const mac = &out[kHeaderBytes + body.size()];
  int size = 0;
  ROULETTE_ASSERT(EVP_EncryptFinal_ex(cipher.get(), mac, &size) == 1);
  ROULETTE_ASSERT(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, mac) == 1);
  publish(out);
  return out;
}

std::optional<Check> Channel::open(Kind kind, const Hash32& request, ByteSpan sealed,
                                   std::span<std::uint8_t> body) const {
  if (sealed.size() != kHeaderBytes + body.size() + kTagBytes) return Check::Seal;
  CanonicalReader header(sealed);
  if (header.u8() != static_cast<std::uint8_t>(kind)) return Check::Seal;
  if (header.array<32>() != seed_id_) return Check::Seeds;

  const Cipher cipher =
      start(Direction::Decrypt, receive_key_, sealed.first(kHeaderBytes), request);
  update(cipher, sealed.subspan(kHeaderBytes, body.size()), body.data());
  ByteArray<kTagBytes> mac;
  memcpy(mac.data(), sealed.last(kTagBytes).data(), kTagBytes);
  ROULETTE_ASSERT(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, mac.data()) ==
                  1);
  int size = 0;
  if (!declassify(EVP_DecryptFinal_ex(cipher.get(), mac.data(), &size) == 1)) {
    explicit_bzero(body.data(), body.size());
    return Check::Seal;
  }
  publish(body);  // the protocol tolerates a peer that reveals what it sent
  return std::nullopt;
}

}  // namespace roulette::crypto::dkls
