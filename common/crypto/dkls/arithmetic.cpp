// See arithmetic.h.
#include "common/crypto/dkls/arithmetic.h"

#include <secp256k1_ecdh.h>

#include "common/base/assert.h"
#include "common/crypto/publish.h"
#include "common/crypto/secp.h"

namespace roulette::crypto::dkls {
namespace {

int copy_coordinates(unsigned char* out, const unsigned char* x, const unsigned char* y, void*) {
  memcpy(out, x, 32);
  memcpy(out + 32, y, 32);
  return 1;
}

}  // namespace

Residue Residue::operator*(const Residue& other) const {
  Scalar product = bytes();
  // The call fails, in constant time, exactly if a factor is zero.
  const int nonzero =
      secp256k1_ec_seckey_tweak_mul(context(), product.data(), other.bytes().data());
  Residue out;
  out.limbs_ = limbs::byte_reversed(std::bit_cast<limbs::Limbs>(product));
  return out & mask_of(static_cast<std::uint64_t>(nonzero));
}

Factor::Factor(const Residue& value) : shifted_{value} {
  Residue radix;
  radix.limbs_[1] = 1;
  for (std::size_t i = 1; i < shifted_.size(); ++i) shifted_[i] = shifted_[i - 1] * radix;
}

Point secret_point(const Residue& k) {
  Point out;
  ROULETTE_ASSERT(declassify(secp256k1_ec_pubkey_create(context(), raw(out), k.bytes().data())));
  return out;
}

Point public_point(const Residue& k) {
  Point out = secret_point(k);
  publish(out.opaque);
  return out;
}

// ECDH is the only constant-time multiplication of an arbitrary point in the public API.
Coordinates shared_point(const Residue& k, const Point& point) {
  Coordinates out;
  ROULETTE_ASSERT(declassify(secp256k1_ecdh(context(), out.data(), raw(point), k.bytes().data(),
                                            copy_coordinates, nullptr)));
  return out;
}

// common/crypto/ct_check.supp names the next three functions and explains the library's branches.
std::optional<Point> secret_sum(const Point& a, const Point& b) {
  const secp256k1_pubkey* const terms[] = {raw(a), raw(b)};
  Point out;
  if (!declassify(secp256k1_ec_pubkey_combine(context(), raw(out), terms, 2))) return std::nullopt;
  return out;
}

Coordinates secret_coordinates(const Point& point) {
  ByteArray<65> encoded;
  std::size_t size = encoded.size();
  ROULETTE_ASSERT(declassify(secp256k1_ec_pubkey_serialize(context(), encoded.data(), &size,
                                                           raw(point), SECP256K1_EC_UNCOMPRESSED)));
  Coordinates out;
  memcpy(out.data(), &encoded[1], out.size());
  return out;
}

Point secret_point_at(const Coordinates& coordinates) {
  ByteArray<65> encoded{SECP256K1_TAG_PUBKEY_UNCOMPRESSED};
  memcpy(&encoded[1], coordinates.data(), coordinates.size());
  Point out;
  ROULETTE_ASSERT(
      declassify(secp256k1_ec_pubkey_parse(context(), raw(out), encoded.data(), encoded.size())));
  return out;
}

}  // namespace roulette::crypto::dkls
