// Makes a regtest node mine, drop its mempool, follow another branch or fall behind, by RPC alone.
//
// Invariant: the node's clock is changed and reset within one request, so no end of this process
// can leave it changed. Each block that is marked invalid is remembered before the node is asked,
// until show_blocks() or clear_marks() has removed the mark.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "chaos/workload/payments/chain_node.h"
#include "chaos/workload/payments/kept_chain.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {

class NodeControls {
 public:
  explicit NodeControls(NodeRpc& node) : node_(node) {}

  [[nodiscard]] Status mine(std::uint32_t count);

  using Mempools = ChainNode::Mempools;
  // Lets every transaction in the mempool expire.
  [[nodiscard]] Status empty_mempool(Mempools& seen);
  // Gives the node `count` empty blocks on top of the block `parent`. If they make the longest
  // chain, the node changes to them in one step, as it does in a real reorganisation.
  [[nodiscard]] Status submit_branch(const std::string& parent, std::uint32_t count);
  // Disconnects this block and those after it, and empties the mempool, until show_blocks().
  [[nodiscard]] Status hide_blocks(const std::string& first, Mempools& seen);
  [[nodiscard]] Status show_blocks();

  // Of the auxiliary blocks that an old node needs: those below `height`, which cannot become its
  // tip any more. Not while blocks are hidden.
  [[nodiscard]] Status clear_marks(std::int64_t height);
  [[nodiscard]] bool has_marks() const { return !marks_.empty(); }

 private:
  [[nodiscard]] Status expire(const json& first, Mempools& seen);
  [[nodiscard]] Status expire_by(const json& first, const json& trigger, Mempools& seen);
  [[nodiscard]] Status reconsider(const std::string& hash);

  NodeRpc& node_;
  std::string hidden_;
  std::map<std::string, std::int64_t> marks_;  // a block's hash -> its height
  std::int64_t expiries_ = 0;
};

}  // namespace roulette::chaos::workload::payments
