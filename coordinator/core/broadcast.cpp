// What to send to the node, when to try again, and in which order.
//
// Invariant: a child is sent only when none of its own unconfirmed parents is missing. What is sent
// again also waits for a parent in a block that the node lost and the ledger has not given up yet;
// a first send does not, as our knowledge of the node's height may be a poll old. An answer of
// the node is news, not truth: the next mempool answer overrules it.
#include "coordinator/core/broadcast.h"

#include <algorithm>

#include "common/base/mutants.h"
#include "common/wire/limits.h"
#include "coordinator/core/patience.h"

namespace roulette::coordinator {

bool Broadcaster::unconfirmed(const wire::WithdrawalView& view) {
  if (view.signed_tx.empty() || !view.planned) return false;
  switch (view.state) {
    case wire::WithdrawalState::Signed:
    case wire::WithdrawalState::Broadcast:
      return true;
    case wire::WithdrawalState::Requested:
    case wire::WithdrawalState::Planned:
    case wire::WithdrawalState::Confirmed:
    case wire::WithdrawalState::Settled:
    case wire::WithdrawalState::Rejected:
      return false;
  }
  return false;
}

bool Broadcaster::was_with_node(const wire::WithdrawalView& view) {
  return unconfirmed(view) && view.state == wire::WithdrawalState::Broadcast;
}

void Broadcaster::send(Step& s, const wire::WithdrawalView& view) {
  send(s, view, was_with_node(view), 0);
}

bool Broadcaster::room(bool resend) const {
  return in_flight_ < limits::kMaxSendsInFlight && (!resend || resends_ < kMaxResendsInFlight);
}

void Broadcaster::send(Step& s, const wire::WithdrawalView& view, bool resend, std::size_t depth) {
  if (!unconfirmed(view) || held(view) || depth > limits::kMaxUnsettledAncestors) return;
  Entry& entry = entries_[view.id];
  if (entry.in_flight || entry.wait_for_block || entry.not_before > s.now) return;
  if (!room(resend)) {
    if (resend) resends_held_back_ = true;
    else join_line(view.id, entry, s.now);
    return;
  }
  bool parent_missing = false;
  for (const Hash32& parent : view.parents) {
    const WorkingSet::Item* item = working_.find_txid(parent);
    if (item && resend && above_the_node(item->view)) parent_missing = true;
    if (!item || !unconfirmed(item->view) || held(item->view)) continue;
    parent_missing = true;
    send(s, item->view, resend, depth + 1);
  }
  if (parent_missing) return;  // its turn comes with the parent's answer or the next poll
  leave_line(view.id, entry);
  entry.in_flight = true;
  entry.resend = resend;
  entry.tried = true;
  ++in_flight_;
  if (resend) ++resends_;
  wishes_.push_back({view.id, SendTransaction{view.id, view.planned->txid, view.signed_tx}});
}

bool Broadcaster::above_the_node(const wire::WithdrawalView& view) const {
  return node_height_ && view.height > *node_height_;
}

void Broadcaster::landed(Entry& entry) {
  if (std::exchange(entry.in_flight, false)) --in_flight_;
  if (std::exchange(entry.resend, false)) --resends_;
}

bool Broadcaster::result(Step& s, const WithdrawalId& id, bitcoin::SendOutcome outcome) {
  const auto at = entries_.find(id);
  if (at == entries_.end()) return bitcoin::is_held_by_node(outcome);
  Entry& entry = at->second;
  landed(entry);
  entry.in_chain_at.reset();
  switch (outcome) {
    case bitcoin::SendOutcome::AlreadyConfirmed:
      entry.in_chain_at = node_height_;
      [[fallthrough]];
    case bitcoin::SendOutcome::Accepted:
    case bitcoin::SendOutcome::AlreadyInMempool:
      entry.held_at = s.now;
      not_missing(id);
      return true;
    case bitcoin::SendOutcome::MempoolChainTooLong:
    case bitcoin::SendOutcome::PrematureSpend:
      entry.wait_for_block = true;
      break;
    // Parent not there yet, or confirmed with all outputs spent and the ledger does not know yet:
    // the next poll tells.
    case bitcoin::SendOutcome::MissingInputs:
    case bitcoin::SendOutcome::WarmingUp:
    case bitcoin::SendOutcome::NodeUnavailable:
      entry.not_before = s.now + limits::kChainPoll;
      break;
    case bitcoin::SendOutcome::FeeTooLow:
    case bitcoin::SendOutcome::MempoolConflict:
    case bitcoin::SendOutcome::Rejected:
      entry.not_before = s.now + limits::kForeignWorkGrace;
      break;
  }
  return false;
}

void Broadcaster::mempool(Instant asked_at, const std::vector<Hash32>& txids) {
  mempool_ = std::set<Hash32, ByBytes>(txids.begin(), txids.end());
  mempool_at_ = asked_at;
}

void Broadcaster::block_seen() {
  for (auto& [id, entry] : entries_) entry.wait_for_block = false;
}

bool Broadcaster::held(const wire::WithdrawalView& view) const {
  if (mempool_.contains(view.planned->txid)) return true;
  const auto at = entries_.find(view.id);
  if (at == entries_.end() || !at->second.held_at) return false;
  if (ROULETTE_MUTANT("mempool-believed-once") || in_unknown_block(at->second)) return true;
  return !mempool_at_ || *at->second.held_at >= *mempool_at_;
}

// No mempool will name it again, and sending it says the same each time: the ledger's next blocks
// settle it. A node that lost blocks may have lost this one, also where others stand in their place
// by now: while the ledger stands still the node is asked again after a while.
bool Broadcaster::in_unknown_block(const Entry& entry) const {
  const auto& tip = working_.tip();
  return entry.in_chain_at && tip && tip->height < *entry.in_chain_at &&
         node_height_ >= entry.in_chain_at &&
         (!mempool_at_ || *mempool_at_ - *entry.held_at < kResendPatienceMost);
}

void Broadcaster::there(const wire::WithdrawalView& view, Instant now) {
  const auto at = entries_.find(view.id);
  if (at == entries_.end()) return;
  if (at->second.lost_since && !at->second.tried) others_sent_ = now;
  not_missing(view.id);
}

void Broadcaster::not_missing(const WithdrawalId& id) {
  const auto at = entries_.find(id);
  if (at == entries_.end()) return;
  leave_line(id, at->second);
  at->second.missing_since.reset();
  at->second.misses = 0;
  at->second.lost_since.reset();
  at->second.tried = false;
}

void Broadcaster::missed(const wire::WithdrawalView& view, Instant now) {
  Entry& entry = entries_[view.id];
  if (!was_with_node(view) && !entry.held_at) return;
  if (++entry.misses == 2) entry.lost_since = now;
}

bool Broadcaster::may_be_mined(const wire::WithdrawalView& view) const {
  const auto at = entries_.find(view.id);
  return at != entries_.end() && at->second.held_at && at->second.misses <= 1;
}

std::optional<Instant> Broadcaster::lost_since(const wire::WithdrawalView& view) const {
  const auto at = entries_.find(view.id);
  if (at == entries_.end() || held(view)) return std::nullopt;
  return at->second.lost_since;
}

Instant Broadcaster::missing_since(const wire::WithdrawalView& view, Instant now) {
  Entry& entry = entries_[view.id];
  if (!entry.missing_since) entry.missing_since = now;
  return *entry.missing_since;
}

void Broadcaster::forget(const WithdrawalId& id) {
  const auto at = entries_.find(id);
  if (at == entries_.end()) return;
  landed(at->second);
  leave_line(id, at->second);
  entries_.erase(at);
}

void Broadcaster::join_line(const WithdrawalId& id, Entry& entry, Instant now) {
  if (entry.in_line) return;
  entry.in_line = entry.missing_since.value_or(now);
  line_.emplace(*entry.in_line, id);
}

void Broadcaster::leave_line(const WithdrawalId& id, Entry& entry) {
  if (entry.in_line) line_.erase({*std::exchange(entry.in_line, std::nullopt), id});
}

std::optional<WithdrawalId> Broadcaster::next_in_line() {
  if (line_.empty() || !room(false)) return std::nullopt;
  const WithdrawalId id = line_.begin()->second;
  leave_line(id, entries_.at(id));
  return id;
}

bool Broadcaster::take_room_for_resends() {
  return in_flight_ < limits::kMaxSendsInFlight && resends_ <= kMaxResendsInFlight / 2 &&
         std::exchange(resends_held_back_, false);
}

}  // namespace roulette::coordinator
