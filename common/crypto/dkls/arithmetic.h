// Internal: arithmetic on secret scalars and points.
//
// Invariant: no branch or address depends on an operand, except where a result is the point at
// infinity. All curve operations and single products are libsecp256k1's. Sums are computed here,
// because the library refuses zero, and a secret bit often selects zero as an operand. So are sums
// of products, which the library would parse and reduce term by term.
#pragma once

#include <algorithm>
#include <optional>

#include "common/crypto/dkls/limbs.h"
#include "common/crypto/point.h"
#include "common/crypto/scalar.h"

namespace roulette::crypto::dkls {

// An integer modulo the group order. Zero by default.
class Residue {
 public:
  Residue() = default;
  explicit Residue(std::span<const std::uint8_t, 32> big_endian);  // reduces

  [[nodiscard]] Scalar bytes() const;
  [[nodiscard]] Residue operator+(const Residue& other) const;
  [[nodiscard]] Residue operator-(const Residue& other) const;
  [[nodiscard]] Residue operator*(const Residue& other) const;
  [[nodiscard]] Residue operator&(Mask mask) const;
  Residue& operator+=(const Residue& other) { return *this = *this + other; }
  Residue& operator-=(const Residue& other) { return *this = *this - other; }

 private:
  friend class Factor;
  friend class ProductSum;
  limbs::Limbs limbs_{};
};

// A factor of many products, prepared so that each of them has five limbs instead of eight.
class Factor {
 public:
  Factor() = default;
  explicit Factor(const Residue& value);
  [[nodiscard]] const Residue& value() const { return shifted_[0]; }

 private:
  friend class ProductSum;
  std::array<Residue, 4> shifted_;  // entry i is the value times 2^(64 i)
};

// A sum of fewer than 2^32 products that is reduced only once, which is several times faster.
class ProductSum {
 public:
  ProductSum() = default;
  explicit ProductSum(const Residue& first_term);
  void add(const Factor& a, const Residue& b);
  [[nodiscard]] Residue total() const;

 private:
  std::array<std::uint64_t, 6> limbs_{};
};

using Coordinates = ByteArray<64>;  // x and y

// In these three, k must not be zero: it is drawn, or depends on a hash that no peer controls.
[[nodiscard]] Point secret_point(const Residue& k);  // k G
[[nodiscard]] Point public_point(const Residue& k);  // k G, for a point that will be sent
[[nodiscard]] Coordinates shared_point(const Residue& k, const Point& point);

// Nothing for the point at infinity.
[[nodiscard]] std::optional<Point> secret_sum(const Point& a, const Point& b);
[[nodiscard]] Coordinates secret_coordinates(const Point& point);
[[nodiscard]] Point secret_point_at(const Coordinates& coordinates);  // which are on the curve

// Inline, because a signature needs these about 100,000 times.

inline Residue::Residue(std::span<const std::uint8_t, 32> big_endian) {
  limbs::Limbs read;
  memcpy(read.data(), big_endian.data(), big_endian.size());
  limbs_ = limbs::reduced(limbs::byte_reversed(read), 0);
}

inline Scalar Residue::bytes() const {
  return std::bit_cast<Scalar>(limbs::byte_reversed(limbs_));
}

inline Residue Residue::operator+(const Residue& other) const {
  Residue out = *this;
  const std::uint64_t carry = limbs::add_to(out.limbs_, other.limbs_);
  out.limbs_ = limbs::reduced(out.limbs_, carry);
  return out;
}

inline Residue Residue::operator-(const Residue& other) const {
  Residue out = *this;
  const std::uint64_t borrow = limbs::subtract_from(out.limbs_, other.limbs_);
  limbs::subtract_from(out.limbs_, limbs::masked(limbs::kComplement, mask_of(borrow)));
  return out;
}

inline Residue Residue::operator&(Mask mask) const {
  Residue out;
  out.limbs_ = limbs::masked(limbs_, mask);
  return out;
}

inline ProductSum::ProductSum(const Residue& first_term) {
  std::ranges::copy(first_term.limbs_, limbs_.begin());
}

inline void ProductSum::add(const Factor& a, const Residue& b) {
  auto sum = limbs_;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) {
    const std::uint64_t carry = limbs::add_product(sum.data(), a.shifted_[i].limbs_, b.limbs_[i]);
    sum[4] += carry;
    sum[5] += sum[4] < carry;
  }
  limbs_ = sum;
}

// 2^256 is congruent to limbs::kComplement. The two high limbs times limbs::kComplement are less
// than 2^227.
inline Residue ProductSum::total() const {
  std::array<std::uint64_t, 5> high{};
  limbs::add_product(&high[0], limbs::kComplement, limbs_[4]);
  limbs::add_product(&high[1], limbs::kComplement, limbs_[5]);
  Residue out;
  out.limbs_ = {limbs_[0], limbs_[1], limbs_[2], limbs_[3]};
  const std::uint64_t carry = limbs::add_to(out.limbs_, {high[0], high[1], high[2], high[3]});
  out.limbs_ = limbs::reduced(out.limbs_, carry);
  return out;
}

}  // namespace roulette::crypto::dkls
