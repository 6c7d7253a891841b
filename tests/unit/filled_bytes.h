// A hash, txid or key for tests: one byte, repeated.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"

namespace roulette::bitcoin {

inline ByteArray<32> filled(std::uint8_t byte) {
  ByteArray<32> out;
  out.fill(byte);
  return out;
}

}  // namespace roulette::bitcoin
