// Whether a proposal waits for the signature of a withdrawal that was planned a moment ago.
//
// One entry is under way at a time. A command that goes just before that signature makes it wait
// for a whole commit, then the next command for the signature's: each takes two commits' time. So
// it waits, where the signers are as quick as the log, and both share an entry.
//
// Invariant: a signature is expected for three commits' time and no longer than kMost, and waited
// for only while the last ones came within two. Slow or absent signers cost two waits in all.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/wire/limits.h"

namespace roulette::ledger {

class SignatureWait {
 public:
  static constexpr Duration kMost = milliseconds(8);

  // Own proposals only: who makes none never waits.
  void committed(Duration took) {
    commit_.us += (std::min(took, kMost) - commit_).us / kSmoothedOver;
  }
  void planned(const WithdrawalId& id, Instant now) {
    give_up(now);
    if (expected_.size() < limits::kMaxBatchCommands)
      expected_.push_back({id, now + commit_ * 2, now + std::min(commit_ * 3, kMost)});
  }
  // Its signature is here, in the queue or in the ledger state.
  void came(const WithdrawalId& id, Instant now) {
    give_up(now);
    const auto one = std::ranges::find(expected_, id, &Expected::id);
    if (one == expected_.end()) return;
    count(now <= one->quick_by);
    expected_.erase(one);
  }
  // Nothing: no signature is worth waiting for.
  [[nodiscard]] std::optional<Instant> until(Instant now) const {
    if (trust_ < kTrusted || expected_.empty() || expected_.front().by <= now) return std::nullopt;
    return expected_.front().by;
  }

 private:
  static constexpr std::int64_t kSmoothedOver = 4;  // commits
  static constexpr int kTrusted = 2, kTrustMost = 3;
  struct Expected {
    WithdrawalId id;
    Instant quick_by;
    Instant by;
  };

  void count(bool quick) { trust_ = std::clamp(trust_ + (quick ? 1 : -1), 0, kTrustMost); }
  void give_up(Instant now) {
    for (; !expected_.empty() && expected_.front().by <= now; expected_.pop_front()) count(false);
  }

  std::deque<Expected> expected_;  // the oldest first
  Duration commit_;
  int trust_ = kTrusted;  // one more for each signature that was quick, one less for each other
};

}  // namespace roulette::ledger
