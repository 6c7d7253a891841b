// From what the checkers stated to a verdict's claims, and the reasons that display them. See
// checker.h.
//
// Invariant: a reason is left out only where another one already rules out a pass.
#include <algorithm>
#include <array>
#include <utility>

#include "chaos/judge/checker.h"
#include "common/base/assert.h"

namespace roulette::chaos::judge {
namespace {

bool is_required(const CheckerList& list, const std::string& id) {
  return std::ranges::count(list.required, id) > 0;
}

bool is_invariant(const Verdict& verdict, const std::string& id) {
  return std::ranges::count(verdict.invariants, id, &InvariantResult::id) > 0;
}

// The judge examines each topic of every run, which counts as one comparison.
Claim topic_claim(const Assessment& assessed, Topic topic) {
  Claim out = Claim::shown(claim_of(topic), 1);
  const auto found = assessed.reasons.find(topic);
  if (found == assessed.reasons.end()) return out;
  out.violations = found->second.fail;
  out.violation_count = out.violations.size();
  out.doubts = found->second.inconclusive;
  return out;
}

Claim invariant_claim(const InvariantResult& result, bool required) {
  ROULETTE_ASSERT(result.status != InvariantStatus::Fail || !result.findings.empty());
  Claim out{result.id, result.checked, result.violation_count, result.findings};
  if (result.status == InvariantStatus::Pass || result.status == InvariantStatus::Fail) return out;
  if (result.status == InvariantStatus::NotExercised && !required && !result.waived_by.empty()) {
    Finding untested("invariant-untested", {{"id", result.id}});
    untested.causes = result.notes;
    out.add(Claim::waived(result.id, result.waived_by, std::move(untested)));
    return out;
  }
  const bool is_unexplained = !required && result.notes.empty();
  out.doubts.push_back(is_unexplained ? Finding("nothing-checked") : doubt_about(result));
  return out;
}

void add_invariant_claims(const CheckerList& list, Verdict& verdict) {
  for (InvariantResult& result : verdict.invariants) {
    // Not even a checker's own slip may claim a pass over nothing.
    if (result.status == InvariantStatus::Pass && result.checked == 0)
      result.status = InvariantStatus::Inconclusive;
    verdict.claims.push_back(invariant_claim(result, is_required(list, result.id)));
  }
  for (const std::string& id : list.required) {
    if (!is_invariant(verdict, id))
      verdict.claims.push_back(Claim::open(id, {"required-unknown", {{"id", id}}}));
  }
}

void add_stated_claims(Assessment& assessed) {
  Verdict& verdict = assessed.verdict;
  for (Claim& claim : assessed.stated) {
    // An invariant's status must not differ from its claim, so only its Findings decide both.
    ROULETTE_ASSERT(!is_invariant(verdict, claim.id) ||
                    (claim.violations.empty() && claim.doubts.empty() && claim.waivers.empty()));
    add_claim(verdict.claims, std::move(claim));
  }
  for (Claim& claim : verdict.claims) {
    if (claim.state() == ClaimState::Open && claim.doubts.empty())
      claim.doubts.push_back({"claim-unchecked", {{"id", claim.id}}});
  }
}

// A full disk ends processes and loses their records, which can look like any violation.
void doubt_violations(Assessment& assessed) {
  const auto move_all = [](std::vector<Finding>& from, std::vector<Finding>& to) {
    to.insert(to.end(), from.begin(), from.end());
    from.clear();
  };
  for (InvariantResult& result : assessed.verdict.invariants) {
    if (result.status != InvariantStatus::Fail) continue;
    result = {.id = result.id,
              .checked = result.checked,
              .violations = {},
              .note = result.violations.front(),
              .notes = {result.findings.front()}};
  }
  for (auto& [topic, found] : assessed.reasons) move_all(found.fail, found.inconclusive);
  for (Claim& claim : assessed.stated) {
    move_all(claim.violations, claim.doubts);
    claim.violation_count = 0;
  }
  assessed.verdict.stories.clear();
  assessed.outcome = "stopped by a failure of the test machine";
}

// One damaged record leaves many invariants open. Those that are not required come last, and only
// with something new to say.
void list_optional_doubts(const std::vector<Finding>& doubts, std::vector<Finding>& listed) {
  const auto is_listed = [&listed](const Finding& one) {
    return std::ranges::find(listed, one) != listed.end();
  };
  for (const Finding& doubt : doubts) {
    if (doubt.causes.empty() || !std::ranges::all_of(doubt.causes, is_listed))
      listed.push_back(doubt);
  }
}

bool is_about_same_fault(const Finding& one, const Finding& other) {
  return one.arguments.contains("signal") && other.arguments.contains("signal") &&
         one.arguments.contains("fault") && other.arguments.contains("fault") &&
         one.arguments.at("fault") == other.arguments.at("fault");
}

Reasons listed_reasons(const CheckerList& list, const Verdict& verdict) {
  Reasons out;
  std::vector<Finding> optional;
  for (const Claim& claim : verdict.claims) {
    out.fail.insert(out.fail.end(), claim.violations.begin(), claim.violations.end());
    if (claim.id == claim_of(Topic::Records) && !out.inconclusive.empty()) continue;
    const bool is_optional = is_invariant(verdict, claim.id) && !is_required(list, claim.id);
    for (const Finding& doubt : claim.doubts) {
      const auto repeats = [&](const Finding& known) { return is_about_same_fault(known, doubt); };
      if (claim.id != claim_of(Topic::Faults) || std::ranges::none_of(out.inconclusive, repeats))
        (is_optional ? optional : out.inconclusive).push_back(doubt);
    }
  }
  list_optional_doubts(optional, out.inconclusive);
  return out;
}

}  // namespace

const char* claim_of(Topic topic) {
  constexpr std::array kIds{"operations-explained", "run-completed",    "schedule-followed",
                            "faults-proven",        "floors-reached",   "expectations-met",
                            "records-complete",     "records-unchanged"};
  return kIds.at(static_cast<std::size_t>(topic));
}

Finding doubt_about(const InvariantResult& result) {
  Finding out = result.status == InvariantStatus::NotExercised ? Finding("required-not-exercised")
                                                               : Finding("required-inconclusive");
  out.invariant = result.id;
  out.causes = result.notes;
  return out;
}

void conclude(const CheckerList& list, Assessment& assessed) {
  Verdict& verdict = assessed.verdict;
  const bool machine_failed =
      assessed.facts.interrupted && assessed.facts.stopped_by == record::Stopper::Machine;
  if (machine_failed) doubt_violations(assessed);
  verdict.claims = {topic_claim(assessed, Topic::Invariants)};
  add_invariant_claims(list, verdict);
  for (const Topic topic : {Topic::Ending, Topic::Schedule, Topic::Faults, Topic::Floors,
                            Topic::Objectives, Topic::Records, Topic::Folder})
    verdict.claims.push_back(topic_claim(assessed, topic));
  add_stated_claims(assessed);
  const bool none_held =
      std::ranges::count(verdict.invariants, InvariantStatus::Pass, &InvariantResult::status) == 0;
  if (none_held && result_of(verdict.claims) == VerdictKind::Pass)
    verdict.claims.front().doubts.emplace_back("nothing-checked");
  Reasons listed = listed_reasons(list, verdict);
  const auto is_stop = [](const Finding& doubt) { return doubt.code == "interrupted"; };
  if (machine_failed) std::ranges::stable_partition(listed.inconclusive, is_stop);
  set_result(verdict, std::move(listed));
}

}  // namespace roulette::chaos::judge
