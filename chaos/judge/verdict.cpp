// See verdict.h. The judge itself is in judge.cpp.
#include "chaos/judge/verdict.h"

#include <algorithm>
#include <array>

#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

std::string summary_of(const Verdict& verdict) {
  if (verdict.verdict == VerdictKind::Pass)
    return "Every required invariant held, with " + counted(verdict.faults_proven, "proven fault");
  if (verdict.verdict == VerdictKind::Inconclusive)
    return "The run shows neither a pass nor a failure: " + verdict.reasons.front();
  if (!verdict.harm.empty()) return verdict.harm;
  std::string violated;
  for (const InvariantResult& result : verdict.invariants) {
    if (result.status == InvariantStatus::Fail)
      violated += (violated.empty() ? "" : ", ") + result.id;
  }
  if (violated.empty()) return "The run failed: " + verdict.reasons.front();
  return "The run violated " + violated;
}

}  // namespace

const char* status_name(InvariantStatus status) {
  constexpr std::array kNames{"pass", "fail", "inconclusive", "not-exercised"};
  return kNames.at(static_cast<std::size_t>(status));
}

const char* verdict_name(VerdictKind verdict) {
  constexpr std::array kNames{"pass", "fail", "inconclusive"};
  return kNames.at(static_cast<std::size_t>(verdict));
}

int verdict_exit_code(VerdictKind verdict) {
  return verdict == VerdictKind::Pass ? 0 : verdict == VerdictKind::Fail ? 1 : 2;
}

bool is_worse(VerdictKind verdict, VerdictKind than) {
  return verdict != than && (verdict == VerdictKind::Fail || than == VerdictKind::Pass);
}

void conclude(Verdict& verdict, Reasons reasons) {
  verdict.verdict = !reasons.fail.empty()           ? VerdictKind::Fail
                    : !reasons.inconclusive.empty() ? VerdictKind::Inconclusive
                                                    : VerdictKind::Pass;
  verdict.reasons.clear();
  for (const Finding& found : reasons.fail)
    verdict.reasons.push_back((found.invariant.empty() ? "" : found.invariant + ": ") +
                              text_of(found));
  for (const Finding& doubt : reasons.inconclusive) verdict.reasons.push_back(text_of(doubt));
  verdict.findings = std::move(reasons);
  verdict.summary = summary_of(verdict);
}

std::vector<std::string> not_applicable(const Verdict& verdict) {
  std::vector<std::string> out;
  for (const InvariantResult& result : verdict.invariants) {
    const bool required =
        std::ranges::any_of(verdict.findings.inconclusive,
                            [&](const Finding& doubt) { return doubt.invariant == result.id; });
    if (result.status == InvariantStatus::NotExercised && !required)
      out.push_back(result.id + (result.note.empty() ? "" : " (" + result.note + ")"));
  }
  return out;
}

}  // namespace roulette::chaos::judge
