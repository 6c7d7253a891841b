// Random bytes that differ for every draw of one start, even if the source repeats its output.
#pragma once

#include <algorithm>
#include <bit>

#include "common/base/assert.h"
#include "common/base/entropy.h"
#include "common/base/ids.h"
#include "common/base/secret.h"
#include "common/crypto/hash.h"

namespace roulette::signer {

class UniqueEntropy final : public EntropySource {
 public:
  UniqueEntropy(EntropySource& source, const BootId& boot, std::uint64_t& draws)
      : source_(source), boot_(boot), draws_(draws) {}

  void fill(std::span<std::uint8_t> out) override {
    static const crypto::Tag tag("roulette/unique-entropy");
    ROULETTE_ASSERT(out.size() == sizeof(Hash32));
    source_.fill(out);
    const auto draw = std::bit_cast<ByteArray<8>>(draws_++);
    const Secret<32> mixed(
        crypto::Sha256(tag).update(out).update(boot_.value()).update(draw).finish());
    std::ranges::copy(mixed.span(), out.begin());
  }

 private:
  EntropySource& source_;
  const BootId& boot_;
  std::uint64_t& draws_;
};

}  // namespace roulette::signer
