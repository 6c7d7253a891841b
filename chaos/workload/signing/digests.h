// The requests of the signing workload: a new test digest each, and a slot where slots are used.
//
// Invariant: no digest is made twice, and only for_used_slot() repeats a slot.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/workload/operation.h"
#include "common/base/bytes.h"

namespace roulette::signing {

// A payload of this workload. docs/SIGNING.md describes its fields in the history.
struct SigningRequest {
  std::string preimage;
  Hash32 digest{};
  std::optional<std::int64_t> slot;
  bool is_conflict = false;
};
[[nodiscard]] SigningRequest request_of(const chaos::RecordFields& payload);

class Digests final : public chaos::Generator {
 public:
  // Without `first_slot`, requests have no slot.
  Digests(std::string run_id, std::optional<std::int64_t> first_slot);

  // A request outside the measured load: "first" or "heartbeat".
  [[nodiscard]] chaos::RecordFields extra(const char* purpose);
  [[nodiscard]] chaos::RecordFields for_used_slot(std::int64_t slot);
  // How many requests it has made, other than those for used slots.
  [[nodiscard]] std::uint64_t fresh_count() const { return fresh_count_; }
  void note_signed(std::int64_t slot);
  [[nodiscard]] std::optional<std::int64_t> highest_signed() const { return highest_signed_; }

  [[nodiscard]] chaos::RecordFields next(std::uint64_t number, chaos::Prng& prng) override;
  [[nodiscard]] chaos::RecordFields repeated(std::uint64_t number,
                                             const chaos::RecordFields& payload) override;
  [[nodiscard]] chaos::RecordFields conflicting(const chaos::RecordFields& payload) override;
  [[nodiscard]] bool is_overtaken(const chaos::RecordFields& payload,
                                  const chaos::Answer& answer) const override;

 private:
  [[nodiscard]] chaos::RecordFields with_new_digest(std::optional<std::int64_t> slot);
  [[nodiscard]] chaos::RecordFields fresh();

  std::string run_id_;
  std::uint64_t counter_ = 0, fresh_count_ = 0;
  std::optional<std::int64_t> next_slot_, highest_signed_;
};

}  // namespace roulette::signing
