// What the sessions show: who made each signature, and the claim `member-nonces-unique`. See
// signing_rules.h.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/verdict_summary.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kMemberNoncesClaim[] = "member-nonces-unique";

bool is_signed(const SigningHistory& history, const Session& session) {
  return session.digest && history.digests[*session.digest].signed_by;
}

struct NonceUse {
  const Session* session = nullptr;
  const SessionMember* member = nullptr;
};

SigningViolation member_nonce_reused(const SigningHistory& history, const std::string& nonce,
                                     const NonceUse& first, const NonceUse& again) {
  const Digest& earlier = history.digests[*first.session->digest];
  const Digest& later = history.digests[*again.session->digest];
  return {{"member-nonce-reused",
           {{"member", again.member->member},
            {"field", history.plan().quorum.nonce_field},
            {"digest", later.hex},
            {"first_digest", earlier.hex},
            {"first", history.ref(first.member->at)},
            {"at", history.ref(again.member->at)}}},
          "nonce " + judge::short_hash(nonce),
          "used by " + again.member->member + " for two different digests",
          {earlier.requests.front(), later.requests.front()},
          {earlier.sent_us, later.until_us}};
}

}  // namespace

std::vector<std::string> Session::signers(std::size_t threshold) const {
  const auto is_behind = [&](const SessionMember& one) {
    return std::ranges::count_if(members, [&](const SessionMember& other) {
             return other.sent && other.rounds.size() > one.rounds.size();
           }) >= static_cast<std::ptrdiff_t>(threshold);
  };
  std::vector<std::string> out;
  for (const SessionMember& one : members) {
    if (one.sent && !is_behind(one)) out.push_back(one.member);
  }
  return out;
}

void note_sessions(const SigningJudgement& judged) {
  std::map<std::string, std::uint64_t> signatures;  // by member
  std::vector<std::string> rounds;
  std::uint64_t count = 0;
  bool by_time = false;
  for (const Session& session : judged.history.sessions) {
    if (!is_signed(judged.history, session)) continue;
    ++count;
    for (const std::string& one : session.signers(judged.history.plan().quorum.threshold))
      ++signatures[one];
    for (const SessionMember& one : session.members) {
      by_time = by_time || one.by_time;
      if (count == 1 && one.rounds.size() > rounds.size()) rounds = one.rounds;
    }
  }
  if (count == 0) return;
  const std::string members = joined(signatures, ", ", [](const auto& one) {
    return one.first + " in " + std::to_string(one.second);
  });
  judged.note("signature-valid",
              judge::Finding(by_time ? "sessions-by-time" : "sessions-seen",
                             {{"count", count}, {"members", members}, {"rounds", rounds}}));
}

void check_member_nonces(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const QuorumPlan& quorum = history.plan().quorum;
  std::map<std::string, NonceUse> uses;
  std::set<std::string> unseen(quorum.parts.begin(), quorum.parts.end());
  for (const Session& session : history.sessions) {
    if (!session.digest) continue;
    for (const SessionMember& member : session.members) {
      for (const std::string& nonce : member.nonces) {
        unseen.erase(member.member);
        const NonceUse use{&session, &member};
        const NonceUse& first = uses.emplace(nonce, use).first->second;
        if (first.session->digest != session.digest)
          judged.violated(findings, member_nonce_reused(history, nonce, first, use));
      }
    }
  }
  if (findings.failed()) return;
  if (uses.empty())
    return judged.out.state(judge::Claim::open(
        kMemberNoncesClaim,
        judge::Finding("nonce-field-not-seen", {{"field", quorum.nonce_field}})));
  judged.out.state(judge::Claim::shown(kMemberNoncesClaim, uses.size()));
  if (!unseen.empty())
    judged.waive(kMemberNoncesClaim, "faults",
                 {"member-nonces-missing",
                  {{"members", std::vector<std::string>(unseen.begin(), unseen.end())}}});
  if (history.sessions_are_cut)
    judged.waive(kMemberNoncesClaim, "workload.rate_per_s", judge::Finding("sessions-cut"));
}

}  // namespace roulette::chaos::workload::signing
