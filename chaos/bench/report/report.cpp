// The steps and signing parts of `roulette bench`. See report.h.
#include "chaos/bench/report/report.h"

#include <algorithm>
#include <cstdio>

#include <nlohmann/json.hpp>

#include "chaos/bench/signing.h"
#include "chaos/bench/steps.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;

// Medians of fewer than these differ from run to run by more than what is compared.
constexpr std::size_t kFewSignatures = 200;
constexpr std::size_t kFewRepetitions = 5;

json steps_json(const bench::StepsReport& report) {
  const auto rows = [](const std::vector<bench::StepRow>& of) {
    json out = json::array();
    for (const bench::StepRow& row : of) {
      out.push_back({{"subject", row.subject},
                     {"t", row.t},
                     {"n", row.n},
                     {"step", row.step},
                     {"median_us", rounded(row.median_us())},
                     {"min_us", rounded(*std::min_element(row.us.begin(), row.us.end()))},
                     {"max_us", rounded(*std::max_element(row.us.begin(), row.us.end()))},
                     {"repetitions", row.us.size()},
                     {"floor_us", row.floor_us ? json(rounded(*row.floor_us)) : json(nullptr)}});
    }
    return out;
  };
  json ratios = json::array();
  for (const bench::StepRatio& ratio : report.ratios)
    ratios.push_back(
        {{"step", ratio.step}, {"t", ratio.t}, {"frost_over_musig", rounded(ratio.ratio)}});
  return {
      {"rows", rows(report.rows)}, {"operations", rows(report.operations)}, {"ratios", ratios}};
}

void print_steps(std::FILE* to, const bench::StepsReport& report) {
  std::fprintf(to, "\nSteps of a signing, microseconds of CPU, median of the repetitions\n");
  std::fprintf(to, "%-24s %-10s %-14s %9s %9s %9s\n", "subject", "t-of-n", "step", "median",
               "floor", "x floor");
  const auto print = [to](const bench::StepRow& row) {
    const std::string shape = std::to_string(row.t) + "-of-" + std::to_string(row.n);
    std::fprintf(to, "%-24s %-10s %-14s %9.2f", row.subject.c_str(), shape.c_str(),
                 row.step.c_str(), row.median_us());
    if (row.floor_us)
      std::fprintf(to, " %9.2f %9.2f", *row.floor_us, row.median_us() / *row.floor_us);
    std::fprintf(to, "\n");
  };
  for (const bench::StepRow& row : report.operations) print(row);
  for (const bench::StepRow& row : report.rows) print(row);
  std::fprintf(to, "\nfrost divided by libsecp256k1's MuSig2 module, same t, same run\n");
  for (const bench::StepRatio& ratio : report.ratios)
    std::fprintf(to, "%-14s t=%-4u %6.2f\n", ratio.step.c_str(), ratio.t, ratio.ratio);
  const std::size_t repetitions = report.rows.empty() ? 0 : report.rows.front().us.size();
  if (repetitions < kFewRepetitions)
    std::fprintf(to,
                 "warning: these ratios rest on %zu repetitions; take --repetitions %zu or more\n",
                 repetitions, kFewRepetitions);
}

const char* rounds_name(const bench::SigningRow& row) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(row.setup.scheme);
  if (kind != nullptr && kind->facts().nonce_size == 0) return "one round";
  return row.setup.rounds == bench::Rounds::Pooled ? "pooled" : "two rounds";
}

// For people, in the words of BIP 445: its nonces were exchanged ahead of time.
std::string rounds_words(const bench::SigningRow& row) {
  const std::string name = rounds_name(row);
  return name == "pooled" ? "preprocessed" : name;
}

json signing_json(const std::vector<bench::SigningRow>& rows) {
  json out = json::array();
  for (const bench::SigningRow& row : rows) {
    out.push_back({{"scheme", row.setup.scheme},
                   {"t", row.setup.t},
                   {"n", row.setup.n},
                   {"rounds", rounds_name(row)},
                   {"in_flight", row.setup.in_flight},
                   {"signatures", row.signatures},
                   {"per_second", rounded(row.per_second())},
                   {"p50_us", row.latency_quantile_us(0.5)},
                   {"p99_us", row.latency_quantile_us(0.99)},
                   {"signers_cpu_us", rounded(row.signer_cpu_us)},
                   {"coordinator_cpu_us", rounded(row.coordinator_cpu_us)}});
  }
  return out;
}

void print_signing(std::FILE* to, const std::vector<bench::SigningRow>& rows) {
  std::fprintf(to,
               "\nA signature of real signer processes over mTLS, journals durable\n"
               "%-10s %-8s %-12s %9s %11s %9s %9s %12s %12s\n",
               "scheme", "t-of-n", "rounds", "in flight", "signatures", "p50 us", "p99 us",
               "per second", "CPU us");
  for (const bench::SigningRow& row : rows) {
    const std::string shape = std::to_string(row.setup.t) + "-of-" + std::to_string(row.setup.n);
    std::fprintf(to, "%-10s %-8s %-12s %9u %11zu %9.0f %9.0f %12.0f %12.0f\n",
                 row.setup.scheme.c_str(), shape.c_str(), rounds_words(row).c_str(),
                 row.setup.in_flight, row.signatures, row.latency_quantile_us(0.5),
                 row.latency_quantile_us(0.99), row.per_second(),
                 row.signer_cpu_us + row.coordinator_cpu_us);
  }
  const auto find = [&](const char* scheme, bench::Rounds rounds) -> const bench::SigningRow* {
    for (const bench::SigningRow& row : rows) {
      if (row.setup.scheme == scheme && row.setup.rounds == rounds && row.setup.in_flight == 1)
        return &row;
    }
    return nullptr;
  };
  const auto* single = find("single", bench::Rounds::Pooled);
  const auto* pooled = find("frost", bench::Rounds::Pooled);
  if (single == nullptr || pooled == nullptr) return;
  std::fprintf(to, "frost, preprocessed / single signer, p50: %.2f\n",
               pooled->latency_quantile_us(0.5) / single->latency_quantile_us(0.5));
  const std::size_t fewest = std::min(single->signatures, pooled->signatures);
  if (fewest < kFewSignatures)
    std::fprintf(to,
                 "warning: this ratio rests on %zu signatures, where chance alone moves it; take "
                 "--signatures %zu or more\n",
                 fewest, kFewSignatures);
}

// One signature wanted at a time, then eight.
std::vector<bench::SigningSetup> setups() {
  std::vector<bench::SigningSetup> out;
  for (const unsigned in_flight : {1U, 8U}) {
    for (const crypto::SchemeKind& kind : crypto::all_schemes()) {
      const std::string scheme(kind.facts().name);
      switch (kind.facts().form) {
        case crypto::SignerForm::OneSigner:
          out.push_back({scheme, 1, 1, bench::Rounds::Pooled, in_flight});
          break;
        case crypto::SignerForm::AllSigners:
          out.push_back({scheme, 3, 3, bench::Rounds::Pooled, in_flight});
          out.push_back({scheme, 3, 3, bench::Rounds::Two, in_flight});
          break;
        case crypto::SignerForm::AnyThreshold:
          out.push_back({scheme, 3, 5, bench::Rounds::Pooled, in_flight});
          out.push_back({scheme, 3, 5, bench::Rounds::Two, in_flight});
          break;
      }
    }
  }
  return out;
}

}  // namespace

double rounded(double value) {
  return static_cast<double>(static_cast<std::int64_t>(value * 1000 + 0.5)) / 1000;
}

Result<json> bench_steps(const BenchOptions& options, std::FILE* to) {
  std::fprintf(stderr, "measuring steps\n");
  bench::StepsOptions steps;
  steps.repetitions = options.repetitions;
  const auto report = bench::measure_steps(steps);
  if (!report) return report.error();
  print_steps(to, *report);
  return steps_json(*report);
}

Result<json> bench_signing(const BenchOptions& options, std::FILE* to) {
  bench::SigningOptions signing;
  signing.setups = setups();
  signing.signatures = options.signatures;
  signing.runs_dir = options.runs_dir;
  signing.binaries = options.binaries;
  const auto rows = bench::measure_signing(
      signing, [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); });
  if (!rows) return rows.error();
  print_signing(to, *rows);
  return signing_json(*rows);
}

}  // namespace roulette::chaos
