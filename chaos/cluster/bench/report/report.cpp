// See report.h.
#include "chaos/cluster/bench/report/report.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <unistd.h>

#include "chaos/cluster/bench/service.h"
#include "chaos/cluster/bench/signing.h"
#include "chaos/cluster/bench/steps.h"
#include "chaos/cluster/target/binary_flags.h"
#include "chaos/engine/strategy/one_run.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster::bench {
namespace {

namespace fs = std::filesystem;

// Medians of fewer than these differ from run to run by more than what is compared.
constexpr std::size_t kFewSignatures = 200;
constexpr std::size_t kFewRepetitions = stats::kFewestForInterval;

double rounded(double value) {
  return static_cast<double>(static_cast<std::int64_t>(value * 1000 + 0.5)) / 1000;
}

json steps_json(const StepsReport& report) {
  const auto rows = [](const std::vector<StepRow>& of) {
    json out = json::array();
    for (const StepRow& row : of) {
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
  for (const auto& [step, t, ratio, interval] : report.ratios) {
    const json ends = interval ? json{rounded(interval->low), rounded(interval->high)} : json();
    ratios.push_back(
        {{"step", step}, {"t", t}, {"frost_over_musig", rounded(ratio)}, {"interval_95", ends}});
  }
  return {
      {"rows", rows(report.rows)}, {"operations", rows(report.operations)}, {"ratios", ratios}};
}

void print_steps(std::FILE* to, const StepsReport& report) {
  std::fprintf(to, "\nSteps of a signing, microseconds of CPU, median of the repetitions\n");
  std::fprintf(to, "%-24s %-10s %-14s %9s %9s %9s\n", "subject", "t-of-n", "step", "median",
               "floor", "x floor");
  const auto print = [to](const StepRow& row) {
    const std::string shape = std::to_string(row.t) + "-of-" + std::to_string(row.n);
    std::fprintf(to, "%-24s %-10s %-14s %9.2f", row.subject.c_str(), shape.c_str(),
                 row.step.c_str(), row.median_us());
    if (row.floor_us)
      std::fprintf(to, " %9.2f %9.2f", *row.floor_us, row.median_us() / *row.floor_us);
    std::fprintf(to, "\n");
  };
  for (const StepRow& row : report.operations) print(row);
  for (const StepRow& row : report.rows) print(row);
  std::fprintf(to, "\nfrost divided by libsecp256k1's MuSig2 module, same t, same run\n");
  for (const auto& [step, t, ratio, interval] : report.ratios) {
    std::fprintf(to, "%-14s t=%-4u %6.2f", step.c_str(), t, ratio);
    if (interval)
      std::fprintf(to, "   95 %% confidence: %.2f to %.2f", interval->low, interval->high);
    std::fprintf(to, "\n");
  }
  const std::size_t repetitions = report.rows.empty() ? 0 : report.rows.front().us.size();
  if (repetitions < kFewRepetitions)
    std::fprintf(to,
                 "warning: these ratios rest on %zu repetitions; take --repetitions %zu or more\n",
                 repetitions, kFewRepetitions);
}

const char* rounds_name(const SigningRow& row) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(row.setup.scheme);
  if (kind != nullptr && kind->facts().interactive) return "three rounds";
  if (kind != nullptr && kind->facts().nonce_size == 0) return "one round";
  return row.setup.rounds == Rounds::Pooled ? "pooled" : "two rounds";
}

// For people, in the words of BIP 445: its nonces were exchanged ahead of time.
std::string rounds_words(const SigningRow& row) {
  const std::string name = rounds_name(row);
  return name == "pooled" ? "preprocessed" : name;
}

json signing_json(const std::vector<SigningRow>& rows) {
  json out = json::array();
  for (const SigningRow& row : rows) {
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
                   {"coordinator_cpu_us", rounded(row.coordinator_cpu_us)},
                   {"bytes", rounded(row.bytes)},
                   {"seed_setup_cpu_us", rounded(row.seed_setup_cpu_us)}});
  }
  return out;
}

void print_signing(std::FILE* to, const std::vector<SigningRow>& rows) {
  std::fprintf(to,
               "\nA signature of real signer processes over mTLS, journals durable\n"
               "%-10s %-8s %-12s %9s %11s %9s %9s %11s %8s %8s\n",
               "scheme", "t-of-n", "rounds", "in flight", "signatures", "p50 us", "p99 us",
               "per second", "CPU us", "bytes");
  for (const SigningRow& row : rows) {
    const std::string shape = std::to_string(row.setup.t) + "-of-" + std::to_string(row.setup.n);
    std::fprintf(to, "%-10s %-8s %-12s %9u %11zu %9.0f %9.0f %11.0f %8.0f %8.0f\n",
                 row.setup.scheme.c_str(), shape.c_str(), rounds_words(row).c_str(),
                 row.setup.in_flight, row.signatures, row.latency_quantile_us(0.5),
                 row.latency_quantile_us(0.99), row.per_second(),
                 row.signer_cpu_us + row.coordinator_cpu_us, row.bytes);
  }
  const auto find = [&](const char* scheme, Rounds rounds) -> const SigningRow* {
    for (const SigningRow& row : rows) {
      if (row.setup.scheme == scheme && row.setup.rounds == rounds && row.setup.in_flight == 1)
        return &row;
    }
    return nullptr;
  };
  const auto* single = find("single", Rounds::Pooled);
  const auto* pooled = find("frost", Rounds::Pooled);
  if (single == nullptr || pooled == nullptr) return;
  if (const auto* ecdsa = find("dkls", Rounds::Pooled)) {
    std::fprintf(to, "dkls / frost, preprocessed, CPU of the signers: %.2f\n",
                 ecdsa->signer_cpu_us / pooled->signer_cpu_us);
    std::fprintf(to, "dkls seed set-up, not included above: %.0f us of CPU per pair of signers\n",
                 2 * ecdsa->seed_setup_cpu_us / (ecdsa->setup.n * (ecdsa->setup.n - 1)));
  }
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
std::vector<SigningSetup> setups() {
  std::vector<SigningSetup> out;
  for (const unsigned in_flight : {1U, 8U}) {
    for (const crypto::SchemeKind& kind : crypto::all_schemes()) {
      const std::string scheme(kind.facts().name);
      switch (kind.facts().form) {
        case crypto::SignerForm::OneSigner:
          out.push_back({scheme, 1, 1, Rounds::Pooled, in_flight});
          break;
        case crypto::SignerForm::AllSigners:
          out.push_back({scheme, 3, 3, Rounds::Pooled, in_flight});
          out.push_back({scheme, 3, 3, Rounds::Two, in_flight});
          break;
        case crypto::SignerForm::AnyThreshold:
          out.push_back({scheme, 3, 5, Rounds::Pooled, in_flight});
          if (!kind.facts().interactive)
            out.push_back({scheme, 3, 5, Rounds::Two, in_flight});
          break;
      }
    }
  }
  return out;
}

constexpr std::uint32_t kWarmUpS = 3;
constexpr std::uint32_t kHealS = 120;  // what 256 clients left unpaid on a slow machine
constexpr std::uint32_t kSlowDiskMs = 5;

std::vector<ServiceSetup> setups(const BenchOptions& options) {
  std::vector<ServiceSetup> out;
  for (const std::uint32_t clients : options.clients) out.push_back({clients, 5, 0});
  for (const std::uint16_t signers : options.signers) {
    if (signers != 5 || std::find(options.clients.begin(), options.clients.end(), 8U) ==
                            options.clients.end())
      out.push_back({8, signers, 0});
  }
  out.push_back({8, 5, kSlowDiskMs});
  return out;
}

std::string words(const ServiceSetup& setup) {
  return std::to_string(setup.clients) + " clients, " + std::to_string(setup.threshold()) + "-of-" +
         std::to_string(setup.signers) +
         (setup.commit_delay_ms > 0
              ? ", commits delayed by " + std::to_string(setup.commit_delay_ms) + " ms"
              : "");
}

Result<ServiceRow> measure(const ServiceSetup& setup, const BenchOptions& options) {
  const std::string text = service_experiment(setup, kWarmUpS, options.seconds);
  auto experiment = experiment::parse_experiment(text, "service.json");
  if (!experiment) return experiment.error();
  experiment->path = "service.json";
  editable_plan(*experiment).commit_delay_ms = setup.commit_delay_ms;
  CpuSample before, after;
  engine::RunOptions run;
  run.runs_dir = options.runs_dir;
  run.subject_flags = options.subject_flags;
  run.heal_s = kHealS;
  run.on_phase = [&](const std::string& phase, const targets::Victims& processes) {
    if (phase == "disturbed") before = sample_cpu(processes);
    if (phase == "drain") after = sample_cpu(processes);
  };
  const Result<engine::RunEnd> end = engine::run_experiment(std::move(experiment).value(), run);
  if (!end) return end.error();
  auto row = service_row(setup, end->run_dir, end->verdict, before, after);
  if (!row) return row;
  std::error_code failed;
  fs::remove_all(end->run_dir, failed);
  if (failed) return Error{ErrorKind::Io, end->run_dir + ": cannot be removed"};
  return row;
}

json json_of(const judge::Quantiles& q) {
  return {{"n", q.n}, {"p50", rounded(q.p50)}, {"p99", rounded(q.p99)}, {"max", rounded(q.max)}};
}

json json_of(const ServiceRow& row, std::optional<double> ceiling) {
  json roles = json::object();
  for (const auto& [role, us] : row.role_cpu_us) roles[role] = rounded(us);
  const bool same = row.setup.signers == ServiceSetup{}.signers && row.setup.commit_delay_ms == 0;
  return {{"clients", row.setup.clients},
          {"signers", row.setup.signers},
          {"threshold", row.setup.threshold()},
          {"commit_delay_ms", row.setup.commit_delay_ms},
          {"seconds", rounded(row.seconds)},
          {"paid", row.paid},
          {"accepted", row.accepted},
          {"behind", row.behind},
          {"settled", row.settled},
          {"inputs", rounded(row.inputs)},
          {"per_second", rounded(row.per_second())},
          {"answer_ms", json_of(row.answer_ms)},
          {"share_min_ms", rounded(row.share_min_ms)},
          {"broadcast_ms", json_of(row.broadcast_ms)},
          {"cpu_us", {{"roles", roles}, {"sum", rounded(row.cpu_us())}}},
          {"load_cpu_us", rounded(row.load_cpu_us)},
          {"of_ceiling", ceiling && same ? json(rounded(row.per_second() / *ceiling))
                                         : json(nullptr)}};
}

void print(std::FILE* to, const std::vector<ServiceRow>& rows, std::optional<double> ceiling) {
  std::fprintf(to,
               "\nWithdrawals of a whole cluster, closed loop; CPU microseconds a withdrawal\n"
               "%7s %-8s %5s %8s %6s %15s %17s %7s %7s %7s %7s %7s %7s %7s %8s\n",
               "clients", "t-of-n", "delay", "paid/s", "behind", "answer p50/99",
               "at node p50/99", "coord", "signer", "ledger", "etcd", "node", "sum", "load",
               "ceiling");
  for (const ServiceRow& row : rows) {
    const auto of = [&row](const char* role) {
      const auto found = row.role_cpu_us.find(role);
      return found == row.role_cpu_us.end() ? 0.0 : found->second;
    };
    const std::string shape =
        std::to_string(row.setup.threshold()) + "-of-" + std::to_string(row.setup.signers);
    std::fprintf(to, "%7u %-8s %5u %8.1f %6llu %7.1f/%7.1f %8.1f/%8.1f", row.setup.clients,
                 shape.c_str(), row.setup.commit_delay_ms, row.per_second(),
                 static_cast<unsigned long long>(row.behind), row.answer_ms.p50, row.answer_ms.p99,
                 row.broadcast_ms.p50, row.broadcast_ms.p99);
    for (const char* role : {"coordinator", "signer", "ledger", "etcd", "bitcoind"})
      std::fprintf(to, " %7.0f", of(role));
    std::fprintf(to, " %7.0f %7.0f", row.cpu_us(), row.load_cpu_us);
    const bool same = row.setup.signers == ServiceSetup{}.signers && row.setup.commit_delay_ms == 0;
    if (ceiling && same) std::fprintf(to, " %7.0f%%", 100 * row.per_second() / *ceiling);
    std::fprintf(to, "\n");
  }
  if (ceiling)
    std::fprintf(to, "ceiling (cores / CPU seconds a withdrawal at 8 clients): %.0f a second\n",
                 *ceiling);
}

}  // namespace

Result<json> bench_steps(const BenchOptions& options, std::FILE* to) {
  std::fprintf(stderr, "measuring steps\n");
  StepsOptions steps;
  steps.repetitions = options.repetitions;
  const auto report = measure_steps(steps);
  if (!report) return report.error();
  print_steps(to, *report);
  return steps_json(*report);
}

Result<json> bench_signing(const BenchOptions& options, std::FILE* to) {
  SigningOptions signing;
  signing.setups = setups();
  signing.signatures = options.signatures;
  signing.runs_dir = options.runs_dir;
  signing.binaries = binary_options(options.subject_flags);
  const auto rows = measure_signing(
      signing, [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); });
  if (!rows) return rows.error();
  print_signing(to, *rows);
  return signing_json(*rows);
}

Result<double> peak_signing_rate(const BenchOptions& options) {
  ServiceSetup setup;
  setup.clients = std::ranges::max(options.clients);
  const Result<ServiceRow> row = measure(setup, options);
  if (!row) return row.error().with_context(words(setup));
  return row->per_second() * row->inputs;
}

// One ordinary run per row. The folder of a row that could not be measured stays; the others are
// removed, as no figure needs them again.
Result<json> bench_service(const BenchOptions& options, std::FILE* to) {
  std::vector<ServiceRow> rows;
  for (const ServiceSetup& setup : setups(options)) {
    std::fprintf(stderr, "== %s\n", words(setup).c_str());
    auto row = measure(setup, options);
    if (!row) return row.error().with_context(words(setup));
    rows.push_back(std::move(row).value());
  }
  const long cores = sysconf(_SC_NPROCESSORS_ONLN);
  const auto ceiling =
      service_ceiling(rows, static_cast<unsigned>(std::max(cores, 1L)));
  print(to, rows, ceiling);
  json out = {{"cores", cores},
              {"ceiling_per_second", ceiling ? json(rounded(*ceiling)) : json(nullptr)},
              {"rows", json::array()}};
  for (const ServiceRow& row : rows) out["rows"].push_back(json_of(row, ceiling));
  return out;
}

}  // namespace roulette::chaos::cluster::bench
