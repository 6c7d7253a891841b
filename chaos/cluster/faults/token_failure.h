// The kinds of fault of a signer's PKCS#11 token, as the cluster's checkers know them.
#pragma once

#include <string>

#include "chaos/experiment/registry.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/time.h"

namespace roulette::chaos::cluster {

// How late the exit of a signer may be seen whose token hung for longer than its timeout.
inline constexpr Duration kTokenHangSlack = seconds(1);

struct TokenFault {
  const char* name;
  const char* control;  // the line that tells the module to fail: calls, answer, milliseconds
  const char* answer;   // what the token itself must have recorded of each call
  const char* summary;
  fault::FaultEffect effect = fault::FaultEffect::Disables;
  bool times_out = false;  // the signer exits when the fault outlasts its timeout
};

// Null for the name of any other fault.
[[nodiscard]] const TokenFault* token_fault(const std::string& name);

void register_token_faults(experiment::Registry& registry);

}  // namespace roulette::chaos::cluster
