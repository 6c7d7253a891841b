// Whether the signer serves after a recovery as it did before the first fault: see signing_rules.h.
//
// Invariant: it counts first attempts, by URL. A client that retries at another URL hides a member
// that answers everything with an error, and a signer that fails half of its requests has no
// outage.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/own_system.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kRecoveryClaim[] = "service-recovers";
constexpr std::uint64_t kLeastShortfall = 3;  // fewer failures are no rate
constexpr double kToleratedShare = 0.01, kStandardErrors = 3;
// Requests that are sent so close together arrive in any order. Others seldom do.
constexpr std::int64_t kSentTogetherUs = 50'000;
constexpr double kToleratedOvertaken = 0.2;

struct Attempts {
  std::uint64_t all = 0, failed = 0;
  void add(bool has_failed) {
    ++all;
    failed += has_failed ? 1 : 0;
  }
  [[nodiscard]] bool reaches(std::uint64_t percent) const {
    return (all - failed) * 100 >= all * percent;
  }
};

// Two proportions, with the variance that the earlier one gives.
bool falls_short(const Attempts& before, const Attempts& after,
                 double tolerated = kToleratedShare) {
  const auto earlier = static_cast<double>(std::max<std::uint64_t>(1, before.all));
  const auto later = static_cast<double>(after.all);
  const double share = static_cast<double>(before.failed) / earlier;
  const double error = std::sqrt(later * share * (1 - share) * (1 + later / earlier));
  return after.failed >= kLeastShortfall &&
         static_cast<double>(after.failed) > later * (share + tolerated) + kStandardErrors * error;
}

// By slot: when a request first had that slot. Only those that were the highest so far are listed.
std::map<std::int64_t, std::int64_t> rising_slots(const SigningHistory& history) {
  std::map<std::int64_t, std::int64_t> out;
  for (const SignRequest& request : history.requests) {
    const std::optional<std::int64_t>& slot = history.digests[request.digest].slot;
    if (slot && (out.empty() || *slot > out.rbegin()->first)) out[*slot] = request.invoked_us;
  }
  return out;
}

// From the end of some faults until the next one, or the end of the run.
struct QuietTime {
  judge::Interval time;
  std::uint64_t after_fault = 0;
  bool is_last = false;  // of a run that was not stopped, and so has waited for the recovery
};

std::vector<QuietTime> quiet_times(const SigningHistory& history) {
  std::map<std::int64_t, std::uint64_t> ids;  // of the faults, by when they were sent
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired) ids[fault.sent_us] = fault.fault_id;
  }
  const std::vector<judge::Interval> faults = fault_times(history);
  std::vector<QuietTime> out;
  for (std::size_t i = 0; i < faults.size() && faults[i].to < history.end_us; ++i) {
    const bool is_last = i + 1 == faults.size();
    out.push_back({{faults[i].to, is_last ? history.end_us : faults[i + 1].from},
                   std::prev(ids.upper_bound(faults[i].to))->second,
                   is_last && !history.interrupted});
  }
  return out;
}

class RecoveryCheck {
 public:
  explicit RecoveryCheck(SigningJudgement& judged) : judged_(judged), history_(judged.history) {}

  void check() {
    take_baseline();
    const std::vector<QuietTime> times = quiet_times(history_);
    for (const QuietTime& quiet : times) {
      check_endpoints(quiet);
      count_attempts(quiet);
    }
    check_survivors();
    check_standbys();
    if (times.empty()) return check_without_fault();
    check_order();
    if (const auto percent = history_.plan().objectives.success_percent)
      compare_with_objective(*percent, true);
    else if (falls_short(before_, watched_))
      doubt(with_outcomes({"fewer-signatures-after-recovery",
                           {{"failed", watched_.failed},
                            {"of", watched_.all},
                            {"failed_before", before_.failed},
                            {"of_before", before_.all}}}));
    else if (history_.earlier_compared > 0 && falls_short(of_standbys(), watched_))
      doubt(with_outcomes(
          {"signatures-fail-in-series", {{"failed", watched_.failed}, {"of", watched_.all}}}));
  }

 private:
  struct Endpoint {
    Attempts before, after;
    bool served = false;  // it signed before the first fault
  };
  using Requests = std::vector<const judge::ClientRequest*>;

  // Not a conflict, a retry or one of several copies, which a correct signer may refuse; nor one
  // that the next fault met, or that a stop closed, while it was young.
  [[nodiscard]] bool is_first_attempt(const SignRequest& request, std::int64_t until_us) const {
    const Digest& digest = history_.digests[request.digest];
    const auto is_copy = [this](std::size_t one) {
      return history_.requests[one].intent == "duplicate";
    };
    const bool has_ended =
        request.answered_us < until_us && (request.answered || !history_.interrupted);
    return &history_.requests[digest.requests.front()] == &request &&
           digest.purpose != "conflict" && std::ranges::none_of(digest.requests, is_copy) &&
           (has_ended || until_us - request.invoked_us > limit_us_);
  }

  [[nodiscard]] std::int64_t higher_slot_sent_us(const SignRequest& request) const {
    const std::optional<std::int64_t>& slot = history_.digests[request.digest].slot;
    const auto higher = slot ? rising_slots_.upper_bound(*slot) : rising_slots_.end();
    return higher == rising_slots_.end() ? judge::kForever : higher->second;
  }

  // A request for a higher slot may have arrived first. One that only overtook its retry does not
  // excuse it.
  [[nodiscard]] bool is_overtaken(const SignRequest& request) const {
    const Digest& digest = history_.digests[request.digest];
    return (digest.refused || digest.replaced) &&
           higher_slot_sent_us(request) <= request.answered_us;
  }

  // Checks go where a failure is likely.
  [[nodiscard]] bool counts_for_rate(const SignRequest& request, std::int64_t until_us) const {
    return is_first_attempt(request, until_us) && !is_overtaken(request) &&
           history_.digests[request.digest].purpose != "check";
  }

  // If a signer answers more slowly than requests come, each of its refusals may be for that
  // reason.
  void count_order(const SignRequest& request, std::int64_t until_us, Attempts& attempts) const {
    if (is_first_attempt(request, until_us) &&
        higher_slot_sent_us(request) > request.invoked_us + kSentTogetherUs)
      attempts.add(is_overtaken(request));
  }

  void check_order() {
    const auto percent = history_.plan().objectives.success_percent;
    if (!falls_short(in_order_before_, in_order_, kToleratedOvertaken) ||
        (percent && in_order_.reaches(*percent)))
      return;
    doubt({"more-slots-refused-after-recovery",
           {{"failed", in_order_.failed},
            {"of", in_order_.all},
            {"failed_before", in_order_before_.failed},
            {"of_before", in_order_before_.all}}});
  }

  // From the first signature on: until then, the signer may have been starting.
  void take_baseline() {
    const std::int64_t fault_us = first_fault_us(history_);
    bool has_begun = false;
    for (const SignRequest& request : history_.sent_in({0, fault_us})) {
      has_begun = has_begun || request.valid;
      if (!has_begun || request.answered_us >= fault_us) continue;
      Endpoint& endpoint = endpoints_[request.coordinator.str()];
      endpoint.served = endpoint.served || request.valid;
      count_order(request, fault_us, in_order_before_);
      if (!counts_for_rate(request, fault_us)) continue;
      before_.add(!request.valid);
      endpoint.before.add(!request.valid);
      if (!request.valid) usual_statuses_.insert(request.status);
    }
  }

  // The restarts of earlier runs may have spoilt the baseline. Then only these failures are usual.
  [[nodiscard]] Attempts of_standbys() const {
    Attempts out{before_.all, 0};
    for (const auto& [name, endpoint] : endpoints_)
      out.failed += endpoint.served ? 0 : endpoint.before.failed;
    return out;
  }

  // A URL that the restart between two runs has broken looks like a standby in the later one.
  void check_standbys() {
    if (!history_.series_standbys || history_.interrupted) return;
    std::set<std::string> silent;
    for (const SignRequest& request : history_.requests) {
      if (!history_.signed_us.contains(request.coordinator.str()))
        silent.insert(request.coordinator.str());
    }
    if (std::cmp_less_equal(silent.size(), *history_.series_standbys)) return;
    doubt({"fewer-endpoints-in-series",
           {{"endpoints", std::vector<std::string>(silent.begin(), silent.end())},
            {"before", *history_.series_standbys}}});
  }

  // One that answers as the standbys did before is excused by a standby that has taken over.
  void check_endpoints(const QuietTime& quiet) {
    std::set<std::string> signing;
    std::map<std::string, Requests> failures;  // since the last signature of each
    for (const SignRequest& request : history_.sent_in(quiet.time)) {
      const std::string name = request.coordinator.str();
      if (request.valid) {
        signing.insert(name);
        failures.erase(name);
      } else if (is_first_attempt(request, quiet.time.to) &&
                 !(signing.contains(name) && is_overtaken(request))) {
        failures[name].push_back(&request);
      }
    }
    if (signing.empty()) return;  // that is an outage
    judged_.out.state(judge::Claim::shown(kRecoveryClaim, signing.size()));
    auto successors = std::ranges::count_if(
        signing, [this](const std::string& name) { return !endpoints_[name].served; });
    const auto is_usual = [this](const auto* one) { return usual_statuses_.contains(one->status); };
    for (const auto& [name, failed] : failures) {
      const bool had_returned = signing.contains(name);
      const bool has_stopped = had_returned ? lasted(failed) : had_its_time(failed, quiet);
      if (!endpoints_[name].served || !has_stopped) continue;
      if (!is_usual(failed.back()) || successors-- <= 0)
        report_endpoint(had_returned ? "endpoint-stopped-again" : "endpoint-stopped-signing", name,
                        failed, quiet);
    }
  }

  [[nodiscard]] bool lasted(const Requests& failed) const {
    return failed.size() >= kLeastShortfall &&
           failed.back()->invoked_us - failed.front()->invoked_us > limit_us_;
  }

  // The run gives it `outage_ms`. Earlier releases ended sooner.
  [[nodiscard]] bool had_its_time(const Requests& failed, const QuietTime& quiet) const {
    const auto is_late = [&](const judge::ClientRequest* one) {
      return std::min(one->answered_us, quiet.time.to) - quiet.time.from > limit_us_;
    };
    return std::ranges::any_of(failed, is_late) || (quiet.is_last && failed.size() > 1);
  }

  void report_endpoint(const char* code, const std::string& name, const Requests& failed,
                       const QuietTime& quiet) {
    const auto known = history_.endpoint_members.find(name);
    const std::vector<std::string> members =
        known == history_.endpoint_members.end() ? std::vector<std::string>() : known->second;
    const std::int64_t signed_us = history_.last_signature_at(name, quiet.time.to).value_or(0);
    std::erase_if(judged_.rejoined_us, [&](const auto& rejoined) {
      const judge::FaultRecord& fault = *rejoined.first;
      return std::ranges::count(members, history_.part_of(fault.victim)) > 0 &&
             fault.ready_us > signed_us && fault.ready_us <= quiet.time.from;
    });
    if (!reported_.insert(name).second) return;
    judge::Finding stopped(code, {{"endpoint", name},
                                  {"members", members},
                                  {"count", failed.size()},
                                  {"fault", quiet.after_fault}});
    stopped.causes = judge::answers_by_status(failed);
    doubt(std::move(stopped));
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
    for (const SignRequest& request : history_.sent_in({from_us, quiet.time.to})) {
      count_order(request, quiet.time.to, in_order_);
      if (!counts_for_rate(request, quiet.time.to)) continue;
      watched_.add(!request.valid);
      endpoints_[request.coordinator.str()].after.add(!request.valid);
      if (request.invoked_us - quiet.time.from <= limit_us_) continue;
      settled_.add(!request.valid &&
                   judged_.tool_time.doubtful_us({request.invoked_us, request.answered_us}) == 0);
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
    for (const SignRequest& request : history_.sent_in({changed_us + limit_us_, history_.end_us})) {
      if (counts_for_rate(request, history_.end_us) &&
          reached_signer(judged_, request, history_.end_us))
        left.add(!request.valid);
    }
    if (left.all == 0) return doubt(judge::Finding("success-unmeasured"));
    if (left.reaches(*percent)) return judged_.out.state(judge::Claim::shown(kRecoveryClaim, 1));
    doubt({"success-missed-after-loss",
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

  void compare_with_objective(std::uint64_t percent, bool had_fault) {
    judge::Verdict& verdict = judged_.out.verdict;
    if (watched_.all == 0) return doubt(judge::Finding("success-unmeasured"));
    const bool is_missed = !settled_.reaches(percent) && !never_worked(history_);
    const Attempts& counted = is_missed ? settled_ : watched_;
    verdict.objectives.push_back(
        {std::string("first attempts that were signed") + (had_fault ? " after a recovery" : ""),
         "at least " + std::to_string(percent) + " %",
         std::to_string((counted.all - counted.failed) * 100 / counted.all) + " %",
         counted.reaches(percent)});
    if (counted.reaches(percent)) return;
    judge::Finding missed(had_fault ? "success-missed" : "success-missed-without-fault",
                          {{"failed", counted.failed}, {"of", counted.all}, {"percent", percent}});
    if (had_fault) missed = with_outcomes(std::move(missed));
    if (!is_missed) return doubt(judge::Finding("success-unclear").because(missed));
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

  void doubt(judge::Finding why) {
    judged_.out.state(judge::Claim::open(kRecoveryClaim, std::move(why)));
  }

  SigningJudgement& judged_;
  const SigningHistory& history_;
  const std::int64_t limit_us_ = history_.outage_limit_us();
  const std::map<std::int64_t, std::int64_t> rising_slots_ = rising_slots(history_);
  std::map<std::string, Endpoint> endpoints_;
  std::set<int> usual_statuses_;  // of the failures before the first fault
  std::set<std::string> reported_;
  Attempts before_, watched_;
  Attempts in_order_before_, in_order_;  // here, `failed` are those that count as overtaken
  Attempts settled_;  // later than `outage_ms`; a failure during a stall counts as a success
};

}  // namespace

void check_service_recovers(SigningJudgement& judged) {
  RecoveryCheck(judged).check();
}

}  // namespace roulette::chaos::workload::signing
