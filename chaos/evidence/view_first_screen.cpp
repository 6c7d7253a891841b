// The first screen of a run's report: see views.h.
#include <cctype>

#include "chaos/base/text/words.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

std::string full_sentence(std::string text) {
  if (text.empty()) return text;
  text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
  return text.ends_with('.') ? text : text + ".";
}

std::string what_happened(const judge::Verdict& verdict) {
  if (verdict.verdict == judge::VerdictKind::Pass)
    return "No check failed. " + full_sentence(verdict.headline);
  if (verdict.stories.empty()) return full_sentence(verdict.summary);
  const std::string& first = verdict.stories.front().title;
  return full_sentence(verdict.summary) + " " +
         full_sentence((verdict.stories.size() > 1 ? "The first: " : "") + first);
}

std::string how_strong(const judge::Verdict& verdict) {
  const judge::Strength& strength = verdict.strength;
  std::string out = std::to_string(verdict.faults_proven) + " of " +
                    counted(verdict.faults_requested, "planned fault") + " took effect, during " +
                    counted(verdict.load_requested, verdict.labels.operation) + ".";
  out += " Parts hit: " + std::to_string(strength.parts_hit.size()) + " of the " +
         std::to_string(strength.parts.size()) + " that take part.";
  if (!strength.not_tried.empty()) out += " Not tried: " + joined(strength.not_tried, ", ") + ".";
  std::size_t untested = 0;
  for (const judge::Claim& claim : verdict.claims) {
    if (claim.state() != judge::ClaimState::Waived) continue;
    if (judge::is_circumstance(claim))
      out += " " + full_sentence(judge::text_of(claim.waivers.front()));
    else
      ++untested;
  }
  if (untested > 0) out += " The experiment left out " + counted(untested, "check") + ".";
  return out;
}

std::string what_to_do(const judge::Verdict& verdict) {
  if (verdict.verdict == judge::VerdictKind::Pass)
    return "A pass covers only these faults. Test what was not tried, or sign this run for an "
           "auditor with `roulette bundle`.";
  const bool failed = verdict.verdict == judge::VerdictKind::Fail;
  std::string remedy = verdict.stories.empty() ? "" : verdict.stories.front().remedy;
  for (const judge::Finding& one : failed ? verdict.findings.fail : verdict.findings.inconclusive) {
    if (remedy.empty()) remedy = judge::remedy_of(one);
  }
  if (remedy.empty()) remedy = "Read the reasons below, and remove their cause";
  return (failed ? "" : "This is not a pass. ") + full_sentence(remedy) +
         " Then run the experiment again.";
}

}  // namespace

html::FirstScreen first_screen_of(const judge::Verdict& verdict) {
  const std::string word = judge::verdict_name(verdict.verdict);
  return {.tone = html::tone_of(word),
          .result = word,
          .happened = html::with_amounts_in_btc(what_happened(verdict)),
          .strength = how_strong(verdict),
          .next = what_to_do(verdict)};
}

}  // namespace roulette::chaos::evidence
