// The columns of one run, from its records: see comparison.h.
#include "chaos/engine/comparison/comparison.h"

#include <algorithm>

#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/judge/run_journal.h"

namespace roulette::chaos::engine {
namespace {

double ms(std::int64_t us) {
  return static_cast<double>(us) / 1000.0;
}

// By kind of fault: of each stall, what lies between that fault and the next.
std::map<std::string, BlowStall> by_blow(const judge::RunRecords& records, FaultName name_of,
                                         const std::vector<judge::Interval>& stalls,
                                         judge::Interval within) {
  std::vector<std::pair<std::int64_t, std::string>> blows;
  for (const judge::FaultRecord& fault : records.faults) {
    if (fault.fired) blows.emplace_back(fault.sent_us, name_of(fault));
  }
  std::sort(blows.begin(), blows.end());
  std::map<std::string, BlowStall> out;
  for (std::size_t i = 0; i < blows.size(); ++i) {
    const std::int64_t until = i + 1 < blows.size() ? blows[i + 1].first : within.to;
    BlowStall& longest = out[blows[i].second];
    for (const judge::Interval& stall : stalls) {
      const std::int64_t from = std::max(stall.from, blows[i].first);
      const std::int64_t to = std::min(stall.to, until);
      if (ms(to - from) > longest.ms) longest = {ms(to - from), to == within.to};
    }
  }
  return out;
}

}  // namespace

std::optional<double> RunFigures::p99_ratio() const {
  if (!p99_ms.disturbed || !p99_ms.undisturbed || *p99_ms.undisturbed <= 0) return std::nullopt;
  return *p99_ms.disturbed / *p99_ms.undisturbed;
}

std::optional<judge::Interval> load_interval(const judge::RunRecords& records) {
  const judge::Phases phases = judge::phases_of(records.log());
  if (!phases.baseline || !phases.drain) return std::nullopt;
  return judge::Interval{*phases.baseline, *phases.drain};
}

void note_stalls(const judge::RunRecords& records, const std::vector<judge::Interval>& stalls,
                 judge::Interval load, FaultName name_of, RunFigures& out) {
  out.has_load = true;
  for (const judge::Interval& stall : stalls) {
    if (ms(stall.to - stall.from) <= out.longest_stall_ms) continue;
    out.longest_stall_ms = ms(stall.to - stall.from);
    out.stalled_to_the_end = stall.to == load.to;
  }
  out.stall_by_blow = by_blow(records, name_of, stalls, load);
}

void measure_waits(const judge::RunRecords& records, const std::vector<judge::Wait>& waits,
                   std::uint32_t late_ms, RunFigures& out) {
  out.no_cpu = out.no_traffic = "it is measured only in the built-in cluster";
  out.signatures = out.settled;
  const auto load = load_interval(records);
  if (!load) return;
  std::vector<judge::Interval> waiting;
  std::vector<std::int64_t> successes_us;
  for (const judge::Wait& wait : waits) {
    out.late += !wait.unanswered && wait.ms() > late_ms ? 1 : 0;
    if (wait.start_us >= load->to) continue;
    waiting.push_back({wait.start_us, std::min(wait.end_us, load->to)});
    if (!wait.unanswered && wait.end_us < load->to) successes_us.push_back(wait.end_us);
  }
  const std::vector<judge::Interval> found = judge::stalls_between(waiting, successes_us);
  // Parts have different names in each system, so the signal names the fault.
  note_stalls(
      records, found, *load,
      [](const judge::FaultRecord& one) { return one.signal + " " + one.recover; }, out);
}

Result<RunFigures> run_figures(const std::string& run_dir, const judge::Verdict& verdict,
                               std::uint32_t late_ms) {
  const Result<judge::JudgedRun> judged = judge::judge_folder_records(run_dir);
  if (!judged) return judged.error();
  RunFigures out;
  out.folder = run_dir;
  out.verdict = verdict.verdict;
  out.why = verdict.reasons.empty() ? "" : verdict.reasons.front();
  out.schedule_hash = verdict.schedule_hash;
  out.requested = verdict.load_requested;
  out.settled = verdict.load_settled;
  out.rejected = verdict.load_rejected;
  out.refused = verdict.load_refused;
  out.failed = out.requested - std::min(out.requested, out.settled + out.rejected);
  out.faults_proven = verdict.faults_proven;
  out.availability = verdict.availability;
  const judge::Quantiles& calm = verdict.withdrawal_undisturbed;
  const judge::Quantiles& storm = verdict.withdrawal_disturbed;
  if (calm.n > 0) out.p50_ms.undisturbed = calm.p50, out.p99_ms.undisturbed = calm.p99;
  if (storm.n > 0) out.p50_ms.disturbed = storm.p50, out.p99_ms.disturbed = storm.p99;
  out.recovery_ms = verdict.recovery_ms;
  if (const VariantKind* kind = variant_kind_of(judged->records->experiment))
    kind->measure(*judged->records, late_ms, out);
  else
    measure_waits(*judged->records, judged->details().waits, late_ms, out);
  return out;
}

}  // namespace roulette::chaos::engine
