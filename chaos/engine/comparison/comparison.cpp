// The columns of one run, from its records: see comparison.h.
#include "chaos/engine/comparison/comparison.h"

#include <algorithm>
#include <set>

#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/judge/run_journal.h"

namespace roulette::chaos::engine {
namespace {

// Rounded down, as in the verdict.
double ms(std::int64_t us) {
  const std::int64_t whole_ms = us / 1000;
  return static_cast<double>(whole_ms);
}

// The figures from what every workload has: the waits of its operations.
void measure_waits(const judge::JudgedRun& run, std::uint32_t late_ms, RunFigures& out) {
  out.no_cpu = out.no_traffic = "it is measured only in the built-in cluster";
  out.signatures = out.settled;
  const judge::Details details = run.details();
  for (const judge::Wait& wait : details.waits)
    out.late += !wait.unanswered && wait.ms() > late_ms ? 1 : 0;
  // Parts have different names in each system, so the signal names the fault.
  note_outages(
      *run.records, details.service_outages, run.verdict.outages,
      [](const judge::FaultRecord& one) { return one.signal + " " + one.recover; }, out);
}

}  // namespace

std::optional<double> RunFigures::p99_ratio() const {
  if (!p99_ms.disturbed || !p99_ms.undisturbed || *p99_ms.undisturbed <= 0) return std::nullopt;
  return *p99_ms.disturbed / *p99_ms.undisturbed;
}

void note_outages(const judge::RunRecords& records,
                  const std::vector<judge::ServiceOutage>& outages,
                  const std::vector<judge::Outage>& stated, FaultName name_of, RunFigures& out) {
  const judge::Phases phases = judge::phases_of(records.log());
  if (!phases.baseline || !phases.drain) return;
  out.has_load = true;
  const judge::OutageLength longest =
      judge::longest_outage(outages, {*phases.baseline, judge::kForever});
  out.longest_stall_ms = ms(longest.us);
  out.stalled_to_the_end = longest.open;
  std::set<std::int64_t> fault_times_us{judge::kForever};
  for (const judge::FaultRecord& fault : records.faults) {
    if (fault.fired) fault_times_us.insert(fault.sent_us);
  }
  std::map<std::uint64_t, std::int64_t> stated_ms;
  for (const judge::Outage& one : stated) {
    if (one.service_outage_ms)
      stated_ms[one.fault_id] = std::max(stated_ms[one.fault_id], *one.service_outage_ms);
  }
  for (const judge::FaultRecord& fault : records.faults) {
    if (!fault.fired) continue;
    judge::OutageLength after =
        judge::longest_outage(outages, {fault.sent_us, *fault_times_us.upper_bound(fault.sent_us)});
    if (stated_ms.contains(fault.fault_id)) after.us = stated_ms.at(fault.fault_id) * 1000;
    BlowStall& most = out.stall_by_blow[name_of(fault)];
    if (ms(after.us) > most.ms) most = {ms(after.us), after.open};
  }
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
    measure_waits(*judged, late_ms, out);
  return out;
}

}  // namespace roulette::chaos::engine
