// `roulette bench load`: how exactly a signing run measures a known stall, and how fast its load
// generator can go. See report.h.
#include <algorithm>
#include <filesystem>

#include "chaos/cluster/bench/mock_signer.h"
#include "chaos/cluster/bench/report/report.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/judge/run_journal.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/run_files.h"
#include "chaos/record/tolerant_reader.h"

namespace roulette::chaos::cluster::bench {
namespace {

constexpr double kStallRate = 200;  // requests a second; a stall then fits the limit in flight
constexpr Duration kStall = seconds(1);

struct LoadMetrics {
  judge::Verdict verdict;
  double outage_ms = 0;
  std::uint64_t late = 0, skipped = 0;  // turns of the generator, as it reported them
};

Status count_turns(const std::string& run_dir, LoadMetrics& out) {
  const std::string path = run_dir + "/" + record::kHistoryRecord.path;
  const record::LinesRead read = record::read_each_line(path, [&out](record::FieldReader& line) {
    const std::string_view type = record::history_type(line);
    if (type == record::SkippedLine::kType) out.skipped += line.read<record::SkippedLine>().turns;
    if (type == record::LateTurnsLine::kType) out.late += line.read<record::LateTurnsLine>().turns;
  });
  if (read != record::LinesRead::All) return Error{ErrorKind::Io, path + " cannot be read"};
  return {};
}

Result<LoadMetrics> run_against(MockSigner& mock, double rate_per_s, const BenchOptions& options) {
  const Result<std::string> text = mock.experiment(rate_per_s, options.seconds);
  const Result<experiment::Experiment> experiment =
      text ? experiment::parse_experiment(*text, "load.json") : text.error();
  if (!experiment) return experiment.error();
  engine::RunOptions run;
  run.runs_dir = options.runs_dir;
  const Result<engine::RunEnd> end = engine::run_experiment(*experiment, run);
  const Result<judge::JudgedRun> judged =
      end ? judge::judge_folder_records(end->run_dir) : end.error();
  if (!judged) return judged.error();
  if (judged->verdict.verdict != judge::VerdictKind::Pass)
    return Error{ErrorKind::Preflight, "the run against the mock signer did not pass: " +
                                           judged->verdict.summary + " (" + end->run_dir + ")"};
  LoadMetrics out{judged->verdict};
  judge::Details details = judged->details();
  for (const double ms : details.outages["signing"].ms) out.outage_ms = std::max(out.outage_ms, ms);
  if (const Status read = count_turns(end->run_dir, out); !read) return read.error();
  std::error_code failed;
  std::filesystem::remove_all(end->run_dir, failed);
  if (failed) return Error{ErrorKind::Io, end->run_dir + " could not be removed"};
  return out;
}

json compared(std::FILE* to, const char* what, double measured_ms, double true_ms) {
  const double error = 100 * (measured_ms - true_ms) / true_ms;
  std::fprintf(to, "  %-7s measured %7.1f ms, true %7.1f ms, error %+.1f %%\n", what, measured_ms,
               true_ms, error);
  return {{"measured_ms", measured_ms}, {"true_ms", true_ms}, {"error_percent", error}};
}

Result<json> measure_stall(const BenchOptions& options, std::FILE* to) {
  // Half a second after the warm-up, so that the shortest run contains it.
  MockSigner mock(static_cast<std::uint64_t>(kStallRate * 1.5), kStall);
  const Result<LoadMetrics> run = run_against(mock, kStallRate, options);
  if (!run) return run.error();
  // A request that is due x ms into the stall waits for the rest of it. The slowest hundredth of n
  // requests are therefore those that were due in its first n / 100 / rate seconds.
  const judge::Quantiles& latency = run->verdict.withdrawal_disturbed;
  const double true_p99 =
      mock.stalled_ms() - 1000 * static_cast<double>(latency.n) / 100 / kStallRate;
  std::fprintf(to, "a signer that stalls for one second, at %.0f requests a second\n", kStallRate);
  json out;
  out["outage"] = compared(to, "outage", run->outage_ms, mock.stalled_ms());
  out["p99"] = compared(to, "p99", latency.p99, true_p99);
  return out;
}

Result<json> measure_rate(double times, double peak, const BenchOptions& options, std::FILE* to) {
  MockSigner mock(0, {});
  const Result<LoadMetrics> run = run_against(mock, times * peak, options);
  if (!run) return run.error();
  const judge::Quantiles& latency = run->verdict.withdrawal_disturbed;
  const double answered = static_cast<double>(latency.n - latency.unanswered) / options.seconds;
  std::fprintf(
      to, "  %2.0f times: %6.0f due and %6.0f signed a second, p99 %6.1f ms, %s late, %s skipped\n",
      times, times * peak, answered, latency.p99, std::to_string(run->late).c_str(),
      std::to_string(run->skipped).c_str());
  return json{{"times_peak", times},
              {"signed_per_second", answered},
              {"p99_ms", latency.p99},
              {"late", run->late},
              {"skipped", run->skipped}};
}

}  // namespace

Result<json> bench_load(const BenchOptions& options, std::FILE* to) {
  if (options.seconds < 2 || options.seconds > 60)
    return Error{ErrorKind::Usage,
                 "`bench load` measures a stall of one second: set --seconds "
                 "to a value from 2 to 60"};
  const Result<json> stall = measure_stall(options, to);
  if (!stall) return stall.error();
  const Result<double> peak = peak_signing_rate(options);
  if (!peak) return peak.error();
  std::fprintf(
      to, "the load generator, against the built-in cluster's peak of %.0f signatures a second\n",
      *peak);
  json out{{"stall", *stall}, {"cluster_peak_per_second", *peak}, {"rates", json::array()}};
  for (const double times : {5.0, 10.0}) {
    const Result<json> row = measure_rate(times, *peak, options, to);
    if (!row) return row.error();
    out["rates"].push_back(*row);
  }
  return out;
}

}  // namespace roulette::chaos::cluster::bench
