// `real_messages` of a signer: a driver builds a message of the signer's own protocol around each
// test digest, and returns it with the signature.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {

struct SigningPlan;

// Where a message has its slot.
struct SlotPlace {
  std::string after_hex;  // the bytes before it; empty: it starts the message
  std::string encoding;   // as the schema lists them
};

struct MessagePlan {
  bool worthless = false;  // the opt-in
  std::string hash;        // "sha256", "sha256d", "keccak256" or "none"
  std::optional<SlotPlace> slot;
  std::vector<std::string> cosigner_keys;  // of a multisig, besides the test key
};

[[nodiscard]] MessagePlan read_message_plan(const json& object);
// The next two need a plan with `real_messages` and a known scheme.
[[nodiscard]] std::optional<PlanDefect> message_plan_defect(const SigningPlan& plan);
[[nodiscard]] json message_terms(const SigningPlan& plan);

}  // namespace roulette::chaos::workload::signing
