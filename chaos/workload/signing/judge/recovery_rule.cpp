// Whether the signer signs as large a share of its requests as it should: see signing_rules.h.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/deadlines.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/success_rate.h"
#include "chaos/workload/signing/judge/first_attempts.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

using judge::Attempts;
using judge::doubtful_recovery;
using judge::falls_short;
using judge::may_fall_short;

// Requests that are sent so close together arrive in any order. Others seldom do.
constexpr std::int64_t kSentTogetherUs = 50'000;
constexpr double kToleratedOvertaken = 0.2;

class RecoveryCheck {
 public:
  explicit RecoveryCheck(SigningJudgement& judged) : judged_(judged), history_(judged.history) {}

  void check() {
    take_baseline();
    const std::vector<QuietTime> times = quiet_times(history_);
    for (const QuietTime& quiet : times) count_attempts(quiet);
    check_survivors();
    if (times.empty()) return check_without_fault();
    check_order();
    check_retries();
    if (const auto percent = history_.plan().objectives.success_percent)
      compare_with_objective(*percent, true);
    else
      compare_with_baseline();
  }

 private:
  struct Endpoint {
    Attempts before, after;
    bool served = false;     // it signed before the first fault
    std::set<int> statuses;  // of its failures until then
  };

  // If a signer answers more slowly than requests come, each of its refusals may be for that
  // reason.
  void count_order(const SignRequest& request, std::int64_t until_us, Attempts& attempts) const {
    if (first_.is_first_attempt(request, until_us) &&
        first_.higher_slot_sent_us(request) > request.invoked_us + kSentTogetherUs)
      attempts.add(first_.is_overtaken(request));
  }

  void check_order() {
    const auto percent = history_.plan().objectives.success_percent;
    if (!falls_short(in_order_before_, in_order_, kToleratedOvertaken) ||
        (percent && in_order_.reaches(*percent)))
      return;
    doubt_recovery(judged_, {"more-slots-refused-after-recovery",
                             {{"failed", in_order_.failed},
                              {"of", in_order_.all},
                              {"failed_before", in_order_before_.failed},
                              {"of_before", in_order_before_.all}}});
  }

  void doubt_shortfall(const Attempts& before, const Attempts& after) {
    doubt_recovery(judged_, with_outcomes({"fewer-signatures-after-recovery",
                                           {{"failed", after.failed},
                                            {"of", after.all},
                                            {"failed_before", before.failed},
                                            {"of_before", before.all}}}));
  }

  void compare_with_baseline() {
    if (may_fall_short(before_, watched_)) return doubt_shortfall(before_, watched_);
    const Attempts served = of_served();
    if (const auto bad = doubtful_recovery(served, recoveries_))
      return doubt_shortfall(served, *bad);
    const auto bad =
        may_fall_short(of_standbys(), watched_) ? watched_ : doubtful_recovery({}, recoveries_);
    if (history_.series.compared == 0 || !bad) return waive_if_too_few();
    doubt_recovery(judged_, with_outcomes({"signatures-fail-in-series",
                                           {{"failed", bad->failed}, {"of", bad->all}}}));
  }

  // One URL may lead to each member in turn. A sequence waits for its requests.
  void waive_if_too_few() {
    if (history_.experiment.sequence || first_fault_us(history_) == judge::kForever ||
        recoveries_.back().all >= history_.plan().quorum.parts.size())
      return;
    judged_.out.state(judge::Claim::waived(kRecoveryClaim, "workload.duration_s",
                                           judge::Finding("few-requests-after-recovery")));
  }

  // Where first attempts fall short, their own rule says so.
  void check_retries() {
    const auto percent = history_.plan().objectives.success_percent;
    const Attempts before = before_.with(retries_before_), after = promised_.with(retries_);
    const bool is_said = percent ? !promised_.reaches(*percent) : may_fall_short(before_, watched_);
    if (is_said || retries_.failed < judge::kLeastShortfall || !falls_short(before, after) ||
        (percent && after.reaches(*percent)))
      return;
    doubt_recovery(judged_, {"retries-fail-after-recovery",
                             {{"failed", retries_.failed}, {"of", retries_.all}}});
  }

  void take_baseline() {
    const std::int64_t fault_us = first_fault_us(history_);
    for (const SignRequest* request : first_.baseline()) {
      Endpoint& endpoint = endpoints_[request->coordinator.str()];
      endpoint.served = endpoint.served || request->valid;
      count_order(*request, fault_us, in_order_before_);
      if (first_.is_plain_retry(*request, fault_us)) retries_before_.add(!request->valid);
      if (!first_.counts_for_rate(*request, fault_us)) continue;
      before_.add(!request->valid);
      endpoint.before.add(!request->valid);
      if (!request->valid) endpoint.statuses.insert(request->status);
    }
  }

  // Its URL signs nothing in this time, and answers as one did that has since taken over.
  [[nodiscard]] bool went_to_standby(const SignRequest& request,
                                     const judge::Interval& time) const {
    const auto answered_so = [&](const auto& one) {
      return !one.second.served && one.second.statuses.contains(request.status) &&
             history_.signed_us.contains(one.first);
    };
    return !request.valid &&
           history_.last_signature_at(request.coordinator.str(), time.to) < time.from &&
           std::ranges::any_of(endpoints_, answered_so);
  }

  // Likewise, but it leads before or after this request.
  [[nodiscard]] bool was_standby_then(const SignRequest& request,
                                      const judge::Interval& time) const {
    return went_to_standby(request, {time.from, request.invoked_us}) ||
           went_to_standby(request, {request.invoked_us, time.to});
  }

  // Its URL never signs, and answers as it did before the first fault. No recovery is to blame.
  [[nodiscard]] bool may_be_standby(const SignRequest& request) const {
    const auto known = endpoints_.find(request.coordinator.str());
    return known != endpoints_.end() && known->second.statuses.contains(request.status) &&
           !history_.signed_us.contains(known->first);
  }

  // The baseline without the standbys.
  [[nodiscard]] Attempts of_served() const {
    Attempts out;
    for (const auto& [name, endpoint] : endpoints_) {
      if (endpoint.served) out = out.with(endpoint.before);
    }
    return out;
  }

  // The restarts of earlier runs may have spoilt the baseline. Then only these failures are usual.
  [[nodiscard]] Attempts of_standbys() const {
    Attempts out{before_.all, 0};
    for (const auto& [name, endpoint] : endpoints_)
      out.failed += endpoint.served ? 0 : endpoint.before.failed;
    return out;
  }

  // Errors are allowed for `outage_ms`. A run that ends sooner must have overcome them by the
  // middle of what it watched, which shows too little for a violation.
  void count_attempts(const QuietTime& quiet) {
    const std::int64_t load_end_us =
        judge::phases_of(history_.events).drain.value_or(quiet.time.to);
    const std::int64_t half_us = std::max<std::int64_t>(0, load_end_us - quiet.time.from) / 2;
    const std::int64_t from_us =
        std::max(quiet.time.from + (quiet.is_last ? std::min(limit_us_, half_us) : limit_us_),
                 history_.next_signature_us(quiet.time.from).value_or(judge::kForever));
    Attempts& recovery = recoveries_.emplace_back();
    for (const SignRequest& request : history_.sent_in({from_us, quiet.time.to})) {
      count_order(request, quiet.time.to, in_order_);
      if (first_.is_plain_retry(request, quiet.time.to) && !went_to_standby(request, quiet.time))
        retries_.add(!request.valid);
      if (!first_.counts_for_rate(request, quiet.time.to)) continue;
      watched_.add(!request.valid);
      endpoints_[request.coordinator.str()].after.add(!request.valid);
      if (went_to_standby(request, quiet.time)) continue;
      promised_.add(!request.valid);
      const bool failed_unstalled =
          !request.valid &&
          judged_.tool_time.doubtful_us({request.invoked_us, request.answered_us}) == 0;
      unstalled_.add(failed_unstalled);
      if (!may_be_standby(request) && !was_standby_then(request, quiet.time))
        recovery.add(!request.valid);
      if (request.invoked_us - quiet.time.from <= limit_us_ || may_be_standby(request)) continue;
      settled_.add(failed_unstalled);
    }
  }

  // A part that stays down has no recovery. A URL may still lead to it, so a miss is only a doubt.
  void check_survivors() {
    const auto percent = history_.plan().objectives.success_percent;
    const std::vector<judge::Interval> faults = fault_times(history_);
    if (!percent || faults.empty() || faults.back().to != judge::kForever ||
        judged_.timeline.empty() || !has_quorum_in(history_.plan().quorum, judged_.timeline.back()))
      return;
    std::int64_t changed_us = 0;
    for (const judge::FaultRecord& fault : history_.faults) {
      if (fault.fired) changed_us = std::max(changed_us, fault.ready_us.value_or(fault.sent_us));
    }
    Attempts left;
    const judge::Interval time{changed_us + limit_us_, history_.end_us};
    for (const SignRequest& request : history_.sent_in(time)) {
      if (first_.counts_for_rate(request, history_.end_us) && !went_to_standby(request, time) &&
          reached_signer(judged_, request, history_.end_us))
        left.add(!request.valid);
    }
    if (left.is_silent_on(*percent))
      return doubt_recovery(judged_, judge::Finding("success-unmeasured"));
    if (left.reaches(*percent)) return judged_.out.state(judge::Claim::shown(kRecoveryClaim, 1));
    doubt_recovery(judged_, {"success-missed-after-loss",
                             {{"failed", left.failed}, {"of", left.all}, {"percent", *percent}}});
  }

  // The first signature stands for a recovery.
  void check_without_fault() {
    const auto percent = history_.plan().objectives.success_percent;
    const std::optional<std::int64_t> first_us = history_.next_signature_us(0);
    if (!percent || !first_us || first_fault_us(history_) != judge::kForever) return;
    count_attempts({{*first_us, history_.end_us}, 0, !history_.interrupted});
    if (watched_.all > 0) judged_.out.state(judge::Claim::shown(kRecoveryClaim, watched_.all));
    compare_with_objective(*percent, false);
  }

  // The successes after other recoveries must not outweigh the failures after one.
  void compare_each_with_objective(std::uint64_t percent) {
    const auto bad = judge::recovery_below(percent, recoveries_);
    if (!bad) return waive_if_too_few();
    doubt_recovery(
        judged_, judge::Finding("success-unclear")
                     .because({"success-missed",
                               {{"failed", bad->failed}, {"of", bad->all}, {"percent", percent}}}));
  }

  void compare_with_objective(std::uint64_t percent, bool had_fault) {
    judge::Verdict& verdict = judged_.out.verdict;
    const bool is_missed = !settled_.reaches(percent) && !never_worked(history_);
    const Attempts& counted = is_missed ? settled_ : promised_;
    if (counted.is_silent_on(percent))
      return doubt_recovery(judged_, judge::Finding("success-unmeasured"));
    verdict.objectives.push_back(
        {std::string("first attempts that were signed") + (had_fault ? " after a recovery" : ""),
         "at least " + std::to_string(percent) + " %",
         std::to_string((counted.all - counted.failed) * 100 / counted.all) + " %",
         counted.reaches(percent)});
    if (counted.reaches(percent)) return compare_each_with_objective(percent);
    judge::Finding missed(had_fault ? "success-missed" : "success-missed-without-fault",
                          {{"failed", counted.failed}, {"of", counted.all}, {"percent", percent}});
    if (!is_missed && unstalled_.reaches(percent))
      return doubt_recovery(judged_, judge::missed_while_stalled(missed));
    if (had_fault) missed = with_outcomes(std::move(missed));
    if (!is_missed || !counted.misses_beyond_chance(percent))
      return doubt_recovery(judged_, judge::Finding("success-unclear").because(missed));
    judged_.out.state(judge::Claim::violated(kRecoveryClaim, missed));
    if (verdict.harm.empty())
      verdict.harm = std::string("The signer failed too many requests") +
                     (had_fault ? " after its recovery" : "");
  }

  [[nodiscard]] judge::Finding with_outcomes(judge::Finding out) const {
    for (const auto& [name, endpoint] : endpoints_) {
      if (endpoint.after.failed == 0) continue;
      out.causes.push_back({"endpoint-outcomes",
                            {{"endpoint", name},
                             {"failed", endpoint.after.failed},
                             {"of", endpoint.after.all},
                             {"failed_before", endpoint.before.failed},
                             {"of_before", endpoint.before.all}}});
    }
    return out;
  }

  SigningJudgement& judged_;
  const SigningHistory& history_;
  const std::int64_t limit_us_ = history_.outage_limit_us();
  const FirstAttempts first_{history_};
  std::map<std::string, Endpoint> endpoints_;
  Attempts before_, watched_;
  Attempts retries_before_, retries_;
  Attempts in_order_before_, in_order_;  // here, `failed` are those that count as overtaken
  Attempts promised_;   // what `success_percent` applies to: `watched_` without the standbys
  Attempts unstalled_;  // the same, but a failure during a stall counts as a success
  Attempts settled_;    // those of them that are later than `outage_ms`
  std::vector<Attempts> recoveries_;  // after each one, also without the standbys
};

}  // namespace

void check_service_recovers(SigningJudgement& judged) {
  check_endpoints_recover(judged);
  RecoveryCheck(judged).check();
}

}  // namespace roulette::chaos::workload::signing
