// How long something is left to itself before it gets help, by what it usually takes.
//
// Invariant: between `least` and `most`, and four times the moving median of what was observed.
// Each observation moves the median by one stride, however large it is, so neither one that is slow
// among quick ones nor a burst of those that waited for one buys time.
#pragma once

#include <algorithm>

#include "common/base/time.h"
#include "coordinator/core/limits.h"

namespace roulette::coordinator {

// Where all heartbeats come late, a coordinator may be silent for so many times the usual bound.
inline constexpr std::int64_t kPeerSilentFactorMost = 8;
// However steadily its answers drip, a session gets company after this.
inline constexpr Duration kSessionDripsMost = seconds(1);
// Company comes between limits::kSignerOverdue and this.
inline constexpr Duration kSessionPatienceMost = milliseconds(500);
// Between limits::kForeignWorkGrace and this a transaction may be in a block that the ledger does
// not know yet.
inline constexpr Duration kChainLagMost = seconds(4);
// A live owner's withdrawal gets help between limits::kOwnerPatience and this.
inline constexpr Duration kOwnerPatienceMost = seconds(4);
// The same for its first send. Where an owner's way to the node hangs, all help it gets comes late.
inline constexpr Duration kFirstSendPatienceMost = milliseconds(1500);
// What a node lost is sent again by one coordinator for so long, while that makes progress.
inline constexpr Duration kResendPatienceMost = seconds(15);

class Patience {
 public:
  constexpr Patience(Duration least, Duration most)
      : least_(least), least_usual_{least.us / kFactor / 2}, most_usual_{most.us / kFactor},
        usual_(least_usual_) {}

  void took(Duration span) {
    const Duration stride{usual_.us / kStrides};
    usual_ = span > usual_ ? usual_ + stride : usual_ - stride;
    // Above, nothing would change now, and be unlearnt slowly; at half of the least a few that are
    // late are not felt, and it is left soon when all are.
    usual_ = std::clamp(usual_, least_usual_, most_usual_);
  }
  [[nodiscard]] Duration now() const { return std::max(least_, usual_ * kFactor); }

 private:
  // Of sessions under load, whose answers take 64 ms in the median, nine in ten end within it.
  static constexpr std::int64_t kFactor = 4;
  static constexpr std::int64_t kStrides = 16;

  Duration least_;
  Duration least_usual_, most_usual_;
  Duration usual_;
};

// The longest time that something has taken lately. Each is remembered for four times its length.
class RecentLongest {
 public:
  void took(Duration span, Instant now) {
    if (span < at(now)) return;
    longest_ = span;
    until_ = now + span * kRemembered;
  }
  [[nodiscard]] Duration at(Instant now) const { return now <= until_ ? longest_ : Duration{}; }

 private:
  static constexpr std::int64_t kRemembered = 4;

  Duration longest_;
  Instant until_;
};

}  // namespace roulette::coordinator
