// See comparison_text.h.
#include "chaos/engine/comparison/comparison_text.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/wrapped_text.h"
#include "chaos/engine/comparison/benchmark.h"
#include "chaos/engine/comparison/statistics.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

constexpr std::size_t kTableColumns = 100;    // of a terminal, and of what is pasted into a mail
constexpr std::size_t kMostNameColumns = 32;  // so that a row fits

std::string ms_text(double ms) {
  return formatted("%.*f", ms > 0 && ms < 10 ? 1 : 0, ms);
}

std::string bound_text(double ms, bool is_lower_bound) {
  return (is_lower_bound ? ">" : "") + ms_text(ms);
}

std::string duration_words(double ms, bool is_lower_bound) {
  return (is_lower_bound ? "more than " : "") + ms_text(ms) + " ms";
}

// Versions of one system differ at the end of their names.
std::string short_name(const std::string& name) {
  constexpr std::size_t kEachEnd = kMostNameColumns / 2 - 1;
  if (name.size() <= kMostNameColumns) return visible_line(name);
  return visible_line(name.substr(0, kEachEnd) + ".." + name.substr(name.size() - kEachEnd));
}

std::string estimate_text(const std::optional<stats::Estimate>& one) {
  if (!one) return "-";
  return ms_text(one->value) + " (" + ms_text(one->low) + "-" + ms_text(one->high) + ")";
}

std::uint64_t total_of(const VariantFigures& variant, std::uint64_t RunFigures::*count) {
  std::uint64_t out = 0;
  for (const RunFigures& run : variant.repeats) out += run.*count;
  return out;
}

// ---- sentences ----

std::string outage_words(const VariantFigures& variant) {
  const std::optional<BlowStall> longest = longest_stall(variant.repeats);
  if (!longest) return "no outage was measured";
  std::string out = "longest outage " + ms_text(longest->ms) + " ms";
  if (longest->to_the_end) out += ", not over when the run ended";
  if (const OutageFigures outages = outage_figures(variant.repeats); outages.mean_restart > 0)
    out += formatted("; up to %.0f %% of the outages' time was the configured wait for a restart",
                     100 * outages.mean_restart / outages.mean);
  return out;
}

std::string rate_search_words(const Comparison& comparison) {
  const std::optional<double> sustained = sustained_rate(comparison);
  std::string out = sustained ? formatted("Without faults, every variant sustained %g %s a second.",
                                          *sustained, comparison.operations.c_str())
                              : "No rate was found that every variant sustains.";
  if (sustained == kHighestBenchmarkRate) return out + " No higher rate is tried.";
  for (const VariantFigures& variant : comparison.variants) {
    for (const RunFigures& step : variant.rate_steps) {
      const std::string overload = overload_of(step);
      if (step.rate_per_s == (sustained ? 2 * *sustained : kLowestBenchmarkRate) &&
          !overload.empty())
        out += formatted(" At %g, %s was overloaded: %s.", step.rate_per_s, variant.name.c_str(),
                         overload.c_str());
    }
  }
  return out;
}

// ---- the terminal ----

std::string wrapped_lines(const std::string& text) {
  return wrapped_text("", visible_line(text), 0, kTableColumns);
}

// The first column stands at the left of every piece. Columns that do not fit begin another piece.
std::string table_text(const FigureTable& table) {
  if (table.rows.size() < 2) return "";
  std::vector<std::size_t> widths(table.rows.front().size());
  for (const std::vector<std::string>& row : table.rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string out = "\n" + wrapped_lines(table.caption);
  for (std::size_t begin = 1, end = 1; begin < widths.size(); begin = end) {
    for (std::size_t width = widths[0] + 2 + widths[end++];
         end < widths.size() && (width += 2 + widths[end]) <= kTableColumns;)
      ++end;
    for (const std::vector<std::string>& row : table.rows) {
      out += row[0] + std::string(widths[0] - row[0].size(), ' ');
      for (std::size_t i = begin; i < end; ++i)
        out += std::string(2 + widths[i] - row[i].size(), ' ') + row[i];
      out += "\n";
    }
  }
  return out;
}

}  // namespace

std::string ranking_words(const Comparison& comparison, const VariantFigures& variant) {
  const VariantFigures& reference = comparison.variants.front();
  const Ranking ranking = ranking_of(comparison, variant);
  const std::string both = variant.name + " and " + reference.name;
  if (ranking.rank == Rank::NotRanked) return both + " are not ranked, because " + ranking.why;
  const bool is_worse = ranking.rank == Rank::Longer;
  const VariantFigures& first =
      ranking.rank == Rank::NotSignificant || !is_worse ? variant : reference;
  const VariantFigures& second = &first == &variant ? reference : variant;
  const OutageFigures one = outage_figures(first.repeats), other = outage_figures(second.repeats);
  const auto figures = [](const OutageFigures& of) {
    return duration_words(of.mean, of.to_the_end) + " on average and " +
           duration_words(of.max, of.to_the_end) + " at worst";
  };
  if (ranking.rank == Rank::NotSignificant)
    return "Neither " + variant.name + " nor " + reference.name +
           " is shown to be better: a fault stopped " + first.name + " for " + figures(one) +
           ", and " + second.name + " for " + figures(other);
  return second.name + " is worse than " + first.name +
         (ranking.only_at_worst ? " in its longest outages" : "") + ": a fault stopped it for " +
         figures(other) + ", against " + figures(one);
}

std::string conclusion_of(const Comparison& comparison) {
  std::vector<std::string> out;
  for (const VariantFigures& variant : comparison.variants) {
    if (&variant != &comparison.variants.front())
      out.push_back(ranking_words(comparison, variant) + ".");
  }
  if (comparison.variants.size() == 1) return sentence_of(comparison, comparison.variants.front());
  return joined(out, " ");
}

std::string sentence_of(const Comparison& comparison, const VariantFigures& variant) {
  std::string out = variant.name + ": ";
  if (variant.repeats.empty()) return out + "none of its runs produced records.";
  const std::uint64_t failed = total_of(variant, &RunFigures::failed);
  out += (failed == 0 ? "none" : std::to_string(failed)) + " of " +
         std::to_string(total_of(variant, &RunFigures::requested)) + " " + comparison.operations +
         " failed";
  if (const std::uint64_t late = total_of(variant, &RunFigures::late); late > 0)
    out += ", " + std::to_string(late) + " were signed later than " +
           std::to_string(comparison.late_ms) + " ms";
  return out + "; " + outage_words(variant) + ".";
}

std::vector<std::string> conditions_of(const Comparison& comparison) {
  std::vector<std::string> out;
  if (comparison.variants.empty()) return out;
  const VariantFigures& reference = comparison.variants.front();
  if (!reference.rate_steps.empty()) out.push_back(rate_search_words(comparison));
  if (!reference.repeats.empty()) {
    const RunFigures& run = reference.repeats.front();
    out.push_back(formatted("The load was %g %s a second, whether or not earlier ones were done.",
                            run.rate_per_s, comparison.operations.c_str()));
    if (run.clients > 0)
      out.back() += " It also had " + counted(run.clients, "client") +
                    " that wait for each response, which hides some of the latency of an outage.";
  }
  for (const VariantFigures& variant : comparison.variants) {
    if (!variant.caveat.empty()) out.push_back(variant.name + ": " + variant.caveat + ".");
    if (variant.repeats.empty()) continue;
    const std::string& measured = variant.repeats.front().latency_of;
    if (&variant == &reference || reference.repeats.empty() ||
        measured != reference.repeats.front().latency_of)
      out.push_back((&variant == &reference ? "Latency" : "The latency of " + variant.name) +
                    " is the time from " + measured + ".");
  }
  for (const UnrunVariant& one : comparison.not_run)
    out.push_back("not run: " + one.name + ": " + one.why);
  return out;
}

FigureTable count_table(const Comparison& comparison) {
  FigureTable out{"Results, with the longest outage (>: not over when the run ended)",
                  {{"name", "verdict", "completed", "failed", "late", "outage ms", "runs"}}};
  for (const VariantFigures& variant : comparison.variants) {
    const std::optional<BlowStall> longest = longest_stall(variant.repeats);
    std::vector<std::string>& row = out.rows.emplace_back();
    row = {short_name(variant.name), judge::verdict_name(variant_verdict(variant))};
    for (const auto count : {&RunFigures::settled, &RunFigures::failed, &RunFigures::late})
      row.push_back(variant.repeats.empty() ? "-" : std::to_string(total_of(variant, count)));
    row.push_back(longest ? bound_text(longest->ms, longest->to_the_end) : "-");
    row.push_back(std::to_string(variant.repeats.size()));
  }
  return out;
}

FigureTable outage_table(const Comparison& comparison) {
  FigureTable out{"The outage after a fault in ms, with the 95 % interval of its mean",
                  {{"variant", "faults", "mean", "restart, up to", "max"}}};
  for (const VariantFigures& variant : comparison.variants) {
    const OutageFigures one = outage_figures(variant.repeats);
    if (one.n == 0) continue;
    out.rows.push_back(
        {short_name(variant.name), std::to_string(one.n),
         one.estimate ? estimate_text(one.estimate) : bound_text(one.mean, one.to_the_end),
         ms_text(one.mean_restart), bound_text(one.max, one.to_the_end)});
  }
  return out;
}

FigureTable latency_table(const Comparison& comparison) {
  FigureTable out{"Latency in ms, with 95 % intervals (-: the samples cannot support it)",
                  {{"variant", "samples", "p50", "p95", "p99", "max"}}};
  for (const LatencyPhase& phase : kLatencyPhases) {
    for (const VariantFigures& variant : comparison.variants) {
      const LatencyFigures one = latency_figures(variant.repeats, phase);
      if (one.n == 0) continue;
      out.rows.push_back({short_name(variant.name) + " " + phase.words, std::to_string(one.n),
                          estimate_text(one.p50), estimate_text(one.p95), estimate_text(one.p99),
                          bound_text(one.max, one.unanswered > 0)});
    }
  }
  return out;
}

FigureTable fault_table(const Comparison& comparison) {
  FigureTable out{"The longest outage after each kind of fault, in ms", {{"fault"}}};
  std::map<std::string, std::vector<std::string>> rows;
  for (const VariantFigures& variant : comparison.variants) {
    for (const auto& [kind, stall] : longest_stalls(variant.repeats)) {
      rows[kind].resize(comparison.variants.size() + 1, "-");
      rows[kind].front() = kind;
      rows[kind].at(out.rows.front().size()) = bound_text(stall.ms, stall.to_the_end);
    }
    out.rows.front().push_back(short_name(variant.name));
  }
  if (rows.size() < 2) return out;
  for (const auto& [kind, row] : rows) out.rows.push_back(row);
  return out;
}

std::string comparison_table(const Comparison& comparison) {
  std::string out;
  if (!comparison.variants.empty()) {
    const VariantFigures& reference = comparison.variants.front();
    out += wrapped_lines("baseline: " + reference.name + " (" + reference.shape + ")");
  }
  for (const std::string& line : conditions_of(comparison)) out += wrapped_lines(line);
  for (const auto table : {count_table, outage_table, latency_table, fault_table})
    out += table_text(table(comparison));
  out += "\n";
  for (const VariantFigures& variant : comparison.variants)
    out += wrapped_lines(sentence_of(comparison, variant));
  if (comparison.variants.size() > 1) out += "\n" + wrapped_lines(conclusion_of(comparison));
  return out;
}

}  // namespace roulette::chaos::engine
