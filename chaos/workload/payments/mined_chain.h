// The chain that a system under test pays on: a test node's blocks, mined steadily, kept, and given
// back to a node that forgot them. chain_node.h is all that it knows of the kind of chain.
//
// Invariant: what the node has lost and a network would give back is given back before another
// block is mined, except for payments that `orphan` withholds. What is exported is one whole chain
// up to the node's tip, or an error. It works on a thread of its own, since one question follows
// from the answer to the last.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/judge/witness_replies.h"
#include "chaos/record/own_delay.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::workload::payments {

class NodeFault;
class OrphanedPayments;
class Sightings;

class MinedChain {
 public:
  // `pace`: the time between two blocks.
  MinedChain(std::unique_ptr<ChainNode> node, Duration pace);
  ~MinedChain();
  MinedChain(const MinedChain&) = delete;
  MinedChain& operator=(const MinedChain&) = delete;

  // The exported chain starts there: at the node's tip before anything was asked for, or earlier.
  [[nodiscard]] const ChainPoint& start() const;
  // Before anything else: lets it start at this block, if the node's chain has it. After an error
  // it starts where it did.
  [[nodiscard]] Status start_at(const ChainPoint& earlier);
  // The pause between two readings of the node's blocks and mempool grows from `shortest` to
  // `longest`, until expect_payment() or note_fault(). Each new block comes after a reading.
  void mine_steadily(Duration shortest = milliseconds(100), Duration longest = milliseconds(100));
  void expect_payment(Instant now);
  // See ChainNode::script_of(). Any thread.
  [[nodiscard]] Bytes script_of(const std::string& address) const;
  // What stands in blocks for this address. Any thread.
  [[nodiscard]] Amount arrived(const std::string& address) const;
  // The same, plus what the node's mempool pays to it. It can be too low for a moment after a new
  // block, and is never too high: a replaced transaction does not count. Any thread.
  [[nodiscard]] Amount offered(const std::string& address) const;
  // The newest block that was seen, and whether any has this transaction. Any thread.
  [[nodiscard]] std::int64_t height() const;
  [[nodiscard]] bool in_block(const std::string& txid) const;
  // The output scripts of a transaction; empty if the node has not shown it. Any thread.
  [[nodiscard]] std::vector<Bytes> scripts_paid_by(const std::string& txid) const;
  // Waits up to `limit` until the node has shown it, or was seen not to have it; false after
  // that time. Any thread.
  bool await_transaction(const std::string& txid, Duration limit);
  // Hands a chain fault to the chain's thread. The one before it must be over. finish() and the
  // destructor restore the node from one that is not.
  [[nodiscard]] std::shared_ptr<NodeFault> begin_fault(const ChainFault& fault);
  [[nodiscard]] OrphanedPayments& orphans();
  // No further block is begun until resume().
  void hold();
  // Waits up to `limit` for a block that is being mined, calling `meanwhile` ten times a second.
  // Any thread.
  void await_miner(Duration limit, const std::function<void()>& meanwhile);
  // The next block is mined at once, whatever the interval is.
  void resume();
  // While this is on, no block is begun either, whatever hold() and resume() say.
  void defer_blocks(bool on);
  // Before the node is killed: what it holds now is kept, it writes its blocks down, and none is
  // mined until mine_on(). Its wallet may pay until the very kill, and offers such a payment again
  // once, at its start: a node that is back at a lower height refuses it by its lock time, and it
  // would be made a day behind the verdict.
  // Waits for that, with `meanwhile` ten times a second; false after `limit`.
  [[nodiscard]] bool see_all(Duration limit, const std::function<void()>& meanwhile);
  void mine_on();
  // When no block could be mined for any of these reasons or a fault, since the last call.
  [[nodiscard]] std::vector<record::OwnDelay> take_holds();
  // See answer_samples.h.
  void note_fault(Instant now);
  [[nodiscard]] judge::WitnessReplies replies() const;
  // The node was found without a block that it had before, see see_all(). Any thread.
  [[nodiscard]] bool lost_blocks() const;
  // Why the chain cannot be followed; a node that is down is waited for. Any thread.
  [[nodiscard]] std::string trouble() const;

  // See ChainNode::failure(). Any thread.
  [[nodiscard]] std::string failure() const;

  // Ends the steady mining, gives the node back what it forgot, mines until nothing waits and then
  // `depth` more blocks, and exports. What still waits after `limit` is in `unmined`.
  [[nodiscard]] Result<RecordedChain> finish(std::uint32_t depth, Duration limit);
  // Only after finish().
  [[nodiscard]] const Sightings& sightings() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::workload::payments
