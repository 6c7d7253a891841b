// The columns of one run, from its records: see comparison.h.
#include "chaos/engine/comparison/comparison.h"

#include <algorithm>
#include <set>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/judge/run_journal.h"

namespace roulette::chaos::engine {
namespace {

double ms(std::int64_t us) {
  return static_cast<double>(us) / 1000.0;
}

using FaultName = std::string (*)(const judge::FaultRecord&);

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

std::optional<judge::Interval> load_of(const judge::RunRecords& records) {
  const judge::Phases phases = judge::phases_of(records.log());
  if (!phases.undisturbed || !phases.drain) return std::nullopt;
  return judge::Interval{*phases.undisturbed, *phases.drain};
}

void note_longest(const std::vector<judge::Interval>& stalls, judge::Interval load,
                  RunFigures& out) {
  for (const judge::Interval& stall : stalls) {
    if (ms(stall.to - stall.from) <= out.longest_stall_ms) continue;
    out.longest_stall_ms = ms(stall.to - stall.from);
    out.stalled_to_the_end = stall.to == load.to;
  }
}

void measure_stalls(const cluster::History& history, RunFigures& out) {
  const auto load = load_of(history);
  if (!load) return;
  const std::vector<judge::Interval> found = cluster::signing_stalls(history, *load);
  note_longest(found, *load, out);
  out.stall_by_blow = by_blow(
      history, [](const judge::FaultRecord& one) { return one.role + " " + one.recover; }, found,
      *load);
}

void measure_txids(const cluster::History& history, RunFigures& out) {
  std::set<std::string> paid;
  const auto by_key = cluster::payments_by_key(history);
  for (const auto& [key, payments] : by_key.in_any_order()) {
    for (const cluster::Payment& payment : payments) {
      if (payment.depth >= history.settle_depth())
        paid.insert(history.chain.txs.at(payment.tx).txid);
    }
  }
  out.txids.assign(paid.begin(), paid.end());
}

bool signs_or_coordinates(const std::string& name) {
  return name.starts_with("signer-") || name.starts_with("coordinator-");
}

void measure_cpu(const cluster::History& history, RunFigures& out) {
  std::uint64_t spent_us = 0, lives = 0;
  for (const judge::Exited& e : history.events.exited) {
    if (!signs_or_coordinates(e.name)) continue;
    ++lives;
    if (!e.cpu_us) {
      out.no_cpu = "the exit record of " + e.name + " does not contain its CPU time";
      return;
    }
    spent_us += *e.cpu_us;
  }
  std::uint64_t begun = 0;
  for (const judge::Spawned& e : history.events.spawned)
    begun += signs_or_coordinates(e.name) ? 1 : 0;
  if (begun != lives)
    out.no_cpu = std::to_string(begun) + " process starts were recorded, but " +
                 std::to_string(lives) + " exits";
  else if (out.signatures == 0)
    out.no_cpu = "nothing was signed";
  else
    out.cpu_us_per_signature =
        static_cast<double>(spent_us) / static_cast<double>(out.signatures);
}

// Between signers and coordinators, each frame counted where it arrived: by the signer what a
// coordinator sent it, by the coordinator what a signer sent it.
void measure_traffic(const cluster::History& history, RunFigures& out) {
  std::set<std::string> wanted, told;
  for (const judge::Spawned& e : history.events.spawned) {
    if (signs_or_coordinates(e.name)) wanted.insert(e.name);
  }
  std::uint64_t messages = 0, bytes = 0;
  for (const judge::Traffic& e : history.events.traffic) {
    const bool to_signer = e.name.starts_with("signer-") && e.peer == "coordinator";
    const bool to_coordinator = e.name.starts_with("coordinator-") && e.peer == "signer";
    if (!to_signer && !to_coordinator) continue;
    told.insert(e.name);
    messages += e.messages;
    bytes += e.bytes;
  }
  for (const std::string& name : wanted) {
    if (told.contains(name)) continue;
    out.no_traffic = "the records do not show what " + name + " received";
    return;
  }
  if (wanted.empty()) {
    out.no_traffic = "no signer and no coordinator ran";
    return;
  }
  out.messages = messages;
  out.bytes = bytes;
}

}  // namespace

std::optional<double> RunFigures::p99_ratio() const {
  if (!p99_ms.disturbed || !p99_ms.undisturbed || *p99_ms.undisturbed <= 0) return std::nullopt;
  return *p99_ms.disturbed / *p99_ms.undisturbed;
}

void measure_figures(const cluster::History& history, std::uint32_t late_ms, RunFigures& out) {
  for (const judge::Wait& wait : judge::payment_waits(
           history, cluster::progress_until(history, cluster::first_signed(history))))
    out.late += !wait.unanswered && wait.ms() > late_ms ? 1 : 0;
  for (const cluster::TransactionRecord& tx : history.transactions)
    out.signatures += tx.prevouts.size();
  measure_stalls(history, out);
  measure_txids(history, out);
  measure_cpu(history, out);
  measure_traffic(history, out);
}

void measure_waits(const judge::RunRecords& records, const std::vector<judge::Wait>& waits,
                   std::uint32_t late_ms, RunFigures& out) {
  out.no_cpu = out.no_traffic = "it is measured only in the built-in cluster";
  out.signatures = out.settled;
  const auto load = load_of(records);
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
  note_longest(found, *load, out);
  // Parts have different names in each system, so the signal names the fault.
  out.stall_by_blow = by_blow(
      records, [](const judge::FaultRecord& one) { return one.signal + " " + one.recover; }, found,
      *load);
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
  if (const auto* cluster = dynamic_cast<const cluster::History*>(judged->records.get()))
    measure_figures(*cluster, late_ms, out);
  else
    measure_waits(*judged->records, judged->details().waits, late_ms, out);
  return out;
}

}  // namespace roulette::chaos::engine
