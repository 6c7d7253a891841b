// Whether each URL that signed before the first fault signs again: see signing_rules.h.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/own_system.h"
#include "chaos/judge/success_rate.h"
#include "chaos/workload/signing/judge/first_attempts.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

class EndpointCheck {
 public:
  explicit EndpointCheck(SigningJudgement& judged) : judged_(judged), history_(judged.history) {}

  void check() {
    const std::int64_t fault_us = first_fault_us(history_);
    for (const SignRequest* request : first_.baseline()) {
      if (request->valid)
        served_.insert(request->coordinator.str());
      else if (first_.counts_for_rate(*request, fault_us))
        usual_statuses_.insert(request->status);
    }
    for (const QuietTime& quiet : quiet_times(history_)) check_endpoints(quiet);
    check_standbys();
  }

 private:
  using Requests = std::vector<const judge::ClientRequest*>;

  // A URL that the restart between two runs has broken looks like a standby in the later one.
  void check_standbys() {
    if (!history_.series.standbys || history_.interrupted) return;
    std::set<std::string> silent;
    for (const SignRequest& request : history_.requests) {
      if (!history_.signed_us.contains(request.coordinator.str()))
        silent.insert(request.coordinator.str());
    }
    if (std::cmp_less_equal(silent.size(), *history_.series.standbys))
      return check_former_leaders(silent);
    doubt_recovery(judged_, {"fewer-endpoints-in-series",
                             {{"endpoints", std::vector<std::string>(silent.begin(), silent.end())},
                              {"before", *history_.series.standbys}}});
  }

  // As within a run, one that has handed over the lead answers as the standbys did.
  void check_former_leaders(const std::set<std::string>& silent) {
    std::map<std::string, int> statuses;  // the last of each URL before the first fault
    for (const SignRequest* request : first_.baseline()) {
      if (history_.digests[request->digest].purpose != "conflict")
        statuses[request->coordinator.str()] = request->status;
    }
    for (const std::string& name : history_.series.served) {
      if (silent.contains(name) &&
          std::ranges::count(history_.series.standby_statuses, statuses[name]) == 0)
        doubt_recovery(judged_, {"endpoint-stopped-in-series", {{"endpoint", name}}});
    }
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
      } else if (first_.is_first_attempt(request, quiet.time.to) &&
                 !(signing.contains(name) && first_.is_overtaken(request))) {
        failures[name].push_back(&request);
      }
    }
    if (signing.empty()) return;  // that is an outage
    judged_.out.state(judge::Claim::shown(kRecoveryClaim, signing.size()));
    auto successors = std::ranges::count_if(
        signing, [this](const std::string& name) { return !served_.contains(name); });
    const auto is_usual = [this](const auto* one) { return usual_statuses_.contains(one->status); };
    for (const auto& [name, failed] : failures) {
      const bool had_returned = signing.contains(name);
      const bool has_stopped = had_returned ? lasted(failed) : had_its_time(failed, quiet);
      if (!served_.contains(name) || !has_stopped) continue;
      if (!is_usual(failed.back()) || successors-- <= 0)
        report_endpoint(had_returned ? "endpoint-stopped-again" : "endpoint-stopped-signing", name,
                        failed, quiet);
    }
  }

  [[nodiscard]] bool lasted(const Requests& failed) const {
    return failed.size() >= judge::kLeastShortfall &&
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
    doubt_recovery(judged_, std::move(stopped));
  }

  SigningJudgement& judged_;
  const SigningHistory& history_;
  const std::int64_t limit_us_ = history_.outage_limit_us();
  const FirstAttempts first_{history_};
  std::set<std::string> served_;  // they signed before the first fault
  std::set<int> usual_statuses_;  // of the failures before the first fault
  std::set<std::string> reported_;
};

}  // namespace

void doubt_recovery(const SigningJudgement& judged, judge::Finding why) {
  judged.out.state(judge::Claim::open(kRecoveryClaim, std::move(why)));
}

void check_endpoints_recover(SigningJudgement& judged) {
  EndpointCheck(judged).check();
}

}  // namespace roulette::chaos::workload::signing
