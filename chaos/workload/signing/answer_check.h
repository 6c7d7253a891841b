// Decides whether an answer signs its request. The run, its alarms and the judge share this.
//
// Invariant: with `real_messages`, what was signed is computed here from the message's bytes. No
// hash that a driver reports is used.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/signature/public_key.h"
#include "chaos/workload/signing/child_keys.h"
#include "chaos/workload/signing/signing_lines.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

enum class AnswerDefect : std::uint8_t {
  None,
  Signature,   // one is missing, or does not verify
  NoDigest,    // the message is not bound to the request
  NoSlot,      // likewise
  TooFewKeys,  // of a multisig
};

class AnswerCheck {
 public:
  // For a signer of test digests.
  AnswerCheck(signature::VerifyingKey key);
  // `key` is the test key, which the plan may not have yet.
  AnswerCheck(signature::VerifyingKey key, const SigningPlan& plan);

  // The test key first.
  [[nodiscard]] const std::vector<signature::VerifyingKey>& keys() const { return keys_; }
  [[nodiscard]] const std::optional<ChildKeys>& children() const { return children_; }
  // The test key, or its child for this request.
  [[nodiscard]] signature::VerifyingKey key_for(const Hash32& digest,
                                                std::optional<std::int64_t> slot) const;
  [[nodiscard]] bool has_messages() const { return messages_.has_value(); }
  // What the signature scheme takes as its input.
  [[nodiscard]] Bytes signed_bytes(const Hash32& digest, const SignedMessage& message) const;
  // Tells signed messages apart: those bytes, or their SHA-256 if they are not 32.
  [[nodiscard]] Hash32 signed_hash(const Hash32& digest, const SignedMessage& message) const;
  // `signature`: 64 bytes in hex.
  [[nodiscard]] AnswerDefect defect(const Hash32& digest, std::optional<std::int64_t> slot,
                                    const std::string& signature,
                                    const SignedMessage& message) const;

 private:
  std::vector<signature::VerifyingKey> keys_;
  std::size_t needed_keys_ = 1;
  std::optional<MessagePlan> messages_;
  std::optional<ChildKeys> children_;
};

// In hex: `signature`, and those of the cosigners.
[[nodiscard]] std::vector<std::string> all_signatures(const std::string& signature,
                                                      const SignedMessage& message);

}  // namespace roulette::chaos::workload::signing
