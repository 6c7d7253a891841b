// The signatures that earlier runs of an exploration or a canary received under the test key.
//
// Invariant: each is written when it arrives, so a run counts whatever its verdict. Nothing is
// judged here: those that share a nonce or a slot with this run are copied into its records, and
// the judge verifies them. The oldest runs are forgotten beyond `kMaxSeriesBytes`.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/record_writer.h"
#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/digests.h"
#include "chaos/workload/signing/signing_lines.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

// In a run's record. Those that the run repeated first are kept: the explorer blames a fault by the
// time of the first repeat.
inline constexpr std::size_t kMaxEarlierSignatures = 100;

class SeriesMemory {
 public:
  // `plan` outlives it.
  SeriesMemory(const SigningPlan& plan, signature::VerifyingKey key, std::string run_dir);

  [[nodiscard]] Status open(const std::filesystem::path& series);
  // After the first valid signature: see series_keys.h.
  [[nodiscard]] Status keep_keys() const;
  // Of the earlier runs; nothing without slots.
  [[nodiscard]] std::optional<std::int64_t> highest_signed() const { return highest_signed_; }
  [[nodiscard]] std::optional<std::int64_t> next_slot() const { return next_slot_; }

  // Before a request leaves. The signer may use its slot although the run never learns that.
  void reserve(std::int64_t slot);
  void note(const SigningRequest& request, const SigningResult& result);
  // Of a request that is not a conflict.
  void note_answer(std::size_t endpoint, const Result<Answer>& answer);
  void note_load() { stage_ = Stage::Undisturbed; }
  void note_fault() { stage_ = Stage::Disturbed; }
  // Writes kEarlierSignaturesRecord. `meanwhile` is called often, because this blocks the loop.
  [[nodiscard]] Status close(std::optional<std::int64_t> next_slot,
                             const std::function<void()>& meanwhile);

 private:
  enum class Stage : std::uint8_t { BeforeLoad, Undisturbed, Disturbed };
  struct Endpoint {
    std::optional<Stage> first_signed;
    std::optional<int> status;  // of its last answer before the first fault
  };

  // To those of the earlier runs.
  void add_own_endpoints(SeriesTotals& totals) const;
  [[nodiscard]] Status find_slots();
  [[nodiscard]] std::vector<std::size_t> marks_of(const SeriesSignature& one) const;
  [[nodiscard]] bool is_valid(const SeriesSignature& one) const;

  const SigningPlan& plan_;
  AnswerCheck check_;
  std::string run_dir_, run_name_;
  std::vector<std::filesystem::path> earlier_;  // the newest first
  std::filesystem::path series_, own_path_;
  record::RecordWriter own_;
  std::optional<std::int64_t> highest_signed_, next_slot_;
  std::int64_t reserved_below_ = 0;
  Stage stage_ = Stage::BeforeLoad;
  std::map<std::size_t, Endpoint> endpoints_;
};

}  // namespace roulette::chaos::workload::signing
