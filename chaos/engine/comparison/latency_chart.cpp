// See latency_chart.h.
#include "chaos/engine/comparison/latency_chart.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "chaos/base/html/markup.h"
#include "chaos/engine/comparison/statistics.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

// In pixels.
constexpr double kChartWidth = 1000, kChartHeight = 210;
constexpr double kPlotLeft = 64, kPlotRight = 960, kPlotTop = 44, kPlotBottom = 186;
constexpr double kLabelWidth = 70, kLabelHeight = 13;
constexpr std::size_t kLabelLines = 3, kLabelCharacters = 24;

// Latencies are on a logarithmic scale, between powers of ten.
struct ChartScale {
  double longest_s = 1, lowest_power = HUGE_VAL, highest_power = 0;

  [[nodiscard]] double x(double s) const {
    return kPlotLeft + (kPlotRight - kPlotLeft) * std::clamp(s / longest_s, 0.0, 1.0);
  }
  [[nodiscard]] double y(double power) const {
    return kPlotBottom -
           (kPlotBottom - kPlotTop) * (power - lowest_power) / (highest_power - lowest_power);
  }
};

double power_of(double ms) {
  return std::log10(std::max(ms, 1.0));
}

double seconds_between(std::int64_t from_us, std::int64_t to_us) {
  return static_cast<double>(to_us - from_us) / 1e6;
}

std::string chart_line(const char* style, double x1, double y1, double x2, double y2,
                       const std::string& title = "") {
  return html::tag("path", title.empty() ? "" : html::tag("title", html::escaped(title)),
                   html::styled(style) + formatted(R"( d="M%.0f %.0fL%.0f %.0f")", x1, y1, x2, y2));
}

std::string chart_text(const char* anchor, double x, double y, const std::string& text) {
  return html::tag("text", html::escaped(text),
                   formatted(R"(x="%.0f" y="%.0f" text-anchor="%s")", x, y, anchor));
}

std::string chart_axes(const ChartScale& scale) {
  std::string out;
  for (auto power = static_cast<int>(scale.lowest_power); power <= scale.highest_power; ++power) {
    const double ms = std::pow(10, power), y = scale.y(power);
    out += chart_line("grid", kPlotLeft, y, kPlotRight, y) +
           chart_text("end", kPlotLeft - 6, y + 4,
                      ms < 1000 ? formatted("%g ms", ms) : formatted("%g s", ms / 1000));
  }
  const auto step_s = static_cast<int>(10 * std::ceil(scale.longest_s / 100));
  for (int s = 0; s <= scale.longest_s; s += step_s)
    out += chart_text("middle", scale.x(s), kChartHeight - 6, std::to_string(s) + " s");
  return out;
}

// Names take turns on a few lines. A fault without room for its name has it as a tooltip.
std::string fault_marks(const RunFigures& run, std::int64_t start_us, const ChartScale& scale) {
  std::string out;
  std::vector<double> free_from(kLabelLines);
  double last_x = 0;
  for (const FaultOutage& fault : run.outages) {
    const double x = std::round(scale.x(seconds_between(start_us, fault.at_us)));
    if (x == last_x) continue;
    last_x = x;
    const auto line = std::ranges::find_if(free_from, [x](double from) { return from <= x; });
    const double y = kPlotTop - 5 - kLabelHeight * static_cast<double>(line - free_from.begin());
    const bool is_named = line != free_from.end() && fault.victims.size() <= kLabelCharacters;
    out += chart_line("fault", x, is_named ? y + 2 : kPlotTop, x, kPlotBottom, fault.victims);
    if (!is_named) continue;
    out += chart_text("middle", x, y, fault.victims);
    *line = x + std::max(kLabelWidth, 7 * static_cast<double>(fault.victims.size()));
  }
  return out;
}

std::string request_marks(const std::vector<judge::Sample>& samples, const ChartScale& scale) {
  std::map<std::pair<bool, double>, double> slowest;  // by whether it was answered, and the pixel
  for (const judge::Sample& one : samples) {
    const double x = std::round(scale.x(seconds_between(samples.front().at_us, one.at_us)));
    double& power = slowest[{one.unanswered, x}];
    power = std::max(power, power_of(one.value));
  }
  std::map<bool, std::string> dots;
  for (const auto& [place, power] : slowest)
    dots[place.first] += formatted("M%.0f %.0fh0", place.second, scale.y(power));
  std::string out;
  for (const auto& [unanswered, path] : dots)
    out += html::tag(
        "path", "",
        html::styled(unanswered ? "dots lost" : "dots") + " " + html::attribute("d", path));
  return out;
}

}  // namespace

std::string latency_charts(const Comparison& comparison) {
  ChartScale scale;
  std::vector<std::pair<const VariantFigures*, std::vector<judge::Sample>>> shown;
  for (const VariantFigures& variant : comparison.variants) {
    if (variant.repeats.empty()) continue;
    std::vector<judge::Sample> samples = samples_of(variant.repeats.front());
    for (const judge::Sample& one : samples) {
      scale.longest_s =
          std::max(scale.longest_s, seconds_between(samples.front().at_us, one.at_us));
      scale.lowest_power = std::min(scale.lowest_power, std::floor(power_of(one.value)));
      scale.highest_power = std::max(scale.highest_power, std::floor(power_of(one.value)) + 1);
    }
    if (!samples.empty()) shown.emplace_back(&variant, std::move(samples));
  }
  std::string out;
  for (const auto& [variant, samples] : shown) {
    const std::string label = "The latency of " + variant->name + " over time";
    const std::string marks = chart_axes(scale) +
                              fault_marks(variant->repeats.front(), samples.front().at_us, scale) +
                              request_marks(samples, scale);
    const std::string frame =
        formatted(R"(class="latency" role="img" viewBox="0 0 %g %g" )", kChartWidth, kChartHeight);
    out += html::tag("h3", html::escaped(variant->name + " (" + variant->shape + ")")) +
           html::scrolling(label,
                           html::tag("svg", marks, frame + html::attribute("aria-label", label)));
  }
  if (out.empty()) return out;
  return out + html::tag("p",
                         "The first run of each variant. A blue dot is the slowest request that "
                         "began at that time, and a red dot a request that never succeeded. A "
                         "vertical line is a fault, below the name of its victim.",
                         html::styled("caption"));
}

}  // namespace roulette::chaos::engine
