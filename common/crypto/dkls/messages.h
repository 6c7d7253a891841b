// Internal: the bodies of all messages, as specified in channel.cpp.
//
// Invariant: a body has a fixed size and no padding, so its bytes in memory are its encoding.
// Points and scalars remain bytes here, and are validated where they are used.
#pragma once

#include "common/crypto/dkls/limits.h"
#include "common/crypto/dkls/secrets.h"
#include "common/crypto/scalar.h"
#include "common/crypto/schnorr.h"

namespace roulette::crypto::dkls {

static_assert(std::endian::native == std::endian::little, "Block is encoded as it is in memory");

// 128 bits.
struct Block {
  std::uint64_t low, high;

  [[nodiscard]] Mask bit(std::size_t index) const {
    return mask_of((index < 64 ? low : high) >> (index % 64) & 1);
  }
  friend Block operator^(Block a, Block b) { return {a.low ^ b.low, a.high ^ b.high}; }
  friend Block operator&(Block a, Mask mask) { return {a.low & mask, a.high & mask}; }
  Block& operator^=(Block other) { return *this = *this ^ other; }
};

template <class T>
using PerBaseOt = std::array<T, kBaseOts>;
using Tile = PerBaseOt<Block>;                              // a square bit matrix
inline constexpr std::size_t kTiles = kOts / kBaseOts + 1;  // the last one masks the check
using Matrix = std::array<Tile, kTiles>;

enum class Kind : std::uint8_t { Hello, Choices, Challenges, Responses, Openings, Round1, Round2 };

struct HelloBody {
  PubKey33 channel_point;  // D
  PubKey33 ot_point;       // B
  Signature proof;
  Signature signature;
};

struct ExtensionMessage {
  Matrix columns;        // U
  Block folded_choices;  // x'
  Tile folded_columns;   // t'
};

using Openings = PerBaseOt<std::array<Hash32, 2>>;

struct OpeningsBody {
  Openings openings;
  ExtensionMessage extension;
};

// All messages of a seed set-up.
struct SetupBodies {
  std::array<HelloBody, 2> hellos;  // of the lower id, then of the higher
  PerBaseOt<PubKey33> choices;
  PerBaseOt<Hash32> challenges;
  PerBaseOt<Hash32> responses;
  OpeningsBody last;
};

struct MultiplicationMessage {
  std::array<std::array<Scalar, 3>, kOts> corrections;  // Y
  Scalar folded_inputs;                                 // eta
  Hash32 check;                                         // mu
};

// A signing message has one of the following parts per digest.
struct Round1Part {
  Hash32 commitment;
  ExtensionMessage extension;
};

struct Round2Part {
  Hash32 session_id;
  PubKey33 nonce_point;  // R_i
  Hash32 salt;
  PubKey33 key_point;                      // P_i
  std::array<PubKey33, 2> product_points;  // Gamma
  Scalar mask_offset;                      // psi
  MultiplicationMessage multiplication;
};

struct SharePart {
  Hash32 session_id;
  PubKey33 nonce_sum;  // R
  Scalar denominator;  // u_i
  Scalar numerator;    // w_i
};

static_assert(sizeof(HelloBody) == 194 && sizeof(OpeningsBody) == 20'496 &&
              sizeof(Round1Part) == 12'336 && sizeof(Round2Part) == 49'444 &&
              sizeof(SharePart) == 129);

// The plaintext of a signing message.
template <Packed Part>
using Body = std::vector<Erased<Part>>;

template <Packed Part>
[[nodiscard]] std::span<std::uint8_t> writable_bytes_of(Body<Part>& body) {
  static_assert(sizeof(Erased<Part>) == sizeof(Part));
  return {reinterpret_cast<std::uint8_t*>(body.data()), body.size() * sizeof(Part)};
}

}  // namespace roulette::crypto::dkls
