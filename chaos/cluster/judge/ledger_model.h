// The ordered log read again by the checker: what each command must have done by the rules of
// payments, from the entries alone.
//
// Invariant: it follows the rules of the design, not the ledger's code: a block fits the tip or is
// ignored, states follow from facts (bytes, broadcast, height). Coin selection is not repeated
// here: `requested` and `planned` are one state to it, and templates come from the rows.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chaos/cluster/judge/history.h"

namespace roulette::chaos::cluster {

// From this command on (counted over the whole log from 1) the withdrawal was in `state`.
struct ModelStep {
  std::uint32_t position = 0;
  scratch::Text state;  // "planned" stands for requested or planned
};

struct ModelWithdrawal {
  const LedgerCommand* withdraw = nullptr;
  scratch::Text txid;                          // of its row
  const LedgerCommand* signed_by = nullptr;  // the first applied Signed
  bool rejected = false, broadcast = false;
  std::uint32_t height = 0;
  std::vector<ModelStep> steps;
  [[nodiscard]] scratch::Text state() const { return steps.back().state; }
};

struct ModelDefect {
  judge::At at;
  judge::Finding what;
};
struct ModelTip {
  scratch::Text hash;
  std::uint32_t height = 0;
};

struct LedgerModel {
  scratch::Index<scratch::Text, ModelWithdrawal> withdrawals;  // by id
  scratch::Index<scratch::Text, scratch::Text> by_key;           // key -> id
  std::vector<scratch::Text> chain;                      // hashes; chain[0] is the anchor
  std::uint32_t anchor_height = 0;
  std::optional<ModelTip> tip_at_export;     // after the entry that the replica's state names
  std::vector<ModelDefect> defects;          // outcomes the rules do not allow
  std::uint64_t unmined_payment_blocks = 0;  // BlockDisconnected whose block held a payment
  bool closed = false;
  std::uint32_t most_ancestors = 0;  // unsettled own transactions below one when it was signed
  [[nodiscard]] std::uint32_t height() const {
    return anchor_height + static_cast<std::uint32_t>(chain.empty() ? 0 : chain.size() - 1);
  }
};

[[nodiscard]] LedgerModel replay(const Replica& replica, std::uint32_t settle_depth);

}  // namespace roulette::chaos::cluster
