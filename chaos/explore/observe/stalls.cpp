// See stalls.h.
#include "chaos/explore/observe/stalls.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "chaos/explore/observe/passes.h"
#include "chaos/record/history_lines.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::int64_t kRestartSlackUs = 1'000'000;  // beyond the usual time of an operation
constexpr std::int64_t kStallMarginUs = 1'000'000;   // beyond the usual time of an acceptance

struct TimedOperation {
  std::int64_t requested_us = 0, effect_us = 0;
};

std::int64_t usual_effect_us(const Observation& observation) {
  std::uint32_t at_ms = 0;
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (step.irreversible) at_ms = std::max(at_ms, step.at_ms);
    }
  }
  return std::int64_t{at_ms} * 1000;
}

// Until when nothing but `kill` explains that the operation had not taken effect.
std::int64_t stalled_until_us(const TimedOperation& stalled, const record::FaultLine& kill,
                              const std::vector<record::FaultLine>& faults,
                              const std::vector<TimedOperation>& operations) {
  std::int64_t until_us = stalled.effect_us;
  for (auto fault = faults.rbegin(); fault != faults.rend(); ++fault) {
    if (fault->sent_us > kill.sent_us && fault->sent_us < until_us &&
        until_us <= fault->ready_us.value_or(until_us) + kRestartSlackUs)
      until_us = fault->sent_us;
  }
  for (const TimedOperation& later : operations) {
    if (later.requested_us > kill.sent_us && later.effect_us + kRestartSlackUs < stalled.effect_us)
      until_us = std::max(until_us, later.effect_us);
  }
  return until_us;
}

// The first for each operation, since a repeat may be answered from a cache. In the order of their
// responses.
Result<std::vector<TimedOperation>> accepted_requests(const std::string& run_dir) {
  std::map<std::uint64_t, std::pair<std::string, std::int64_t>> requests;  // by op: key and time
  std::set<std::string> accepted;
  std::vector<TimedOperation> out;
  const Status read = for_each_line(run_dir + "/history.ndjson", [&](record::FieldReader& line) {
    const std::string_view type = record::history_type(line);
    if (type != record::InvokeLine::kType && type != record::AnswerLine::kType) return;
    const auto end = line.read<record::RequestEnd>();
    auto& [key, requested_us] = requests[end.op];
    if (type == record::InvokeLine::kType) {
      key = line.read<record::InvokeLine>().key;
      requested_us = end.t_us;
    } else if (line.read<record::AnswerLine>().outcome == "accepted") {
      if (accepted.insert(key).second) out.push_back({requested_us, end.t_us});
    }
  });
  if (!read) return read.error();
  return out;
}

// A request and its retries, until one had a result.
struct Attempts {
  std::int64_t first_us = 0;
  std::int64_t last_us = 0;  // when the last one ended
  bool has_result = false;

  [[nodiscard]] bool outlast(std::int64_t from_us, std::int64_t to_us) const {
    return first_us <= from_us && last_us >= (has_result ? to_us : from_us);
  }
};

// A duplicate is sent at once, before a lock can have expired. So its result shows no takeover.
struct AllAttempts {
  std::map<std::string, Attempts> own, duplicates;  // by key
};

Result<AllAttempts> attempts_of(const std::string& run_dir) {
  AllAttempts out;
  std::map<std::uint64_t, std::pair<std::string, Attempts*>> requests;  // by op, with the key
  std::set<std::string> accepted;  // a later retry of these is a fault of the client
  const Status read = for_each_line(run_dir + "/history.ndjson", [&](record::FieldReader& line) {
    const std::string_view type = record::history_type(line);
    const auto end = line.read<record::RequestEnd>();
    if (type == record::InvokeLine::kType) {
      const auto request = line.read<record::InvokeLine>();
      const std::string key(request.key);
      const bool is_own = request.intent == "new" || request.intent == "retry";
      if ((!is_own && request.intent != "duplicate") || accepted.contains(key)) return;
      Attempts& attempts =
          (is_own ? out.own : out.duplicates).try_emplace(key, Attempts{end.t_us}).first->second;
      if (attempts.has_result) return;
      attempts.last_us = INT64_MAX;
      requests[end.op] = {key, &attempts};
    } else if (type == record::AnswerLine::kType || type == record::NoAnswerLine::kType) {
      const auto request = requests.find(end.op);
      if (request == requests.end()) return;
      const auto& [key, attempts] = request->second;
      const std::string_view outcome = line.read<record::AnswerLine>().outcome;
      if (outcome == "accepted") accepted.insert(key);
      attempts->last_us = end.t_us;
      attempts->has_result = outcome == "accepted" || outcome == "refused";
    }
  });
  if (!read) return read.error();
  return out;
}

bool any_outlast(const std::map<std::string, Attempts>& all, std::int64_t from_us,
                 std::int64_t to_us) {
  return std::ranges::any_of(all,
                             [&](const auto& one) { return one.second.outlast(from_us, to_us); });
}

Result<std::vector<record::FaultLine>> read_pauses(const std::string& run_dir) {
  Result<std::vector<record::FaultLine>> out = read_injected_faults(run_dir);
  if (out) std::erase_if(*out, [](const record::FaultLine& fault) { return !fault.stopped; });
  return out;
}

std::uint32_t whole_ms(std::int64_t us) {
  return static_cast<std::uint32_t>(std::min<std::int64_t>(us / 1000, INT32_MAX));
}

}  // namespace

Result<std::uint32_t> read_lease_ms(const std::string& run_dir, const std::set<std::size_t>& kills,
                                    const EffectTimes& effects, const Observation& observation) {
  const Result<std::vector<record::FaultLine>> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  std::vector<TimedOperation> operations;
  const Status read = for_each_line(run_dir + "/history.ndjson", [&](record::FieldReader& line) {
    const auto request = line.read<record::InvokeLine>();
    const auto effect = effects.find(std::string(request.key));
    if (request.intent == "new" && effect != effects.end())
      operations.push_back({request.t_us, effect->second});
  });
  if (!read) return read.error();
  const std::int64_t usual_us = usual_effect_us(observation) + kRestartSlackUs;
  std::int64_t lease_us = 0;
  for (const record::FaultLine& kill : *faults) {
    if (!kills.contains(kill.rule) || !kill.due_us || !kill.ready_us) continue;
    for (const TimedOperation& met : operations) {
      if (met.requested_us < *kill.due_us || met.requested_us > kill.sent_us) continue;
      const std::int64_t until_us = stalled_until_us(met, kill, *faults, operations);
      if (until_us > *kill.ready_us + usual_us)
        lease_us = std::max(lease_us, until_us - kill.sent_us);
    }
  }
  return whole_ms(lease_us);
}

Result<std::uint32_t> read_outage_ms(const std::string& run_dir, const std::set<std::size_t>& kills,
                                     const std::vector<std::string>& spare,
                                     const Observation& observation) {
  const Result<std::vector<record::FaultLine>> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  const Result<std::vector<TimedOperation>> accepted = accepted_requests(run_dir);
  if (!accepted) return accepted.error();
  const std::int64_t usual_us = usual_effect_us(observation) + kRestartSlackUs;
  std::int64_t lease_us = 0;
  for (auto kill = faults->begin(); kill != faults->end(); ++kill) {
    if (!kills.contains(kill->rule) || !kill->ready_us) continue;
    const auto next = std::ranges::find_if(
        *accepted, [&kill](const TimedOperation& one) { return one.requested_us > kill->sent_us; });
    if (next == accepted->end()) continue;
    std::int64_t until_us = next->effect_us;
    if (kill + 1 != faults->end()) until_us = std::min(until_us, (kill + 1)->sent_us);
    const bool is_spare = std::ranges::count(spare, kill->victim) > 0;
    if (until_us > (is_spare ? kill->sent_us : *kill->ready_us) + usual_us)
      lease_us = std::max(lease_us, until_us - kill->sent_us);
  }
  return whole_ms(lease_us);
}

Result<StallingPauses> read_stalling_pauses(const std::string& run_dir,
                                            const Observation& observation) {
  const Result<std::vector<record::FaultLine>> pauses = read_pauses(run_dir);
  if (!pauses) return pauses.error();
  StallingPauses out;
  if (pauses->empty()) return out;
  const Result<AllAttempts> attempts = attempts_of(run_dir);
  if (!attempts) return attempts.error();
  const std::int64_t usual_us = std::int64_t{observation.accepted_ms} * 1000 + kStallMarginUs;
  for (const record::FaultLine& pause : *pauses) {
    const std::int64_t from_us = pause.sent_us, to_us = pause.restarted_us.value_or(from_us);
    const bool is_outlasted = any_outlast(attempts->own, from_us, to_us);
    if (!is_outlasted && any_outlast(attempts->own, from_us, from_us + usual_us))
      out.answered.insert(pause.rule);
    else if (is_outlasted || any_outlast(attempts->duplicates, from_us, to_us))
      out.unanswered.insert(pause.rule);
  }
  return out;
}

// A remote victim can still answer for a moment after the pause was sent.
Result<StallingPauses> read_outage_pauses(const std::string& run_dir) {
  const Result<std::vector<record::FaultLine>> pauses = read_pauses(run_dir);
  if (!pauses) return pauses.error();
  StallingPauses out;
  if (pauses->empty()) return out;
  const Result<std::vector<TimedOperation>> accepted = accepted_requests(run_dir);
  if (!accepted) return accepted.error();
  for (const record::FaultLine& pause : *pauses) {
    const std::int64_t from_us = pause.sent_us, to_us = pause.restarted_us.value_or(from_us);
    const bool is_answered = std::ranges::any_of(*accepted, [&](const TimedOperation& one) {
      return one.requested_us > from_us && one.effect_us > std::midpoint(from_us, to_us) &&
             one.effect_us < to_us;
    });
    (is_answered ? out.answered : out.unanswered).insert(pause.rule);
  }
  return out;
}

}  // namespace roulette::chaos::explore
