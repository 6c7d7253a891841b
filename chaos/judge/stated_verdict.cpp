// See stated_verdict.h.
#include "chaos/judge/stated_verdict.h"

#include <algorithm>
#include <limits>

#include "chaos/base/text/shallow_json.h"
#include "chaos/judge/wording.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

using Stated = ordered_json;

constexpr const char* kKeysSinceRules2[] = {"rules",    "wording", "findings",  "violation_counts",
                                            "coverage", "outages", "unanswered"};

// Of a list of sentences, how many there are.
Stated sentence_count(const Stated& list) {
  const bool sentences =
      list.is_array() &&
      std::all_of(list.begin(), list.end(), [](const Stated& one) { return one.is_string(); });
  return sentences ? Stated(list.size()) : Stated();
}

void erase_sentence(Stated& object, const char* key) {
  if (object.contains(key) && object.at(key).is_string()) object.erase(key);
}

// Throws where a key that every verdict has is missing.
Stated without_sentences(Stated verdict, RulesVersion rules) {
  Stated& reasons = verdict.at("reasons");
  reasons = sentence_count(reasons);
  // The first rules did not fix how their doubts are divided into sentences.
  if (rules == kFirstRules && reasons.is_number()) reasons = reasons != 0;
  for (Stated& invariant : verdict.at("invariants")) {
    invariant.at("violations") = sentence_count(invariant.at("violations"));
    erase_sentence(invariant, "note");
  }
  if (rules == kFirstRules) return verdict;
  for (Stated& limit : verdict.at("coverage").at("limits")) erase_sentence(limit, "text");
  if (rules >= kClaimRules) erase_sentence(verdict.at("strength"), "text");
  verdict.erase("wording");
  return verdict;
}

StatedVerdict compare_data(std::string_view text, const Stated& stated, const Verdict& derived) {
  Stated due = Stated::parse(verdict_json(derived));
  if (derived.rules == kFirstRules) {
    for (const char* key : kKeysSinceRules2) due.erase(key);
  }
  if (due.dump(2) + "\n" == text) return {Match::Identical, ""};
  const Stated have = without_sentences(stated, derived.rules);
  const Stated want = without_sentences(std::move(due), derived.rules);
  if (have.dump() != want.dump()) {
    const Stated patch = Stated::diff(have, want);
    return {Match::Differs, patch.empty() ? "its layout" : patch[0].at("path").get<std::string>()};
  }
  if (derived.rules == kFirstRules) return {Match::OlderWording, ""};
  // Wording 1 went with the first rules only.
  const std::int64_t oldest = derived.rules >= kMetricRules  ? kFirstMetricWording
                              : derived.rules >= kClaimRules ? kFirstClaimWording
                                                             : 2;
  const Stated& wording = stated.at("wording");
  if (!wording.is_number_integer() || wording < oldest) return {Match::Differs, "/wording"};
  return {wording < kWording ? Match::OlderWording : Match::OtherWording, ""};
}

}  // namespace

std::optional<RulesVersion> stated_rules(std::string_view text) {
  const Stated stated = parse_shallow<Stated>(text);
  if (!stated.is_object() || !stated.contains("verdict")) return std::nullopt;
  if (!stated.contains("rules")) return kFirstRules;
  const Stated& rules = stated.at("rules");
  if (!rules.is_number_unsigned() || rules < kFirstRules ||
      rules.get<std::uint64_t>() > std::numeric_limits<RulesVersion>::max())
    return std::nullopt;
  return rules.get<RulesVersion>();
}

std::int64_t stated_wording(std::string_view text) {
  const Stated stated = parse_shallow<Stated>(text);
  const Stated wording = stated.is_object() ? stated.value("wording", Stated()) : Stated();
  return wording.is_number_integer() ? wording.get<std::int64_t>() : 1;
}

StatedVerdict compare_stated(std::string_view text, const Verdict& derived) {
  const Stated stated = parse_shallow<Stated>(text);
  // One spelling: a key that appears twice would show another reader another value.
  if (!stated.is_object() || stated.dump(2) + "\n" != text) return {Match::Differs, "its layout"};
  try {
    return compare_data(text, stated, derived);
  } catch (const Stated::exception&) {
    return {Match::Differs, "its keys"};
  }
}

void note_other_result(Verdict& verdict, const Verdict& under_other_rules) {
  if (verdict.verdict == under_other_rules.verdict) return;
  verdict.other =
      OtherResult{under_other_rules.rules, under_other_rules.verdict, under_other_rules.reasons};
}

}  // namespace roulette::chaos::judge
