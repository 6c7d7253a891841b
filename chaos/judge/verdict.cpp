// See verdict.h. The judge itself is in judge.cpp.
#include "chaos/judge/verdict.h"

#include <algorithm>
#include <array>

#include "chaos/judge/wording.h"
#include "common/base/assert.h"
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

VerdictKind result_of(const std::vector<Claim>& claims) {
  const auto any = [&](ClaimState state) {
    return std::ranges::count(claims, state, &Claim::state) > 0;
  };
  if (any(ClaimState::Violated)) return VerdictKind::Fail;
  return any(ClaimState::Open) || claims.empty() ? VerdictKind::Inconclusive : VerdictKind::Pass;
}

void set_result(Verdict& verdict, Reasons listed) {
  verdict.verdict = result_of(verdict.claims);
  ROULETTE_ASSERT((verdict.verdict == VerdictKind::Pass) ==
                  (listed.fail.empty() && listed.inconclusive.empty()));
  verdict.reasons.clear();
  for (const Finding& found : listed.fail)
    verdict.reasons.push_back((found.invariant.empty() ? "" : found.invariant + ": ") +
                              text_of(found));
  for (const Finding& doubt : listed.inconclusive) verdict.reasons.push_back(text_of(doubt));
  verdict.findings = std::move(listed);
  verdict.summary = summary_of(verdict);
}

std::vector<ClaimLimit> limits_of(const Verdict& verdict) {
  std::vector<ClaimLimit> out;
  for (const Claim& claim : verdict.claims) {
    for (const Finding& waiver : claim.waivers) out.push_back({waiver, claim.id, claim.waived_by});
    for (const Finding& note : claim.notes) out.push_back({note, claim.id});
  }
  return out;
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
