// See base_ot.h.

// The notation is in hashes.cpp.
//
// The pair runs 128 instances l of Verified Simplest OT. The sender owns b and B. The receiver
// draws a block Δ of choice bits and then 128 scalars a_l.
//
//   context = H("base-ot", seed id)
//   K(P) = the first 16 bytes of H("base-ot-key", context, l, A_l, xy(P))
//   O(k) = H("base-ot-opening", context, l, k)
//   V(o) = H("base-ot-check", context, l, o)
//
// 1. Choices: the receiver sends A_l = a_l·G + Δ_l·B, and keeps k_l = K(a_l·B).
// 2. Challenges: the sender checks that A_l is a point other than B ([format]). It keeps
//    k_l0 = K(b·A_l) and k_l1 = K(b·(A_l − B)). With o_l0 = O(k_l0) and o_l1 = O(k_l1), it sends
//    V(o_l0) ⊕ V(o_l1).
// 3. Responses: the receiver sends V(O(k_l)) ⊕ Δ_l·challenge.
// 4. Openings: the sender checks that every response equals V(o_l0) ([base-ot-response]), then
//    sends o_l0 and o_l1.
// 5. The receiver checks that the opening selected by Δ_l equals O(k_l), and that the challenge was
//    V(o_l0) ⊕ V(o_l1) ([base-ot-opening]).

#include "common/crypto/dkls/base_ot.h"

#include "common/crypto/publish.h"

namespace roulette::crypto::dkls {
namespace {

// The index keeps the keys independent even if the receiver repeats a point (ePrint 2021/682).
Block key_of(const Hash32& context, std::size_t index, const PubKey33& choice,
             const Coordinates& shared) {
  return first_block(hash<"base-ot-key">(context, index, choice, shared));
}

Hash32 opening_of(const Hash32& context, std::size_t index, Block key) {
  return hash<"base-ot-opening">(context, index, key);
}

Hash32 check_of(const Hash32& context, std::size_t index, const Hash32& opening) {
  return hash<"base-ot-check">(context, index, opening);
}

Hash32 exclusive_or(Hash32 a, const Hash32& b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] ^= b[i];
  return a;
}

Hash32 challenge_of(const Hash32& context, std::size_t index,
                    const std::array<Hash32, 2>& openings) {
  return exclusive_or(check_of(context, index, openings[0]), check_of(context, index, openings[1]));
}

std::array<Hash32, 2> openings_of(const BaseOtSender& sender, std::size_t index) {
  return {opening_of(sender.context, index, sender.keys[index][0]),
          opening_of(sender.context, index, sender.keys[index][1])};
}

}  // namespace

PerBaseOt<PubKey33> BaseOtReceiver::choose(Randomness& random) {
  chosen.choices = first_block(random.next());
  PerBaseOt<PubKey33> out;
  for (std::size_t i = 0; i < kBaseOts; ++i) {
    const Residue secret(random.next());
    const Point for_zero = secret_point(secret);
    const auto for_one = secret_sum(for_zero, sender_point);
    ROULETTE_ASSERT(for_one.has_value());  // the sender cannot guess our secret
    Point point{select(chosen.choices.bit(i), for_one->opaque, for_zero.opaque)};
    publish(point.opaque);
    out[i] = point.serialize();
    chosen.keys[i] = key_of(context, i, out[i], shared_point(secret, sender_point));
  }
  return out;
}

// b·(A − B) is b·A − b·B, so an instance needs one multiplication (ePrint 2015/267).
std::optional<PerBaseOt<Hash32>> BaseOtSender::challenge(const PerBaseOt<PubKey33>& choices) {
  const Point offset = secret_point(Residue() - secret * secret);
  PerBaseOt<Hash32> out;
  for (std::size_t i = 0; i < kBaseOts; ++i) {
    const auto choice = Point::parse(choices[i]);
    if (!choice) return std::nullopt;
    const Coordinates for_zero = shared_point(secret, *choice);
    const auto for_one = secret_sum(secret_point_at(for_zero), offset);
    if (!for_one) return std::nullopt;  // A = B, which the receiver knows
    keys[i] = {key_of(context, i, choices[i], for_zero),
               key_of(context, i, choices[i], secret_coordinates(*for_one))};
    out[i] = challenge_of(context, i, openings_of(*this, i));
  }
  return out;
}

PerBaseOt<Hash32> BaseOtReceiver::respond(const PerBaseOt<Hash32>& challenges) const {
  PerBaseOt<Hash32> out;
  for (std::size_t i = 0; i < kBaseOts; ++i) {
    const Hash32 own = check_of(context, i, opening_of(context, i, chosen.keys[i]));
    out[i] = select(chosen.choices.bit(i), exclusive_or(own, challenges[i]), own);
  }
  return out;
}

std::optional<Openings> BaseOtSender::open(const PerBaseOt<Hash32>& responses) const {
  Openings out;
  PerBaseOt<Hash32> expected;
  for (std::size_t i = 0; i < kBaseOts; ++i) {
    out[i] = openings_of(*this, i);
    expected[i] = check_of(context, i, out[i][0]);
  }
  if (!secrets_equal(expected, responses)) return std::nullopt;
  return out;
}

bool BaseOtReceiver::verify(const PerBaseOt<Hash32>& challenges, const Openings& openings) const {
  PerBaseOt<Hash32> expected, selected;
  for (std::size_t i = 0; i < kBaseOts; ++i) {
    if (challenge_of(context, i, openings[i]) != challenges[i]) return false;
    expected[i] = opening_of(context, i, chosen.keys[i]);
    selected[i] = select(chosen.choices.bit(i), openings[i][1], openings[i][0]);
  }
  return secrets_equal(expected, selected);
}

}  // namespace roulette::crypto::dkls
