// Latency, outage and time to rejoin of a signing run: see signing_rules.h.
//
// Invariant: the time until a part is ready and the time until its first use are two figures.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

#include "chaos/base/stats/histogram.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::int64_t kPromptSignatureUs = 1'000'000;  // for the availability
constexpr std::int64_t kSkippedAfterUs = 10'000'000;  // so long a turn waited before it was skipped
constexpr char kLoadClaim[] = "load-sent", kDensityClaim[] = "outages-observable";

double in_ms(std::int64_t us) {
  return static_cast<double>(us) / 1000.0;
}

judge::Quantiles measure_phase(const std::string& phase, const std::vector<judge::Sample>& samples,
                               judge::Verdict& verdict) {
  stats::Histogram histogram;
  std::uint64_t unanswered = 0;
  for (const judge::Sample& sample : samples) {
    histogram.record(std::llround(sample.value * 1000));
    unanswered += sample.unanswered ? 1 : 0;
  }
  verdict.histograms[phase] = histogram.buckets();
  const auto at = [&](double share) { return in_ms(histogram.quantile(share)); };
  return {histogram.count(), at(0.50), at(0.95), at(0.99), in_ms(histogram.max()), unanswered};
}

// Until the first fresh signature after its recovery. Without a recovery, until the next fault.
std::int64_t effect_until_us(const SigningHistory& history, const judge::FaultRecord& fault) {
  if (fault.ready_us) return history.next_signature_us(*fault.ready_us).value_or(history.end_us);
  std::int64_t out = history.end_us;
  for (const judge::FaultRecord& later : history.faults) {
    if (later.fired && later.fault_id != fault.fault_id && later.sent_us > fault.sent_us)
      out = std::min(out, later.sent_us);
  }
  return out;
}

// The others can sign without a member, so its return shows only when it is needed.
std::optional<std::int64_t> works_again_us(const SigningJudgement& judged,
                                           const judge::FaultRecord& fault) {
  if (!fault.ready_us) return std::nullopt;
  if (!is_member(judged.history.plan().quorum, judged.history.part_of(fault.victim)))
    return judged.history.next_signature_us(*fault.ready_us);
  const auto found = judged.rejoined_us.find(&fault);
  return found == judged.rejoined_us.end() ? std::nullopt : std::optional(found->second);
}

void measure_each_fault(const SigningJudgement& judged) {
  judge::Verdict& verdict = judged.out.verdict;
  std::map<std::string, std::map<std::uint64_t, double>> outages;  // by signal, then by fault
  std::map<std::string, std::vector<double>> by_signal;
  for (const judge::FaultRecord& fault : judged.history.faults) {
    if (!fault.fired) continue;
    const auto since = [&](const std::optional<std::int64_t>& t_us) {
      return t_us ? std::optional((*t_us - fault.sent_us) / 1000) : std::nullopt;
    };
    const std::int64_t outage_us =
        judge::longest_outage(judged.outages,
                              {fault.sent_us, effect_until_us(judged.history, fault)})
            .us;
    const auto works_us = works_again_us(judged, fault);
    verdict.outages.push_back({fault.fault_id, fault.victim, since(fault.ready_us),
                               works_us.has_value(), outage_us / 1000, fault.signal,
                               since(works_us)});
    // A threshold probe stops all signing on purpose, which says nothing about its signal.
    if (!fault.counts() || fault.probe == "threshold-enforced") continue;
    double& longest = outages[fault.signal][fault.fault_id];
    longest = std::max(longest, in_ms(outage_us));
    if (!works_us || !takes_part_down(fault)) continue;
    by_signal[fault.signal].push_back(in_ms(*works_us - fault.sent_us));
  }
  for (const auto& [signal, by_fault] : outages) {
    std::vector<double> values;
    for (const auto& [id, ms] : by_fault) values.push_back(ms);
    verdict.by_signal[signal] = {judge::quantiles(values), judge::quantiles(by_signal[signal])};
  }
}

std::vector<judge::Wait> waits_outside_threshold_probes(const SigningHistory& history) {
  std::vector<judge::Wait> out = signing_waits(history);
  for (const ProbeRun& probe : fired_probes(history, "threshold-enforced")) {
    const std::int64_t until_us =
        history.next_signature_us(probe.time.to).value_or(judge::kForever);
    std::erase_if(out, [&](const judge::Wait& wait) {
      // An unanswered request lasts until the end, but no later probe is to blame for that.
      const std::int64_t last_us = wait.unanswered ? wait.start_us : wait.end_us;
      return wait.start_us < until_us && last_us >= probe.time.from;
    });
  }
  return out;
}

std::int64_t longest_own_delay_us(const SigningHistory& history) {
  std::int64_t out = 0;
  for (const RecordedLateTurns& late : history.late) out = std::max(out, late.longest_us);
  return out;
}

// Of the worse phase. `without_stalls`: also without the time that may have been the tool's.
double counted_p99_ms(const SigningJudgement& judged, judge::PhaseSamples samples,
                      bool without_stalls) {
  double out = 0;
  for (std::vector<judge::Sample>* phase : {&samples.undisturbed, &samples.disturbed}) {
    for (judge::Sample& sample : *phase) {
      const judge::Interval time{sample.at_us, sample.at_us + std::llround(sample.value * 1000)};
      sample.value = in_ms(judged.tool_time.latency_us(time) -
                           (without_stalls ? judged.tool_time.doubtful_us(time) : 0));
    }
    out = std::max(out, judge::quantiles_of(*phase).p99);
  }
  return out;
}

// A signer may need `outage_ms` after a fault to work off its backlog.
void check_turns_sent(const SigningJudgement& judged) {
  const SigningHistory& history = judged.history;
  if (history.skipped_us.empty()) return;
  const judge::Finding skipped("turns-skipped", {{"turns", history.skipped_us.size()}});
  const std::vector<judge::Interval> faults = fault_times(history);
  const auto met_no_fault = [&](std::int64_t due_us) {
    const auto later = judge::ending_from(faults, due_us - history.outage_limit_us());
    return later.empty() || later.front().from > due_us + kSkippedAfterUs;
  };
  if (std::ranges::any_of(history.skipped_us, met_no_fault))
    return judged.out.state(judge::Claim::open(kLoadClaim, skipped));
  judged.note(kLoadClaim, skipped);
}

}  // namespace

std::vector<judge::Wait> signing_waits(const SigningHistory& history) {
  std::vector<judge::Wait> out;
  const auto unanswered = [&](std::int64_t due_us) {
    out.push_back({due_us, std::max(due_us, history.end_us), true});
  };
  for (const Digest* digest : history.wanted) {
    if (!digest->purpose.empty() || digest->replaced) continue;
    if (digest->signed_by)
      out.push_back({digest->intended_us, digest->until_us, false});
    else
      unanswered(digest->intended_us);
  }
  for (const std::int64_t due_us : history.skipped_us) unanswered(due_us);
  return out;
}

std::vector<judge::Sample> prompt_signatures(const std::vector<judge::Wait>& waits) {
  std::vector<judge::Sample> out;
  for (const judge::Wait& wait : waits) {
    const bool prompt = !wait.unanswered && wait.end_us - wait.start_us <= kPromptSignatureUs;
    out.push_back({wait.start_us, prompt ? 1.0 : 0.0});
  }
  return out;
}

void measure_signing(const SigningJudgement& judged) {
  judge::Verdict& verdict = judged.out.verdict;
  const std::vector<judge::Wait> waits = signing_waits(judged.history);
  const judge::PhaseSamples samples = judge::samples_by_phase(judged.history.events, waits);
  verdict.withdrawal_undisturbed = measure_phase("undisturbed", samples.undisturbed, verdict);
  verdict.withdrawal_disturbed = measure_phase("disturbed", samples.disturbed, verdict);
  const auto prompt = std::ranges::count(prompt_signatures(waits), 1.0, &judge::Sample::value);
  if (!waits.empty())
    verdict.availability = static_cast<double>(prompt) / static_cast<double>(waits.size());
  measure_each_fault(judged);
}

// By the exact values, not by the histogram's.
void check_latency_objective(const SigningJudgement& judged) {
  const SigningHistory& history = judged.history;
  const auto& objective_ms = history.plan().objectives.p99_ms;
  if (!objective_ms) return;
  const judge::PhaseSamples samples =
      judge::samples_by_phase(history.events, waits_outside_threshold_probes(history));
  if (samples.undisturbed.empty() && samples.disturbed.empty())
    return judged.out.doubt(judge::Topic::Objectives, judge::Finding("p99-unmeasured"));
  const double p99_ms = counted_p99_ms(judged, samples, false);
  const auto shown_ms = static_cast<std::int64_t>(std::ceil(p99_ms));
  const bool probed = !fired_probes(history, "threshold-enforced").empty();
  judged.out.verdict.objectives.push_back(
      {probed ? "p99 of signing, outside threshold probes" : "p99 of signing",
       "at most " + std::to_string(*objective_ms) + " ms", std::to_string(shown_ms) + " ms",
       p99_ms <= *objective_ms});
  if (p99_ms <= *objective_ms) return;
  if (history.experiment.system->observed)
    return judged.out.doubt(judge::Topic::Objectives, judge::Finding("slow-while-observed"));
  if (const std::optional<judge::Finding> doubt = never_worked(history))
    return judged.out.doubt(judge::Topic::Objectives, *doubt);
  std::int64_t own_us = longest_own_delay_us(history);
  for (const judge::MachinePause& pause : history.events.machine_pauses)
    own_us = std::max(own_us, pause.to_us - pause.from_us);
  const judge::Finding missed("p99-missed",
                              {{"p99_ms", shown_ms}, {"objective_ms", *objective_ms}});
  const double unstalled_ms = counted_p99_ms(judged, samples, true);
  if (unstalled_ms - in_ms(own_us) > *objective_ms && own_us <= history.outage_limit_us())
    return judged.out.fail(judge::Topic::Objectives, missed);
  own_us = std::max<std::int64_t>(own_us, std::llround((p99_ms - unstalled_ms) * 1000));
  judged.out.doubt(
      judge::Topic::Objectives,
      judge::Finding("p99-unclear", {{"p99_ms", shown_ms}, {"late_ms", own_us / 1000}}));
}

void check_load(const SigningJudgement& judged) {
  const SigningHistory& history = judged.history;
  std::uint64_t turns = 0;
  for (const RecordedLateTurns& late : history.late) turns += late.turns;
  const std::int64_t late_us = longest_own_delay_us(history);
  const judge::Finding behind("load-fell-behind", {{"turns", turns}, {"late_ms", late_us / 1000}});
  if (late_us > history.outage_limit_us())
    judged.out.doubt(judge::Topic::Objectives, behind);
  else if (turns > 0)
    judged.note(kLoadClaim, behind);
  check_turns_sent(judged);
  for (const char* claim : {kLoadClaim, kDensityClaim})
    judged.out.state(judge::Claim::shown(claim, std::max<std::size_t>(1, history.wanted.size())));
  const std::int64_t began_us = judge::phases_of(history.events).baseline.value_or(0);
  std::int64_t busy_until_us = began_us, idle_us = 0;
  for (const Digest* digest : history.wanted) {
    idle_us = std::max(idle_us, digest->sent_us - busy_until_us);
    busy_until_us = std::max(busy_until_us, digest->until_us);
  }
  if (idle_us > history.outage_limit_us())
    judged.waive(kDensityClaim, "workload.rate_per_s",
                 judge::Finding("load-too-sparse", {{"idle_ms", idle_us / 1000}}));
}

}  // namespace roulette::chaos::workload::signing
