// What became of a queue's jobs, and the signer's back-pressure: see signing_rules.h.
#include <algorithm>
#include <set>

#include "chaos/workload/client/job_states.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kJobsClaim[] = "no-lost-job";

// Until then, an open job may have been waiting for its turn or for a recovery.
std::int64_t queue_busy_until_us(const SigningHistory& history) {
  std::int64_t out = 0;
  for (const Digest* digest : history.wanted) {
    if (digest->signed_by && digest->purpose.empty()) out = std::max(out, digest->until_us);
  }
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired) out = std::max(out, fault.ready_us.value_or(fault.sent_us));
  }
  return out;
}

}  // namespace

void check_jobs(const SigningJudgement& judged) {
  const SigningHistory& history = judged.history;
  if (!history.plan().client.status) return;
  const bool has_quorum =
      !judged.timeline.empty() && has_quorum_in(history.plan().quorum, judged.timeline.back());
  const std::int64_t busy_us = queue_busy_until_us(history), limit_us = history.outage_limit_us();
  std::set<std::size_t> failed;
  std::uint64_t ended = 0, left = 0;
  for (const SignRequest& request : history.requests) {
    if (request.job == kJobFailed) failed.insert(request.digest);
    if (request.valid || request.job == kJobFailed) ++ended;
    const Digest& digest = history.digests[request.digest];
    if (request.job.empty() || request.job == kJobFailed || digest.signed_by) continue;
    // A young job shows nothing, and a standby or a conflict need not be signed.
    if (request.answered_us - request.invoked_us < limit_us || digest.purpose == "conflict" ||
        !history.signed_us.contains(request.coordinator.str()))
      continue;
    ++left;
    const auto later_us = history.next_signature_us(request.invoked_us + 1);
    if (!has_quorum || !later_us || request.job == kJobSilent ||
        request.answered_us - std::max(*later_us, busy_us) < limit_us)
      continue;
    judged.out.state(judge::Claim::violated(
        kJobsClaim, {request.job == kJobUnknown ? "job-forgotten" : "job-never-ended",
                     {{"digest", digest.hex},
                      {"waited_ms", (request.answered_us - request.invoked_us) / 1000},
                      {"at", history.ref(request.answer_at)}}}));
    if (judged.out.verdict.harm.empty())
      judged.out.verdict.harm = "The signer lost a job that it had accepted";
    return;
  }
  if (!failed.empty()) judged.note(kJobsClaim, {"jobs-failed", {{"count", failed.size()}}});
  const judge::Finding unfinished("jobs-unfinished", {{"count", left}});
  if (left > 0 && has_quorum) return judged.out.state(judge::Claim::open(kJobsClaim, unfinished));
  if (left > 0) return judged.waive(kJobsClaim, "faults", unfinished);
  if (ended > 0) judged.out.state(judge::Claim::shown(kJobsClaim, ended));
}

void note_back_pressure(const SigningJudgement& judged) {
  std::uint64_t count = 0;
  std::int64_t percent = 100;
  for (const SignRequest& request : judged.history.requests) {
    if (!request.load_percent) continue;
    ++count;
    percent = std::min(percent, *request.load_percent);
  }
  if (count == 0) return;
  const double rate = judged.history.experiment.workload.rate_per_s;
  const std::string change = rate > 0 ? formatted("from %g to %g a second", rate,
                                                  rate * static_cast<double>(percent) / 100)
                                      : "to " + std::to_string(percent) + " %";
  judged.note("load-sent", {"load-lowered", {{"count", count}, {"change", change}}});
  judged.out.outcome += "; the load was lowered " + change + " after HTTP 429";
}

}  // namespace roulette::chaos::workload::signing
