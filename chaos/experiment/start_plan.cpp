// See start_plan.h.
#include "chaos/experiment/start_plan.h"

#include <algorithm>

#include "chaos/base/text/quoted_output.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/read_key.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

std::vector<StartStep> read_start_steps(const json& part, const char* key) {
  std::vector<StartStep> out;
  for (const json& object : part.value(key, json::array())) {
    StartStep& step = out.emplace_back();
    read_key(object, "command", step.command);
    read_key(object, "creates", step.creates);
    read_key(object, "timeout_ms", step.timeout_ms);
  }
  return out;
}

std::string start_step_words(const StartStep& step) {
  return (step.creates.empty() ? "" : ", unless " + quoted_command({step.creates}) + " exists") +
         ": " + quoted_command(step.command);
}

}  // namespace

StartPlan read_start_plan(const json& part) {
  StartPlan out;
  read_key(part, "after", out.after);
  out.before_start = read_start_steps(part, "before_start");
  out.after_start = read_start_steps(part, "after_start");
  read_key(part, "start_within_s", out.within_s);
  return out;
}

std::optional<PlanDefect> start_defect(const std::vector<PartPlan>& parts) {
  for (const PartPlan& part : parts) {
    const std::string at = "/parts/" + part.name;
    if (!part.is_started_by_run() && !(part.start.after.empty() && part.start.before_start.empty()))
      return PlanDefect{at + (part.start.after.empty() ? "/before_start" : "/after"),
                        "the run does not start " + part.name + ": remove this key"};
    for (const std::string& other : part.start.after) {
      if (std::ranges::count(parts, other, &PartPlan::name) == 0)
        return PlanDefect{at + "/after", "there is no part '" + other + "'; there are: " +
                                             joined(parts, ", ", &PartPlan::name)};
    }
  }
  const std::vector<std::string> ordered = stopping_order(parts);
  for (const PartPlan& part : parts) {
    if (!part.start.after.empty() && std::ranges::count(ordered, part.name) == 0)
      return PlanDefect{"/parts/" + part.name + "/after",
                        "`after` has a cycle, in which no part could start: remove an entry"};
  }
  return std::nullopt;
}

std::vector<std::string> stopping_order(const std::vector<PartPlan>& parts) {
  std::vector<std::string> out;
  const auto runs = [&out](const PartPlan& part) {
    return std::ranges::count(out, part.name) == 0;
  };
  const auto may_stop = [&](const PartPlan& part) {
    return runs(part) && std::ranges::none_of(parts, [&](const PartPlan& other) {
             return std::ranges::count(other.start.after, part.name) > 0 && runs(other);
           });
  };
  for (auto next = parts.end(); (next = std::ranges::find_if(parts, may_stop)) != parts.end();)
    out.push_back(next->name);
  return out;
}

std::uint32_t longest_start_s(const std::vector<PartPlan>& parts) {
  std::uint32_t out = 0;
  for (const PartPlan& part : parts) out = std::max(out, part.start.within_s);
  return out;
}

std::vector<std::string> start_sentences(const std::vector<PartPlan>& parts) {
  std::vector<std::string> out;
  for (const PartPlan& part : parts) {
    if (!part.start.after.empty())
      out.push_back(part.name + " starts after " + joined(part.start.after, ", "));
    for (const StartStep& step : part.start.before_start)
      out.push_back("before the first start of " + part.name + start_step_words(step));
    for (const StartStep& step : part.start.after_start)
      out.push_back((step.creates.empty() ? "after every start of " : "after the first start of ") +
                    part.name + start_step_words(step));
  }
  return out;
}

}  // namespace roulette::chaos::experiment
