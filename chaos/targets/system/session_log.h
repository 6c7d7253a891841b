// Links the messages at the members' taps to the operations that caused them, and writes
// state/sessions.ndjson.
//
// A message belongs to an operation if it has the operation's digest, key or signature, or an id
// that appears only together with those. Ids that appear with several operations, such as that of
// the key, link nothing.
// Invariant: no id is written, because it may be a secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "chaos/base/text/message_ids.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/record/session_lines.h"
#include "chaos/record/system_files.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

inline constexpr std::size_t kMostSessionMessages = 300'000;

class SessionLog {
 public:
  explicit SessionLog(const experiment::SystemPlan& plan);

  // Whether a member is at one end of this tap.
  [[nodiscard]] bool follows(const std::string& tap) const { return ends_.contains(tap); }

  // ---- from the workload. `marks` are texts that only this operation has ----
  void note_request(const std::string& key, const std::vector<std::string>& marks);
  void note_outcome(const std::string& key, const std::vector<std::string>& marks);
  // At any time before write().
  void note_marks(const std::string& key, const std::vector<std::string>& marks) {
    note_operation(key, marks);
  }

  // ---- from the taps ----
  void note_message(const record::TapMessage& message);
  void note_missed_messages(Instant now) { limit_us_ = limit_us_.value_or(now.us); }

  // Only the messages before the first fault show which names are those of rounds.
  void note_fault(Instant now) { fault_us_ = fault_us_.value_or(now.us); }

  [[nodiscard]] std::vector<record::SessionLine> lines() const;
  // Writes nothing if it follows no tap.
  [[nodiscard]] Status write(const std::string& run_dir, Instant now) const;

 private:
  using Session = std::size_t;  // below `keys_.size()`, the number of its operation
  struct Message {
    const experiment::TapEnds* ends = nullptr;
    std::string round, nonce;
    std::vector<MessageId> ids;
    std::int64_t at_us = 0;
    bool answer = false, held = false;
    std::optional<Session> only_in_flight;
  };
  class Linker;

  std::optional<Session> note_operation(const std::string& key,
                                        const std::vector<std::string>& marks);

  std::map<std::string, experiment::TapEnds> ends_;  // by tap
  std::vector<std::string> keys_;
  std::unordered_map<std::string, Session> by_key_;
  std::unordered_map<MessageId, Session> by_mark_;
  std::map<Session, std::size_t> in_flight_;  // requests
  std::vector<Message> messages_;
  std::optional<std::int64_t> limit_us_, fault_us_;
};

}  // namespace roulette::chaos::targets
