// Keeps the newest view of each unfinished withdrawal and the ledger's chain tip.
//
// Invariant: by_txid_ has exactly the planned items, by_state_ and since_ each item once,
// children_ exactly their parents. Does not decide what to do about a change.
#include "coordinator/core/working_set.h"

namespace roulette::coordinator {
namespace {

bool finished(const wire::WithdrawalView& view) {
  return view.state == wire::WithdrawalState::Settled ||
         view.state == wire::WithdrawalState::Rejected;
}

}  // namespace

bool WorkingSet::learn(const wire::WithdrawalView& view, std::uint64_t index, Instant now,
                       bool taken_over) {
  if (const auto done = finished_.find(view.id); done != finished_.end() && index < done->second)
    return false;
  const auto known = items_.find(view.id);
  if (known != items_.end()) {
    if (index < known->second.index) return false;
    if (known->second.view == view) {
      known->second.index = index;
      return false;
    }
  }
  if (finished(view)) {
    erase(view.id);
    remember_finished(view.id, index);
    return true;
  }
  if (known != items_.end()) {
    const Item& before = known->second;
    const auto left = before.view.state;
    const bool got_signed = left == wire::WithdrawalState::Planned && !view.signed_tx.empty();
    const bool got_sent =
        left == wire::WithdrawalState::Signed && view.state == wire::WithdrawalState::Broadcast;
    if (got_signed) to_signature_.took(now - before.since);
    if (got_sent) to_node_.took(now - before.since);
    if ((got_signed || got_sent) && !taken_over)
      lines_[{view.owner, left}].moved(before.since, now);
  }
  const bool same_state = known != items_.end() && known->second.view.state == view.state;
  const Instant since = same_state ? known->second.since : now;
  // A step of the same transaction, as nearly all are: only its state's list changes.
  if (known != items_.end() && known->second.view.planned == view.planned &&
      known->second.view.parents == view.parents) {
    Item& item = known->second;
    by_state_[static_cast<std::size_t>(view.state)].insert(
        by_state_[static_cast<std::size_t>(item.view.state)].extract(view.id));
    since_[static_cast<std::size_t>(item.view.state)].extract(item.since);
    since_[static_cast<std::size_t>(view.state)].insert(since);
    item.view = view;
    item.index = index;
    item.since = since;
    return true;
  }
  if (known != items_.end()) unlink(known->second);
  items_[view.id] = Item{view, index, since};
  by_state_[static_cast<std::size_t>(view.state)].insert(view.id);
  since_[static_cast<std::size_t>(view.state)].insert(since);
  if (view.planned) by_txid_[view.planned->txid] = view.id;
  for (const Hash32& parent : view.parents) children_[parent].insert(view.id);
  return true;
}

Duration WorkingSet::longest_wait(wire::WithdrawalState state, Instant now) const {
  const std::multiset<Instant>& since = since_[static_cast<std::size_t>(state)];
  return since.empty() ? Duration{} : now - *since.begin();
}

Instant WorkingSet::line_still_since(const Item& item) const {
  const auto line = lines_.find({item.view.owner, item.view.state});
  return line == lines_.end() ? item.since : line->second.still_since(item.since);
}

void WorkingSet::begin_frame(const wire::LedgerFeed& feed) {
  if (feed.first) {
    synced_ = false;
    // What is unfinished at feed.index is listed in what follows. Items learnt from a later index
    // stay: the replica that answers may lag behind the one that told us.
    std::set<WithdrawalId> listed;
    for (const wire::WithdrawalView& view : feed.changed) listed.insert(view.id);
    std::vector<WithdrawalId> gone;
    for (const auto& [id, item] : items_) {
      if (item.index <= feed.index && !listed.contains(id)) gone.push_back(id);
    }
    // Only views older than the listing are dropped, so a later frame of it can still list them.
    for (const WithdrawalId& id : gone) {
      erase(id);
      remember_finished(id, feed.index);
    }
  }
  if (feed.index >= tip_index_ && feed.tip.hash != Hash32{}) {
    tip_index_ = feed.index;
    tip_ = feed.tip;
  }
  closed_ = closed_ || feed.closed;
}

void WorkingSet::end_frame(const wire::LedgerFeed& feed) {
  if (feed.complete) synced_ = true;
}

void WorkingSet::erase(const WithdrawalId& id) {
  const auto at = items_.find(id);
  if (at == items_.end()) return;
  unlink(at->second);
  items_.erase(at);
}

void WorkingSet::remember_finished(const WithdrawalId& id, std::uint64_t index) {
  if (finished_.insert_or_assign(id, index).second) finished_order_.push_back(id);
  if (finished_order_.size() <= limits::kFinishedKept) return;
  finished_.erase(finished_order_.front());
  finished_order_.pop_front();
}

void WorkingSet::unlink(const Item& item) {
  const wire::WithdrawalView& view = item.view;
  since_[static_cast<std::size_t>(view.state)].extract(item.since);
  by_state_[static_cast<std::size_t>(view.state)].erase(view.id);
  if (view.planned) by_txid_.erase(view.planned->txid);
  for (const Hash32& parent : view.parents) {
    const auto at = children_.find(parent);
    if (at == children_.end()) continue;
    at->second.erase(view.id);
    if (at->second.empty()) children_.erase(at);
  }
}

std::vector<WithdrawalId> WorkingSet::children(const Hash32& txid) const {
  const auto at = children_.find(txid);
  if (at == children_.end()) return {};
  return {at->second.begin(), at->second.end()};
}

const WorkingSet::Item* WorkingSet::find(const WithdrawalId& id) const {
  const auto at = items_.find(id);
  return at == items_.end() ? nullptr : &at->second;
}

const WorkingSet::Item* WorkingSet::find_txid(const Hash32& txid) const {
  const auto at = by_txid_.find(txid);
  return at == by_txid_.end() ? nullptr : find(at->second);
}

}  // namespace roulette::coordinator
