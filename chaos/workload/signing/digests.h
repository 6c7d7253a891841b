// The requests of the signing workload: a new test digest each, and a slot where slots are used.
//
// Invariant: no digest is made twice, and only for_used_slot() repeats a slot.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/workload/operation.h"
#include "common/base/bytes.h"

namespace roulette::chaos::workload::signing {

// A payload of this workload. docs/reference/records.md describes its fields in the history.
struct SigningRequest {
  std::string preimage;
  Hash32 digest{};
  std::optional<std::int64_t> slot;
  bool is_conflict = false;
};
[[nodiscard]] SigningRequest request_of(const RecordFields& payload);

class Digests final : public Generator {
 public:
  // Without `first_slot`, requests have no slot.
  Digests(std::string run_id, std::optional<std::int64_t> first_slot);

  // A request outside the measured load: "first", "heartbeat" or "check".
  [[nodiscard]] RecordFields extra(const char* purpose);
  [[nodiscard]] RecordFields for_used_slot(std::int64_t slot);
  // How many requests it has made, other than those for used slots.
  [[nodiscard]] std::uint64_t fresh_count() const { return fresh_count_; }
  void note_signed(std::int64_t slot);
  [[nodiscard]] std::optional<std::int64_t> highest_signed() const { return highest_signed_; }
  [[nodiscard]] std::optional<std::int64_t> next_slot() const { return next_slot_; }
  // The lower ones were used by earlier runs.
  void skip_to_slot(std::optional<std::int64_t> slot);

  [[nodiscard]] RecordFields next(std::uint64_t number, experiment::Prng& prng) override;
  [[nodiscard]] RecordFields repeated(std::uint64_t number, const RecordFields& payload) override;
  [[nodiscard]] RecordFields conflicting(const RecordFields& payload) override;
  [[nodiscard]] std::vector<std::string> marks(const RecordFields& payload) const override;
  [[nodiscard]] bool is_overtaken(const RecordFields& payload, const Answer& answer) const override;

 private:
  [[nodiscard]] RecordFields with_new_digest(std::optional<std::int64_t> slot, const char* purpose);
  [[nodiscard]] RecordFields fresh(const char* purpose = "");

  std::string run_id_;
  std::uint64_t counter_ = 0, fresh_count_ = 0;
  std::optional<std::int64_t> next_slot_, highest_signed_;
};

}  // namespace roulette::chaos::workload::signing
