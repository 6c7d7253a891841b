// A verdict.json that somebody presents, beside the verdict that its records give.
//
// Invariant: under today's rules, everything but the sentences is compared. Under older rules
// nothing is compared, and the worse result counts. The sentences of a stated verdict are never
// displayed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::judge {

struct StatedVerdict {
  RulesVersion rules = kFirstRules;
  std::int64_t wording = 1;  // kWording in wording.h
  VerdictKind result = VerdictKind::Inconclusive;
  std::vector<std::pair<std::string, InvariantStatus>> invariants = {};
};
// Nothing if the text is not a verdict in the tool's layout.
[[nodiscard]] std::optional<StatedVerdict> read_stated(std::string_view text);

enum class Match : std::uint8_t {
  Identical,
  OlderRules,    // it is not compared
  OtherWording,  // all data, but its sentences differ
  Differs,
};
struct Comparison {
  Match match = Match::Differs;
  std::string difference = {};  // of Differs: the first place, as "/invariants/3/status"
};
[[nodiscard]] Comparison compare_stated(std::string_view text, const Verdict& derived);

// If its rules are older, sets `derived.older`, and adds a claim for a result that is worse.
void take_older_verdict(const StatedVerdict& stated, Verdict& derived);
// Whether the records differ from those that journal.json lists.
[[nodiscard]] bool has_changed_records(const Verdict& verdict);
// Whether older rules passed a run in which today's find a violation, or damaged records.
[[nodiscard]] bool is_unconfirmed_pass(const Verdict& verdict);

}  // namespace roulette::chaos::judge
