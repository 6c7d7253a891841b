// The cluster's own capability of targets::Victims: it can make a signer's PKCS#11 token fail.
// See chaos/targets/victim_capabilities.h for the rules of a capability.
#pragma once

#include <cstdint>
#include <string>

#include "chaos/targets/victim.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::cluster {

class FailsTokens {
 public:
  virtual ~FailsTokens() = default;
  // `control` is a line for chaos/cluster/token/faulty_token.cpp; `fault` is its name in the log.
  [[nodiscard]] virtual int fail_token(const targets::Victim& victim, const std::string& fault,
                                       const std::string& control) = 0;
  // How many calls got this answer, by the token's own record.
  [[nodiscard]] virtual std::int64_t token_calls(const targets::Victim& victim,
                                                 const std::string& answer, Instant from,
                                                 Instant to) const = 0;
  [[nodiscard]] virtual Status restore_token(const targets::Victim& victim) = 0;
};

}  // namespace roulette::chaos::cluster
