// Internal: unsigned integers of 256 bits, for arithmetic.h.
//
// Invariant: no branch or address depends on an operand.
#pragma once

#include <array>
#include <bit>

#include "common/crypto/dkls/secrets.h"

namespace roulette::crypto::dkls::limbs {

using Limbs = std::array<std::uint64_t, 4>;  // least significant first
__extension__ using Wide = unsigned __int128;

// 2^256 minus the order.
inline constexpr Limbs kComplement = {0x402da1732fc9bebf, 0x4551231950b75fc4, 1, 0};

// These two work modulo 2^256, and return the carry or the borrow.
inline std::uint64_t add_to(Limbs& a, const Limbs& b) {
  std::uint64_t carry = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) {
    const std::uint64_t sum = a[i] + b[i];
    a[i] = sum + carry;
    carry = std::uint64_t{sum < b[i]} + std::uint64_t{a[i] < sum};
  }
  return carry;
}

inline std::uint64_t subtract_from(Limbs& a, const Limbs& b) {
  std::uint64_t borrow = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) {
    const std::uint64_t difference = a[i] - b[i], below = a[i] < b[i];
    a[i] = difference - borrow;
    borrow = below + std::uint64_t{difference < borrow};
  }
  return borrow;
}

// Adds a * b to the first four limbs of `sum`, and returns the carry.
inline std::uint64_t add_product(std::uint64_t* sum, const Limbs& a, std::uint64_t b) {
  std::uint64_t carry = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) {
    const Wide product = Wide{a[i]} * b;
    const std::uint64_t low = static_cast<std::uint64_t>(product) + sum[i];
    const std::uint64_t high = static_cast<std::uint64_t>(product >> 64) + (low < sum[i]);
    sum[i] = low + carry;
    carry = high + (sum[i] < carry);
  }
  return carry;
}

inline Limbs masked(const Limbs& a, Mask mask) {
  return {a[0] & mask, a[1] & mask, a[2] & mask, a[3] & mask};
}

// Reduces a + carry * 2^256, which is less than twice the order.
inline Limbs reduced(Limbs a, std::uint64_t carry) {
  Limbs less = a;
  const Mask too_large = mask_of(add_to(less, kComplement) | carry);
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) a[i] ^= (a[i] ^ less[i]) & too_large;
  return a;
}

inline Limbs byte_reversed(const Limbs& a) {
  static_assert(std::endian::native == std::endian::little);
  return {__builtin_bswap64(a[3]), __builtin_bswap64(a[2]), __builtin_bswap64(a[1]),
          __builtin_bswap64(a[0])};
}

}  // namespace roulette::crypto::dkls::limbs
