// The node of a test chain, and the run's own copy of what it has shown. This is the seam between
// the payment workload and the kind of chain: bitcoin_node.h and driver/driver_node.h implement it.
//
// Invariant: only a node of a test network can be opened. One thread at a time calls the functions
// that ask the node; those under "any thread" may be called meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/sightings.h"
#include "common/base/result.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

using Txids = std::set<std::string>;

inline constexpr std::size_t kMostNewBlocks = 100'000;  // between two looks at the node

class ChainNode {
 public:
  // What the mempool held right before and right after a change. Set also after an error.
  struct Mempools {
    Txids before, after;
  };
  // What the node says at one moment of a fault.
  struct Answers {
    std::string tip;
    std::int64_t height = 0;
    Txids mempool, mined;
  };

  virtual ~ChainNode() = default;

  // ---- reading. A `fork` counts the kept blocks before the first one that is meant. ----
  [[nodiscard]] virtual runtime::EventLoop& loop() = 0;  // each question runs it
  [[nodiscard]] virtual Result<bool> has_block(const ChainPoint& point) = 0;
  // Keeps the blocks from that one on. After an error it starts where it did.
  [[nodiscard]] virtual Status start_at(const ChainPoint& earlier) = 0;
  // Keeps the node's new blocks. `reorganised`: the run itself has replaced some.
  [[nodiscard]] virtual Status follow(bool reorganised) = 0;
  // The transactions that can be mined. It keeps each new one, until `in_a_hurry` says to stop.
  [[nodiscard]] virtual Result<Txids> read_mempool(const std::function<bool()>& in_a_hurry) = 0;
  // Whether the last read_mempool() saw one that must wait for a missing transaction.
  [[nodiscard]] virtual bool has_blocked_payment(const Bytes& /*script*/) const { return false; }
  [[nodiscard]] virtual Result<Answers> answers(std::size_t fork) = 0;
  [[nodiscard]] virtual std::size_t block_count() const = 0;
  [[nodiscard]] virtual Txids mined_from(std::size_t fork) const = 0;
  // The transactions that it has ever shown, and that are in no kept block.
  [[nodiscard]] virtual Txids unmined() const = 0;
  [[nodiscard]] virtual const Sightings& sightings() const = 0;
  // The kept blocks, after the last follow(). `mempool` is from the last read_mempool().
  [[nodiscard]] virtual Result<RecordedChain> recorded(const Txids& mempool) = 0;

  // ---- standing in for the network: see kept_chain.h ----
  virtual void give_back(Txids& mempool) = 0;
  [[nodiscard]] virtual Status mark_dropped(const Txids& txids) = 0;
  virtual void withhold(const std::string& txid) = 0;
  virtual void retry_refused() = 0;

  // ---- changing the node: see node_controls.h ----
  [[nodiscard]] virtual Status mine(std::uint32_t count) = 0;
  [[nodiscard]] virtual Status empty_mempool(Mempools& seen) = 0;
  // By empty ones, and one more.
  [[nodiscard]] virtual Status replace_blocks(std::size_t fork) = 0;
  [[nodiscard]] virtual Status hide_blocks(std::size_t fork, Mempools& seen) = 0;
  [[nodiscard]] virtual Status show_blocks() { return {}; }
  [[nodiscard]] virtual Status clear_marks(std::int64_t /*height*/) { return {}; }
  [[nodiscard]] virtual bool has_marks() const { return false; }
  // Makes the node write its blocks to the disk, if it can.
  [[nodiscard]] virtual Status flush() { return {}; }
  // How far the chain's time is ahead of the clock, if the node limits that.
  [[nodiscard]] virtual Duration lead() const { return {}; }

  // ---- any thread; see MinedChain ----
  [[nodiscard]] virtual const ChainPoint& start() const = 0;
  // As RecordedChain::script_of(), of an order's address.
  [[nodiscard]] virtual Bytes script_of(const std::string& address) const = 0;
  [[nodiscard]] virtual Amount arrived(const Bytes& script) const = 0;
  [[nodiscard]] virtual Amount offered(const Bytes& script) const = 0;
  [[nodiscard]] virtual std::int64_t height() const = 0;
  [[nodiscard]] virtual bool in_block(const std::string& txid) const = 0;
  [[nodiscard]] virtual std::vector<Bytes> scripts_of(const std::string& txid) const = 0;
  [[nodiscard]] virtual bool lost_blocks() const { return false; }
  // Why the chain can never be read again; empty if it can.
  [[nodiscard]] virtual std::string failure() const { return {}; }
};

}  // namespace roulette::chaos::workload::payments
