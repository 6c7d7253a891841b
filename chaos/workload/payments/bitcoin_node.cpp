// See bitcoin_node.h.
#include "chaos/workload/payments/bitcoin_node.h"

#include <utility>

#include "chaos/base/text/masks.h"
#include "chaos/workload/payments/kept_chain.h"
#include "chaos/workload/payments/node_controls.h"
#include "chaos/workload/payments/node_rpc.h"
#include "common/bitcoin/order_address.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kAskNodeAgain = milliseconds(100);

void add_transactions(const KeptBlock& kept, Txids& out) {
  for (std::size_t i = 1; i < kept.block.txids.size(); ++i)  // without the coinbase
    out.insert(bitcoin::txid_to_hex(kept.block.txids[i]));
}

class BitcoinNode final : public ChainNode {
 public:
  explicit BitcoinNode(ChainPlan plan) : plan_(std::move(plan)) {}
  Status open(Duration limit);

  runtime::EventLoop& loop() override { return loop_; }
  Result<bool> has_block(const ChainPoint& point) override;
  Status start_at(const ChainPoint& earlier) override;
  Status follow(bool reorganised) override { return kept_->follow(reorganised); }
  Result<Txids> read_mempool(const std::function<bool()>& in_a_hurry) override {
    return kept_->read_mempool(in_a_hurry);
  }
  Result<Answers> answers(std::size_t fork) override;
  std::size_t block_count() const override { return kept_->blocks().size(); }
  Txids mined_from(std::size_t fork) const override;
  Txids unmined() const override { return kept_->unmined(); }
  const Sightings& sightings() const override { return kept_->sightings(); }
  Result<RecordedChain> recorded(const Txids& mempool) override;

  void give_back(Txids& mempool) override { kept_->give_back(mempool); }
  Status mark_dropped(const Txids& txids) override { return kept_->mark_dropped(txids); }
  void withhold(const std::string& txid) override { kept_->withhold(txid); }
  void retry_refused() override { kept_->retry_refused(); }

  Status mine(std::uint32_t count) override { return controls_.mine(count); }
  Status empty_mempool(Mempools& seen) override { return controls_.empty_mempool(seen); }
  Status replace_blocks(std::size_t fork) override {
    return controls_.submit_branch(bitcoin::txid_to_hex(kept_->blocks().at(fork).block.prev),
                                   static_cast<std::uint32_t>(block_count() - fork + 1));
  }
  Status hide_blocks(std::size_t fork, Mempools& seen) override {
    return controls_.hide_blocks(kept_->blocks().at(fork).hash, seen);
  }
  Status show_blocks() override { return controls_.show_blocks(); }
  Status clear_marks(std::int64_t below) override { return controls_.clear_marks(below); }
  bool has_marks() const override { return controls_.has_marks(); }
  // bitcoind has no call for it; this one begins by writing blocks and coins to the disk.
  Status flush() override {
    const Result<json> counted = rpc_.ask("gettxoutsetinfo", json::array({"none"}));
    return counted ? Status{} : counted.error();
  }
  Duration lead() const override { return kept_->lead(); }

  const ChainPoint& start() const override { return kept_->start(); }
  Bytes script_of(const std::string& address) const override {
    Result<Bytes> script = bitcoin::order_script(address);
    return script ? std::move(script).value() : Bytes{};
  }
  Amount arrived(const Bytes& script) const override { return kept_->arrived(script); }
  Amount offered(const Bytes& script) const override { return kept_->offered(script); }
  std::int64_t height() const override { return kept_->height(); }
  bool in_block(const std::string& txid) const override { return kept_->in_block(txid); }
  std::vector<Bytes> scripts_of(const std::string& txid) const override {
    return kept_->scripts_of(txid);
  }
  bool lost_blocks() const override { return kept_->lost_blocks(); }

 private:
  runtime::EventLoop loop_;
  ChainPlan plan_;
  NodeRpc rpc_{loop_, plan_};
  NodeControls controls_{rpc_};
  std::unique_ptr<KeptChain> kept_;  // once the node has answered
};

Status BitcoinNode::open(Duration limit) {
  const Instant deadline = loop_.now() + limit;
  Result<json> info = rpc_.ask("getblockchaininfo", json::array());
  while (!info && loop_.now() < deadline) {
    [[maybe_unused]] const bool early = loop_.run_until([] { return false; }, kAskNodeAgain);
    info = rpc_.ask("getblockchaininfo", json::array());
  }
  const std::string node = "the node at " + masked_url(plan_.rpc);
  if (!info) return Error{ErrorKind::Preflight, node + " does not answer: " + info.error().message};
  const std::string network = info->value("chain", "none");
  if (network != "regtest") {
    return Error{ErrorKind::Refused,
                 node + " is on the network '" + network + "': only a regtest node is ever used"};
  }
  const auto hash = bitcoin::txid_from_hex(info->value("bestblockhash", ""));
  if (!hash) return Error{ErrorKind::Network, "getblockchaininfo names no bestblockhash"};
  kept_ =
      std::make_unique<KeptChain>(rpc_, ChainPoint{info->value("blocks", std::int64_t{0}), *hash});
  return {};
}

Result<bool> BitcoinNode::has_block(const ChainPoint& point) {
  const Result<json> hash = rpc_.ask("getblockhash", json::array({point.height}));
  if (!hash) return hash.error();
  return *hash == json(bitcoin::txid_to_hex(point.hash));
}

Status BitcoinNode::start_at(const ChainPoint& earlier) {
  auto kept = std::make_unique<KeptChain>(rpc_, earlier);
  if (Status followed = kept->follow(); !followed) return followed;
  kept_ = std::move(kept);
  return {};
}

Result<ChainNode::Answers> BitcoinNode::answers(std::size_t fork) {
  const Result<json> info = rpc_.ask("getblockchaininfo", json::array());
  Result<Txids> mempool = info ? kept_->read_mempool() : info.error();
  if (!mempool) return mempool.error();
  Answers out{info->value("bestblockhash", ""), info->value("blocks", std::int64_t{0}),
              std::move(mempool).value(), Txids{}};
  const std::vector<KeptBlock>& blocks = kept_->blocks();
  for (std::size_t i = fork; i < blocks.size(); ++i) {
    const Result<json> header = rpc_.ask("getblockheader", json::array({blocks[i].hash}));
    if (!header) return header.error();
    if (header->value("confirmations", 0) > 0) add_transactions(blocks[i], out.mined);
  }
  return out;
}

Txids BitcoinNode::mined_from(std::size_t fork) const {
  Txids out;
  for (std::size_t i = fork; i < block_count(); ++i) add_transactions(kept_->blocks()[i], out);
  return out;
}

Result<RecordedChain> BitcoinNode::recorded(const Txids& mempool) {
  RecordedChain out;
  out.start = out.tip = kept_->start();
  for (const KeptBlock& one : kept_->blocks()) {
    out.blocks.push_back(one.raw);
    out.tip = {out.tip.height + 1, one.block.hash};
  }
  out.unmined.assign(mempool.begin(), mempool.end());
  return out;
}

}  // namespace

Result<std::unique_ptr<ChainNode>> open_bitcoin_node(const ChainPlan& plan, Duration limit) {
  auto node = std::make_unique<BitcoinNode>(plan);
  if (const Status opened = node->open(limit); !opened) return opened.error();
  return std::unique_ptr<ChainNode>(std::move(node));
}

}  // namespace roulette::chaos::workload::payments
