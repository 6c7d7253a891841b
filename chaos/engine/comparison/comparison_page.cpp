// A comparison as one HTML page: its conclusion, and the outage of each variant. See comparison.h.
#include <algorithm>

#include "chaos/base/html/markup.h"
#include "chaos/base/html/page.h"
#include "chaos/base/text/words.h"
#include "chaos/base/text/xml_text.h"
#include "chaos/engine/comparison/comparison.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

struct VariantOutage {
  std::string name;
  double longest_ms = 0;
  bool to_the_end = false;  // it was not over when the run ended

  [[nodiscard]] std::string text() const {
    return formatted("%s%.0f ms", to_the_end ? "more than " : "", longest_ms);
  }
};

// Of the variants in which one was measured, the shortest first.
std::vector<VariantOutage> outages_of(const Comparison& comparison) {
  std::vector<VariantOutage> out;
  for (const VariantFigures& variant : comparison.variants) {
    if (std::ranges::none_of(variant.repeats, &RunFigures::has_load)) continue;
    out.push_back(
        {variant.name,
         std::ranges::max(variant.repeats, {}, &RunFigures::longest_stall_ms).longest_stall_ms,
         std::ranges::any_of(variant.repeats, &RunFigures::stalled_to_the_end)});
  }
  std::ranges::stable_sort(
      out, {}, [](const VariantOutage& one) { return std::pair(one.to_the_end, one.longest_ms); });
  return out;
}

html::FirstScreen comparison_first_screen(const Comparison& comparison) {
  const std::string word = judge::verdict_name(comparison_verdict(comparison));
  const std::vector<VariantOutage> outages = outages_of(comparison);
  std::size_t runs = 0, fewest = 0;
  std::uint64_t faults = 0;
  std::string not_passed;
  for (const VariantFigures& variant : comparison.variants) {
    fewest = runs == 0 ? variant.repeats.size() : std::min(fewest, variant.repeats.size());
    runs += variant.repeats.size();
    for (const RunFigures& run : variant.repeats) {
      faults += run.faults_proven;
      if (not_passed.empty() && judge::verdict_name(run.verdict) == word && word != "pass")
        not_passed = "A run of " + variant.name + " ended as " + word + ": " + run.why + ". ";
    }
  }
  const std::string each = joined(
      outages, ", ", [](const VariantOutage& one) { return one.text() + " for " + one.name; });
  return {.tone = html::tone_of(word),
          .result = word,
          .happened = html::with_amounts_in_btc(not_passed) +
                      (outages.empty() ? "No outage was measured."
                                       : "The longest outage was " + each + "."),
          .strength = counted(runs, "run") + " under the same load and schedule, with " +
                      counted(faults, "proven fault") + " in all." +
                      (fewest < 2 ? " With one run each, a difference may be chance." : "") +
                      (comparison.not_run.empty() && comparison.is_complete
                           ? ""
                           : " Some runs did not take place."),
          .next = word != "pass" ? "Read each run that did not pass with `roulette explain` before "
                                   "you rely on these figures."
                  : fewest < 2   ? "Repeat the comparison with `--repeat 3` before you decide."
                                 : "Compare each outage with your recovery objective."};
}

std::string outage_bars(const Comparison& comparison) {
  constexpr double kWidestBar = 60;  // per cent of the column, which leaves room for the number
  const std::vector<VariantOutage> outages = outages_of(comparison);
  double longest_ms = 1;
  for (const VariantOutage& one : outages) longest_ms = std::max(longest_ms, one.longest_ms);
  std::string rows;
  for (const VariantOutage& one : outages) {
    const std::string width = formatted("width:%.1f%%", kWidestBar * one.longest_ms / longest_ms);
    const std::string bar =
        html::tag("span", "", html::styled("bar") + " " + html::attribute("style", width));
    rows += html::tag("tr", html::tag("th", html::escaped(one.name), "scope=\"row\"") +
                                html::tag("td", bar + html::escaped(one.text())));
  }
  if (rows.empty()) return "";
  return html::table_of("The longest time from a request until the " + comparison.completion +
                            " of that request or a later one, over all runs",
                        {"variant", "outage"}, rows, "bars");
}

std::string comparison_sentences(const Comparison& comparison) {
  std::vector<std::string> lines;
  for (const VariantFigures& variant : comparison.variants) {
    lines.push_back(sentence_of(comparison, variant));
    if (!variant.caveat.empty()) lines.push_back(variant.name + ": " + variant.caveat);
  }
  for (const UnrunVariant& one : comparison.not_run)
    lines.push_back("Not run: " + one.name + ": " + one.why);
  return html::bullet_list(lines);
}

std::string comparison_runs(const Comparison& comparison) {
  std::vector<std::string> lines;
  for (const VariantFigures& variant : comparison.variants) {
    for (const RunFigures& run : variant.repeats)
      lines.push_back(variant.name + ": " + judge::verdict_name(run.verdict) + ", in " +
                      run.folder);
  }
  return html::bullet_list(lines);
}

}  // namespace

std::string comparison_page(const Comparison& comparison) {
  return html::page_text(
      {.kind = "comparison",
       .title = comparison.title,
       .note_html = "Comparison by " + html::code(comparison.experiment) + ", seed " +
                    std::to_string(comparison.seed) + ".",
       .first = comparison_first_screen(comparison),
       .sections = {{"outage", "Outage", outage_bars(comparison), false},
                    {"variants", "Each variant", comparison_sentences(comparison), false},
                    {"figures", "All figures",
                     html::scrolling("All figures",
                                     html::tag("pre", xml_text(comparison_table(comparison))))},
                    {"runs", "Runs", comparison_runs(comparison)}},
       .source = "compare.json"});
}

}  // namespace roulette::chaos::engine
