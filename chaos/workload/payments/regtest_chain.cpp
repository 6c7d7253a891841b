// Mining, keeping and giving back a regtest chain: see regtest_chain.h.
#include "chaos/workload/payments/regtest_chain.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/text/secret_text.h"
#include "chaos/workload/payments/node_rpc.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/chain_facts.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {
namespace {

using nlohmann::json;

constexpr Duration kLook = milliseconds(100);
constexpr std::size_t kMaxBlocks = 100'000;
constexpr int kMaxGiven = 20;  // times that one payment is given back: then another took its coins

struct Kept {
  std::string hash;
  Bytes raw;
  bitcoin::Block block;
};

// Nobody has its key: mined coins are nobody's business here.
std::string miner_address() {
  return bitcoin::address_from_script(bitcoin::p2wpkh_script({})).value();
}

}  // namespace

struct RegtestChain::State {
  runtime::EventLoop loop;  // run by whoever asks: first the caller, then the thread, then again
  std::optional<NodeRpc> node;
  chaos::ChainPlan plan;
  ChainPoint start;
  std::vector<Kept> blocks;
  struct Payment {
    std::string txid, hex;
    int given = 0;
  };
  std::vector<Payment> payments;       // in the order they were seen: parents first
  std::set<std::string> known, mined;  // `mined` changes under `shared`
  Instant mine_at{};

  mutable std::mutex shared;
  std::map<Bytes, std::int64_t> arrived, in_mempool;
  std::map<std::string, std::vector<bitcoin::TxOut>> outputs;  // of each of `payments`
  std::string trouble;
  std::int64_t kept_blocks = 0;
  std::map<std::string, std::vector<Bytes>> scripts;  // of each transaction that was seen
  bool held = false, mining = false, mine_at_once = false;
  std::uint64_t seen = 0;  // the newest wish that a whole look came behind
  std::condition_variable looked_again;
  std::atomic<std::uint64_t> wishes = 0;
  std::atomic<bool> ending = false, lost_blocks = false;
  std::atomic<bool> before_kill = false;  // set before its wish is counted
  std::thread steady;

  ~State() { end_steady(); }

  void end_steady() {
    ending = true;
    if (steady.joinable()) steady.join();
  }

  Result<json> ask(const char* method, const json& params = json::array()) {
    return node->ask(method, params);
  }

  void pause(Duration time) {
    [[maybe_unused]] const bool early = loop.run_until([this] { return ending.load(); }, time);
  }

  // For the steady thread. `done` is called with `shared` locked.
  bool wait(const std::function<bool()>& done, Duration limit,
            const std::function<void()>& meanwhile) {
    for (Duration waited{}; waited < limit; waited = waited + kLook) {
      meanwhile();
      std::unique_lock lock(shared);
      if (looked_again.wait_for(lock, std::chrono::microseconds(kLook.us), done)) return true;
    }
    return false;
  }

  std::string tip() const {
    return blocks.empty() ? bitcoin::txid_to_hex(start.hash) : blocks.back().hash;
  }

  // How many kept blocks stand up to this one; nothing for one that is not kept.
  std::optional<std::size_t> place_of(const std::string& hash) const {
    for (std::size_t i = blocks.size(); i > 0; --i) {
      if (blocks[i - 1].hash == hash) return i;
    }
    return hash == bitcoin::txid_to_hex(start.hash) ? std::optional<std::size_t>(0) : std::nullopt;
  }

  // With `shared` locked.
  void keep_scripts(const std::string& txid, const bitcoin::Transaction& transaction) {
    const auto [kept, is_new] = scripts.try_emplace(txid);
    if (!is_new) return;
    for (const bitcoin::TxOut& output : transaction.outputs) kept->second.push_back(output.script);
  }

  void count(const Kept& kept, bool there) {
    const std::lock_guard lock(shared);
    kept_blocks += there ? 1 : -1;
    in_mempool.clear();
    for (std::size_t i = 0; i < kept.block.transactions.size(); ++i) {
      const std::string txid = bitcoin::txid_to_hex(kept.block.txids[i]);
      there ? static_cast<void>(mined.insert(txid)) : static_cast<void>(mined.erase(txid));
      for (const bitcoin::TxOut& output : kept.block.transactions[i].outputs)
        arrived[output.script] += there ? output.amount_sat : -output.amount_sat;
      keep_scripts(txid, kept.block.transactions[i]);
    }
  }

  void keep_payment(const std::string& txid, const std::string& hex) {
    if (!known.insert(txid).second) return;
    payments.push_back({txid, hex});
    const auto transaction = bitcoin::parse_transaction(from_hex(hex).value_or(Bytes{}));
    const std::lock_guard lock(shared);
    if (!transaction) return;
    keep_scripts(txid, *transaction);
    outputs[txid] = transaction->outputs;
  }

  void count_mempool(const std::set<std::string>& txids) {
    const std::lock_guard lock(shared);
    in_mempool.clear();
    for (const std::string& txid : txids) {
      if (mined.contains(txid)) continue;
      for (const bitcoin::TxOut& out : outputs[txid]) in_mempool[out.script] += out.amount_sat;
    }
  }

  Status take_branch(std::size_t fork, std::vector<Kept> branch) {
    for (std::size_t i = fork; i < blocks.size(); ++i) {
      count(blocks[i], false);
      // Its payments go on, as a network would see to; its coinbase does not.
      for (std::size_t n = 1; n < blocks[i].block.transactions.size(); ++n) {
        keep_payment(bitcoin::txid_to_hex(blocks[i].block.txids[n]),
                     to_hex(bitcoin::serialize(blocks[i].block.transactions[n])));
      }
    }
    blocks.resize(fork);
    for (Kept& kept : branch) {
      count(kept, true);
      blocks.push_back(std::move(kept));
    }
    return {};
  }

  // Node and kept blocks are one chain again: the longer one, the node's where they are equal.
  Status follow() {
    const Result<json> info = ask("getblockchaininfo");
    if (!info) return info.error();
    const auto height = info->value("blocks", std::int64_t{0});
    std::string at = info->value("bestblockhash", "");
    std::vector<Kept> branch;
    while (!place_of(at)) {
      if (height - static_cast<std::int64_t>(branch.size()) <= start.height ||
          blocks.size() + branch.size() >= kMaxBlocks) {
        return Error{ErrorKind::Corrupt, "the node does not have block " +
                                             std::to_string(start.height) +
                                             " any more, on which this run began"};
      }
      const Result<json> hex = ask("getblock", {at, 0});
      if (!hex) return hex.error();
      const auto raw = from_hex(hex->is_string() ? hex->get<std::string>() : "?");
      Result<bitcoin::Block> block = bitcoin::parse_block(raw.value_or(Bytes{}));
      if (!block) return block.error().with_context("getblock " + at);
      const std::string before = bitcoin::txid_to_hex(block->prev);
      branch.push_back({at, *raw, std::move(block).value()});
      at = before;
    }
    std::reverse(branch.begin(), branch.end());
    const std::size_t fork = *place_of(at);
    if (fork < blocks.size()) lost_blocks = true;
    if (!branch.empty() && fork + branch.size() >= blocks.size())
      return take_branch(fork, std::move(branch));
    for (std::size_t i = fork; i < blocks.size(); ++i) {
      const Result<json> taken = ask("submitblock", json::array({to_hex(blocks[i].raw)}));
      if (!taken) return taken.error();
    }
    return {};
  }

  // Every payment that was ever seen is in a block or waits for one. `all`: also when a block is
  // due, which brings them at once; one by one, a busy node takes new ones faster than it tells.
  Result<std::vector<std::string>> waiting(bool all) {
    const Result<json> pool = ask("getrawmempool");
    if (!pool) return pool.error();
    std::set<std::string> now;
    for (const json& txid : *pool) now.insert(txid.get<std::string>());
    for (const std::string& txid : now) {
      if (!all && block_is_due()) break;
      if (known.contains(txid)) continue;
      const Result<json> hex = ask("getrawtransaction", json::array({txid}));
      if (hex && hex->is_string()) keep_payment(txid, hex->get<std::string>());
    }
    count_mempool(now);
    for (Payment& payment : payments) {
      if (now.contains(payment.txid) || mined.contains(payment.txid) || payment.given >= kMaxGiven)
        continue;
      ++payment.given;
      if (ask("sendrawtransaction", {payment.hex, 0})) now.insert(payment.txid);
    }
    return std::vector<std::string>(now.begin(), now.end());
  }

  Status mine(std::uint32_t count) {
    const Result<json> made = ask("generatetoaddress", {count, miner_address()});
    return made ? Status{} : made.error();
  }

  // bitcoind has no call for it; this one begins by writing blocks and coins to the disk.
  Status flush() {
    const Result<json> counted = ask("gettxoutsetinfo", json::array({"none"}));
    return counted ? Status{} : counted.error();
  }

  Status look(bool wished) {
    if (const Status followed = follow(); !followed) return followed;
    if (const auto pool = waiting(wished); !pool) return pool.error();
    if (wished) return flush();
    if (before_kill || !take_turn_to_mine()) return {};
    mine_at = loop.now() + milliseconds(plan.mine_every_ms);
    const Status made = mine(1);
    return made ? follow() : made;  // hold() returns with the new block known
  }

  // `mining` stays set until this look is over.
  bool take_turn_to_mine() {
    const std::lock_guard lock(shared);
    mining = !held && (std::exchange(mine_at_once, false) || loop.now() >= mine_at);
    return mining;
  }

  bool block_is_due() const {
    const std::lock_guard lock(shared);
    return !held && loop.now() >= mine_at;
  }

  void go_on(Duration between_looks) {
    while (!ending) {
      const std::uint64_t wished = wishes;
      const Status looked = look(wished > seen && before_kill);
      {
        const std::lock_guard lock(shared);
        trouble = looked ? "" : looked.error().message;
        if (looked) seen = wished;
        mining = false;
      }
      looked_again.notify_all();
      pause(between_looks);
    }
  }

  Result<Chain> finish(std::uint32_t depth, Duration limit) {
    end_steady();
    ending = false;
    const Instant deadline = loop.now() + limit;
    Status last;
    std::optional<std::vector<std::string>> pool;
    for (std::uint32_t quiet = 0; quiet <= depth && loop.now() < deadline;) {
      last = follow();
      Result<std::vector<std::string>> now = last ? waiting(true) : last.error();
      if (now) {
        quiet = now->empty() ? quiet + 1 : 0;
        pool = std::move(now).value();
        last = quiet <= depth ? mine(1) : Status{};
      }
      if (!last) pause(kLook);
    }
    if (last) last = follow();
    if (!last) return last.error().with_context("exporting the chain");
    Chain out;
    out.start = out.tip = start;
    for (const Kept& kept : blocks) {
      out.blocks.push_back(kept.raw);
      out.tip = {out.tip.height + 1, kept.block.hash};
    }
    out.unmined = pool.value_or(std::vector<std::string>{});
    return out;
  }
};

RegtestChain::RegtestChain(std::unique_ptr<State> state) : state_(std::move(state)) {}
RegtestChain::~RegtestChain() = default;

Result<std::unique_ptr<RegtestChain>> RegtestChain::open(const chaos::ChainPlan& plan,
                                                         Duration limit) {
  auto state = std::make_unique<State>();
  state->plan = plan;
  state->node.emplace(state->loop, plan);
  const Instant deadline = state->loop.now() + limit;
  Result<json> info = state->ask("getblockchaininfo");
  while (!info && state->loop.now() < deadline) {
    state->pause(kLook);
    info = state->ask("getblockchaininfo");
  }
  const std::string node = "the node at " + chaos::without_secrets(plan.rpc);
  if (!info) return Error{ErrorKind::Preflight, node + " does not answer: " + info.error().message};
  const std::string network = info->value("chain", "none");
  if (network != "regtest") {
    return Error{ErrorKind::Refused,
                 node + " is on the network '" + network + "': only a regtest node is ever used"};
  }
  const auto hash = bitcoin::txid_from_hex(info->value("bestblockhash", ""));
  if (!hash) return Error{ErrorKind::Network, "getblockchaininfo names no bestblockhash"};
  state->start = {info->value("blocks", std::int64_t{0}), *hash};
  return std::unique_ptr<RegtestChain>(new RegtestChain(std::move(state)));
}

const ChainPoint& RegtestChain::start() const {
  return state_->start;
}

void RegtestChain::mine_steadily(Duration look) {
  state_->steady = std::thread([state = state_.get(), look] { state->go_on(look); });
}

std::int64_t RegtestChain::arrived(const std::string& address) const {
  const Result<Bytes> script = bitcoin::script_from_address(address);
  const std::lock_guard lock(state_->shared);
  const auto found = script ? state_->arrived.find(*script) : state_->arrived.end();
  return found == state_->arrived.end() ? 0 : found->second;
}

std::int64_t RegtestChain::offered(const std::string& address) const {
  const Result<Bytes> script = bitcoin::script_from_address(address);
  const std::lock_guard lock(state_->shared);
  std::int64_t sum = 0;
  for (const auto* amounts : {&state_->arrived, &state_->in_mempool}) {
    const auto found = script ? amounts->find(*script) : amounts->end();
    if (found != amounts->end()) sum += found->second;
  }
  return sum;
}

std::int64_t RegtestChain::height() const {
  const std::lock_guard lock(state_->shared);
  return state_->start.height + state_->kept_blocks;
}

bool RegtestChain::in_block(const std::string& txid) const {
  const std::lock_guard lock(state_->shared);
  return state_->mined.contains(txid);
}

std::vector<Bytes> RegtestChain::scripts_paid_by(const std::string& txid, Duration limit,
                                                 const std::function<void()>& meanwhile) {
  if (!state_->wait([&] { return state_->scripts.contains(txid); }, limit, meanwhile)) return {};
  const std::lock_guard lock(state_->shared);
  return state_->scripts.at(txid);
}

void RegtestChain::hold(Duration limit, const std::function<void()>& meanwhile) {
  {
    const std::lock_guard lock(state_->shared);
    state_->held = true;
  }
  // A block that comes later than this shows in the hold's record.
  state_->wait([&] { return !state_->mining; }, limit, meanwhile);
}

void RegtestChain::resume() {
  const std::lock_guard lock(state_->shared);
  state_->held = false;
  state_->mine_at_once = true;
}

bool RegtestChain::see_all(Duration limit, const std::function<void()>& meanwhile) {
  state_->before_kill = true;
  const std::uint64_t wish = ++state_->wishes;
  return state_->wait([&] { return state_->seen >= wish; }, limit, meanwhile);
}

void RegtestChain::mine_on() {
  state_->before_kill = false;
}

bool RegtestChain::lost_blocks() const {
  return state_->lost_blocks;
}

std::string RegtestChain::trouble() const {
  const std::lock_guard lock(state_->shared);
  return state_->trouble;
}

Result<Chain> RegtestChain::finish(std::uint32_t depth, Duration limit) {
  return state_->finish(depth, limit);
}

}  // namespace roulette::system
