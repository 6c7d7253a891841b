// See payment_follower.h.
#include "chaos/workload/payments/explore/payment_follower.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "chaos/workload/payments/node_rpc.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kQuietWithoutStatus = milliseconds(1500);  // longer than the usual poll
constexpr Duration kStatusPollInterval = milliseconds(500);
constexpr Duration kAskUnpaid = seconds(3);

class PaymentFollower final : public explore::Follower {
 public:
  PaymentFollower(explore::ObservingRun& run, runtime::EventLoop& loop,
                  const experiment::SystemPlan& plan, bool watches_mempool)
      : run_(run), loop_(loop), plan_(plan) {
    if (watches_mempool) node_.emplace(loop, payout_plan(plan).chain);
  }

  void before_request() override {
    mempool_before_.reset();
    absent_ = seen_ = {};
    look();
  }

  // Notes when a transaction that is new to the node's mempool was last absent, and first present.
  void look() override {
    if (!node_ || seen_ != Instant{}) return;
    const Instant asked = loop_.now();
    const Result<json> pool = node_->ask("getrawmempool", json::array());
    if (!pool || !pool->is_array()) return;  // the time of the broadcast is then known less well
    const std::set<std::string> txids = texts_in(*pool);
    if (!mempool_before_) mempool_before_ = txids;
    if (std::ranges::includes(*mempool_before_, txids))
      absent_ = asked;
    else
      seen_ = loop_.now();
  }

  Status follow(const std::string& key) override {
    if (Status mined = await_block(key); !mined) return mined;
    if (payout_plan(plan_).payment.status) return await_final_state(key);
    const ChainPlan& chain = payout_plan(plan_).chain;
    const Duration depth = milliseconds(chain.mine_every_ms) * (chain.confirmations - 1LL);
    run_.pause(std::min(depth, explore::kLongestIdle) + kQuietWithoutStatus);
    run_.await_quiet(kQuietWithoutStatus);
    return {};
  }

  [[nodiscard]] std::optional<explore::EffectSeen> effect_seen() const override {
    if (seen_ == Instant{}) return std::nullopt;
    return explore::EffectSeen{absent_, seen_};
  }

 private:
  [[nodiscard]] Status await_block(const std::string& key) {
    Instant next_question = loop_.now() + kAskUnpaid;
    std::string state;
    const auto is_decided = [&] {
      if (run_.has_taken_effect(key)) return true;
      if (!payout_plan(plan_).payment.status || loop_.now() < next_question) return false;
      state = run_.ask_state(key);
      next_question = loop_.now() + kAskUnpaid;
      return state == "failed";
    };
    if (Status mined = run_.await(is_decided, "was not in a block"); !mined) return mined;
    if (state == "failed") return run_.declined("was reported as failed");
    return {};
  }

  [[nodiscard]] Status await_final_state(const std::string& key) {
    Instant next_question = loop_.now();
    const auto is_final = [&] {
      if (loop_.now() < next_question) return false;
      const std::string state = run_.ask_state(key);
      next_question = loop_.now() + kStatusPollInterval;
      return state == "paid" || state == "failed";
    };
    run_.await_quiet(explore::kAfterAnswer * 3);
    return run_.await(is_final, "was not reported as paid");
  }

  explore::ObservingRun& run_;
  runtime::EventLoop& loop_;
  const experiment::SystemPlan& plan_;
  std::optional<NodeRpc> node_;
  std::optional<std::set<std::string>> mempool_before_;
  Instant absent_, seen_;
};

}  // namespace

std::unique_ptr<explore::Follower> payment_follower(explore::ObservingRun& run,
                                                    runtime::EventLoop& loop,
                                                    const experiment::SystemPlan& plan,
                                                    bool watches_mempool) {
  return std::make_unique<PaymentFollower>(run, loop, plan, watches_mempool);
}

}  // namespace roulette::chaos::workload::payments
