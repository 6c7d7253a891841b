// Mining, keeping and giving back a chain: see mined_chain.h.
#include "chaos/workload/payments/mined_chain.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "chaos/base/regtest/block_pace.h"
#include "chaos/workload/payments/answer_samples.h"
#include "chaos/workload/payments/node_fault.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {
namespace {

using FaultStage = NodeFault::Stage;

constexpr Duration kLook = milliseconds(100);
constexpr std::int64_t kLooksInWait = 8;  // so a payment is seen at most an eighth later
constexpr std::int64_t kMostBlocksBetweenRuns = 10'000;

}  // namespace

struct MinedChain::State {
  State(std::unique_ptr<ChainNode> opened, Duration between_blocks)
      : node(std::move(opened)), pace(between_blocks) {}

  const std::unique_ptr<ChainNode> node;
  runtime::EventLoop& loop = node->loop();  // run by the caller, then the thread, then the caller
  const Duration pace;
  Instant mine_at{};
  OrphanedPayments orphans{*node};

  mutable std::mutex shared;
  std::string trouble;
  std::shared_ptr<NodeFault> fault;  // the newest one
  bool held = false, deferred = false, mining = false, mine_at_once = false;
  record::OwnDelayLog holds;
  AnswerSamples answers;
  std::optional<Instant> holding_since;
  Instant expected_from{};               // of the newest payment that may come
  std::map<std::string, Bytes> scripts;  // by address
  std::uint64_t seen = 0;                // the newest wish that a whole look came behind
  std::condition_variable looked_again;
  std::atomic<std::uint64_t> wishes = 0;
  std::atomic<bool> ending = false;
  std::atomic<bool> before_kill = false;  // set before its wish is counted
  std::thread steady;

  // The node may outlive the run, however that ends. Nothing can report an error any more.
  ~State() {
    end_steady();
    static_cast<void>(end_fault());
    static_cast<void>(node->clear_marks(INT64_MAX));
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
    const Status followed = node->follow(false);
    {
      const std::lock_guard lock(shared);
      answers.note_question({asked.us, loop.now().us}, followed.ok());
    }
    return followed ? node->clear_marks(node->height()) : followed;
  }

  // Every payment that was ever seen is in a block or waits for one. `all`: also when a block is
  // due, which brings them at once; one by one, a busy node takes new ones faster than it tells.
  Result<Txids> waiting(bool all) {
    Result<Txids> mempool = node->read_mempool([&] { return !all && block_is_due(); });
    if (mempool) orphans.give_back(*mempool);
    return mempool;
  }

  Status look(bool wished) {
    const std::shared_ptr<NodeFault> open = current_fault();
    if (open && open->stage() != FaultStage::Searching) {
      const Status stepped = open->step();
      return stepped && wished ? node->flush() : stepped;
    }
    if (const Status followed = follow(); !followed) return followed;
    const Result<Txids> pool = waiting(wished || open);
    if (!pool) return pool.error();
    if (wished) return node->flush();
    if (open && open->aim(*pool)) return {};
    if (open && open->wants_block(*pool)) mine_at = loop.now();
    if (before_kill || !take_turn_to_mine()) return {};
    mine_at = loop.now() + block_interval(pace, node->lead());
    const Status made = node->mine(1);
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

  bool look_is_due(Instant last_look, Duration longest) const {
    if (current_fault() || block_is_due()) return true;
    const std::lock_guard lock(shared);
    const Duration wait = microseconds((loop.now() - expected_from).us / kLooksInWait);
    return wishes > seen || (mine_at_once && !held) ||
           loop.now() - last_look >= std::min(wait, longest);
  }

  void go_on(Duration shortest, Duration longest) {
    for (Instant last_look{}; !ending; pause(shortest)) {
      follow_holds();
      if (!look_is_due(last_look, longest)) continue;
      last_look = loop.now();
      const std::uint64_t wished = wishes;
      const Status looked = look(wished > seen && before_kill);
      {
        const std::lock_guard lock(shared);
        trouble = looked ? "" : looked.error().message;
        if (looked) seen = wished;
        mining = false;
      }
      looked_again.notify_all();
    }
  }

  Result<RecordedChain> finish(std::uint32_t depth, Duration limit) {
    end_steady();
    ending = false;
    const Instant deadline = loop.now() + limit;
    Status last;
    Txids pool;
    bool has_retried = false;
    for (std::uint32_t quiet = 0; quiet <= depth && loop.now() < deadline;) {
      if (const std::string failure = node->failure(); !failure.empty())
        return Error{ErrorKind::Corrupt, failure};
      last = end_fault();
      if (last) last = follow();
      Result<Txids> now = last ? waiting(true) : last.error();
      // No conflict or chain limit remains in an empty mempool.
      if (now && now->empty() && !std::exchange(has_retried, true)) {
        node->retry_refused();
        node->give_back(*now);
      }
      if (now) {
        quiet = now->empty() && !node->has_marks() ? quiet + 1 : 0;
        pool = std::move(now).value();
        last = quiet <= depth ? node->mine(1) : Status{};
      }
      if (!last) pause(kLook);
    }
    if (last) last = follow();
    if (!last) return last.error().with_context("exporting the chain");
    Result<RecordedChain> out = node->recorded(pool);
    return out ? std::move(out) : out.error().with_context("exporting the chain");
  }
};

MinedChain::MinedChain(std::unique_ptr<ChainNode> node, Duration pace)
    : state_(std::make_unique<State>(std::move(node), pace)) {}
MinedChain::~MinedChain() = default;

const ChainPoint& MinedChain::start() const {
  return state_->node->start();
}

Status MinedChain::start_at(const ChainPoint& earlier) {
  const std::int64_t between = start().height - earlier.height;
  if (between <= 0) return {};
  const Result<bool> same = state_->node->has_block(earlier);
  if (!same || !*same) return same ? Status{} : same.error();
  if (between <= kMostBlocksBetweenRuns) return state_->node->start_at(earlier);
  return Error{ErrorKind::Refused, "there are more than " + std::to_string(kMostBlocksBetweenRuns) +
                                       ": pause less between runs, or stop the other miner"};
}

void MinedChain::mine_steadily(Duration shortest, Duration longest) {
  state_->steady = std::thread(&State::go_on, state_.get(), shortest, longest);
}

void MinedChain::expect_payment(Instant now) {
  const std::lock_guard lock(state_->shared);
  state_->expected_from = now;
}

// A sequence asks about each open order many times a second.
Bytes MinedChain::script_of(const std::string& address) const {
  const std::lock_guard lock(state_->shared);
  const auto [known, is_new] = state_->scripts.try_emplace(address);
  if (is_new) known->second = state_->node->script_of(address);
  return known->second;
}

Amount MinedChain::arrived(const std::string& address) const {
  return state_->node->arrived(script_of(address));
}

Amount MinedChain::offered(const std::string& address) const {
  return state_->node->offered(script_of(address));
}

std::int64_t MinedChain::height() const {
  return state_->node->height();
}

bool MinedChain::in_block(const std::string& txid) const {
  return state_->node->in_block(txid);
}

std::vector<Bytes> MinedChain::scripts_paid_by(const std::string& txid) const {
  return state_->node->scripts_of(txid);
}

bool MinedChain::await_transaction(const std::string& txid, Duration limit) {
  const std::uint64_t wish = ++state_->wishes;
  return state_->wait([&] { return state_->seen >= wish || !scripts_paid_by(txid).empty(); }, limit,
                      [] {});
}

std::shared_ptr<NodeFault> MinedChain::begin_fault(const ChainFault& fault) {
  auto out = std::make_shared<NodeFault>(fault, *state_->node, state_->orphans);
  const std::lock_guard lock(state_->shared);
  state_->fault = out;
  return out;
}

OrphanedPayments& MinedChain::orphans() {
  return state_->orphans;
}

void MinedChain::hold() {
  const std::lock_guard lock(state_->shared);
  state_->held = true;
}

void MinedChain::await_miner(Duration limit, const std::function<void()>& meanwhile) {
  // A block that comes later than this shows in the hold's record.
  state_->wait([&] { return !state_->mining; }, limit, meanwhile);
}

void MinedChain::resume() {
  const std::lock_guard lock(state_->shared);
  state_->held = false;
  state_->mine_at_once = true;
}

void MinedChain::defer_blocks(bool on) {
  const std::lock_guard lock(state_->shared);
  state_->deferred = on;
}

bool MinedChain::see_all(Duration limit, const std::function<void()>& meanwhile) {
  state_->before_kill = true;
  const std::uint64_t wish = ++state_->wishes;
  return state_->wait([&] { return state_->seen >= wish; }, limit, meanwhile);
}

void MinedChain::mine_on() {
  state_->before_kill = false;
}

std::vector<record::OwnDelay> MinedChain::take_holds() {
  const std::lock_guard lock(state_->shared);
  const Instant now = state_->loop.now();
  if (std::optional<Instant>& since = state_->holding_since)
    state_->holds.add(record::OwnDelay::kBlocks, std::exchange(*since, now), now);
  return state_->holds.take();
}

void MinedChain::note_fault(Instant now) {
  const std::lock_guard lock(state_->shared);
  state_->answers.note_fault(now.us);
  state_->expected_from = now;
}

judge::WitnessReplies MinedChain::replies() const {
  const std::lock_guard lock(state_->shared);
  return state_->answers.samples();
}

bool MinedChain::lost_blocks() const {
  return state_->node->lost_blocks();
}

std::string MinedChain::trouble() const {
  const std::lock_guard lock(state_->shared);
  return state_->trouble;
}

std::string MinedChain::failure() const {
  return state_->node->failure();
}

Result<RecordedChain> MinedChain::finish(std::uint32_t depth, Duration limit) {
  return state_->finish(depth, limit);
}

const Sightings& MinedChain::sightings() const {
  return state_->node->sightings();
}

}  // namespace roulette::chaos::workload::payments
