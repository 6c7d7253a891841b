// See multiplication.h.

// The notation is in hashes.cpp.
//
// The extension's sender has two scalars a_0 and a_1, and its receiver obtains a random scalar χ.
// They end with additive shares of both products: c_k + d_k = a_k·χ. Sums are over the 512 rows n.
//
// The sender drew a mask seed in round 1. It sends Y, η and μ:
//
//   a_2 = H("input-mask", mask seed, session id, OT digest)
//   g_n = H("gadget", n)
//   context = H("multiplication", session id, OT digest)
//   α_n = E("multiplication-pad", context, n, Q_n)
//   Y_n = α_n − E("multiplication-pad", context, n, Q_n ⊕ Δ) + (a_0, a_1, a_2)
//   θ_k = H("multiplication-challenge", H("multiplication-matrix", context, Y), k)
//   L(y) = θ_0·y_0 + θ_1·y_1 + y_2
//   η = L(a)    μ = H("multiplication-check", context, L(α_0), ..., L(α_511))
//   c_k = −Σ g_n·α_nk
//
// The receiver checks that Y and η are scalars ([format]), and computes:
//
//   χ = Σ g_n·β_n
//   δ_n = E("multiplication-pad", context, n, T_n) + β_n·Y_n
//   d_k = Σ g_n·δ_nk
//
// It checks that hashing L(δ_n) − β_n·η in place of L(α_n) gives μ ([multiplication]).

#include "common/crypto/dkls/multiplication.h"

#include "common/crypto/dkls/hashes.h"

namespace roulette::crypto::dkls {
namespace {

using Rows = Erased<std::array<Triple, kOts>>;  // alpha or delta

const std::array<Factor, kOts>& gadget() {
  static const auto known = [] {
    std::array<Factor, kOts> out;
    for (std::size_t n = 0; n < kOts; ++n) out[n] = Factor(Residue(hash<"gadget">(n)));
    return out;
  }();
  return known;
}

ProductShares gadget_sums(const Rows& rows) {
  const auto& weights = gadget();
  std::array<ProductSum, 2> sums;
  for (std::size_t n = 0; n < kOts; ++n) {
    for (std::size_t k = 0; k < sums.size(); ++k) sums[k].add(weights[n], rows[n][k]);
  }
  return {sums[0].total(), sums[1].total()};
}

// L: the random linear combination that the check applies to each row.
class Fold {
 public:
  Fold(const Hash32& context, const MultiplicationMessage& message) {
    const Hash32 digest = hash<"multiplication-matrix">(context, message.corrections);
    for (std::size_t k = 0; k < theta_.size(); ++k)
      theta_[k] = Factor(Residue(hash<"multiplication-challenge">(digest, k)));
  }
  Residue operator()(const Triple& row) const {
    ProductSum sum(row[2]);
    sum.add(theta_[0], row[0]);
    sum.add(theta_[1], row[1]);
    return sum.total();
  }

 private:
  std::array<Factor, 2> theta_;
};

}  // namespace

Residue receiver_factor(const ReceiverOts& ots) {
  const auto& weights = gadget();
  Residue out;
  for (std::size_t n = 0; n < kOts; ++n) out += weights[n].value() & ots.choice(n);
  return out;
}

// Both sides are flattened, because a call costs about as much as the arithmetic in it.
[[gnu::flatten]] ProductShares multiply_as_sender(const SenderOts& ots, const Hash32& session_id,
                                                  const Triple& inputs,
                                                  MultiplicationMessage& message) {
  const Hash32 context = hash<"multiplication">(session_id, ots.transcript);
  const Expander expand(tag<"multiplication-pad">(), context);
  const auto rows = std::make_unique<Rows>();
  for (std::size_t n = 0; n < kOts; ++n) {
    const auto zero = expand(n, ots.row(n)), one = expand(n, ots.row(n) ^ ots.delta);
    Triple& row = (*rows)[n];
    for (std::size_t k = 0; k < row.size(); ++k) {
      row[k] = Residue(zero[k]);
      message.corrections[n][k] = (row[k] - Residue(one[k]) + inputs[k]).bytes();
    }
  }
  const Fold fold(context, message);
  std::array<Scalar, kOts> folded;
  for (std::size_t n = 0; n < kOts; ++n) folded[n] = fold((*rows)[n]).bytes();
  message.folded_inputs = fold(inputs).bytes();
  message.check = hash<"multiplication-check">(context, folded);
  const ProductShares sums = gadget_sums(*rows);
  return {Residue() - sums[0], Residue() - sums[1]};
}

bool well_formed(const MultiplicationMessage& message) {
  for (const auto& row : message.corrections) {
    for (const Scalar& value : row) {
      if (!in_range(value)) return false;
    }
  }
  return in_range(message.folded_inputs);
}

[[gnu::flatten]] std::optional<ProductShares> multiply_as_receiver(
    const ReceiverOts& ots, const Hash32& session_id, const MultiplicationMessage& message) {
  const Hash32 context = hash<"multiplication">(session_id, ots.transcript);
  const Expander expand(tag<"multiplication-pad">(), context);
  const Fold fold(context, message);
  const Residue folded_inputs(message.folded_inputs);
  const auto rows = std::make_unique<Rows>();
  std::array<Scalar, kOts> folded;
  for (std::size_t n = 0; n < kOts; ++n) {
    const auto pads = expand(n, ots.row(n));
    const Mask choice = ots.choice(n);
    Triple& row = (*rows)[n];
    for (std::size_t k = 0; k < row.size(); ++k)
      row[k] = Residue(pads[k]) + (Residue(message.corrections[n][k]) & choice);
    folded[n] = (fold(row) - (folded_inputs & choice)).bytes();
  }
  if (!secrets_equal(hash<"multiplication-check">(context, folded), message.check))
    return std::nullopt;
  return gadget_sums(*rows);
}

}  // namespace roulette::crypto::dkls
