// Mining, keeping and giving back a regtest chain: see regtest_chain.h.
#include "chaos/workload/payments/regtest_chain.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "chaos/base/regtest/block_pace.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/workload/payments/answer_samples.h"
#include "chaos/workload/payments/kept_chain.h"
#include "chaos/workload/payments/node_controls.h"
#include "chaos/workload/payments/node_fault.h"
#include "chaos/workload/payments/node_rpc.h"
#include "common/bitcoin/order_address.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {
namespace {

using FaultStage = NodeFault::Stage;

constexpr Duration kLook = milliseconds(100);

}  // namespace

struct RegtestChain::State {
  explicit State(ChainPlan chain_plan) : plan(std::move(chain_plan)) {}

  runtime::EventLoop loop;  // run by whoever asks: first the caller, then the thread, then again
  ChainPlan plan;
  NodeRpc node{loop, plan};
  NodeControls controls{node};
  std::unique_ptr<KeptChain> kept;  // once the node has answered
  Instant mine_at{};

  mutable std::mutex shared;
  std::string trouble;
  std::shared_ptr<NodeFault> fault;  // the newest one
  bool held = false, deferred = false, mining = false, mine_at_once = false;
  record::OwnDelayLog holds;
  AnswerSamples answers;
  std::optional<Instant> holding_since;
  std::uint64_t seen = 0;  // the newest wish that a whole look came behind
  std::condition_variable looked_again;
  std::atomic<std::uint64_t> wishes = 0;
  std::atomic<bool> ending = false;
  std::atomic<bool> before_kill = false;  // set before its wish is counted
  std::thread steady;

  // The node may outlive the run, however that ends. Nothing can report an error any more.
  ~State() {
    end_steady();
    static_cast<void>(end_fault());
    static_cast<void>(controls.clear_marks(INT64_MAX));
  }

  std::shared_ptr<NodeFault> current_fault() const {
    const std::lock_guard lock(shared);
    return fault && fault->stage() != FaultStage::Over ? fault : nullptr;
  }

  // After the steady thread: restores the node from a fault that was interrupted.
  Status end_fault() {
    const std::shared_ptr<NodeFault> open = current_fault();
    if (!open) return {};
    open->advance(FaultStage::InEffect, FaultStage::Ending);
    return open->stage() == FaultStage::Ending ? open->step() : Status{};
  }

  void end_steady() {
    ending = true;
    if (steady.joinable()) steady.join();
  }

  Result<json> ask(const char* method, const json& params = json::array()) {
    return node.ask(method, params);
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

  Status follow() {
    const Instant asked = loop.now();
    const Status followed = kept->follow();
    {
      const std::lock_guard lock(shared);
      answers.note_question({asked.us, loop.now().us}, followed.ok());
    }
    return followed ? controls.clear_marks(kept->height()) : followed;
  }

  // Every payment that was ever seen is in a block or waits for one. `all`: also when a block is
  // due, which brings them at once; one by one, a busy node takes new ones faster than it tells.
  Result<Txids> waiting(bool all) {
    Result<Txids> mempool = kept->read_mempool([&] { return !all && block_is_due(); });
    if (mempool) kept->give_back(*mempool);
    return mempool;
  }

  // bitcoind has no call for it; this one begins by writing blocks and coins to the disk.
  Status flush() {
    const Result<json> counted = ask("gettxoutsetinfo", json::array({"none"}));
    return counted ? Status{} : counted.error();
  }

  Status look(bool wished) {
    const std::shared_ptr<NodeFault> open = current_fault();
    if (open && open->stage() != FaultStage::Searching) {
      const Status stepped = open->step();
      return stepped && wished ? flush() : stepped;
    }
    if (const Status followed = follow(); !followed) return followed;
    const Result<Txids> pool = waiting(wished || open);
    if (!pool) return pool.error();
    if (wished) return flush();
    if (open && open->aim(*pool)) return {};
    if (open && open->wants_block(*pool)) mine_at = loop.now();
    if (before_kill || !take_turn_to_mine()) return {};
    mine_at = loop.now() + block_interval(milliseconds(plan.mine_every_ms), kept->lead());
    const Status made = controls.mine(1);
    return made ? follow() : made;  // await_miner() returns with the new block known
  }

  // `mining` stays set until this look is over.
  bool take_turn_to_mine() {
    const std::lock_guard lock(shared);
    mining = !held && !deferred && (std::exchange(mine_at_once, false) || loop.now() >= mine_at);
    return mining;
  }

  bool block_is_due() const {
    const std::lock_guard lock(shared);
    return !held && !deferred && loop.now() >= mine_at;
  }

  void follow_holds() {
    const std::lock_guard lock(shared);
    const FaultStage stage = fault ? fault->stage() : FaultStage::Over;
    const bool holding = held || deferred || before_kill ||
                         (stage != FaultStage::Searching && stage != FaultStage::Over);
    if (holding == holding_since.has_value()) return;
    if (holding_since) holds.add(record::OwnDelay::kBlocks, *holding_since, loop.now());
    holding_since = holding ? std::optional(loop.now()) : std::nullopt;
  }

  void go_on(Duration between_looks) {
    while (!ending) {
      follow_holds();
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

  Result<RecordedChain> finish(std::uint32_t depth, Duration limit) {
    end_steady();
    ending = false;
    const Instant deadline = loop.now() + limit;
    Status last;
    Txids pool;
    for (std::uint32_t quiet = 0; quiet <= depth && loop.now() < deadline;) {
      last = end_fault();
      if (last) last = follow();
      Result<Txids> now = last ? waiting(true) : last.error();
      if (now) {
        quiet = now->empty() && !controls.has_marks() ? quiet + 1 : 0;
        pool = std::move(now).value();
        last = quiet <= depth ? controls.mine(1) : Status{};
      }
      if (!last) pause(kLook);
    }
    if (last) last = follow();
    if (!last) return last.error().with_context("exporting the chain");
    RecordedChain out;
    out.start = out.tip = kept->start();
    for (const KeptBlock& one : kept->blocks()) {
      out.blocks.push_back(one.raw);
      out.tip = {out.tip.height + 1, one.block.hash};
    }
    out.unmined.assign(pool.begin(), pool.end());
    return out;
  }
};

RegtestChain::RegtestChain(std::unique_ptr<State> state) : state_(std::move(state)) {}
RegtestChain::~RegtestChain() = default;

Result<std::unique_ptr<RegtestChain>> RegtestChain::open(const ChainPlan& plan, Duration limit) {
  auto state = std::make_unique<State>(plan);
  const Instant deadline = state->loop.now() + limit;
  Result<json> info = state->ask("getblockchaininfo");
  while (!info && state->loop.now() < deadline) {
    state->pause(kLook);
    info = state->ask("getblockchaininfo");
  }
  const std::string node = "the node at " + without_secrets(plan.rpc);
  if (!info) return Error{ErrorKind::Preflight, node + " does not answer: " + info.error().message};
  const std::string network = info->value("chain", "none");
  if (network != "regtest") {
    return Error{ErrorKind::Refused,
                 node + " is on the network '" + network + "': only a regtest node is ever used"};
  }
  const auto hash = bitcoin::txid_from_hex(info->value("bestblockhash", ""));
  if (!hash) return Error{ErrorKind::Network, "getblockchaininfo names no bestblockhash"};
  state->kept = std::make_unique<KeptChain>(
      state->node, ChainPoint{info->value("blocks", std::int64_t{0}), *hash});
  return std::unique_ptr<RegtestChain>(new RegtestChain(std::move(state)));
}

const ChainPoint& RegtestChain::start() const {
  return state_->kept->start();
}

Status RegtestChain::start_at(const ChainPoint& earlier) {
  const std::int64_t between = start().height - earlier.height;
  if (between <= 0) return {};
  const Result<json> hash = state_->ask("getblockhash", json::array({earlier.height}));
  if (!hash) return hash.error();
  if (*hash != json(bitcoin::txid_to_hex(earlier.hash))) return {};
  if (between > kMostBlocksBetweenRuns) {
    return Error{ErrorKind::Refused, "there are more than " +
                                         std::to_string(kMostBlocksBetweenRuns) +
                                         ": pause less between runs, or stop the other miner"};
  }
  auto kept = std::make_unique<KeptChain>(state_->node, earlier);
  if (Status followed = kept->follow(); !followed) return followed;
  state_->kept = std::move(kept);
  return {};
}

void RegtestChain::mine_steadily(Duration look) {
  state_->steady = std::thread([state = state_.get(), look] { state->go_on(look); });
}

std::int64_t RegtestChain::arrived(const std::string& address) const {
  const Result<Bytes> script = bitcoin::order_script(address);
  return script ? state_->kept->arrived(*script) : 0;
}

std::int64_t RegtestChain::offered(const std::string& address) const {
  const Result<Bytes> script = bitcoin::order_script(address);
  return script ? state_->kept->offered(*script) : 0;
}

std::int64_t RegtestChain::height() const {
  return state_->kept->height();
}

bool RegtestChain::in_block(const std::string& txid) const {
  return state_->kept->in_block(txid);
}

std::vector<Bytes> RegtestChain::scripts_paid_by(const std::string& txid) const {
  return state_->kept->scripts_of(txid);
}

bool RegtestChain::await_transaction(const std::string& txid, Duration limit) {
  const std::uint64_t wish = ++state_->wishes;
  return state_->wait([&] { return state_->seen >= wish || !scripts_paid_by(txid).empty(); }, limit,
                      [] {});
}

std::shared_ptr<NodeFault> RegtestChain::begin_fault(const ChainFault& fault) {
  auto out = std::make_shared<NodeFault>(fault, state_->node, *state_->kept, state_->controls);
  const std::lock_guard lock(state_->shared);
  state_->fault = out;
  return out;
}

void RegtestChain::hold() {
  const std::lock_guard lock(state_->shared);
  state_->held = true;
}

void RegtestChain::await_miner(Duration limit, const std::function<void()>& meanwhile) {
  // A block that comes later than this shows in the hold's record.
  state_->wait([&] { return !state_->mining; }, limit, meanwhile);
}

void RegtestChain::resume() {
  const std::lock_guard lock(state_->shared);
  state_->held = false;
  state_->mine_at_once = true;
}

void RegtestChain::defer_blocks(bool on) {
  const std::lock_guard lock(state_->shared);
  state_->deferred = on;
}

bool RegtestChain::see_all(Duration limit, const std::function<void()>& meanwhile) {
  state_->before_kill = true;
  const std::uint64_t wish = ++state_->wishes;
  return state_->wait([&] { return state_->seen >= wish; }, limit, meanwhile);
}

void RegtestChain::mine_on() {
  state_->before_kill = false;
}

std::vector<record::OwnDelay> RegtestChain::take_holds() {
  const std::lock_guard lock(state_->shared);
  const Instant now = state_->loop.now();
  if (std::optional<Instant>& since = state_->holding_since)
    state_->holds.add(record::OwnDelay::kBlocks, std::exchange(*since, now), now);
  return state_->holds.take();
}

void RegtestChain::note_fault(Instant now) {
  const std::lock_guard lock(state_->shared);
  state_->answers.note_fault(now.us);
}

judge::WitnessReplies RegtestChain::replies() const {
  const std::lock_guard lock(state_->shared);
  return state_->answers.samples();
}

bool RegtestChain::lost_blocks() const {
  return state_->kept->lost_blocks();
}

std::string RegtestChain::trouble() const {
  const std::lock_guard lock(state_->shared);
  return state_->trouble;
}

Result<RecordedChain> RegtestChain::finish(std::uint32_t depth, Duration limit) {
  return state_->finish(depth, limit);
}

const Sightings& RegtestChain::sightings() const {
  return state_->kept->sightings();
}

}  // namespace roulette::chaos::workload::payments
