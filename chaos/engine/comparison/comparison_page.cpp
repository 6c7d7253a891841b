// A comparison as one HTML page: its conclusion, its charts and its tables. See comparison.h.
#include <algorithm>
#include <span>

#include "chaos/base/html/markup.h"
#include "chaos/base/html/page.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/comparison_text.h"
#include "chaos/engine/comparison/latency_chart.h"
#include "chaos/engine/comparison/statistics.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

std::string next_step(const Comparison& comparison) {
  if (comparison_verdict(comparison) != judge::VerdictKind::Pass)
    return "Read each run that did not pass with `roulette explain` before you rely on these "
           "figures.";
  const auto others = std::span(comparison.variants).subspan(1);
  const auto is_decided = [&](const VariantFigures& variant) {
    const Rank rank = ranking_of(comparison, variant).rank;
    return rank == Rank::Shorter || rank == Rank::Longer;
  };
  if (std::ranges::all_of(others, is_decided))
    return "Compare each outage with your recovery objective.";
  return comparison.variants.front().rate_steps.empty()
             ? "Repeat the comparison with `--benchmark` on an idle machine before you decide."
             : "Repeat the benchmark with `--repeat 4` on an idle machine before you decide.";
}

html::FirstScreen comparison_first_screen(const Comparison& comparison) {
  const judge::VerdictKind verdict = comparison_verdict(comparison);
  const std::string word = judge::verdict_name(verdict);
  std::size_t runs = 0;
  std::uint64_t faults = 0;
  std::string not_passed;
  for (const VariantFigures& variant : comparison.variants) {
    runs += variant.repeats.size();
    for (const auto* some : {&variant.repeats, &variant.rate_steps}) {
      for (const RunFigures& run : *some) {
        faults += run.faults_proven;
        if (not_passed.empty() && verdict != judge::VerdictKind::Pass && run.verdict == verdict &&
            variant_verdict(variant) == verdict)
          not_passed = "A run of " + variant.name + " ended as " + word + ": " + run.why + ". ";
      }
    }
  }
  return {.tone = html::tone_of(word),
          .result = word,
          .happened = html::with_amounts_in_btc(not_passed) + conclusion_of(comparison),
          .strength = counted(runs, "run") + " under the same load and schedule, with " +
                      counted(faults, "proven fault") + " in all." +
                      (comparison.not_run.empty() && comparison.is_complete
                           ? ""
                           : " Some runs did not take place."),
          .next = next_step(comparison)};
}

std::string table_html(const FigureTable& table) {
  std::vector<std::string> heads;
  for (const std::string& head : table.rows.front()) heads.push_back(html::escaped(head));
  std::string rows;
  for (const std::vector<std::string>& row : std::span(table.rows).subspan(1)) {
    std::string cells = html::tag("th", html::escaped(row.front()), "scope=\"row\"");
    for (const std::string& cell : std::span(row).subspan(1))
      cells += html::tag("td", html::escaped(cell));
    rows += html::tag("tr", cells);
  }
  return rows.empty() ? "" : html::table_of(table.caption, heads, rows, "figures");
}

std::string outage_html(const Comparison& comparison) {
  const std::string tables =
      table_html(outage_table(comparison)) + table_html(fault_table(comparison));
  if (tables.empty()) return "";
  const std::string meaning =
      "An outage is the time from a request until the " + comparison.completion +
      " of that request or a later one, so it is never shorter than the usual latency. “Restart, "
      "up to” "
      "is the most of the mean outage that the configured wait for a restart can explain.";
  return tables + html::tag("p", html::escaped(meaning), html::styled("caption"));
}

std::string variants_html(const Comparison& comparison) {
  std::vector<std::string> lines;
  for (const VariantFigures& variant : comparison.variants)
    lines.push_back(sentence_of(comparison, variant));
  return table_html(count_table(comparison)) + html::bullet_list(lines);
}

std::string runs_html(const Comparison& comparison) {
  std::vector<std::string> lines;
  for (const VariantFigures& variant : comparison.variants) {
    for (const auto* some : {&variant.rate_steps, &variant.repeats}) {
      for (const RunFigures& run : *some)
        lines.push_back(formatted("%s at %g a second, %s: %s, in %s", variant.name.c_str(),
                                  run.rate_per_s, counted(run.faults_proven, "fault").c_str(),
                                  judge::verdict_name(run.verdict), run.folder.c_str()));
    }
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
       .sections = {{"outage", "Outage", outage_html(comparison), false},
                    {"latency", "Latency",
                     latency_charts(comparison) + table_html(latency_table(comparison)), false},
                    {"conditions", "Conditions", html::bullet_list(conditions_of(comparison)),
                     false},
                    {"variants", "Each variant", variants_html(comparison), false},
                    {"runs", "Runs", runs_html(comparison)}},
       .source = kComparisonFile});
}

}  // namespace roulette::chaos::engine
