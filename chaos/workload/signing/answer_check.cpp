// See answer_check.h.
#include "chaos/workload/signing/answer_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/workload/signing/messages/binding.h"
#include "chaos/workload/signing/nonces.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::workload::signing {

AnswerCheck::AnswerCheck(signature::VerifyingKey key) : keys_{std::move(key)} {}

AnswerCheck::AnswerCheck(signature::VerifyingKey key, const SigningPlan& plan)
    : keys_{std::move(key)}, messages_(plan.real_messages) {
  if (!plan.derivation.empty())
    children_ = ChildKeys::parse(keys_.front().scheme(), plan.test_key, plan.derivation).value();
  if (!messages_ || messages_->cosigner_keys.empty()) return;
  needed_keys_ = plan.quorum.threshold;
  for (const std::string& text : messages_->cosigner_keys)
    keys_.push_back(public_key_of(plan, text).value());
}

signature::VerifyingKey AnswerCheck::key_for(const Hash32& digest,
                                             std::optional<std::int64_t> slot) const {
  return children_ ? children_->key(child_index(digest, slot)) : keys_.front();
}

Bytes AnswerCheck::signed_bytes(const Hash32& digest, const SignedMessage& message) const {
  if (!messages_) return {digest.begin(), digest.end()};
  return hashed_message(messages_->hash, from_hex(message.bytes).value_or(Bytes{}));
}

Hash32 AnswerCheck::signed_hash(const Hash32& digest, const SignedMessage& message) const {
  const Bytes input = signed_bytes(digest, message);
  const std::optional<Hash32> hash = to_array<32>(input);
  return hash ? *hash : crypto::sha256(input);
}

AnswerDefect AnswerCheck::defect(const Hash32& digest, std::optional<std::int64_t> slot,
                                 const std::string& signature, const SignedMessage& message) const {
  const Bytes input = signed_bytes(digest, message);
  std::vector<signature::VerifyingKey> keys = keys_;
  keys.front() = key_for(digest, slot);
  std::set<Bytes> signers;
  for (const std::string& hex : all_signatures(signature, message)) {
    const auto given = array_from_hex<64>(hex);
    const auto key = std::ranges::find_if(keys, [&](const signature::VerifyingKey& one) {
      return given && one.verifies_bytes(input, *given);
    });
    if (key == keys.end()) return AnswerDefect::Signature;
    signers.insert(key->bytes());
  }
  if (!messages_) return AnswerDefect::None;
  std::vector<Bytes> inner;
  for (const std::string& hex : listed_hex(message.inner))
    inner.push_back(from_hex(hex).value_or(Bytes{}));
  const auto covered = covered_bytes(from_hex(message.bytes).value_or(Bytes{}), inner);
  if (!has_digest(covered, digest)) return AnswerDefect::NoDigest;
  if (slot && messages_->slot && !has_slot(covered, *messages_->slot, *slot))
    return AnswerDefect::NoSlot;
  return signers.size() < needed_keys_ ? AnswerDefect::TooFewKeys : AnswerDefect::None;
}

std::vector<std::string> all_signatures(const std::string& signature,
                                        const SignedMessage& message) {
  std::vector<std::string> out = listed_hex(message.cosignatures);
  out.insert(out.begin(), signature);
  return out;
}

}  // namespace roulette::chaos::workload::signing
