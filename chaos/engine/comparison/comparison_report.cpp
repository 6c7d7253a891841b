// compare.json and compare.csv: see comparison.h.
#include <algorithm>
#include <array>
#include <cmath>

#include "chaos/base/stats/quantile.h"
#include "chaos/base/text/csv_text.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/engine/comparison/benchmark.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/comparison_text.h"
#include "chaos/engine/comparison/statistics.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {
namespace {

using Json = ordered_json;
using Value = std::optional<double>;

// Of all runs, or nothing when one of them has no value: a sum over some is no sum.
template <auto kMember>
std::optional<std::vector<double>> of_each(Runs runs) {
  std::vector<double> out;
  for (const RunFigures& run : runs) {
    const Value value = run.*kMember;
    if (!value) return std::nullopt;
    out.push_back(*value);
  }
  return out.empty() ? std::nullopt : std::optional(out);
}

template <auto kMember>
Value sum(Runs runs) {
  const auto all = of_each<kMember>(runs);
  if (!all) return std::nullopt;
  double out = 0;
  for (const double value : *all) out += value;
  return out;
}

template <auto kPercentile, const LatencyPhase& kPhase>
Value percentile(Runs runs) {
  const auto estimate = latency_figures(runs, kPhase).*kPercentile;
  return estimate ? Value(estimate->value) : std::nullopt;
}

Value p99_ratio(Runs runs) {
  const Value calm = percentile<&LatencyFigures::p99, kWithoutFaults>(runs);
  const Value disturbed = percentile<&LatencyFigures::p99, kUnderFaults>(runs);
  return calm > 0.0 && disturbed ? Value(*disturbed / *calm) : std::nullopt;
}

Value availability(Runs runs) {
  const Value all = sum<&RunFigures::availability>(runs);
  return all ? Value(*all / static_cast<double>(runs.size())) : std::nullopt;
}

Value longest_stall_ms(Runs runs) {
  const std::optional<BlowStall> longest = longest_stall(runs);
  return longest ? Value(longest->ms) : std::nullopt;
}

Value cpu_us_per_signature(Runs runs) {
  const auto all = of_each<&RunFigures::cpu_us_per_signature>(runs);
  return all ? Value(stats::median(*all)) : std::nullopt;
}

// One number of one run, or of all runs of a variant.
struct Column {
  const char* name;
  Value (*of)(Runs);
};
constexpr std::array<Column, 15> kColumns{{
    {"settled", sum<&RunFigures::settled>},
    {"failed", sum<&RunFigures::failed>},
    {"late", sum<&RunFigures::late>},
    {"refused", sum<&RunFigures::refused>},
    {"availability", availability},
    {"longest_stall_ms", longest_stall_ms},
    {"p50_undisturbed_ms", percentile<&LatencyFigures::p50, kWithoutFaults>},
    {"p50_disturbed_ms", percentile<&LatencyFigures::p50, kUnderFaults>},
    {"p99_undisturbed_ms", percentile<&LatencyFigures::p99, kWithoutFaults>},
    {"p99_disturbed_ms", percentile<&LatencyFigures::p99, kUnderFaults>},
    {"p99_ratio", p99_ratio},
    {"messages", sum<&RunFigures::messages>},
    {"bytes", sum<&RunFigures::bytes>},
    {"cpu_us_per_signature", cpu_us_per_signature},
    {"signatures", sum<&RunFigures::signatures>},
}};

Json json_of(const Value& value) {
  return value ? Json(*value) : Json(nullptr);
}
Json whole(const Value& value) {
  return value ? Json(static_cast<std::uint64_t>(std::llround(*value))) : Json(nullptr);
}

// The last digits of an interval depend on the machine's mathematical library, and `verify`
// compares bytes.
double rounded(double value) {
  return std::round(value * 1e4) / 1e4;
}

Json json_of(const std::optional<stats::Estimate>& one) {
  if (!one) return nullptr;
  return {{"value", one->value}, {"low", one->low}, {"high", one->high}};
}

Json interval_over_runs(Runs runs, const Column& column) {
  std::vector<double> values;
  for (const RunFigures& run : runs) {
    const Value value = column.of({&run, 1});
    if (!value) return nullptr;
    values.push_back(*value);
  }
  if (values.empty()) return nullptr;
  const auto mean = stats::mean_estimate(stats::each_alone(values));
  if (!mean) return {{"n", 1}, {"mean", values.front()}, {"note", "n=1, no interval"}};
  return {{"n", values.size()},
          {"mean", rounded(mean->value)},
          {"low", rounded(mean->low)},
          {"high", rounded(mean->high)}};
}

// The worst of the runs' quantiles is said; what a run measured stands with the run.
Json recoveries(Runs runs) {
  std::map<std::string, judge::Quantiles> by_role;
  for (const RunFigures& run : runs) {
    for (const auto& [role, q] : run.recovery_ms) {
      judge::Quantiles& most = by_role[role];
      most.n += q.n;
      most.p50 = std::max(most.p50, q.p50);
      most.p99 = std::max(most.p99, q.p99);
      most.max = std::max(most.max, q.max);
    }
  }
  Json out = Json::object();
  for (const auto& [role, q] : by_role)
    out[role] = {{"n", q.n}, {"p50", q.p50}, {"p99", q.p99}, {"max", q.max}};
  return out;
}

void add_latencies(Runs runs, Json& out) {
  for (const char* key : {"p50_ms", "p99_ms", "latency_ms"}) out[key] = Json::object();
  for (const LatencyPhase& phase : kLatencyPhases) {
    const LatencyFigures one = latency_figures(runs, phase);
    out["p50_ms"][phase.key] = one.p50 ? Json(one.p50->value) : Json(nullptr);
    out["p99_ms"][phase.key] = one.p99 ? Json(one.p99->value) : Json(nullptr);
    out["latency_ms"][phase.key] = {{"n", one.n},
                                    {"unanswered", one.unanswered},
                                    {"p50", json_of(one.p50)},
                                    {"p95", json_of(one.p95)},
                                    {"p99", json_of(one.p99)},
                                    {"max", one.n > 0 ? Json(one.max) : Json(nullptr)}};
  }
  out["p99_ratio"] = json_of(p99_ratio(runs));
}

Json outages_json(Runs runs) {
  const OutageFigures one = outage_figures(runs);
  if (one.n == 0) return nullptr;
  return {{"n", one.n},
          {"mean", rounded(one.mean)},
          {"low", one.estimate ? Json(rounded(one.estimate->low)) : Json(nullptr)},
          {"high", one.estimate ? Json(rounded(one.estimate->high)) : Json(nullptr)},
          {"restart", rounded(one.mean_restart)},
          {"max", one.max},
          {"to_the_end", one.to_the_end}};
}

// The keys that a variant and each of its runs have.
void add_figures(Runs runs, Json& out) {
  for (const Column& count : std::span(kColumns).first(4)) out[count.name] = whole(count.of(runs));
  out["availability"] = json_of(availability(runs));
  out["longest_stall_ms"] = json_of(longest_stall_ms(runs));
  out["stall_by_blow"] = Json::object();
  for (const auto& [blow, stall] : longest_stalls(runs))
    out["stall_by_blow"][blow] = {{"ms", stall.ms}, {"to_the_end", stall.to_the_end}};
  out["outage_ms"] = outages_json(runs);
  add_latencies(runs, out);
  out["recovery_ms"] = recoveries(runs);
  out["messages"] = whole(sum<&RunFigures::messages>(runs));
  out["bytes"] = whole(sum<&RunFigures::bytes>(runs));
  out["cpu_us_per_signature"] = json_of(cpu_us_per_signature(runs));
  for (const RunFigures& run : runs) {
    if (!run.no_traffic.empty()) out["no_traffic"] = run.no_traffic;
    if (!run.no_cpu.empty()) out["no_cpu"] = run.no_cpu;
    if (const std::string why = overload_of(run); !why.empty()) out["overloaded"] = why;
  }
}

Json json_of(const std::vector<RunFigures>& runs) {
  Json all = Json::array();
  for (const RunFigures& r : runs) {
    Json out{{"folder", r.folder},
             {"verdict", judge::verdict_name(r.verdict)},
             {"why", r.why},
             {"schedule_hash", r.schedule_hash},
             {"rate_per_s", r.rate_per_s},
             {"requested", r.requested},
             {"rejected", r.rejected},
             {"faults", r.faults_proven},
             {"signatures", r.signatures},
             {"stalled_to_the_end", r.stalled_to_the_end}};
    add_figures({&r, 1}, out);
    all.push_back(std::move(out));
  }
  return all;
}

Json json_of(const Comparison& comparison, const VariantFigures& variant) {
  Json out{{"scheme", variant.scheme},
           {"name", variant.name},
           {"shape", variant.shape},
           {"verdict", judge::verdict_name(variant_verdict(variant))}};
  add_figures(variant.repeats, out);
  const bool is_reference = &variant == &comparison.variants.front();
  out["rank"] = is_reference ? "reference" : rank_name(ranking_of(comparison, variant).rank);
  out["txids"] = Json::array();
  for (const RunFigures& run : variant.repeats) {
    for (const std::string& txid : run.txids) out["txids"].push_back(txid);
  }
  out["intervals"] = Json::object();
  for (const Column& c : kColumns)
    out["intervals"][c.name] = interval_over_runs(variant.repeats, c);
  out["notes"] = variant.notes;
  out["caveat"] = variant.caveat;
  out["sentence"] = sentence_of(comparison, variant) +
                    (is_reference ? "" : " " + ranking_words(comparison, variant) + ".");
  out["rate_steps"] = json_of(variant.rate_steps);
  out["repeats"] = json_of(variant.repeats);
  return out;
}

std::vector<RunFigures> folders_of(const Json& runs) {
  std::vector<RunFigures> out;
  for (const Json& run : runs) out.emplace_back().folder = run.at("folder").get<std::string>();
  return out;
}

std::string csv_number(const Value& value) {
  return value ? formatted("%.*f", *value == std::floor(*value) ? 0 : 6, *value) : "";
}

}  // namespace

std::string comparison_json(const Comparison& comparison) {
  Json out{{"format", "roulette-compare"},
           {"version", 1},
           {"title", comparison.title},
           {"experiment", comparison.experiment},
           {"seed", comparison.seed},
           {"schedule_hash", comparison.schedule_hash},
           {"verdict", judge::verdict_name(comparison_verdict(comparison))},
           {"complete", comparison.is_complete},
           {"conclusion", conclusion_of(comparison)},
           {"reference", comparison.variants.empty() ? "" : comparison.variants.front().name},
           {"sustained_per_s", json_of(sustained_rate(comparison))},
           {"late_ms", comparison.late_ms},
           {"operations", comparison.operations},
           {"completion", comparison.completion},
           {"machine", Json::parse(comparison.machine_json, nullptr, false)}};
  if (out["machine"].is_discarded()) out["machine"] = nullptr;
  out["schemes"] = Json::array();
  for (const VariantFigures& variant : comparison.variants)
    out["schemes"].push_back(json_of(comparison, variant));
  out["not_run"] = Json::array();
  for (const UnrunVariant& one : comparison.not_run)
    out["not_run"].push_back({{"name", one.name}, {"why", one.why}});
  return json_document(out);
}

Result<Comparison> read_comparison(std::string_view text) {
  const Json read = parse_shallow<Json>(text);
  const auto text_of = [](const Json& of, const char* key) {
    return of.at(key).get<std::string>();
  };
  Comparison out;
  try {
    if (text_of(read, "format") == "roulette-compare" && read.at("version").get<double>() > 1)
      return Error{ErrorKind::Preflight, "it is of a later release: use a later roulette"};
    out = {text_of(read, "title"), text_of(read, "experiment"),
           read.at("seed").get<std::uint64_t>(), text_of(read, "schedule_hash"),
           read.at("late_ms").get<std::uint32_t>(), text_of(read, "operations"),
           text_of(read, "completion"), read.at("machine").dump(), {}, {},
           read.at("complete").get<bool>()};
    for (const Json& one : read.at("schemes"))
      out.variants.push_back({text_of(one, "name"), text_of(one, "scheme"), text_of(one, "shape"),
                              one.at("notes").get<std::vector<std::string>>(),
                              folders_of(one.at("repeats")), text_of(one, "caveat"),
                              folders_of(one.at("rate_steps"))});
    for (const Json& one : read.at("not_run"))
      out.not_run.push_back({text_of(one, "name"), text_of(one, "why")});
  } catch (const Json::exception&) {
    return Error{ErrorKind::Corrupt, "it is damaged, or from before version 0.4.0"};
  }
  return out;
}

std::string comparison_csv(const Comparison& comparison) {
  std::string out = "name,scheme,repeat,verdict,folder";
  for (const Column& c : kColumns) out += std::string(",") + c.name;
  out += "\n";
  for (const VariantFigures& variant : comparison.variants) {
    for (std::size_t i = 0; i < variant.repeats.size(); ++i) {
      const RunFigures& run = variant.repeats[i];
      out += csv_field(variant.name) + "," + csv_field(variant.scheme) + "," +
             std::to_string(i + 1) + "," + judge::verdict_name(run.verdict) + "," +
             csv_field(run.folder);
      for (const Column& c : kColumns) out += "," + csv_number(c.of({&run, 1}));
      out += "\n";
    }
  }
  return out;
}

}  // namespace roulette::chaos::engine
