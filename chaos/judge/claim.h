// One thing that a pass asserts about a run, and what the records say of it.
//
// Invariant: a verdict's result follows from its claims alone. A claim's state follows from its
// contents, so adding to a claim can never take back a violation or a doubt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/finding.h"

namespace roulette::chaos::judge {

inline constexpr std::size_t kMaxViolationsKept = 20;  // of one claim; the rest is counted

enum class ClaimState : std::uint8_t { Violated, Open, Waived, Shown };  // the gravest first
[[nodiscard]] const char* claim_state_name(ClaimState state);

struct Claim {
  // The records show that it is false. The run fails.
  [[nodiscard]] static Claim violated(std::string id, Finding what);
  // The run saw something that it cannot explain, or too little. The run is inconclusive.
  [[nodiscard]] static Claim open(std::string id, Finding why);
  // The experiment does not ask for it. `key` is what to change in the file to have it tested.
  [[nodiscard]] static Claim waived(std::string id, std::string key, Finding untested);
  // It held in so many comparisons. A claim that has none in the end is open.
  [[nodiscard]] static Claim shown(std::string id, std::uint64_t checked);
  // A figure that the claim's own check has weighed. It is displayed, and shows nothing by itself.
  [[nodiscard]] static Claim noted(std::string id, Finding figure);

  [[nodiscard]] ClaimState state() const;
  void add(Claim more);

  std::string id;  // lower case with hyphens; docs/audit/verdict.md lists them
  std::uint64_t checked = 0;
  std::uint64_t violation_count = 0;  // also those that were not kept
  std::vector<Finding> violations = {}, doubts = {}, waivers = {}, notes = {};
  std::string waived_by = {};  // of the first waiver: "system.payment.status"
};

// Adds to the claim with that id, or appends a new one.
void add_claim(std::vector<Claim>& claims, Claim claim);
[[nodiscard]] const Claim* find_claim(const std::vector<Claim>& claims, std::string_view id);

}  // namespace roulette::chaos::judge
