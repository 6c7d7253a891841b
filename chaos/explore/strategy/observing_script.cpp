// See observing_script.h.
#include "chaos/explore/strategy/observing_script.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/system_subject.h"

namespace roulette::chaos::explore {
namespace {

using record::ObservedPeriod;

constexpr std::size_t kFollowedOperations = 4;  // of those that go on after their response
constexpr std::size_t kMostOperations = 8;      // the others are quick, and their quorums vary
constexpr std::size_t kEnoughOperations = 3;
constexpr std::size_t kMostTries = 8;  // of one operation, if the service declines some by design
constexpr Duration kEnoughTime =
    seconds(30);  // then kLeastOperations, or two for each URL, will do
// For an operation to be reported as complete, beyond the time that the file gives it to succeed.
constexpr Duration kReportLimit = seconds(120);
constexpr Duration kShortestIdle = seconds(2);
constexpr Duration kLongestTimerWatch = seconds(75);  // shows a timer of a minute
constexpr Duration kQuiet = milliseconds(300);
constexpr Duration kQuietLimit = seconds(3);  // beyond the quiet time itself
constexpr Duration kLook = milliseconds(5);
constexpr Duration kStagger = milliseconds(70);  // so that no timer keeps step with operations

class Observer final : public ObservingRun {
 public:
  Observer(const engine::StartedRun& run, const WorkloadCells& cells, workload::Workload& workload,
           targets::PointRecorder& recorder)
      : run_(run),
        workload_(workload),
        recorder_(recorder),
        most_tries_(cells.declines_by_design ? kMostTries : 1) {
    if (cells.follower) follower_ = cells.follower(*this, loop_);
  }

  [[nodiscard]] Status observe() {
    if (Status warm = follow_operation(0, ObservedPeriod::kWarmUp); !warm) return warm;
    // A slow first response may have made the workload send a heartbeat, which takes as long.
    if (!follower_) pause(std::min(loop_.now() - from_, kLongestIdle));
    idle(kShortestIdle);
    const std::size_t wanted =
        follower_ ? std::clamp(2 * endpoints_, kFollowedOperations, kMostOperations)
                  : kMostOperations;
    const Instant began = loop_.now();
    Duration longest;
    for (std::size_t done = 0; done < wanted; ++done) {
      const Instant from = loop_.now();
      if (done >= std::max(kEnoughOperations, 2 * endpoints_) && from - began > kEnoughTime) break;
      if (Status followed = follow_operation(done, ObservedPeriod::kOperation); !followed)
        return followed;
      longest = std::max(longest, loop_.now() - from);
    }
    // A timer that made operations wait shows in a period that is longer than any of them.
    idle(std::clamp(longest + Duration{longest.us / 4}, kShortestIdle, kLongestTimerWatch));
    return {};
  }

 private:
  void pause(Duration time) override { static_cast<void>(loop_.run_until(run_.stopped, time)); }

  void idle(Duration length) {
    const Instant from = loop_.now();
    pause(length);
    recorder_.write_line(ObservedPeriod::kIdle, ObservedPeriod{from.us});
    for (const auto& [key, at] : recorder_.last_seen()) {
      if (at >= from) background_.insert(key);
    }
  }

  void await_quiet(Duration quiet) override {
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

  // One that is declined gets no period, so its traffic is not part of the observation.
  [[nodiscard]] Status follow_operation(std::size_t index, std::string_view kind) {
    for (std::size_t tries = 1;; ++tries) {
      was_declined_ = false;
      Status followed = try_operation(index, kind);
      if (followed || !was_declined_ || tries == most_tries_) return followed;
      await_quiet(kQuiet);
    }
  }

  [[nodiscard]] Status try_operation(std::size_t index, std::string_view kind) {
    if (follower_) follower_->before_request();
    from_ = loop_.now();
    const std::uint64_t accepted = run_.load.counts().acknowledged;
    const std::size_t number = run_.load.request(index % endpoints_);
    if (Status answered = await([&] { return run_.load.counts().open == 0; }, "got no response");
        !answered)
      return answered;
    if (run_.load.counts().acknowledged == accepted) return declined("was refused");
    const Instant answered = loop_.now();
    if (follower_) {
      if (Status ended = follower_->follow(run_.load.seen(number).key); !ended) return ended;
    }
    pause(kStagger * static_cast<std::int64_t>(1 + index % 3));
    await_quiet(kQuiet);
    ObservedPeriod period{from_.us, answered.us};
    if (const std::optional<EffectSeen> effect =
            follower_ ? follower_->effect_seen() : std::nullopt) {
      period.absent_us = effect->absent.us;
      period.seen_us = effect->seen.us;
    }
    if (!run_.stopped()) recorder_.write_line(kind, period);
    ++followed_;
    return {};
  }

  [[nodiscard]] bool has_taken_effect(const std::string& key) const override {
    return workload_.has_taken_effect(key);
  }

  // What the service does meanwhile is not a step of the operation, so the period is recorded.
  std::string ask_state(const std::string& key) override {
    const Instant from = loop_.now();
    const auto state = std::make_shared<std::optional<std::string>>();
    workload_.client().query(0, key, "", [state](const Result<workload::Answer>& answer) {
      *state = answer ? answer->state : "";
    });
    static_cast<void>(
        loop_.run_until([&] { return state->has_value() || run_.stopped(); }, limit_));
    pause(kAfterAnswer);
    recorder_.write_line(ObservedPeriod::kStatus, ObservedPeriod{from.us});
    return state->value_or("");
  }

  [[nodiscard]] Status await(const std::function<bool()>& done,
                             const std::string& otherwise) override {
    while (!done()) {
      if (run_.stopped()) return failure("was interrupted");
      if (const auto why = workload_.hopeless(false)) return Error{ErrorKind::Preflight, *why};
      if (loop_.now() - from_ > limit_)
        return failure(otherwise + " within " + std::to_string(limit_.us / 1'000'000) + " s");
      if (follower_) follower_->look();
      static_cast<void>(loop_.run_until(run_.stopped, kLook));
    }
    return {};
  }

  [[nodiscard]] Error declined(const std::string& how) override {
    was_declined_ = true;
    return failure(how);
  }

  [[nodiscard]] Error failure(const std::string& what) const {
    return {ErrorKind::Preflight,
            "operation " + std::to_string(followed_ + 1) + " " + what + ", without any fault"};
  }

  const engine::StartedRun& run_;
  workload::Workload& workload_;
  targets::PointRecorder& recorder_;
  const std::size_t most_tries_;
  runtime::EventLoop& loop_ = run_.folder.loop();
  const std::size_t endpoints_ = workload_.client().endpoints().size();
  const Duration limit_ = workload_.success_limit() + kReportLimit;  // of one operation
  std::unique_ptr<Follower> follower_;  // null: an operation ends with its response
  std::set<std::string> background_;    // keys of PointRecorder::last_seen()
  std::size_t followed_ = 0;
  Instant from_;  // of the present operation
  bool was_declined_ = false;
};

}  // namespace

ObservingScript::ObservingScript(experiment::Experiment experiment, const WorkloadCells& cells,
                                 const engine::RunSettings& settings)
    : experiment_(std::move(experiment)),
      cells_(cells),
      subject_flags_(settings.subject_flags),
      keep_(settings.keep) {}

Result<workload::UnderTest> ObservingScript::make(engine::RunFolder& folder) {
  if (!experiment_.system || !experiment_.system->observed || !experiment_.faults.empty())
    return Error{ErrorKind::Usage,
                 "an observing run needs a file with `system`, `observe: true` and no `faults`"};
  const Result<engine::MakeUnderTest> found =
      engine::find_subject(experiment_, subject_flags_, keep_);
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
  const Status observed = Observer(run, cells_, *workload_, subject_->recorder()).observe();
  if (observed)
    workload_->skip_late_watch();
  else if (!run.stopped())
    run.problem("the system could not be observed: " + observed.error().message);
  return {};
}

}  // namespace roulette::chaos::explore
