// The unfinished withdrawals as the applied ledger shows them: what this coordinator works by.
//
// Invariant: an item never goes back in the log: a view of an older index than the one it replaces
// is dropped, whichever replica it came from. Holds only what a replica said was applied; nothing
// is ever guessed or written here by ourselves.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/base/time.h"
#include "common/wire/messages.h"
#include "coordinator/core/limits.h"
#include "coordinator/core/line_progress.h"
#include "coordinator/core/patience.h"

namespace roulette::coordinator {

class WorkingSet {
 public:
  struct Item {
    wire::WithdrawalView view;
    std::uint64_t index = 0;  // of the log, at least
    Instant since;            // when this state was first seen here
  };

  // False when nothing new was learnt. Settled and rejected withdrawals leave the set.
  // `taken_over`: by this coordinator, so its progress says nothing of its owner.
  bool learn(const wire::WithdrawalView& view, std::uint64_t index, Instant now, bool taken_over);
  // The frame's tip, flags and, for the first frame after Follow, what is to be forgotten. Its
  // views are learnt by the caller, one by one.
  void begin_frame(const wire::LedgerFeed& feed);
  void end_frame(const wire::LedgerFeed& feed);
  void feed_lost() { synced_ = false; }

  [[nodiscard]] const Item* find(const WithdrawalId& id) const;
  // Unfinished, or among the latest that finished.
  [[nodiscard]] bool knows(const WithdrawalId& id) const {
    return items_.contains(id) || finished_.contains(id);
  }
  [[nodiscard]] const Item* find_txid(const Hash32& txid) const;
  [[nodiscard]] const std::map<WithdrawalId, Item>& items() const { return items_; }
  // Their ids, by where they stand: what is looked at often is a small part of what is unfinished.
  [[nodiscard]] const std::set<WithdrawalId>& in_state(wire::WithdrawalState state) const {
    return by_state_[static_cast<std::size_t>(state)];
  }
  // Those whose transaction spends an output of this one.
  [[nodiscard]] std::vector<WithdrawalId> children(const Hash32& txid) const;
  // How long a live owner may take from planned to signed: as long as signatures take at the time,
  // whoever makes them. A cluster that is only slow must not do everything twice.
  [[nodiscard]] Duration owner_patience() const { return to_signature_.now(); }
  // The same from signed to the node.
  [[nodiscard]] Duration first_send_patience() const { return to_node_.now(); }
  [[nodiscard]] Duration longest_wait(wire::WithdrawalState state, Instant now) const;
  // Of a planned or signed one: since when nothing that stood before it in its owner's line has
  // left that state.
  [[nodiscard]] Instant line_still_since(const Item& item) const;
  // Followed, and everything unfinished has arrived.
  [[nodiscard]] bool synced() const { return synced_; }
  [[nodiscard]] bool closed() const { return closed_; }
  // Nothing before the ledger's first command.
  [[nodiscard]] const std::optional<wire::ChainTip>& tip() const { return tip_; }

 private:
  void erase(const WithdrawalId& id);
  void remember_finished(const WithdrawalId& id, std::uint64_t index);
  void unlink(const Item& item);
  Patience to_signature_{limits::kOwnerPatience, kOwnerPatienceMost};
  Patience to_node_{limits::kForeignWorkGrace, kFirstSendPatienceMost};
  std::map<std::pair<CoordinatorId, wire::WithdrawalState>, LineProgress> lines_;
  std::map<WithdrawalId, Item> items_;
  // The log index by which each of the latest withdrawals had finished. After a partition, an older
  // view of one can still arrive from another replica.
  std::map<WithdrawalId, std::uint64_t> finished_;
  std::deque<WithdrawalId> finished_order_;
  static constexpr auto kLastState = static_cast<std::size_t>(wire::WithdrawalState::Rejected);
  std::array<std::set<WithdrawalId>, kLastState + 1> by_state_;
  std::array<std::multiset<Instant>, kLastState + 1> since_;  // of the items in each state
  std::map<Hash32, WithdrawalId, ByBytes> by_txid_;
  std::map<Hash32, std::set<WithdrawalId>, ByBytes> children_;  // by the parent's txid
  std::optional<wire::ChainTip> tip_;
  std::uint64_t tip_index_ = 0;
  bool synced_ = false;
  bool closed_ = false;
};

}  // namespace roulette::coordinator
