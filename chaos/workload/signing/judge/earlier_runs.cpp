// Nonces and slots that an earlier run of the same series has used: see signing_rules.h.
//
// Invariant: both signatures of a violation are in this run's records, and the judge has verified
// both. That no earlier one was left out rests on the run.
#include <map>
#include <set>
#include <string>

#include "chaos/judge/verdict_summary.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "chaos/workload/signing/nonces.h"

namespace roulette::chaos::workload::signing {
namespace {

std::set<std::string> all_nonces(const SigningPlan& plan, const std::string& signature,
                                 const std::vector<std::string>& commitments) {
  std::set<std::string> out = nonces_in(commitments);
  out.insert("R=" + nonce_of(plan, signature));
  return out;
}

void report_repeat(SigningJudgement& judged, judge::Findings& findings, judge::Finding found,
                   std::size_t number, const EarlierSignature& earlier) {
  const SigningHistory& history = judged.history;
  const SignRequest& request = history.requests[number];
  const std::string& digest = history.digests[request.digest].hex;
  found.records["first"] = history.ref(earlier.at);
  found.records["at"] = history.ref(request.answer_at);
  judged.violated(findings, {found,
                             "digest " + judge::short_hash(digest),
                             "signed with what an earlier run had used",
                             {number},
                             between(request, request)});
}

}  // namespace

void check_earlier_nonces(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  if (history.earlier_compared > 0)
    judged.out.state(judge::Claim::shown("earlier-runs-compared", history.earlier_compared));
  std::map<std::string, const EarlierSignature*> used;
  for (const EarlierSignature& one : history.earlier) {
    for (const std::string& nonce :
         all_nonces(history.plan(), one.line.signature, listed_commitments(one.line.commitments)))
      used.emplace(nonce, &one);
  }
  for (std::size_t number = 0; !used.empty() && number < history.requests.size(); ++number) {
    const SignRequest& request = history.requests[number];
    if (!request.valid) continue;
    for (const std::string& nonce :
         all_nonces(history.plan(), request.signature, request.commitments)) {
      const auto first = used.find(nonce);
      if (first == used.end() || first->second->digest == history.digests[request.digest].hex)
        continue;
      report_repeat(judged, findings,
                    {"nonce-of-earlier-run", {{"nonce", nonce}, {"run", first->second->line.run}}},
                    number, *first->second);
      break;
    }
  }
}

void check_earlier_slots(SigningJudgement& judged, judge::Findings& findings) {
  std::map<std::int64_t, const EarlierSignature*> used;
  for (const EarlierSignature& one : judged.history.earlier) {
    if (one.line.slot) used.emplace(*one.line.slot, &one);
  }
  for (const Digest* digest : judged.history.wanted) {
    if (!digest->slot || !digest->signed_by) continue;
    const auto first = used.find(*digest->slot);
    if (first == used.end() || first->second->digest == digest->hex) continue;
    findings.checked();
    report_repeat(
        judged, findings,
        {"slot-of-earlier-run", {{"slot", *digest->slot}, {"run", first->second->line.run}}},
        *digest->signed_by, *first->second);
  }
}

}  // namespace roulette::chaos::workload::signing
