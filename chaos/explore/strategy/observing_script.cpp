// See observing_script.h.
#include "chaos/explore/strategy/observing_script.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/payments/node_rpc.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;

constexpr std::size_t kPayments = 4;
constexpr std::size_t kMostOperations = 8;  // signatures are quick, and their quorums vary
constexpr std::size_t kLeastOperations = 3;
constexpr Duration kEnoughTime =
    seconds(30);  // then kLeastOperations, or two for each URL, will do
constexpr Duration kOperationLimit = seconds(120);
constexpr Duration kShortestIdle = seconds(2);
constexpr Duration kLongestIdle = seconds(15);
constexpr Duration kQuiet = milliseconds(300);
constexpr Duration kQuietWithoutStatus = milliseconds(1500);  // longer than the usual poll
constexpr Duration kQuietLimit = seconds(3);                  // beyond the quiet time itself
constexpr Duration kLook = milliseconds(5);
constexpr Duration kAskAgain = milliseconds(500);
constexpr Duration kAskUnpaid = seconds(3);
constexpr Duration kAfterAnswer = milliseconds(30);  // a handler may clean up after its response
constexpr Duration kStagger = milliseconds(70);      // so that no timer keeps step with operations

// When a transaction that is new to the node's mempool was last absent, and first present.
class MempoolWatch {
 public:
  MempoolWatch(runtime::EventLoop& loop, const experiment::ChainPlan& chain)
      : loop_(loop), node_(loop, chain) {}

  void restart() {
    before_.reset();
    absent_ = seen_ = {};
    look();
  }
  void look() {
    if (seen_ != Instant{}) return;
    const Instant asked = loop_.now();
    const Result<json> pool = node_.ask("getrawmempool", json::array());
    if (!pool || !pool->is_array()) return;  // the time of the broadcast is then known less well
    const std::set<json> txids(pool->begin(), pool->end());
    if (!before_) before_ = txids;
    if (std::ranges::includes(*before_, txids))
      absent_ = asked;
    else
      seen_ = loop_.now();
  }
  [[nodiscard]] json fields() const {
    return seen_ == Instant{} ? json::object()
                              : json{{"absent_us", absent_.us}, {"seen_us", seen_.us}};
  }

 private:
  runtime::EventLoop& loop_;
  workload::payments::NodeRpc node_;
  std::optional<std::set<json>> before_;
  Instant absent_, seen_;
};

class Observer {
 public:
  Observer(const engine::StartedRun& run, const experiment::SystemPlan& plan,
           workload::Workload& workload, targets::PointRecorder& recorder)
      : run_(run), plan_(plan), workload_(workload), recorder_(recorder) {
    // Through a tap, these questions would be recorded as steps.
    const auto leads_to_node = [&](const experiment::TapPlan& tap) {
      return experiment::same_address(tap.listen, experiment::address_of_url(plan.chain.rpc));
    };
    if (!plan.signing && std::ranges::none_of(plan.taps, leads_to_node))
      mempool_.emplace(loop_, plan.chain);
  }

  [[nodiscard]] Status observe() {
    if (Status warm = follow_operation(0, "warm-up"); !warm) return warm;
    // A slow first response may have made the workload send a heartbeat, which takes as long.
    if (plan_.signing) pause(std::min(loop_.now() - from_, kLongestIdle));
    idle(kShortestIdle);
    const std::size_t wanted =
        plan_.signing ? kMostOperations : std::clamp(2 * endpoints_, kPayments, kMostOperations);
    const Instant began = loop_.now();
    Duration longest;
    for (std::size_t done = 0; done < wanted; ++done) {
      const Instant from = loop_.now();
      if (done >= std::max(kLeastOperations, 2 * endpoints_) && from - began > kEnoughTime) break;
      if (Status followed = follow_operation(done, "operation"); !followed) return followed;
      longest = std::max(longest, loop_.now() - from);
    }
    // A timer that made operations wait shows in a period that is longer than any of them.
    idle(std::clamp(longest + Duration{longest.us / 4}, kShortestIdle, kLongestIdle));
    return {};
  }

 private:
  void pause(Duration time) { static_cast<void>(loop_.run_until(run_.stopped, time)); }

  void idle(Duration length) {
    const Instant from = loop_.now();
    pause(length);
    recorder_.write("idle", {{"from_us", from.us}});
    for (const auto& [key, at] : recorder_.last_seen()) {
      if (at >= from) background_.insert(key);
    }
  }

  void await_quiet(Duration quiet) {
    const Instant from = loop_.now();
    const auto is_quiet = [&] {
      return std::ranges::all_of(recorder_.last_seen(), [&](const auto& seen) {
        return background_.contains(seen.first) || loop_.now() - seen.second >= quiet;
      });
    };
    // Before the first idle period, background traffic cannot be told from the operation's.
    const Duration limit = has_idled() ? quiet + kQuietLimit : quiet;
    while (!run_.stopped() && loop_.now() - from < limit && !is_quiet()) pause(kLook * 4);
  }
  [[nodiscard]] bool has_idled() const { return followed_ > 0; }

  [[nodiscard]] Status follow_operation(std::size_t index, const char* record) {
    if (mempool_) mempool_->restart();
    from_ = loop_.now();
    const std::uint64_t accepted = run_.load.counts().acknowledged;
    const std::size_t number = run_.load.request(index % endpoints_);
    if (Status answered = await([&] { return run_.load.counts().open == 0; }, "got no response");
        !answered)
      return answered;
    if (run_.load.counts().acknowledged == accepted) return failure("was refused");
    const Instant answered = loop_.now();
    if (!plan_.signing) {
      if (Status paid = follow_payment(run_.load.seen(number).key); !paid) return paid;
    }
    pause(kStagger * static_cast<std::int64_t>(1 + index % 3));
    await_quiet(kQuiet);
    json fields = mempool_ ? mempool_->fields() : json::object();
    fields.update({{"from_us", from_.us}, {"answered_us", answered.us}});
    if (!run_.stopped()) recorder_.write(record, std::move(fields));
    ++followed_;
    return {};
  }

  [[nodiscard]] Status follow_payment(const std::string& key) {
    Instant next_question = loop_.now() + kAskUnpaid;
    std::string state;
    const auto is_decided = [&] {
      if (workload_.has_taken_effect(key)) return true;
      if (!plan_.payment.status || loop_.now() < next_question) return false;
      state = ask_state(key);
      next_question = loop_.now() + kAskUnpaid;
      return state == "failed";
    };
    if (Status mined = await(is_decided, "was not in a block"); !mined) return mined;
    if (state == "failed") return failure("was reported as failed");
    if (!plan_.payment.status) {
      const experiment::ChainPlan& chain = plan_.chain;
      const Duration depth = milliseconds(chain.mine_every_ms) * (chain.confirmations - 1LL);
      pause(std::min(depth, kLongestIdle) + kQuietWithoutStatus);
      await_quiet(kQuietWithoutStatus);
      return {};
    }
    next_question = loop_.now();
    const auto is_final = [&] {
      if (loop_.now() < next_question) return false;
      state = ask_state(key);
      next_question = loop_.now() + kAskAgain;
      return state == "paid" || state == "failed";
    };
    await_quiet(kAfterAnswer * 3);
    return await(is_final, "was not reported as paid");
  }

  // What the service does meanwhile is not a step of the operation, so the period is recorded.
  std::string ask_state(const std::string& key) {
    const Instant from = loop_.now();
    const auto state = std::make_shared<std::optional<std::string>>();
    workload_.client().query(0, key, "", [state](const Result<workload::Answer>& answer) {
      *state = answer ? answer->state : "";
    });
    static_cast<void>(
        loop_.run_until([&] { return state->has_value() || run_.stopped(); }, kOperationLimit));
    pause(kAfterAnswer);
    recorder_.write("status", {{"from_us", from.us}});
    return state->value_or("");
  }

  [[nodiscard]] Status await(const std::function<bool()>& done, const std::string& otherwise) {
    while (!done()) {
      if (run_.stopped()) return failure("was interrupted");
      if (const auto why = workload_.hopeless(false)) return Error{ErrorKind::Preflight, *why};
      if (loop_.now() - from_ > kOperationLimit)
        return failure(otherwise + " within " + std::to_string(kOperationLimit.us / 1'000'000) +
                       " s");
      if (mempool_) mempool_->look();
      static_cast<void>(loop_.run_until(run_.stopped, kLook));
    }
    return {};
  }

  [[nodiscard]] Error failure(const std::string& what) const {
    return {ErrorKind::Preflight,
            "operation " + std::to_string(followed_ + 1) + " " + what + ", without any fault"};
  }

  const engine::StartedRun& run_;
  const experiment::SystemPlan& plan_;
  workload::Workload& workload_;
  targets::PointRecorder& recorder_;
  runtime::EventLoop& loop_ = run_.folder.loop();
  const std::size_t endpoints_ = workload_.client().endpoints().size();
  std::optional<MempoolWatch> mempool_;
  std::set<std::string> background_;  // keys of PointRecorder::last_seen()
  std::size_t followed_ = 0;
  Instant from_;  // of the present operation
};

}  // namespace

ObservingScript::ObservingScript(experiment::Experiment experiment,
                                 const engine::RunSettings& settings)
    : experiment_(std::move(experiment)), binaries_(settings.binaries), keep_(settings.keep) {}

Result<workload::UnderTest> ObservingScript::make(engine::RunFolder& folder) {
  if (!experiment_.system || !experiment_.system->observed || !experiment_.faults.empty())
    return Error{ErrorKind::Usage,
                 "an observing run needs a file with `system`, `observe: true` and no `faults`"};
  const Result<engine::MakeUnderTest> found = engine::find_subject(experiment_, binaries_, keep_);
  if (!found) return found.error();
  Result<workload::UnderTest> made = (*found)(folder);
  if (!made) return made;
  subject_ = &dynamic_cast<targets::SystemSubject&>(*made->subject);
  workload_ = made->workload.get();
  return made;
}

Status ObservingScript::drive(const engine::StartedRun& run) {
  workload_->begin();
  subject_->begin();
  run.folder.phase("undisturbed");
  run.faults.begin(run.folder.loop().now());
  const Status observed =
      Observer(run, *experiment_.system, *workload_, subject_->recorder()).observe();
  if (observed)
    workload_->skip_late_watch();
  else if (!run.stopped())
    run.problem("the system could not be observed: " + observed.error().message);
  return {};
}

}  // namespace roulette::chaos::explore
