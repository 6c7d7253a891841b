// See stalls.h.
#include "chaos/explore/observe/stalls.h"

#include <algorithm>
#include <vector>

#include "chaos/explore/observe/passes.h"
#include "chaos/record/history_lines.h"

namespace roulette::chaos::explore {
namespace {

constexpr std::int64_t kRestartSlackUs = 1'000'000;  // beyond the usual time of an operation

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

}  // namespace roulette::chaos::explore
