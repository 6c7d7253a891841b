// Quantiles from the records: see latency.h.
#include "chaos/judge/latency.h"

#include <algorithm>
#include <cmath>

#include "chaos/judge/checkers.h"
#include "chaos/judge/system/system_records.h"
#include "chaos/judge/timelines.h"

namespace roulette::check {
namespace {

constexpr std::int64_t kPromptAnswerUs =
    1'000'000;  // availability: a 2xx within this of the intended start

double ms(std::int64_t us) {
  return static_cast<double>(us) / 1000.0;
}

enum class Weather : std::uint8_t { Undisturbed, Disturbed, Outside };

Weather weather(const Phases& phases, std::int64_t t_us) {
  if (!phases.undisturbed || t_us < *phases.undisturbed) return Weather::Outside;
  if (!phases.disturbed || t_us < *phases.disturbed)
    return phases.drain && t_us >= *phases.drain ? Weather::Outside : Weather::Undisturbed;
  return phases.drain && t_us >= *phases.drain ? Weather::Outside : Weather::Disturbed;
}

// Of an operation from start to end: what a fault may have delayed is not undisturbed.
Weather weather(const Phases& phases, std::int64_t start_us, std::int64_t end_us) {
  const Weather begun = weather(phases, start_us);
  const bool overtaken = phases.disturbed && end_us >= *phases.disturbed;
  return begun == Weather::Undisturbed && overtaken ? Weather::Disturbed : begun;
}

void add(PhaseSamples& samples, const Phases& phases, std::int64_t start_us, std::int64_t end_us,
         bool unanswered = false) {
  const Weather when = weather(phases, start_us, end_us);
  const Sample sample{start_us, ms(end_us - start_us), unanswered};
  if (when == Weather::Undisturbed) samples.undisturbed.push_back(sample);
  if (when == Weather::Disturbed) samples.disturbed.push_back(sample);
}

// When the clients stopped watching; nothing under rules that leave unanswered requests out.
std::optional<std::int64_t> unanswered_until(const History& history, const Phases& phases) {
  if (history.rules == kFirstRules) return std::nullopt;
  std::int64_t end_us = phases.settle.value_or(0);
  for (const Operation& op : history.operations) end_us = std::max(end_us, op.answered_us);
  return end_us;
}

// session_opened to aggregated, of each withdrawal's first completed session.
PhaseSamples signing(const History& history, const Phases& phases) {
  std::map<std::pair<std::string, std::string>, std::int64_t>
      opened;  // coordinator boot, session digest
  for (const SessionOpened& e : history.events.opened)
    opened.emplace(std::pair{e.boot, e.session_digest}, e.t_us);
  std::set<std::string> done;
  PhaseSamples out;
  for (const Aggregated& e : history.events.aggregated) {
    const auto found = opened.find({e.boot, e.session_digest});
    if (found == opened.end() || !done.insert(e.withdrawal_id).second) continue;
    add(out, phases, found->second, e.t_us);
  }
  const auto end_us = unanswered_until(history, phases);
  for (const SessionOpened& e : history.events.opened) {
    if (end_us && done.insert(e.withdrawal_id).second)
      add(out, phases, e.t_us, std::max(e.t_us, *end_us), true);
  }
  return out;
}

// The node has it. An answer that was lost with its node is followed by one that says so.
bool accepted(const std::string& outcome) {
  return outcome == "accepted" || outcome == "already-in-mempool" || outcome == "already-confirmed";
}

std::map<std::string, const Operation*> first_invokes(const History& history) {
  std::map<std::string, const Operation*> out;
  for (const Operation& op : history.operations) {
    if (op.intent == "new") out.emplace(op.key, &op);
  }
  return out;
}

// Keys whose request got a final refusal: they were answered, and have no time until a payment.
std::set<std::string> refused_keys(const History& history) {
  std::set<std::string> out;
  for (const Operation& op : history.operations) {
    if (op.get() || op.conflict() || !op.answered) continue;
    const auto& own = history.experiment.system;
    const bool refused =
        own ? outcome_of(op, own->payment) == system::Outcome::Refused
            : op.state == "rejected" || (op.status >= 400 && op.status < 500 && op.status != 429);
    if (refused) out.insert(op.key);
  }
  return out;
}

// For a user's system, what its experiment file calls accepted: a 2xx may carry an error.
bool is_promise(const History& history, const Operation& op) {
  const auto& own = history.experiment.system;
  if (!own || history.rules == kFirstRules) return op.ok();
  return outcome_of(op, own->payment) == system::Outcome::Accepted;
}

Quantiles quantiles_of(const std::vector<Sample>& samples) {
  std::vector<double> values;
  values.reserve(samples.size());
  for (const Sample& sample : samples) values.push_back(sample.value);
  Quantiles out = quantiles(std::move(values));
  for (const Sample& sample : samples) out.unanswered += sample.unanswered ? 1 : 0;
  return out;
}

// Whether the fault ends its victim, which something then starts again.
bool sends_back(const FaultRecord& fault) {
  const bool ends = fault.signal == "SIGKILL" || fault.signal == "SIGTERM" ||
                    fault.signal == "power-loss";
  return ends && fault.recover != "none";
}

// The machine's, which says nothing of how long signing takes.
bool met_a_pause(const History& history, std::int64_t from, std::int64_t to) {
  const auto& pauses = history.events.machine_pauses;
  return std::any_of(pauses.begin(), pauses.end(), [&](const MachinePause& pause) {
    return pause.from_us <= to && pause.to_us >= from;
  });
}

}  // namespace

Quantiles quantiles(std::vector<double> values) {
  Quantiles out;
  if (values.empty()) return out;
  std::sort(values.begin(), values.end());
  const auto rank = [&](double q) {
    const auto n = static_cast<double>(values.size());
    return values[static_cast<std::size_t>(std::max(1.0, std::ceil(q * n))) - 1];
  };
  out.n = values.size();
  out.p50 = rank(0.50);
  out.p95 = rank(0.95);
  out.p99 = rank(0.99);
  out.max = values.back();
  return out;
}

std::map<std::string, std::int64_t> first_held(const History& history) {
  std::map<std::string, std::int64_t> out;
  for (const BroadcastResult& e : history.events.broadcast_results) {
    if (accepted(e.outcome)) out.emplace(e.withdrawal_id, e.t_us);
  }
  return out;
}

std::optional<double> undisturbed_signed_p99_ms(const History& history) {
  const Phases phases = phases_of(history.events);
  const auto ids = ids_by_key(history);
  const auto done = first_signed(history);
  std::vector<double> values;
  for (const auto& [key, op] : first_invokes(history)) {
    const auto id = ids.find(key);
    const auto at = id == ids.end() ? done.end() : done.find(id->second);
    if (at == done.end()) continue;
    if (weather(phases, op->intended_us, at->second) != Weather::Undisturbed) continue;
    if (met_a_pause(history, op->intended_us, at->second)) continue;
    values.push_back(ms(at->second - op->intended_us));
  }
  if (values.empty()) return std::nullopt;
  return quantiles(std::move(values)).p99;
}

std::vector<Wait> waits_until(const History& history,
                              const std::map<std::string, std::int64_t>& done_us) {
  const auto refused = refused_keys(history);
  const auto paid = payments_by_key(history);  // its sender may have died before it logged that
  const auto end_us = unanswered_until(history, phases_of(history.events));
  std::vector<Wait> out;
  for (const auto& [key, op] : first_invokes(history)) {
    if (const auto done = done_us.find(key); done != done_us.end())
      out.push_back({op->intended_us, done->second, false});
    else if (end_us && !refused.contains(key) && !paid.contains(key))
      out.push_back({op->intended_us, std::max(op->intended_us, *end_us), true});
  }
  return out;
}

std::map<std::string, std::int64_t> times_by_key(const History& history,
                                                 const std::map<std::string, std::int64_t>& by_id) {
  std::map<std::string, std::int64_t> out;
  for (const auto& [key, id] : ids_by_key(history)) {
    if (const auto found = by_id.find(id); found != by_id.end()) out.emplace(key, found->second);
  }
  return out;
}

PhaseSamples payment_latencies(const History& history) {
  const Phases phases = phases_of(history.events);
  const auto done_us = history.experiment.system ? first_accepted(history)
                                                 : times_by_key(history, first_held(history));
  PhaseSamples out;
  for (const Wait& wait : waits_until(history, done_us))
    add(out, phases, wait.start_us, wait.end_us, wait.unanswered);
  return out;
}

// From the moment the client first meant to send the key, whichever of its requests was answered.
std::vector<Sample> prompt_promises(const History& history) {
  std::map<std::string, Sample> prompt;
  for (const auto& [key, op] : first_invokes(history)) prompt.emplace(key, Sample{op->intended_us});
  for (const Operation& op : history.operations) {
    const auto found = prompt.find(op.key);
    if (found == prompt.end() || op.get() || op.conflict() || !is_promise(history, op)) continue;
    if (op.answered_us - found->second.at_us <= kPromptAnswerUs) found->second.value = 1;
  }
  std::vector<Sample> out;
  for (const auto& [key, sample] : prompt) out.push_back(sample);
  return out;
}

std::map<std::string, Recoveries> recoveries(const History& history) {
  std::map<std::string, Recoveries> out;
  for (const FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    if (fault.ready_us) out[fault.role].ms.push_back(ms(*fault.ready_us - fault.sent_us));
    else if (sends_back(fault)) ++out[fault.role].away;
  }
  return out;
}

void measure(const History& history, Verdict& verdict) {
  const PhaseSamples sign = signing(history, phases_of(history.events));
  const PhaseSamples pay = payment_latencies(history);
  verdict.signing_undisturbed = quantiles_of(sign.undisturbed);
  verdict.signing_disturbed = quantiles_of(sign.disturbed);
  verdict.withdrawal_undisturbed = quantiles_of(pay.undisturbed);
  verdict.withdrawal_disturbed = quantiles_of(pay.disturbed);
  for (auto& [role, back] : recoveries(history)) {
    if (!back.ms.empty()) verdict.recovery_ms[role] = quantiles(std::move(back.ms));
  }
  const std::vector<Sample> prompt = prompt_promises(history);
  const auto good = std::count_if(prompt.begin(), prompt.end(),
                                  [](const Sample& sample) { return sample.value > 0; });
  verdict.availability =
      prompt.empty() ? 0 : static_cast<double>(good) / static_cast<double>(prompt.size());
}

}  // namespace roulette::check
