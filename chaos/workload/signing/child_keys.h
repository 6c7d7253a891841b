// The child keys (BIP 32) under which a signer with `derivation` signs.
//
// Invariant: a request's key follows from its digest and slot alone, so the judge needs no word of
// the client or the signer, and all requests for one slot have one key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/base/signature/public_key.h"

namespace roulette::chaos::workload::signing {

// The lowest 31 bits of the slot or, without one, of the digest's first four bytes.
[[nodiscard]] std::uint32_t child_index(const Hash32& digest, std::optional<std::int64_t> slot);

class ChildKeys {
 public:
  // `pattern`: such as "m/0/*", where m is the extended key. Errors are of kind Usage.
  [[nodiscard]] static Result<ChildKeys> parse(signature::Scheme scheme, const std::string& xpub,
                                               const std::string& pattern);
  [[nodiscard]] std::string path(std::uint32_t index) const;
  [[nodiscard]] signature::VerifyingKey key(std::uint32_t index) const;

 private:
  signature::Scheme scheme_ = signature::Scheme::Bip340;
  std::string prefix_;  // of each path
  Bytes parent_;        // its chain code and compressed key
};

[[nodiscard]] bool is_derivation_pattern(const std::string& pattern);

}  // namespace roulette::chaos::workload::signing
