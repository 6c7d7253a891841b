// See stated_verdict.h.
#include "chaos/judge/stated_verdict.h"

#include <algorithm>
#include <limits>

#include "chaos/base/text/shallow_json.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {
namespace {

using Stated = ordered_json;

constexpr char kOlderVerdictClaim[] = "older-verdict-passed";

// Throws std::bad_optional_access for a word that `name` does not give.
template <class Enum>
Enum named_by(const Stated& word, const char* (*name)(Enum), Enum last) {
  std::optional<Enum> out;
  for (int number = 0; number <= static_cast<int>(last); ++number) {
    if (word == name(static_cast<Enum>(number))) out = static_cast<Enum>(number);
  }
  return out.value();
}

bool is_open(const Verdict& verdict, Topic topic) {
  const Claim* claim = find_claim(verdict.claims, claim_of(topic));
  return claim != nullptr && claim->state() == ClaimState::Open;
}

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
Stated without_sentences(Stated verdict) {
  verdict.at("reasons") = sentence_count(verdict.at("reasons"));
  for (Stated& invariant : verdict.at("invariants")) {
    invariant.at("violations") = sentence_count(invariant.at("violations"));
    erase_sentence(invariant, "note");
  }
  for (Stated& limit : verdict.at("coverage").at("limits")) erase_sentence(limit, "text");
  erase_sentence(verdict.at("strength"), "text");
  verdict.erase("wording");
  return verdict;
}

}  // namespace

std::optional<StatedVerdict> read_stated(std::string_view text) try {
  const Stated stated = parse_shallow<Stated>(text);
  // One spelling: a key that appears twice would show another reader another value.
  if (!stated.is_object() || stated.dump(2) + "\n" != text) return std::nullopt;
  const Stated rules = stated.value("rules", Stated(kFirstRules));
  const Stated wording = stated.value("wording", Stated(1));
  if (!rules.is_number_unsigned() || rules < kFirstRules || !wording.is_number_integer() ||
      rules.get<std::uint64_t>() > std::numeric_limits<RulesVersion>::max())
    return std::nullopt;
  StatedVerdict out{rules.get<RulesVersion>(), wording.get<std::int64_t>()};
  if (out.rules > kCurrentRules) return out;  // it may have other keys
  out.result = named_by(stated.at("verdict"), verdict_name, VerdictKind::Inconclusive);
  for (const Stated& one : stated.at("invariants")) {
    out.invariants.emplace_back(
        one.at("id").get<std::string>(),
        named_by(one.at("status"), status_name, InvariantStatus::NotExercised));
  }
  return out;
} catch (const Stated::exception&) {
  return std::nullopt;
} catch (const std::bad_optional_access&) {
  return std::nullopt;
}

Comparison compare_stated(std::string_view text, const Verdict& derived) try {
  const std::string due = verdict_json(derived);
  if (due == text) return {Match::Identical};
  const std::optional<StatedVerdict> stated = read_stated(text);
  if (!stated) return {Match::Differs, "its layout"};
  if (stated->rules < kCurrentRules) return {Match::OlderRules};
  const Stated have = without_sentences(parse_shallow<Stated>(text));
  const Stated want = without_sentences(Stated::parse(due));
  if (have.dump() != want.dump()) {
    const Stated patch = Stated::diff(have, want);
    return {Match::Differs, patch.empty() ? "its layout" : patch[0].at("path").get<std::string>()};
  }
  if (stated->wording < kWording) return {Match::Differs, "/wording"};
  return {Match::OtherWording};
} catch (const Stated::exception&) {
  return {Match::Differs, "its keys"};
}

void take_older_verdict(const StatedVerdict& stated, Verdict& derived) {
  if (stated.rules >= kCurrentRules) return;
  derived.older = {stated.rules, stated.result, derived.verdict};
  if (!is_worse(stated.result, derived.verdict)) return;
  const Finding worse(
      "older-verdict-worse",
      {{"rules", stated.rules}, {"result", std::string(verdict_name(stated.result))}});
  const bool failed = stated.result == VerdictKind::Fail;
  derived.claims.push_back(failed ? Claim::violated(kOlderVerdictClaim, worse)
                                  : Claim::open(kOlderVerdictClaim, worse));
  Reasons reasons = std::move(derived.findings);
  (failed ? reasons.fail : reasons.inconclusive).push_back(worse);
  set_result(derived, std::move(reasons));
}

bool has_changed_records(const Verdict& verdict) {
  return is_open(verdict, Topic::Folder);
}

bool is_unconfirmed_pass(const Verdict& verdict) {
  return verdict.older && verdict.stated() == VerdictKind::Pass &&
         (verdict.today() == VerdictKind::Fail || has_changed_records(verdict) ||
          is_open(verdict, Topic::Records));
}

}  // namespace roulette::chaos::judge
