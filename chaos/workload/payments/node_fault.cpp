// See node_fault.h.
#include "chaos/workload/payments/node_fault.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kMostPaymentsInProof = 100;
constexpr std::size_t kMostOrdersInProof = 1000;

std::vector<std::string> first_of(const Txids& all, std::size_t most) {
  return {all.begin(),
          std::next(all.begin(), static_cast<std::ptrdiff_t>(std::min(all.size(), most)))};
}

std::vector<std::string> those_in(const std::vector<std::string>& txids, const Txids& place) {
  std::vector<std::string> out;
  std::ranges::set_intersection(txids, place, std::back_inserter(out));
  return out;
}

}  // namespace

void NodeFault::add_order(const ExpectedPayment& order) {
  const std::lock_guard lock(orders_mutex_);
  orders_[order.script] = order;
}

std::vector<ExpectedPayment> NodeFault::expected_of(const std::string& txid) const {
  const std::lock_guard lock(orders_mutex_);
  std::vector<ExpectedPayment> out;
  for (const Bytes& script : node_.scripts_of(txid)) {
    if (orders_.contains(script)) out.push_back(orders_.at(script));
  }
  return out;
}

Txids NodeFault::orders_paid_by(const Txids& txids) const {
  Txids out;
  for (const std::string& txid : txids) {
    for (const ExpectedPayment& one : expected_of(txid)) out.insert(one.order);
  }
  return out;
}

Txids NodeFault::payments_among(const Txids& txids) const {
  Txids out = txids;
  std::erase_if(out, [this](const std::string& txid) { return orders_paid_by({txid}).empty(); });
  return out;
}

// A service is most likely to be watching a payment that has just had its first confirmation.
bool NodeFault::aim(const Txids& mempool) {
  if (node_.block_count() < undone_blocks()) {
    accept_old_blocks();  // the missing ones are mined at once, and may be empty
    return false;
  }
  const bool any_block = old_blocks_;
  if (changes_blocks() && !any_block && node_.height() <= first_height_) return false;
  const Txids candidates =
      changes_blocks() ? node_.mined_from(node_.block_count() - (any_block ? fault_.depth : 1))
                       : mempool;
  return !payments_among(candidates).empty() && advance(Stage::Searching, Stage::Aimed);
}

bool NodeFault::wants_block(const Txids& mempool) const {
  return changes_blocks() &&
         (node_.block_count() < fault_.depth || !payments_among(mempool).empty());
}

Status NodeFault::step() {
  switch (stage()) {
    case Stage::Injecting: {
      const Status injected = inject();
      if (!injected) problem_ = injected.error().message;
      stage_ = injected ? Stage::InEffect : Stage::Ending;
      return injected;
    }
    case Stage::Ending: {
      Status restored = restore();
      if (restored) stage_ = Stage::Over;
      return restored;
    }
    default:
      return watch();
  }
}

Status NodeFault::ask_node(std::optional<Answers>& out) {
  Result<Answers> answers = node_.answers(fork_);
  if (!answers) return answers.error();
  out = std::move(answers).value();
  return {};
}

Status NodeFault::inject() {
  if (Status followed = node_.follow(false); !followed) return followed;
  fork_ = node_.block_count() - undone_blocks();
  if (Status asked = ask_node(before_); !asked) return asked;
  hit_ = payments_among(changes_blocks() ? before_->mined : before_->mempool);
  if (fault_.action == ChainAction::Confirm) return confirm();
  affected_ = before_->mined;
  const bool drops =
      fault_.action != ChainAction::HoldBlocks && fault_.action != ChainAction::Reorganise;
  if (fault_.action != ChainAction::Reorganise) affected_.merge(Txids(before_->mempool));

  ChainNode::Mempools mempools{before_->mempool, {}};
  const Status changed = change_node(mempools);
  if (drops) affected_.merge(Txids(mempools.before));
  mempools.before.merge(Txids(affected_));
  // Also after an error: whatever the node has lost must come back.
  Status marked = node_.mark_dropped(mempools.before);
  if (!changed) return changed;
  if (marked && fault_.action == ChainAction::Orphan) marked = withhold_payments();
  if (!marked) return marked;

  if (Status asked = ask_node(during_); !asked) return asked;
  if (!drops) return {};
  // The answer within the same request: a service may broadcast again at once.
  during_->mempool = mempools.after;
  std::erase_if(hit_, [&](const std::string& txid) { return mempools.after.contains(txid); });
  return {};
}

// Withholds every unmined transaction that pays an orphaned order: a replaced one is valid again.
Status NodeFault::withhold_payments() {
  const Txids orders = orders_paid_by(affected_);
  Txids payments = node_.unmined();
  std::erase_if(payments, [&](const std::string& txid) {
    return std::ranges::none_of(expected_of(txid), [&orders](const ExpectedPayment& one) {
      return orders.contains(one.order);
    });
  });
  if (Status marked = node_.mark_dropped(payments); !marked) return marked;
  for (const std::string& txid : payments) orphans_.withhold(txid, expected_of(txid));
  return {};
}

// The node is asked after the first block, so that the proof shows the depth of the payments.
Status NodeFault::confirm() {
  affected_ = hit_;
  if (Status mined = node_.mine(1); !mined) return mined;
  if (Status followed = node_.follow(false); !followed) return followed;
  if (Status asked = ask_node(during_); !asked) return asked;
  return fault_.depth > 1 ? node_.mine(fault_.depth - 1) : Status{};
}

Status NodeFault::change_node(ChainNode::Mempools& mempools) {
  switch (fault_.action) {
    case ChainAction::HoldBlocks:
    case ChainAction::Confirm:
      break;
    case ChainAction::Evict:
      return node_.empty_mempool(mempools);
    case ChainAction::Reorganise:
      return replace_blocks();
    case ChainAction::Orphan:
      if (Status replaced = replace_blocks(); !replaced) return replaced;
      return node_.empty_mempool(mempools);
    case ChainAction::Lag:
      return node_.hide_blocks(fork_, mempools);
  }
  return {};
}

Status NodeFault::replace_blocks() {
  replacing_ = true;
  if (Status sent = node_.replace_blocks(fork_); !sent) return sent;
  Status followed = node_.follow(true);
  replacing_ = !followed;
  return followed;
}

// Keeps what the service sends meanwhile. A node that lags is not given its blocks back.
Status NodeFault::watch() {
  const bool in_effect = during_.has_value();
  if (!in_effect || fault_.action != ChainAction::Lag) {
    if (Status followed = node_.follow(false); !followed) return followed;
  }
  Result<Txids> mempool = node_.read_mempool({});
  if (!mempool) return mempool.error();
  if (in_effect && fault_.action == ChainAction::HoldBlocks) affected_.merge(Txids(*mempool));
  const bool withholds = fault_.action == ChainAction::Evict || fault_.action == ChainAction::Lag;
  if (!in_effect || !withholds) orphans_.give_back(*mempool);
  return {};
}

Status NodeFault::restore() {
  if (Status shown = node_.show_blocks(); !shown) return shown;
  if (Status followed = node_.follow(replacing_); !followed) return followed;
  Result<Txids> mempool = node_.read_mempool({});
  if (!mempool) return mempool.error();
  orphans_.give_back(*mempool);
  return ask_node(after_);
}

fault::Seen NodeFault::seen() const {
  fault::Seen out;
  const std::vector<std::string> payments = first_of(hit_, kMostPaymentsInProof);
  out.lists[kSeenTransactions] = payments;
  out.lists[kSeenOrders] = first_of(orders_paid_by(affected_), kMostOrdersInProof);
  if (!problem_.empty()) out.texts[kSeenProblem] = problem_;
  const auto add = [&](const std::string& moment, const std::optional<Answers>& answers) {
    if (!answers) return;
    out.texts[moment + kSeenTip] = answers->tip;
    out.numbers[moment + kSeenHeight] = answers->height;
    out.lists[moment + kSeenMempool] = those_in(payments, answers->mempool);
    out.lists[moment + kSeenMined] = those_in(payments, answers->mined);
  };
  add(kSeenBefore, before_);
  add(kSeenDuring, during_);
  add(kSeenAfter, after_);
  return out;
}

}  // namespace roulette::chaos::workload::payments
