// `system.signing` of an experiment file: a signer that is asked for signatures, its key, its
// members and its objectives.
//
// Invariant: a plan without a defect has a test key that is valid for its scheme, or its source,
// and a quorum whose members are parts.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/signature/public_key.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/workload/client/value_source_plan.h"
#include "chaos/workload/signing/messages/message_plan.h"

namespace roulette::chaos::workload::signing {

using experiment::QuorumPlan;

inline constexpr char kSigningKey[] = "signing";
inline constexpr std::uint32_t kDefaultOutageMs = 5000;
// In an exploration, a member may stay down for so long beyond the allowed outage.
inline constexpr std::uint32_t kOutageMarginMs = 5000;

struct SigningObjectives {
  std::uint32_t outage_ms = kDefaultOutageMs;  // while a quorum is up
  std::optional<std::uint32_t> p99_ms;
  std::optional<std::uint32_t> success_percent;  // of first attempts, after a recovery
};

// What the chain demands of an ECDSA signature.
struct NeededForm {
  bool low_s = false;
  std::optional<std::int64_t> recovery_id;  // for a nonce point with an even y; else it is one more
  std::string recovery_id_at;               // a JSON pointer; empty: it is part of the signature
};

// `test_key` as a file or a URL (key_source.h).
struct KeySource : ValueSource {
  bool worthless = false;  // the file declares that of any key that is read
};

struct SigningPlan final : experiment::SystemWorkload {
  std::string scheme;      // "bip340", "ecdsa-secp256k1", "ecdsa-p256", "ed25519"
  std::string test_key;    // the public key, as the file has it, or in hex once it has been read
  std::string derivation;  // such as "m/0/*" (child_keys.h); empty: the test key itself signs
  std::uint32_t wait_for_open_s = 120;  // for jobs, after the load
  std::optional<KeySource> key_source;
  std::optional<MessagePlan> real_messages;  // nothing: the signer signs the test digests
  std::string protocol;  // "single", "threshold-ecdsa", "frost", "musig2"; empty: not stated
  QuorumPlan quorum;
  std::set<std::string> member_taps;  // those that `each_member` and `to: members` make
  SigningObjectives objectives;
  std::optional<NeededForm> form;
  std::string member_error;  // a text that only a running member puts into an error; may be empty
  std::optional<std::uint32_t> least_commitments;  // of a signature; nothing: the threshold
  bool conflicting_slots = false;  // the file allows two different requests for one slot
  std::optional<std::int64_t> first_slot;
  experiment::ClientPlan client;
  // JSON pointers into a response: one to the signature, or two to r and s. None: the file's value
  // has neither form.
  std::vector<std::string> signature_at = {"/signature"};

  // Whether requests have a slot.
  [[nodiscard]] bool uses_slots() const;
  [[nodiscard]] bool is_multisig() const {
    return real_messages && !real_messages->cosigner_keys.empty();
  }

  const experiment::ClientPlan& client_plan() const override { return client; }
  const QuorumPlan* quorum_plan() const override { return &quorum; }
  std::string terms_url() const override { return key_source ? key_source->request.url : ""; }
  bool has_numbered_requests() const override { return uses_slots(); }
  void set_load_defaults(experiment::WorkloadPlan& load) const override;
  std::optional<PlanDefect> plan_defect(const experiment::SystemPlan& system) const override;
  std::optional<PlanDefect> requests_defect() const override;
  std::string own_terms(const experiment::SystemPlan& system) const override;
  Result<std::shared_ptr<const experiment::SystemWorkload>> with_recorded_terms(
      const json& terms) const override;
  experiment::ExploreTerms explore_terms(const experiment::Experiment& explored) const override;
  std::string scheme_name() const override { return scheme; }
};

// Of a system with `signing`.
[[nodiscard]] inline const SigningPlan& signing_plan(const experiment::SystemPlan& system) {
  return experiment::workload_plan<SigningPlan>(system);
}

[[nodiscard]] experiment::WorkloadKind signing_kind();

[[nodiscard]] Result<signature::VerifyingKey> public_key_of(const SigningPlan& plan,
                                                            const std::string& text);
// Never an error for a plan without a defect, unless its key has yet to be read.
[[nodiscard]] Result<signature::VerifyingKey> test_key_of(const SigningPlan& plan);
// `signing` of terms_json(), as a JSON object.
[[nodiscard]] std::string signing_terms_json(const SigningPlan& plan);

}  // namespace roulette::chaos::workload::signing
