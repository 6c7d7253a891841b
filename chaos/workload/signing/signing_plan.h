// `system.signing` of an experiment file: a signer that is asked for signatures, its key, its
// members and its objectives.
//
// Invariant: a plan without a defect has a test key that is valid for its scheme, and a quorum
// whose members are parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "chaos/base/signature/public_key.h"
#include "chaos/base/text/plan_defect.h"
#include "chaos/experiment/client_plan.h"

namespace roulette::chaos::experiment {
struct SystemPlan;
}  // namespace roulette::chaos::experiment

namespace roulette::chaos::workload::signing {

struct QuorumPlan {
  std::vector<std::string> parts;  // the members
  std::uint32_t threshold = 1;
};

inline constexpr std::uint32_t kDefaultOutageMs = 5000;

struct SigningObjectives {
  std::uint32_t outage_ms = kDefaultOutageMs;  // while a quorum is up
  std::optional<std::uint32_t> p99_ms;
};

struct SigningPlan {
  std::string scheme;    // "bip340", "ecdsa-secp256k1", "ecdsa-p256", "ed25519"
  std::string test_key;  // the public key, as the file has it
  std::string protocol;  // "single", "threshold-ecdsa", "frost", "musig2"; empty: not stated
  QuorumPlan quorum;
  SigningObjectives objectives;
  bool conflicting_slots = false;  // the file allows two different requests for one slot
  std::optional<std::int64_t> first_slot;
  experiment::ClientPlan client;
  // JSON pointers into a response: one to the signature, or two to r and s. None: the file's value
  // has neither form.
  std::vector<std::string> signature_at = {"/signature"};

  // Whether requests have a slot.
  [[nodiscard]] bool uses_slots() const;
};

// Of an object that the schema accepted.
[[nodiscard]] SigningPlan read_signing(const nlohmann::json& object);
// Never an error for a plan without a defect.
[[nodiscard]] Result<signature::PublicKey> test_key_of(const SigningPlan& plan);
// Of a system with `signing`. The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> signing_defect(const experiment::SystemPlan& system);
// The part of terms_json() that is about signing, as a JSON object.
[[nodiscard]] std::string signing_terms_json(const SigningPlan& plan);

}  // namespace roulette::chaos::workload::signing
