// See digests.h.
#include "chaos/workload/signing/digests.h"

#include <algorithm>
#include <utility>

#include "chaos/base/signature/test_digest.h"
#include "chaos/workload/signing/signing_lines.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kConflict[] = "conflict";

}  // namespace

SigningRequest request_of(const RecordFields& payload) {
  const auto stored = record::unflatten<SigningPayload>(payload);
  return {std::string(stored.preimage), signature::test_digest(stored.preimage), stored.slot,
          stored.purpose == kConflict};
}

Digests::Digests(std::string run_id, std::optional<std::int64_t> first_slot)
    : run_id_(std::move(run_id)), next_slot_(first_slot) {}

RecordFields Digests::with_new_digest(std::optional<std::int64_t> slot, const char* purpose) {
  const std::string preimage = run_id_ + ":" + std::to_string(++counter_);
  const std::string digest = to_hex(signature::test_digest(preimage));
  return record::flatten(SigningPayload{digest, purpose, slot, preimage});
}

RecordFields Digests::fresh(const char* purpose) {
  RecordFields out = with_new_digest(next_slot_, purpose);
  if (next_slot_) ++*next_slot_;
  ++fresh_count_;
  return out;
}

RecordFields Digests::extra(const char* purpose) {
  return fresh(purpose);
}

RecordFields Digests::for_used_slot(std::int64_t slot) {
  return with_new_digest(slot, kConflict);
}

void Digests::note_signed(std::int64_t slot) {
  highest_signed_ = std::max(slot, highest_signed_.value_or(slot));
}

void Digests::skip_to_slot(std::optional<std::int64_t> slot) {
  if (next_slot_) next_slot_ = std::max(next_slot_, slot);
}

RecordFields Digests::next(std::uint64_t /*number*/, experiment::Prng& /*prng*/) {
  return fresh();
}

RecordFields Digests::repeated(std::uint64_t /*number*/, const RecordFields& /*payload*/) {
  return fresh();
}

RecordFields Digests::conflicting(const RecordFields& /*payload*/) {
  return fresh();  // never the same slot: that needs the file's opt-in
}

std::vector<std::string> Digests::marks(const RecordFields& payload) const {
  return {to_hex(request_of(payload).digest)};
}

// A signer that requires rising slots rejects a slot once it has seen a higher one. Some report
// that as a server error, which a retry of the same slot would get for ever.
bool Digests::is_overtaken(const RecordFields& payload, const Answer& answer) const {
  const std::optional<std::int64_t> slot = request_of(payload).slot;
  if (!slot || !next_slot_) return false;
  if (answer.outcome == ReplyOutcome::Refused) return *slot + 1 < *next_slot_;
  return highest_signed_ && *slot < *highest_signed_;
}

}  // namespace roulette::chaos::workload::signing
