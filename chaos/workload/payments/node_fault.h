// One chain fault at the node: finds payments to hit, changes the node, undoes the change, and
// records the node's answers as the proof (chain_control.h).
//
// Invariant: no other block is mined from Aimed until Over. The chain's thread does all the work;
// the run's loop decides when the fault begins and ends. Each stage names the one that leaves it.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "chaos/fault/fault_facts.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/orphaned_payments.h"

namespace roulette::chaos::workload::payments {

class NodeFault {
 public:
  enum class Stage : std::uint8_t {
    Searching,  // the thread, when it has found a payment; the loop may cancel
    Aimed,      // the loop
    Injecting,  // the thread
    InEffect,   // the loop
    Ending,     // the thread, once the node is restored
    Over
  };
  NodeFault(const ChainFault& fault, ChainNode& node, OrphanedPayments& orphans)
      : fault_(fault), node_(node), orphans_(orphans), first_height_(node.height()) {}

  // ---- any thread ----
  [[nodiscard]] Stage stage() const { return stage_; }
  // False, and no change, if the stage is not `from`.
  bool advance(Stage from, Stage to) { return stage_.compare_exchange_strong(from, to); }
  void add_order(const ExpectedPayment& order);
  // From now on, a block that was mined before this fault was due will do.
  void accept_old_blocks() { old_blocks_ = true; }
  [[nodiscard]] bool changes_blocks() const { return undone_blocks() > 0; }
  // Only when it is Over.
  [[nodiscard]] fault::Seen seen() const;

  // ---- the chain's thread ----
  // While Searching, before a block is mined. True: it is Aimed.
  [[nodiscard]] bool aim(const Txids& mempool);
  // While Searching: a block now would bring the fault nearer.
  [[nodiscard]] bool wants_block(const Txids& mempool) const;
  // From Aimed on, in place of following the node and mining.
  [[nodiscard]] Status step();

 private:
  using Answers = ChainNode::Answers;

  [[nodiscard]] std::uint32_t undone_blocks() const {
    return fault_.action == ChainAction::Confirm ? 0 : fault_.depth;
  }
  [[nodiscard]] std::vector<ExpectedPayment> expected_of(const std::string& txid) const;
  [[nodiscard]] Txids orders_paid_by(const Txids& txids) const;
  [[nodiscard]] Txids payments_among(const Txids& txids) const;
  [[nodiscard]] Status ask_node(std::optional<Answers>& out);
  [[nodiscard]] Status inject();
  [[nodiscard]] Status withhold_payments();
  [[nodiscard]] Status confirm();
  [[nodiscard]] Status change_node(ChainNode::Mempools& mempools);
  [[nodiscard]] Status replace_blocks();
  [[nodiscard]] Status watch();
  [[nodiscard]] Status restore();

  const ChainFault fault_;
  ChainNode& node_;
  OrphanedPayments& orphans_;
  const std::int64_t first_height_;
  std::atomic<Stage> stage_ = Stage::Searching;
  std::atomic<bool> old_blocks_ = false;
  mutable std::mutex orders_mutex_;
  std::map<Bytes, ExpectedPayment> orders_;  // by script

  std::size_t fork_ = 0;    // the number of kept blocks that the fault leaves alone
  bool replacing_ = false;  // the node may be on the new branch, which is not kept yet
  Txids hit_;               // the payments that the proof is about
  Txids affected_;          // every transaction that the fault touched
  std::optional<Answers> before_, during_, after_;
  std::string problem_;
};

}  // namespace roulette::chaos::workload::payments
