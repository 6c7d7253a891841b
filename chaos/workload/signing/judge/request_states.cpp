// What became of each digest that the signer was to sign: see signing_rules.h.
//
// Invariant: each is in exactly one state, and the headline names every state that occurred. Late
// is not unsigned. Whether a state is held against the signer is decided elsewhere.
#include <algorithm>
#include <array>
#include <map>

#include "chaos/judge/own_system.h"
#include "chaos/workload/client/job_states.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

enum class DigestState : std::uint8_t {
  Signed,
  Late,
  Invalid,
  Refused,
  Failed,
  Unanswered,
  Unfollowed
};
constexpr std::array kDigestStateWords{"signed and verified",
                                       "signed late",
                                       "without a valid signature",
                                       "refused",
                                       "failed",
                                       "unanswered",
                                       "still open when the run stopped asking"};
using DigestCounts = std::map<DigestState, std::uint64_t>;

bool is_polled(const experiment::RequestStep& step) {
  return !step.until.empty();
}

DigestState state_of_digest(const SigningJudgement& judged, const Digest& digest) {
  const SigningHistory& history = judged.history;
  if (digest.signed_by) {
    const std::int64_t took_us = judged.tool_time.latency_us({digest.intended_us, digest.until_us});
    return took_us > history.outage_limit_us() ? DigestState::Late : DigestState::Signed;
  }
  const auto claimed = [&](std::size_t one) { return history.requests[one].outcome == "accepted"; };
  if (std::ranges::any_of(digest.requests, claimed)) return DigestState::Invalid;
  if (digest.refused) return DigestState::Refused;
  const SignRequest& last = history.requests[digest.requests.back()];
  if (last.job.empty() ? last.ok() && std::ranges::any_of(history.plan().client.then, is_polled)
                       : last.job != kJobFailed)
    return DigestState::Unfollowed;
  return last.answered || last.not_sent ? DigestState::Failed : DigestState::Unanswered;
}

std::string states_in_words(const SigningHistory& history, DigestCounts counts) {
  counts.try_emplace(DigestState::Signed, 0);
  const std::string out = joined(counts, ", ", [](const DigestCounts::value_type& one) {
    return std::to_string(one.second) + " " +
           kDigestStateWords.at(static_cast<std::size_t>(one.first));
  });
  if (history.skipped_us.empty()) return out;
  return out + "; " + std::to_string(history.skipped_us.size()) + " more NEVER SENT";
}

// Where nothing was ever signed, that is what to look at first.
judge::Finding nothing_signed(const SigningHistory& history) {
  std::vector<const judge::ClientRequest*> requests;
  for (const SignRequest& request : history.requests) requests.push_back(&request);
  judge::Finding out("nothing-signed");
  out.causes = judge::answers_by_status(requests);
  return out;
}

}  // namespace

void count_digests(const SigningJudgement& judged) {
  judge::Verdict& verdict = judged.out.verdict;
  DigestCounts counts;
  for (const Digest* digest : judged.history.wanted) {
    if (digest->purpose == "conflict" || digest->replaced) continue;
    ++verdict.load_requested;
    ++counts[state_of_digest(judged, *digest)];
    if (digest->signed_by)
      ++verdict.load_settled;
    else
      ++(digest->refused ? verdict.load_rejected : verdict.load_indeterminate);
  }
  verdict.load_acknowledged = verdict.load_settled;
  const std::uint64_t left = verdict.load_requested - verdict.load_settled;
  judged.out.outcome = counted(verdict.load_requested, "signing request") + ": " +
                       states_in_words(judged.history, counts);
  if (left > 0 && std::ranges::any_of(judged.history.plan().client.then, is_polled))
    judged.note("quorum-continuity",
                {"digests-not-followed", {{"count", left}, {"of", verdict.load_requested}}});
  else if (left > 0)
    judged.note(
        "quorum-continuity",
        judge::Finding("digests-unsigned", {{"count", left}, {"of", verdict.load_requested}}));
  if (verdict.load_settled == 0)
    judged.out.doubt(judge::Topic::Invariants, nothing_signed(judged.history));
}

// A request that the first fault met while it was young shows nothing.
std::optional<judge::Finding> never_worked(const SigningHistory& history) {
  const std::int64_t fault_us = first_fault_us(history);
  std::vector<const judge::ClientRequest*> failed;
  for (const Digest* digest : history.first_sent_in({0, fault_us})) {
    if (!digest->purpose.empty() && digest->purpose != "heartbeat") continue;
    if (digest->signed_by && digest->until_us < fault_us) return std::nullopt;
    const SignRequest& first = history.requests[digest->requests.front()];
    if (first.answered_us < fault_us || fault_us - first.invoked_us > history.outage_limit_us())
      failed.push_back(&first);
  }
  if (failed.empty()) return std::nullopt;
  judge::Finding out("signer-does-not-work-yet");
  out.causes = judge::answers_by_status(failed);
  return out;
}

}  // namespace roulette::chaos::workload::signing
