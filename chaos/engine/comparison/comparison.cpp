// The columns of one run, from its records, and the verdict of many: see comparison.h.
#include "chaos/engine/comparison/comparison.h"

#include <algorithm>
#include <set>

#include "chaos/engine/comparison/comparison_text.h"
#include "chaos/engine/comparison/statistics.h"
#include "chaos/engine/comparison/variant_kind.h"
#include "chaos/judge/own_delays.h"

namespace roulette::chaos::engine {
namespace {

// Rounded down, as in the verdict.
double ms(std::int64_t us) {
  const std::int64_t whole_ms = us / 1000;
  return static_cast<double>(whole_ms);
}

// The figures from what every workload has: the waits of its operations.
void measure_waits(const judge::JudgedRun& run, const judge::Details& details,
                   std::uint32_t late_ms, RunFigures& out) {
  out.no_cpu = out.no_traffic = "it is measured only in the built-in cluster";
  // A verdict without a chain also counts heartbeats and first requests, which are not load.
  if (!run.verdict.coverage.chain.used) {
    out.requested = details.waits.size();
    out.settled = static_cast<std::uint64_t>(
        std::ranges::count(details.waits, false, &judge::Wait::unanswered));
    out.rejected = 0;
  }
  out.signatures = out.settled;
  for (const judge::Wait& wait : details.waits)
    out.late += !wait.unanswered && wait.ms() > late_ms ? 1 : 0;
  // Parts have different names in each system, so the signal names the fault.
  note_outages(
      *run.records, details.service_outages, run.verdict.outages,
      [](const judge::FaultRecord& one) { return one.signal + " " + one.recover; }, out);
}

// For how long clients waited before the victim was started again, if none got through until then.
std::int64_t wait_for_restart_us(const std::vector<judge::ServiceOutage>& outages,
                                 const judge::FaultRecord& fault) {
  if (!fault.restarted_us) return 0;
  for (const judge::ServiceOutage& outage : judge::outages_after(outages, fault.sent_us)) {
    const std::int64_t from_us = std::max(outage.time.from, fault.sent_us);
    if (outage.time.to >= *fault.restarted_us)
      return std::max<std::int64_t>(0, *fault.restarted_us - from_us);
    // An earlier request may have been complete before the fault took effect.
    if (outage.time.from >= fault.reaped_us.value_or(fault.sent_us)) break;
  }
  return 0;
}

// In the order of time. The first requests meet cold caches and connections.
judge::PhaseSamples measured_samples(const judge::RunRecords& records, judge::PhaseSamples all) {
  constexpr std::uint32_t kLeastCalmForWarmUpS = 20;
  constexpr std::int64_t kWarmUpUs = 2'000'000;
  for (auto* phase : {&all.undisturbed, &all.disturbed})
    std::ranges::stable_sort(*phase, {}, &judge::Sample::at_us);
  if (records.experiment.workload.undisturbed_s < kLeastCalmForWarmUpS) return all;
  const std::int64_t warm_us = judge::phases_of(records.log()).baseline.value_or(0) + kWarmUpUs;
  std::erase_if(all.undisturbed, [&](const judge::Sample& one) { return one.at_us < warm_us; });
  return all;
}

double stalled_share(const judge::Events& events) {
  const judge::Phases phases = judge::phases_of(events);
  if (!phases.baseline || !phases.drain || *phases.drain <= *phases.baseline) return 0;
  const auto stalled_us = judge::OwnDelays(events).stalled_us({*phases.baseline, *phases.drain});
  return static_cast<double>(stalled_us) / static_cast<double>(*phases.drain - *phases.baseline);
}

}  // namespace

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
  std::map<std::uint64_t, FaultOutage> by_fault;  // a fault has a record for each victim
  for (const judge::FaultRecord& fault : records.faults) {
    if (!fault.fired) continue;
    const judge::OutageLength after =
        judge::longest_outage(outages, {fault.sent_us, *fault_times_us.upper_bound(fault.sent_us)});
    const double of_kind_ms =
        ms(stated_ms.contains(fault.fault_id) ? stated_ms.at(fault.fault_id) * 1000 : after.us);
    BlowStall& most = out.stall_by_blow[name_of(fault)];
    if (of_kind_ms > most.ms) most = {of_kind_ms, after.open};
    if (!fault.counts()) continue;
    FaultOutage& own = by_fault[fault.fault_id];
    const std::string victims = own.victims + (own.victims.empty() ? "" : ", ") + fault.victim;
    if (ms(after.us) >= own.ms)
      own = {"", fault.sent_us, ms(after.us),
             ms(std::min(after.us, wait_for_restart_us(outages, fault))), after.open};
    own.victims = victims;
  }
  for (const auto& [id, outage] : by_fault) out.outages.push_back(outage);
  std::ranges::stable_sort(out.outages, {}, &FaultOutage::at_us);
}

RunFigures run_figures(const std::string& run_dir, const judge::JudgedRun& run,
                       std::uint32_t late_ms) {
  const judge::Verdict& verdict = run.verdict;
  const judge::Details details = run.details();
  RunFigures out;
  out.folder = run_dir;
  out.verdict = verdict.verdict;
  out.why = verdict.reasons.empty() ? "" : verdict.reasons.front();
  out.only_too_slow = std::ranges::all_of(verdict.findings.fail, [](const judge::Finding& one) {
    return one.invariant == "quorum-continuity" || one.invariant == "service-recovers";
  });
  out.load_lowered = std::ranges::any_of(judge::limits_of(verdict), [](const auto& limit) {
    return limit.finding.code == "load-lowered";
  });
  out.schedule_hash = verdict.schedule_hash;
  out.rate_per_s = run.records->experiment.workload.rate_per_s;
  out.clients = run.records->experiment.workload.clients;
  out.requested = verdict.load_requested;
  out.settled = verdict.load_settled;
  out.rejected = verdict.load_rejected;
  out.refused = verdict.load_refused;
  out.faults_proven = verdict.faults_proven;
  out.availability = verdict.availability;
  out.latency_of = verdict.labels.operation_latency;
  out.latencies = measured_samples(*run.records, details.latencies);
  out.stalled_share = stalled_share(run.records->log());
  out.recovery_ms = verdict.recovery_ms;
  if (const VariantKind* kind = variant_kind_of(run.records->experiment))
    kind->measure(*run.records, late_ms, out);
  else
    measure_waits(run, details, late_ms, out);
  out.failed = out.requested - std::min(out.requested, out.settled + out.rejected);
  return out;
}

std::map<std::string, std::string> comparison_files(const Comparison& comparison) {
  return {{kComparisonFile, comparison_json(comparison)},
          {"compare.csv", comparison_csv(comparison)},
          {"compare.txt", comparison_table(comparison)},
          {"report.html", comparison_page(comparison)}};
}

judge::VerdictKind variant_verdict(const VariantFigures& variant) {
  using enum judge::VerdictKind;
  for (const RunFigures& step : variant.rate_steps) {
    if (step.verdict == Fail && !(step.only_too_slow && !overload_of(step).empty())) return Fail;
  }
  judge::VerdictKind worst = variant.repeats.empty() ? Inconclusive : Pass;
  for (const RunFigures& run : variant.repeats)
    if (judge::is_worse(run.verdict, worst)) worst = run.verdict;
  return worst;
}

judge::VerdictKind comparison_verdict(const Comparison& comparison) {
  judge::VerdictKind out = comparison.variants.empty() || !comparison.is_complete
                               ? judge::VerdictKind::Inconclusive
                               : judge::VerdictKind::Pass;
  for (const VariantFigures& variant : comparison.variants)
    if (judge::is_worse(variant_verdict(variant), out)) out = variant_verdict(variant);
  return out;
}

}  // namespace roulette::chaos::engine
