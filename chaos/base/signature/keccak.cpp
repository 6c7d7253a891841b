// See keccak.h. The steps and their names are those of FIPS 202, section 3.2.
#include "chaos/base/signature/keccak.h"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace roulette::chaos::inline base::signature {
namespace {

using KeccakLanes = std::array<std::uint64_t, 25>;  // (x, y) is at x + 5 y

constexpr std::size_t kKeccakRateBytes = 136;
constexpr int kKeccakRounds = 24;

void keccak_theta(KeccakLanes& lanes) {
  std::array<std::uint64_t, 5> parity{};
  for (std::size_t i = 0; i < lanes.size(); ++i) parity[i % 5] ^= lanes[i];
  for (std::size_t i = 0; i < lanes.size(); ++i)
    lanes[i] ^= parity[(i + 4) % 5] ^ std::rotl(parity[(i + 1) % 5], 1);
}

void keccak_rho_pi(KeccakLanes& lanes) {
  std::size_t x = 1, y = 0;
  std::uint64_t moving = lanes[1];
  for (int t = 0; t < 24; ++t) {
    x = std::exchange(y, (2 * x + 3 * y) % 5);
    moving = std::exchange(lanes[x + 5 * y], std::rotl(moving, (t + 1) * (t + 2) / 2 % 64));
  }
}

void keccak_chi(KeccakLanes& lanes) {
  const KeccakLanes old = lanes;
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    const std::size_t row = i - i % 5;
    lanes[i] ^= ~old[row + (i + 1) % 5] & old[row + (i + 2) % 5];
  }
}

void keccak_permute(KeccakLanes& lanes) {
  unsigned shift_register = 1;  // yields the bits of the round constants
  for (int round = 0; round < kKeccakRounds; ++round) {
    keccak_theta(lanes);
    keccak_rho_pi(lanes);
    keccak_chi(lanes);
    for (unsigned j = 0; j < 7; ++j) {
      lanes[0] ^= std::uint64_t{shift_register & 1U} << ((1U << j) - 1);
      shift_register = (shift_register << 1U) ^ ((shift_register >> 7U) * 0x171U);
    }
  }
}

}  // namespace

Hash32 keccak256(ByteSpan data) {
  KeccakLanes lanes{};
  const auto absorb = [&lanes](std::size_t at, std::uint64_t byte) {
    lanes[at / 8] ^= byte << (8 * (at % 8));
  };
  std::size_t used = 0;
  for (const std::uint8_t byte : data) {
    absorb(used, byte);
    used = (used + 1) % kKeccakRateBytes;
    if (used == 0) keccak_permute(lanes);
  }
  absorb(used, 0x01);
  absorb(kKeccakRateBytes - 1, 0x80);
  keccak_permute(lanes);
  Hash32 out{};
  for (std::size_t i = 0; i < out.size(); ++i)
    out[i] = static_cast<std::uint8_t>(lanes[i / 8] >> (8 * (i % 8)));
  return out;
}

}  // namespace roulette::chaos::inline base::signature
