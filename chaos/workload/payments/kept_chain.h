// The run's own copy of a regtest node's blocks and transactions. It stands in for the network,
// which gives a node back what the node has lost.
//
// Invariant: the kept blocks are one chain from `start` on. One thread at a time calls the
// functions that ask the node; those under "any thread" may be called meanwhile.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/node_rpc.h"
#include "chaos/workload/payments/sightings.h"
#include "common/bitcoin/chain_facts.h"

namespace roulette::chaos::workload::payments {

struct KeptBlock {
  std::string hash;
  Bytes raw;
  bitcoin::Block block;
};

class KeptChain {
 public:
  KeptChain(NodeRpc& node, const ChainPoint& start, std::size_t most_new_blocks = kMostNewBlocks)
      : node_(node), start_(start), most_new_blocks_(most_new_blocks) {}

  // Makes the node and the kept blocks one chain again: the longer one, or the node's if they are
  // equally long. `reorganised`: the run itself has replaced blocks, so none counts as lost.
  [[nodiscard]] Status follow(bool reorganised = false);
  // Lists the node's mempool, and keeps each new transaction until `in_a_hurry` says to stop.
  [[nodiscard]] Result<Txids> read_mempool(const std::function<bool()>& in_a_hurry = {});
  // Sends the node the kept transactions that are neither mined nor in `mempool`, and adds to
  // `mempool` those that it accepts.
  void give_back(Txids& mempool);
  // A fault may have taken these from the node. give_back() offers each once per block, unless a
  // transaction in the mempool conflicts with it. An error: there is no copy of one of them.
  [[nodiscard]] Status mark_dropped(const Txids& txids);
  // It is not given back until the node shows it again, or mark_dropped() names it.
  void withhold(const std::string& txid);
  // give_back() tries again those that it had given up: a conflict may be gone, or a parent back.
  void retry_refused();

  [[nodiscard]] const std::vector<KeptBlock>& blocks() const { return blocks_; }
  [[nodiscard]] Txids unmined() const;
  [[nodiscard]] const Sightings& sightings() const { return sightings_; }
  // How far the chain's time was ahead of the clock at the last follow().
  [[nodiscard]] Duration lead() const { return lead_; }

  // ---- any thread; see MinedChain ----
  [[nodiscard]] const ChainPoint& start() const { return start_; }
  [[nodiscard]] std::int64_t arrived(const Bytes& script) const;
  [[nodiscard]] std::int64_t offered(const Bytes& script) const;
  [[nodiscard]] std::int64_t height() const;
  [[nodiscard]] bool in_block(const std::string& txid) const;
  // The output scripts of a transaction; none if it was never seen.
  [[nodiscard]] std::vector<Bytes> scripts_of(const std::string& txid) const;
  [[nodiscard]] bool lost_blocks() const { return lost_blocks_; }

 private:
  struct Payment {
    std::string txid, hex;
    int given = 0;
    bool dropped = false;
  };

  [[nodiscard]] std::optional<std::size_t> place_of(const std::string& hash) const;
  void keep_scripts(const std::string& txid, const bitcoin::Transaction& transaction);
  void keep_payment(const std::string& txid, const std::string& hex);
  void count(const KeptBlock& kept, bool there);
  void count_mempool(const Txids& txids);
  void take_branch(std::size_t fork, std::vector<KeptBlock> branch);
  [[nodiscard]] std::vector<Payment*> still_dropped(const Txids& mempool);
  void give_back_dropped(Txids& mempool);

  NodeRpc& node_;
  const ChainPoint start_;
  const std::size_t most_new_blocks_;
  std::vector<KeptBlock> blocks_;
  std::map<std::string, std::size_t> places_;  // see place_of()
  Duration lead_;
  Sightings sightings_;
  std::vector<Payment> payments_;                      // in the order in which they were seen
  std::map<std::string, bitcoin::Transaction> known_;  // each of `payments_`
  Txids withheld_;
  std::set<bitcoin::OutPoint> spent_in_blocks_;
  std::optional<std::int64_t> dropped_given_at_;  // a height
  std::atomic<bool> lost_blocks_ = false;

  mutable std::mutex shared_;  // for changes of the rest, and for reading it on another thread
  Txids mined_;
  std::map<Bytes, std::int64_t> arrived_, in_mempool_;
  std::map<std::string, std::vector<Bytes>> scripts_;
  std::int64_t kept_blocks_ = 0;
};

}  // namespace roulette::chaos::workload::payments
