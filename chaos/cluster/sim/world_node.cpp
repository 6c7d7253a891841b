// The node's chains, answers and faults: see world_node.h.
#include "chaos/cluster/sim/world_node.h"

#include "common/bitcoin/transaction.h"

namespace roulette::chaos::cluster::sim {
namespace {

bitcoin::SendOutcome refusal(std::uint32_t amount) {
  using bitcoin::SendOutcome;
  switch (amount) {
    case 0: return SendOutcome::FeeTooLow;
    case 1: return SendOutcome::MissingInputs;
    case 2: return SendOutcome::MempoolConflict;
    default: return SendOutcome::Rejected;
  }
}

std::size_t payments(const ToyChain& chain) {
  std::size_t count = 0;
  for (const ToyBlock& block : chain.blocks()) count += block.txids.size();
  return count;
}

// So that an overloaded cluster waits for its signers, and not for blocks.
std::size_t coins_for_overload(const WorldOptions& options) {
  return options.signing_cost > Duration{} ? 24 : 0;
}

// Three coins; the third withdrawal of the story needs change of the first two.
std::vector<bitcoin::TxOut> deposits(const Bytes& wallet_script, std::size_t extra_coins) {
  std::vector<bitcoin::TxOut> coins(2 + extra_coins, {1'000'000, wallet_script});
  coins.push_back({60'000, wallet_script});
  return coins;
}

}  // namespace

SimNode::SimNode(Ground& ground, const Windows& windows)
    : WorldPart(ground),
      windows_(windows),
      chain_(deposits(genesis_.wallet_script, plants_.extra_coins + coins_for_overload(options_)),
             scheme_),
      splits_(options_.shape.coordinators) {
  for (int i = 0; i < 3; ++i) chain_.mine();
  chain_.flush();
}

coordinator::NodeAnswerBody unavailable(const coordinator::NodeCallBody& call, const char* why) {
  if (std::holds_alternative<coordinator::SendTransaction>(call)) {
    return coordinator::SendResult{bitcoin::SendOutcome::NodeUnavailable, why};
  }
  return coordinator::NodeUnavailable{why};
}

Duration SimNode::delay() {
  const Window* slow = windows_.find(FaultKind::SlowNode);
  const std::int64_t times = slow == nullptr ? 1 : slow->fault.amount;
  return draw(options_.node) * std::max<std::int64_t>(1, times);
}

coordinator::NodeAnswerBody SimNode::answer(std::uint16_t coordinator,
                                         const coordinator::NodeCallBody& body) {
  struct Visit {
    SimNode& node;
    ToyChain& chain;
    coordinator::NodeAnswerBody operator()(const coordinator::GetTip&) const {
      return chain.tip();
    }
    coordinator::NodeAnswerBody operator()(const coordinator::GetBlockHash& get) const {
      const auto& blocks = chain.blocks();
      if (get.height >= blocks.size()) return coordinator::BlockHashAt{};
      return coordinator::BlockHashAt{blocks[get.height].hash};
    }
    coordinator::NodeAnswerBody operator()(const coordinator::GetBlock& get) const {
      auto facts = chain.block(get.height, node.genesis_.wallet_script);
      if (!facts) return coordinator::NodeUnavailable{"no such height"};
      return std::move(*facts);
    }
    coordinator::NodeAnswerBody operator()(const coordinator::GetMempool&) const {
      return coordinator::MempoolTxids{chain.mempool()};
    }
    coordinator::NodeAnswerBody operator()(const coordinator::SendTransaction& send) const {
      if (const Window* refuses = node.windows_.find(FaultKind::RefuseSends)) {
        ++node.counts_.node_faults;
        return coordinator::SendResult{refusal(refuses->fault.amount), "refused"};
      }
      const auto tx = bitcoin::parse_transaction(send.bytes);
      if (!tx) return coordinator::SendResult{bitcoin::SendOutcome::Rejected, "does not parse"};
      const auto outcome = chain.send(*tx);
      if (outcome == bitcoin::SendOutcome::Rejected ||
          outcome == bitcoin::SendOutcome::MempoolConflict) {
        node.incidents_.push_back(std::string("the node refused a transaction: ") +
                                  bitcoin::send_outcome_name(outcome));
      }
      return coordinator::SendResult{outcome, ""};
    }
  };
  if (!up_) return unavailable(body, "connection refused");
  const auto& own = splits_[coordinator].chain;
  return std::visit(Visit{*this, own ? *own : chain_}, body);
}

void SimNode::mine() {
  if (mining_ && up_ && agenda_.now() >= resumes_) {
    chain_.mine();
    for (const Hash32& txid : chain_.blocks().back().txids) unmined_.erase(txid);
    if (chain_.unflushed() >= options_.flush_every) chain_.flush();
    trace_.note(agenda_.now(), kNode, "mined", "", chain_.blocks().size() - 1);
  }
  for (const Split& split : splits_) {
    if (split.chain && split.mines) split.chain->mine();
  }
}

bool SimNode::kill(Duration down) {
  if (!up_) return false;
  const std::size_t before = payments(chain_);
  const std::size_t height = chain_.blocks().size();
  up_ = false;
  for (std::size_t i = height - chain_.unflushed(); i < height; ++i) {
    const std::vector<Hash32>& txids = chain_.blocks()[i].txids;
    unmined_.insert(txids.begin(), txids.end());
  }
  chain_.kill();
  const std::size_t left = payments(chain_);
  counts_.unmined_payments += before - left;
  if (before > left && height - chain_.blocks().size() >= genesis_.settle_depth) {
    probes_.hit(Probe::SettledTakenBack);
  }
  ++counts_.node_kills;
  trace_.note(agenda_.now(), kNode, "killed", "", chain_.blocks().size() - 1);
  agenda_.after(down, [this] { up_ = true; });
  return true;
}

void SimNode::pause(Duration down) {
  trace_.note(agenda_.now(), kNode, "paused", "", 0);
  ++counts_.node_faults;
  resumes_ = std::max(resumes_, agenda_.now() + down);
}

void SimNode::lose_mempool() {
  chain_.lose_mempool();
  ++counts_.node_faults;
}

// It gets no blocks, and mines its own or none.
bool SimNode::split(const Fault& fault) {
  const std::uint16_t own = fault.a.index;
  if (fault.a.role != Role::Coordinator || own >= splits_.size()) return false;
  if (splits_[own].chain || !up_) return false;
  splits_[own] = {std::make_unique<ToyChain>(chain_), fault.amount != 0};
  splits_[own].chain->fork(own + 1U);
  ++counts_.node_faults;
  return true;
}

// It follows the network again, and hands on the transactions that the network does not know.
void SimNode::join(std::uint16_t coordinator) {
  const Split own = std::exchange(splits_[coordinator], {});
  if (!own.chain || !up_) return;
  if (own.chain->blocks().size() > 1 && own.chain->blocks().back().hash != tip() && own.mines) {
    probes_.hit(Probe::ForkLeft);
  }
  for (const bitcoin::Transaction& tx : own.chain->unknown_to(chain_)) (void)chain_.send(tx);
}

void SimNode::report(Records& records) const {
  records.chain = chain_.blocks();
  records.node_wallet_sat = chain_.unspent_sat(genesis_.wallet_script);
}

}  // namespace roulette::chaos::cluster::sim
