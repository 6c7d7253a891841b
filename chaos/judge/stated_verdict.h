// A verdict.json that somebody presents, compared with the verdict that its records give.
//
// Invariant: everything but the sentences is compared: result, statuses, counts, figures and, from
// rules 2 on, findings and coverage. The sentences of a stated verdict are never displayed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::judge {

// kFirstRules where it names none; nothing where the text is no verdict or `rules` no version.
[[nodiscard]] std::optional<RulesVersion> stated_rules(std::string_view text);

// The wording that it declares (kWording in wording.h); 1 where it declares none.
[[nodiscard]] std::int64_t stated_wording(std::string_view text);

enum class Match : std::uint8_t {
  Identical,     // every byte that its rules define
  OlderWording,  // all data; it declares an older wording, which this build cannot reproduce
  OtherWording,  // all data, but its sentences differ, and no older wording explains that
  Differs,
};
struct StatedVerdict {
  Match match = Match::Differs;
  std::string difference;  // of Differs: the first place, as "/invariants/3/status"
};
// `derived` was judged under stated_rules(text).
[[nodiscard]] StatedVerdict compare_stated(std::string_view text, const Verdict& derived);

// Sets `verdict.other` where the two results differ.
void note_other_result(Verdict& verdict, const Verdict& under_other_rules);

}  // namespace roulette::chaos::judge
