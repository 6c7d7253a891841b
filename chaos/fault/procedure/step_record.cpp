// See step_record.h.
#include "chaos/fault/procedure/step_record.h"

namespace roulette::chaos::fault::procedure {
namespace {

constexpr char kSeenSteps[] = "steps";
constexpr char kSeenResults[] = "results";

// The first step has the number 1.
std::string time_name(std::size_t step, const char* end) {
  return "step_" + std::to_string(step) + "_" + end + "_us";
}

}  // namespace

void record_step(const ProcedureStep& step, Seen& seen) {
  seen.lists[kSeenSteps].push_back(step.program);
  seen.lists[kSeenResults].push_back(step.result);
  const std::size_t number = seen.lists[kSeenSteps].size();
  seen.numbers[time_name(number, "from")] = step.from_us;
  seen.numbers[time_name(number, "to")] = step.to_us;
}

std::vector<ProcedureStep> steps_of(const FaultFacts& facts) {
  const std::vector<std::string> programs = facts.seen.list(kSeenSteps);
  const std::vector<std::string> results = facts.seen.list(kSeenResults);
  if (programs.size() != results.size() || programs.size() > kMostSteps) return {};
  const auto& times = facts.seen.numbers;
  std::vector<ProcedureStep> out;
  for (std::size_t i = 0; i < programs.size(); ++i) {
    const auto from = times.find(time_name(i + 1, "from")), to = times.find(time_name(i + 1, "to"));
    if (from == times.end() || to == times.end() || !facts.ready_us ||
        from->second < (out.empty() ? facts.sent_us : out.back().to_us) ||
        to->second < from->second || to->second > *facts.ready_us)
      return {};
    out.push_back({programs[i], results[i], from->second, to->second});
  }
  return out;
}

}  // namespace roulette::chaos::fault::procedure
