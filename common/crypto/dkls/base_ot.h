// Internal: 128 instances of Verified Simplest OT (ePrint 2018/499, Protocol 7).
//
// Invariant: once both sides have verified, the receiver's key of each instance is the sender's key
// for its choice bit. The caller proves and verifies knowledge of the sender's secret.
#pragma once

#include "common/crypto/dkls/arithmetic.h"
#include "common/crypto/dkls/hashes.h"

namespace roulette::crypto::dkls {

using BothKeys = PerBaseOt<std::array<Block, 2>>;
struct ChosenKeys {
  Block choices;  // Delta
  PerBaseOt<Block> keys;
};

struct BaseOtSender {
  Hash32 context;
  Residue secret;  // b
  BothKeys keys;

  // Nothing if one of the receiver's points is invalid.
  [[nodiscard]] std::optional<PerBaseOt<Hash32>> challenge(const PerBaseOt<PubKey33>& choices);
  // Nothing if a response is wrong.
  [[nodiscard]] std::optional<Openings> open(const PerBaseOt<Hash32>& responses) const;
};

struct BaseOtReceiver {
  Hash32 context;
  Point sender_point;  // B
  ChosenKeys chosen;

  [[nodiscard]] PerBaseOt<PubKey33> choose(Randomness& random);
  [[nodiscard]] PerBaseOt<Hash32> respond(const PerBaseOt<Hash32>& challenges) const;
  [[nodiscard]] bool verify(const PerBaseOt<Hash32>& challenges, const Openings& openings) const;
};

}  // namespace roulette::crypto::dkls
