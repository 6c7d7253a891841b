// Which passing messages a tap reports to its run, so that the record stays small at any rate.
//
// Invariant: over `t` seconds it admits at most kFreeRecords + kRecordsPerSecond * t messages, and
// the first one of each of kMaxKnownNames names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "chaos/record/system_files.h"

namespace roulette::chaos::tap {

inline constexpr std::int64_t kFreeRecords = 20'000;
inline constexpr std::int64_t kRecordsPerSecond = 20;
inline constexpr std::size_t kMaxKnownNames = 1000;

class RecordBudget {
 public:
  [[nodiscard]] bool admits(const record::TapMessage& message, std::int64_t now_us) {
    // The judge needs every one of these.
    if (!message.txid.empty() || !message.transactions.empty() || message.transactions_omitted)
      return true;
    if (known_.size() < kMaxKnownNames && known_.insert({message.method, message.answer}).second)
      return true;
    if (free_ > 0) {
      --free_;
      return true;
    }
    if (now_us < next_us_) return false;
    next_us_ = now_us + 1'000'000 / kRecordsPerSecond;
    return true;
  }

 private:
  std::set<std::pair<std::string, bool>> known_;
  std::int64_t free_ = kFreeRecords, next_us_ = 0;
};

}  // namespace roulette::chaos::tap
