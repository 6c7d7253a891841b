// What a tap at a member of a quorum tells its run about signing sessions: the ids in each message,
// and a hash of the member's nonce. The run links them (chaos/targets/system/session_log.h).
//
// Invariant: nothing of a payload is kept, and what is remembered is bounded.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "chaos/base/text/message_ids.h"
#include "chaos/record/system_files.h"
#include "chaos/tap/message_names.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMostKnownIds = 100'000;  // of one tap; then it forgets them all
inline constexpr std::size_t kMostUnansweredCalls = 64;

// Of one connection: the name and the ids of each request that awaits its answer.
using UnansweredCalls = std::deque<std::pair<std::string, std::vector<MessageId>>>;

class SessionWatch {
 public:
  // `nonce_field`: the name of a JSON member; may be empty.
  explicit SessionWatch(std::string nonce_field) : nonce_field_(std::move(nonce_field)) {}

  // Sets the message's `ids` and `nonce`. An answer also gets the ids of its request. The message
  // is the point experiment::kSessionPoint if it has an id that this tap has not seen.
  void describe(record::TapMessage& message, MessageNames& names, std::string_view payload,
                UnansweredCalls& calls, bool awaits_answer);

 private:
  std::string nonce_field_;
  std::unordered_set<MessageId> known_;
};

}  // namespace roulette::chaos::tap
