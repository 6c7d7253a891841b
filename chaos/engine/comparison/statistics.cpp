// See statistics.h.
#include "chaos/engine/comparison/statistics.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>

#include "chaos/base/stats/quantile.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

using Samples = std::vector<judge::Sample>;

constexpr double kMostBatches = 20;  // of one phase of one run
constexpr std::size_t kFewestRankedBatches = 3;
constexpr double kSignificance = 0.05;  // of all rankings of one comparison together
constexpr double kLeastMarginMs = 100, kMarginShare = 0.2;
constexpr double kMostStalledShare = 0.1;
constexpr std::size_t kFewestForBacklog = 10, kFewestForMedian = 20, kFewestLost = 3;
constexpr double kMostLostShare = 0.05, kLeastBacklogMs = 50, kLeastGrowth = 1.2;

// A queue ties the latencies together for about as long as a request stays in it.
double batch_length_us(const Samples& phase) {
  double out = 1;
  for (const judge::Sample& sample : phase) {
    const auto since_start_us = static_cast<double>(sample.at_us - phase.front().at_us + 1);
    out =
        std::max({out, since_start_us / kMostBatches, sample.unanswered ? 0 : sample.value * 1000});
  }
  return out;
}

// `samples` are in the order of time.
void add_batches(const Samples& samples, double length_us, stats::Batches& out) {
  double current = -1;
  for (const judge::Sample& sample : samples) {
    const double batch =
        std::floor(static_cast<double>(sample.at_us - samples.front().at_us) / length_us);
    if (batch != current) out.emplace_back();
    current = batch;
    out.back().push_back(sample.unanswered ? HUGE_VAL : sample.value);
  }
}

std::vector<double> answered_ms(const Samples& samples) {
  std::vector<double> out;
  for (const judge::Sample& sample : samples) {
    if (!sample.unanswered) out.push_back(sample.value);
  }
  return out;
}

// A system with spare capacity serves some request promptly between any two outages. So only a
// backlog makes even the quickest requests slower and slower. A system that sheds load still serves
// some promptly, but without faults its median shows the clients' backlog.
bool has_growing_backlog(const Samples& samples, bool has_faults) {
  const std::vector<double> times = answered_ms(samples);
  if (times.size() < kFewestForBacklog) return false;
  const std::span all(times);
  const std::size_t fifth = times.size() / 5;
  const auto median = [](auto some) { return stats::median({some.begin(), some.end()}); };
  const double limit = 2 * median(all.first(fifth)) + kLeastBacklogMs;
  if (!has_faults && fifth >= kFewestForMedian && median(all.last(fifth)) > limit) return true;
  const double middle = std::ranges::min(all.subspan(2 * fifth, fifth));
  return std::ranges::min(all.last(fifth)) > std::max(limit, kLeastGrowth * middle);
}

// Those that had ended before the fault, or should have.
Samples untouched_by(const FaultOutage& fault, const RunFigures& run) {
  Samples out = samples_of(run);
  std::erase_if(out, [&](const judge::Sample& one) { return one.at_us >= fault.at_us; });
  const double due_ms = 2 * stats::median(answered_ms(out));
  std::erase_if(out, [&](const judge::Sample& one) {
    return (one.unanswered ? due_ms : one.value) * 1000 >=
           static_cast<double>(fault.at_us - one.at_us);
  });
  return out;
}

std::string why_not_ranked(const VariantFigures& variant, const OutageFigures& outages) {
  if (variant.repeats.empty()) return variant.name + " was not measured";
  for (const RunFigures& run : variant.repeats) {
    if (const std::string overload = overload_of(run); !overload.empty())
      return variant.name + " was overloaded: " + overload;
    if (run.stalled_share > kMostStalledShare)
      return formatted("the machine stalled for %.0f %% of a run of %s", 100 * run.stalled_share,
                       variant.name.c_str());
  }
  if (outages.batches.size() >= kFewestRankedBatches) return "";
  return variant.name + " had fewer than " + std::to_string(kFewestRankedBatches) +
         " separate faults";
}

// A shorter mean is no gain if it comes with a longer worst case. An outage that did not end can
// have any length. The tests need a margin, because an outage includes the usual latency, and that
// differs a little between two starts of one system.
std::optional<Ranking> if_longer(const OutageFigures& one, OutageFigures other, Rank rank,
                                 double level) {
  if (other.to_the_end || one.max < other.max) return std::nullopt;
  const double margin = std::max({kLeastMarginMs, kMarginShare * other.mean, 2 * one.usual});
  for (std::vector<double>& batch : other.batches) {
    for (double& ms : batch) ms += margin;
  }
  if (stats::p_of_larger_mean(one.batches, other.batches) <= level) return Ranking{rank};
  if (stats::p_of_exceedances(one.batches, other.batches) <= level) return Ranking{rank, true};
  return std::nullopt;
}

}  // namespace

LatencyFigures latency_figures(Runs runs, const LatencyPhase& phase) {
  LatencyFigures out;
  stats::Batches batches;
  for (const RunFigures& run : runs) {
    const Samples& samples = run.latencies.*phase.samples;
    add_batches(samples, batch_length_us(samples), batches);
    out.n += samples.size();
    for (const judge::Sample& sample : samples) {
      out.unanswered += sample.unanswered ? 1 : 0;
      out.max = std::max(out.max, sample.value);
    }
  }
  out.p50 = stats::quantile_estimate(batches, 0.50);
  out.p95 = stats::quantile_estimate(batches, 0.95);
  out.p99 = stats::quantile_estimate(batches, 0.99);
  return out;
}

OutageFigures outage_figures(Runs runs) {
  OutageFigures out;
  for (const RunFigures& run : runs) {
    Samples samples;
    for (const FaultOutage& outage : run.outages) {
      samples.push_back({outage.at_us, outage.ms});
      out.mean += outage.ms;
      out.mean_restart += outage.restart_ms;
      out.max = std::max(out.max, outage.ms);
      out.to_the_end = out.to_the_end || outage.to_the_end;
    }
    add_batches(samples, batch_length_us(run.latencies.disturbed), out.batches);
    out.usual = std::max(out.usual, stats::median(answered_ms(run.latencies.undisturbed)));
    out.n += samples.size();
  }
  if (out.n == 0) return out;
  out.mean /= static_cast<double>(out.n);
  out.mean_restart /= static_cast<double>(out.n);
  if (!out.to_the_end) out.estimate = stats::mean_estimate(out.batches);
  if (out.estimate) out.estimate->low = std::max(0.0, out.estimate->low);
  return out;
}

std::optional<BlowStall> longest_stall(Runs runs) {
  if (runs.empty() || !std::ranges::all_of(runs, &RunFigures::has_load)) return std::nullopt;
  BlowStall out;
  for (const RunFigures& run : runs)
    out = {std::max(out.ms, run.longest_stall_ms), out.to_the_end || run.stalled_to_the_end};
  return out;
}

std::map<std::string, BlowStall> longest_stalls(Runs runs) {
  std::map<std::string, BlowStall> out;
  for (const RunFigures& run : runs) {
    for (const auto& [kind, stall] : run.stall_by_blow)
      out[kind] = {std::max(out[kind].ms, stall.ms), out[kind].to_the_end || stall.to_the_end};
  }
  return out;
}

Samples samples_of(const RunFigures& run) {
  Samples out;
  std::ranges::merge(run.latencies.undisturbed, run.latencies.disturbed, std::back_inserter(out),
                     {}, &judge::Sample::at_us, &judge::Sample::at_us);
  return out;
}

std::string overload_of(const RunFigures& run) {
  if (run.load_lowered) return "it asked for a lower rate";
  const Samples all = samples_of(run);
  const Samples calm = run.outages.empty() ? all : untouched_by(run.outages.front(), run);
  const auto lost =
      static_cast<std::size_t>(std::ranges::count_if(calm, &judge::Sample::unanswered));
  if (lost >= kFewestLost &&
      static_cast<double>(lost) > kMostLostShare * static_cast<double>(calm.size()))
    return formatted("%zu of %zu requests without a fault never succeeded", lost, calm.size());
  if (has_growing_backlog(calm, false)) return "its backlog grew without a fault";
  return has_growing_backlog(all, true) ? "its backlog grew until the load ended" : "";
}

const char* rank_name(Rank rank) {
  constexpr std::array kNames{"shorter", "longer", "not-significant", "not-ranked"};
  return kNames.at(static_cast<std::size_t>(rank));
}

Ranking ranking_of(const Comparison& comparison, const VariantFigures& variant) {
  const VariantFigures& reference = comparison.variants.front();
  const OutageFigures own = outage_figures(variant.repeats);
  const OutageFigures other = outage_figures(reference.repeats);
  for (const std::string& why : {why_not_ranked(variant, own), why_not_ranked(reference, other)}) {
    if (!why.empty()) return {.why = why};
  }
  // Bonferroni's correction, for two tests in two directions for each variant.
  const double level = kSignificance / 4 / static_cast<double>(comparison.variants.size() - 1);
  if (const auto longer = if_longer(own, other, Rank::Longer, level)) return *longer;
  if (const auto shorter = if_longer(other, own, Rank::Shorter, level)) return *shorter;
  if (own.to_the_end || other.to_the_end) return {.why = "an outage lasted until the end of a run"};
  return {Rank::NotSignificant};
}

}  // namespace roulette::chaos::engine
