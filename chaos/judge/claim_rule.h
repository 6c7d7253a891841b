// A claim as one named function over facts, with its sentence and the wording of its findings.
//
// To add a claim, write its function and register it with add_claim_rule(). `Facts` is RunRecords
// for every run on a user's own system, or the facts of one workload.
// Invariant: a rule reads facts only, and no other rule's result.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/registry.h"
#include "chaos/judge/claim.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

template <class Facts>
struct ClaimRule {
  // Nothing where the run does not make this claim. It need not set the id, nor limit and count
  // its violations.
  std::optional<Claim> (*check)(const Facts&) = nullptr;
  // What it means that the claim held. One with a sentence is an invariant, and has its own row.
  const char* sentence = nullptr;
};

// A verdict lists the claims in the order in which they were added.
template <class Facts>
void add_claim_rule(experiment::Registry& registry, const std::string& id, ClaimRule<Facts> rule,
                    std::span<const Wording> wording = {}) {
  registry.add(id, rule);
  registry.add(id, WordingTable{wording});
}

struct RuleResult {
  Claim claim;  // with all its violations
  bool is_invariant = false;
};

template <class Facts>
[[nodiscard]] std::vector<RuleResult> claims_about(const Facts& facts) {
  std::vector<RuleResult> out;
  for (const auto& [id, rule] : experiment::registry().all<ClaimRule<Facts>>()) {
    std::optional<Claim> claim = rule->check(facts);
    if (!claim) continue;
    claim->id = id;
    claim->violation_count =
        std::max<std::uint64_t>(claim->violation_count, claim->violations.size());
    out.push_back({std::move(*claim), rule->sentence != nullptr});
  }
  return out;
}

}  // namespace roulette::chaos::judge
