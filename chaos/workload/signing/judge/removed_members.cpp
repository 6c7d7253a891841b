// What a resharing changes in a run's history, and what the URLs of removed members answered.
//
// Invariant: a failure at such a URL is never held against the signer. It is evidence only if that
// URL signed before, and the quorum was up.
#include <algorithm>

#include "chaos/experiment/registry.h"
#include "chaos/judge/time_search.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

std::vector<judge::Resharing> resharings_of(const judge::RunRecords& records) {
  const auto* entry = experiment::registry().find<judge::Resharings>(judge::kQuorumEntry);
  return entry == nullptr ? std::vector<judge::Resharing>() : entry->of(records);
}

// The name of the endpoint that is this part's own; empty if there is none.
std::string endpoint_of_part(const SigningHistory& history, const std::string& name) {
  const experiment::ClientPlan& client = history.plan().client;
  for (std::size_t i = 0; i < client.request.urls.size(); ++i) {
    const auto* part = experiment::part_at(*history.experiment.system, client.request.urls[i]);
    if (part != nullptr && part->name == name) return experiment::endpoint_names(client).at(i);
  }
  return "";
}

judge::Claim exclusion_of(const SigningJudgement& judged, const judge::Resharing& removal,
                          const std::string& member) {
  constexpr char kClaim[] = "removed-members-excluded";
  const SigningHistory& history = judged.history;
  const std::string endpoint = endpoint_of_part(history, member);
  const auto able = able_to_sign(history.plan().quorum, judged.timeline);
  const judge::Interval removed{*removal.fault->ready_us, removal.undone_us};
  bool was_asked = false;
  for (const SignRequest& request : history.sent_in(removed)) {
    if (endpoint.empty() || request.coordinator.str() != endpoint || request.get() ||
        history.digests[request.digest].sent_us < removed.from || request.answered_us >= removed.to)
      continue;
    if (request.valid)
      return judge::Claim::violated(
          kClaim,
          {"removed-member-signed", {{"member", member}, {"at", history.ref(request.answer_at)}}});
    was_asked = was_asked || (!request.not_sent &&
                              judge::one_contains(able, request.invoked_us, request.answered_us));
  }
  if (was_asked && history.last_signature_at(endpoint, removal.fault->sent_us))
    return judge::Claim::shown(kClaim, 1);
  return judge::Claim::waived(kClaim, "system.signing.request.urls",
                              {"removed-member-not-asked", {{"member", member}}});
}

}  // namespace

void note_resharings(SigningHistory& history) {
  for (const judge::Resharing& one : resharings_of(history)) {
    for (const std::string& member : one.removes) {
      const std::string endpoint = endpoint_of_part(history, member);
      for (SignRequest& request : history.requests) {
        if (!endpoint.empty() && !request.valid && request.coordinator.str() == endpoint &&
            request.answered_us >= one.fault->sent_us && request.invoked_us < one.undone_us)
          request.to_removed = true;
      }
    }
    const QuorumPlan& quorum = history.plan().quorum;
    if (!one.is_complete || quorum.threshold == quorum.parts.size()) continue;
    for (const std::string& member : quorum.parts)
      history.reshared.emplace_back(*one.fault).victim = member;
  }
}

void check_removed_members(const SigningJudgement& judged) {
  std::set<std::string> checked;  // a procedure may be repeated
  for (const judge::Resharing& one : resharings_of(judged.history)) {
    for (const std::string& member : one.removes) {
      if (!one.is_complete || !one.fault->counts()) continue;
      judge::Claim claim = exclusion_of(judged, one, member);
      const bool is_violated = claim.state() == judge::ClaimState::Violated;
      if (is_violated && judged.out.verdict.harm.empty())
        judged.out.verdict.harm = "The signer signed at a member that had been removed";
      if (checked.insert(member).second || is_violated) judged.out.state(std::move(claim));
    }
  }
}

}  // namespace roulette::chaos::workload::signing
