// See benchmark.h.
#include "chaos/engine/comparison/benchmark.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <map>

#include "chaos/engine/comparison/statistics.h"
#include "chaos/engine/comparison/system_variants.h"
#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/experiment/document_text.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {
namespace {

constexpr double kFirstRate = 2;
constexpr double kStepS = 8, kStepRequests = 16;  // a step has at least both
// Two rounds then bound a p99, if the rate allows that within the longest time.
constexpr double kCalmRequests = 500, kShortestCalmS = 22, kLongestCalmS = 60;
constexpr std::uint32_t kKillsInRound = 15, kTimeToRecoverMs = 5000;
constexpr std::uint32_t kKillJitterMs = 1000;  // so that kills meet every step of a request
constexpr std::uint64_t kSeedLimit = std::uint64_t{1} << 53;

struct TriedRate {
  bool is_sustained = true;
  double slowest_mean_ms = 0;
};

std::map<double, TriedRate> tried_rates(const Comparison& comparison) {
  std::map<double, TriedRate> out;
  std::map<double, std::size_t> variants;
  for (const VariantFigures& variant : comparison.variants) {
    for (const RunFigures& step : variant.rate_steps) {
      TriedRate& tried = out[step.rate_per_s];
      const std::vector<judge::Sample> samples = samples_of(step);
      double mean_ms = 0;
      for (const judge::Sample& one : samples)
        mean_ms += one.value / static_cast<double>(samples.size());
      tried.slowest_mean_ms = std::max(tried.slowest_mean_ms, mean_ms);
      tried.is_sustained = tried.is_sustained && !samples.empty() && overload_of(step).empty();
      ++variants[step.rate_per_s];
    }
  }
  std::erase_if(out, [&](auto& one) { return variants[one.first] < comparison.variants.size(); });
  return out;
}

// At half the sustained rate, the backlog of an outage takes as long again to clear.
std::uint32_t kill_period_ms(std::uint32_t restart_ms) {
  return restart_ms + std::max(kTimeToRecoverMs, 2 * restart_ms);
}

double calm_s(const BenchmarkLoad& load) {
  if (!load.restart_ms) return 0;
  return std::floor(std::clamp(kCalmRequests / load.rate_per_s, kShortestCalmS, kLongestCalmS));
}

json workload_of(const BenchmarkLoad& load) {
  const double rest_s = load.restart_ms
                            ? kKillsInRound * kill_period_ms(*load.restart_ms) / 1000.0 + 1
                            : std::max(kStepS, kStepRequests / load.rate_per_s);
  return {{"clients", 0},
          {"duplicate_share", 0},
          {"rate_per_s", load.rate_per_s},
          {"undisturbed_s", static_cast<std::uint32_t>(calm_s(load))},
          {"duration_s", static_cast<std::uint32_t>(std::ceil(calm_s(load) + rest_s))}};
}

json kills_of(const BenchmarkLoad& load, const json& target) {
  json out = json::array();
  experiment::Prng prng(load.seed);
  for (std::uint32_t i = 0; load.restart_ms && i < kKillsInRound; ++i) {
    const std::uint64_t at_ms = static_cast<std::uint64_t>(1000 * calm_s(load)) +
                                std::uint64_t{i} * kill_period_ms(*load.restart_ms) +
                                prng.next() % kKillJitterMs;
    out.push_back({{"target", target},
                   {"trigger", {{"at_ms", at_ms}}},
                   {"signal", "SIGKILL"},
                   {"recover", {{"how", "restart"}, {"after_ms", *load.restart_ms}}}});
  }
  return out;
}

// The file's system, objectives and stop rules, with the benchmark's load and kills.
Result<std::string> benchmark_text(const experiment::Experiment& file, const BenchmarkLoad& load) {
  const VariantKind* kind = variant_kind_of(file);
  if (kind == nullptr && file.system->workload->quorum_plan() == nullptr)
    return Error{ErrorKind::Usage, file.path +
                                       ": the benchmark kills the members of a quorum: name them "
                                       "under `quorum`, or compare without --benchmark"};
  json document;
  if (const auto read = experiment::parse_yaml(file.text, file.path, document); !read)
    return read.error();
  document["title"] = "Benchmark of " + std::filesystem::path(file.path).filename().string();
  document["description"] = "The benchmark has replaced the load and the faults of that file.";
  json& extension = document.at("extensions").at(0);
  for (const char* key : {"explore", "faults", "sequence", "observe"}) extension.erase(key);
  extension["seed"] = load.seed;
  extension["floor"] = {{"settled", 1}};
  extension["workload"].update(workload_of(load));
  json target = "member";
  if (kind != nullptr)
    target = kind->fit_benchmark(extension);
  else if (!load.restart_ms)  // a step may overload the system on purpose
    experiment::drop_unexplored_keys(file, extension.at("system"));
  extension["faults"] = kills_of(load, target);
  return experiment::json_document(document);
}

Result<ComparePlan> plan_file(const experiment::Experiment& file,
                              const std::vector<std::string>& schemes, const BenchmarkLoad& load) {
  const Result<std::string> text = benchmark_text(file, load);
  if (!text) return text.error();
  if (variant_kind_of(file) != nullptr) return plan_compare(*text, file.path, {schemes, {}, {}});
  Result<experiment::Experiment> parsed = experiment::parse_experiment(*text, file.path);
  if (!parsed) return parsed.error();
  parsed->stack = file.stack;
  return plan_system(*parsed);
}

}  // namespace

// An overload lasts for one short step, at no more than twice a rate that was sustained or that
// would leave a single thread half idle.
std::optional<double> next_rate(const Comparison& comparison) {
  const std::map<double, TriedRate> tried = tried_rates(comparison);
  if (tried.empty()) return kFirstRate;
  const auto too_high =
      std::ranges::find_if(tried, [](const auto& one) { return !one.second.is_sustained; });
  if (too_high != tried.end()) {
    const double half = too_high->first / 2;
    return half < kLowestBenchmarkRate || tried.contains(half) ? std::nullopt : std::optional(half);
  }
  const auto& [rate, highest] = *tried.rbegin();
  if (rate >= kHighestBenchmarkRate) return std::nullopt;
  double out = 2 * rate;
  while (out < kHighestBenchmarkRate && 2 * out * highest.slowest_mean_ms / 1000 <= 0.5) out *= 2;
  return out;
}

std::optional<double> sustained_rate(const Comparison& comparison) {
  std::optional<double> out;
  for (const auto& [rate, tried] : tried_rates(comparison)) {
    if (!tried.is_sustained) break;
    out = rate;
  }
  return out;
}

BenchmarkLoad measured_load(double sustained_per_s, std::uint64_t seed, std::uint32_t round,
                            std::uint32_t restart_ms) {
  return {sustained_per_s / 2, (seed + round) % kSeedLimit, restart_ms};
}

Result<ComparePlan> plan_benchmark(const std::vector<experiment::Experiment>& files,
                                   const std::vector<std::string>& schemes,
                                   const BenchmarkLoad& load) {
  if (const Status comparable = check_comparable(files); !comparable) return comparable.error();
  ComparePlan out;
  for (const experiment::Experiment& file : files) {
    Result<ComparePlan> own = plan_file(file, schemes, load);
    if (!own) return own.error().with_context("with the benchmark's load and kills");
    if (files.size() == 1) return own;
    Variant variant = own->variants.front();
    variant.name = std::filesystem::path(file.path).stem().string();
    if (&file == &files.front()) {
      out = std::move(own).value();
      out.variants.clear();
    }
    out.variants.push_back(std::move(variant));
  }
  return out;
}

}  // namespace roulette::chaos::engine
