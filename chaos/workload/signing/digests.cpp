// See digests.h.
#include "chaos/workload/signing/digests.h"

#include <algorithm>
#include <utility>

#include "chaos/base/signature/test_digest.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kConflict[] = "conflict";

}  // namespace

SigningRequest request_of(const RecordFields& payload) {
  SigningRequest out;
  out.preimage = std::get<std::string>(payload.at("preimage"));
  out.digest = signature::test_digest(out.preimage);
  if (const auto slot = payload.find("slot"); slot != payload.end())
    out.slot = std::get<std::int64_t>(slot->second);
  const auto purpose = payload.find("purpose");
  out.is_conflict = purpose != payload.end() && std::get<std::string>(purpose->second) == kConflict;
  return out;
}

Digests::Digests(std::string run_id, std::optional<std::int64_t> first_slot)
    : run_id_(std::move(run_id)), next_slot_(first_slot) {}

RecordFields Digests::with_new_digest(std::optional<std::int64_t> slot) {
  const std::string preimage = run_id_ + ":" + std::to_string(++counter_);
  RecordFields out{{"digest", to_hex(signature::test_digest(preimage))}, {"preimage", preimage}};
  if (slot) out["slot"] = *slot;
  return out;
}

RecordFields Digests::fresh() {
  RecordFields out = with_new_digest(next_slot_);
  if (next_slot_) ++*next_slot_;
  ++fresh_count_;
  return out;
}

RecordFields Digests::extra(const char* purpose) {
  RecordFields out = fresh();
  out["purpose"] = purpose;
  return out;
}

RecordFields Digests::for_used_slot(std::int64_t slot) {
  RecordFields out = with_new_digest(slot);
  out["purpose"] = kConflict;
  return out;
}

void Digests::note_signed(std::int64_t slot) {
  highest_signed_ = std::max(slot, highest_signed_.value_or(slot));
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

// A signer that requires rising slots rejects a slot once it has seen a higher one. Some report
// that as a server error, which a retry of the same slot would get for ever.
bool Digests::is_overtaken(const RecordFields& payload, const Answer& answer) const {
  const std::optional<std::int64_t> slot = request_of(payload).slot;
  if (!slot || !next_slot_) return false;
  if (answer.told == Told::Refused) return *slot + 1 < *next_slot_;
  return highest_signed_ && *slot < *highest_signed_;
}

}  // namespace roulette::chaos::workload::signing
