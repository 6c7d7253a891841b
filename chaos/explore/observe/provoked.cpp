// See provoked.h.
#include "chaos/explore/observe/provoked.h"

#include <algorithm>
#include <map>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/base/power/named_call.h"
#include "chaos/base/text/padded_uuids.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

using record::Access;
using record::TapMessage;

constexpr std::uint32_t kMostPassesOfCall = 4;

// The fault that the message's operation met, or else the last one before the message.
const record::FaultLine* provoking_fault(const std::vector<record::FaultLine>& faults,
                                         const TapMessage& message) {
  const auto sent_after = [&faults](std::int64_t at_us) {
    return std::ranges::upper_bound(faults, at_us, {}, &record::FaultLine::sent_us);
  };
  const auto next = sent_after(message.at_us);
  if (next == faults.begin()) return nullptr;
  return message.operation_us == 0 ? &*std::prev(next)
                                   : &*std::min(sent_after(message.operation_us), std::prev(next));
}

// The messages of an activity are its own work, and have their own cells (cell_source.h).
bool is_of_activity(const std::vector<record::FaultLine>& faults, const TapMessage& message) {
  return message.operation_us == 0 && std::ranges::any_of(faults, [&](const auto& line) {
           const fault::FaultKind* kind = fault::find_fault(line.signal);
           return kind != nullptr && kind->is_activity && line.sent_us <= message.at_us &&
                  message.at_us <= line.ready_us.value_or(message.at_us);
         });
}

class ProvokedReader {
 public:
  ProvokedReader(const experiment::SystemPlan& system, const Observation& observation,
                 const OperationShape& shape, const TapUses& taps)
      : system_(system), shape_(shape), own_taps_(taps.own) {
    for (const Step* step : all_steps(observation)) {
      known_.insert(call_name(*step));
      if (is_message(*step) && !step->client)
        senders_[step->via].insert(step->senders.begin(), step->senders.end());
    }
    std::set<std::string> all_senders;
    for (const auto& [tap, parts] : senders_) all_senders.insert(parts.begin(), parts.end());
    for (const std::string& tap : taps.standby) senders_.try_emplace(tap, all_senders);
    for (const std::string& point : observation.of_status) {
      if (const auto asked = experiment::parse_tap_point(point))
        known_.insert(asked->tap + "." + asked->method);
    }
  }

  void take(const TapMessage& message, std::size_t rule) {
    const std::vector<std::string> names = split_at(message.method, ',');
    if (message.failed || names.empty() || !senders_.contains(message.tap)) return;
    if (message.answer && message.access == Access::Commits) take_commit(message, names);
    if (is_known(message.tap, names) || is_of_tool(message, names)) return;
    const Step step = step_for(message, names);
    if (step.access == Access::Uncommitted) {
      if (message.answer) uncommitted_.try_emplace(message.tap, step.point, rule);
    } else if (changes_state(step.access) || step.carries) {
      add(step, rule);
    }
  }

  // A request stands for its call only if that was never answered, or is irreversible.
  [[nodiscard]] std::vector<ProvokedStep> steps() const {
    std::set<std::string> answered;
    for (const auto& [trigger, one] : found_) {
      if (is_wait(one.step)) answered.insert(call_name(one.step));
    }
    std::vector<ProvokedStep> out;
    for (const auto& [trigger, one] : found_) {
      if (is_wait(one.step) || one.step.irreversible || !answered.contains(call_name(one.step)))
        out.push_back(one);
    }
    return out;
  }

 private:
  // The observation gives a message the first word of its name if the rest is not stable.
  [[nodiscard]] bool is_known(const std::string& tap, const std::vector<std::string>& names) const {
    return std::ranges::any_of(names, [&](const std::string& name) {
      return known_.contains(tap + "." + name) ||
             known_.contains(tap + "." + name.substr(0, name.find('.')));
    });
  }

  // The tool spends only by giving back a transaction that it has evicted.
  [[nodiscard]] bool is_of_tool(const TapMessage& message, const std::vector<std::string>& names) {
    if (!own_taps_.contains(message.tap)) return false;
    if (!message.transactions.empty()) given_back_.insert(message.method);
    return !is_spending(shape_, message.access, names) || given_back_.contains(message.method);
  }

  [[nodiscard]] Step step_for(const TapMessage& message,
                              const std::vector<std::string>& names) const {
    std::vector<Pass> named{{.kind = message.answer ? StepKind::Answer : StepKind::Request,
                             .via = message.tap,
                             .names = names}};
    name_passes(named, system_.taps);
    Step step;
    step.point = named.front().point;
    step.kind = named.front().kind;
    step.via = message.tap;
    step.senders.assign(senders_.at(step.via).begin(), senders_.at(step.via).end());
    step.irreversible = is_spending(shape_, message.access, names);
    step.access = known_access(shape_, message.access, names);
    step.carries = message.operation_us != 0;
    return step;
  }

  void take_commit(const TapMessage& message, const std::vector<std::string>& names) {
    const auto first_write = uncommitted_.extract(message.tap);
    if (!first_write) return;
    Step step = step_for(message, names);
    step.after = first_write.mapped().first;
    add(step, first_write.mapped().second);
  }

  void add(const Step& step, std::size_t rule) {
    ProvokedStep& one =
        found_.try_emplace({step.point, step.after}, ProvokedStep{step, {}}).first->second;
    one.step.access = std::max(one.step.access, step.access);
    one.rules.insert(rule);
  }

  const experiment::SystemPlan& system_;
  const OperationShape& shape_;
  const std::set<std::string>& own_taps_;
  std::set<std::string> known_, given_back_;
  std::map<std::string, std::set<std::string>> senders_;  // by tap; none that only the client uses
  // By tap: the first new write since the last commit, and its fault.
  std::map<std::string, std::pair<std::string, std::size_t>> uncommitted_;
  std::map<std::pair<std::string, std::string>, ProvokedStep> found_;  // by point and anchor
};

bool is_usual_call(const Observation& observation, std::string_view part,
                   const power::NamedCall& call) {
  const auto matches = [&](const Step* step) {
    const auto point = experiment::parse_call_point(step->point);
    return point && point->part == part && point->call == call.name && call.matches(point->filter);
  };
  return std::ranges::any_of(all_steps(observation), matches);
}

// Of the last of a process's calls. A trigger counts each earlier call that matches.
Step step_of_call(const std::string& part, const std::vector<power::NamedCall>& calls) {
  const power::NamedCall& call = calls.back();
  // No later run has a random UUID again, so no cell could wait for a word in it.
  const std::string filter =
      call.paths.empty() ? "" : file_pattern(with_padded_uuids(call.paths.back()));
  Step step;
  step.point = part + "." + call.name + (filter.empty() ? "" : "(" + filter + ")") + ".before";
  step.kind = StepKind::BeforeCall;
  step.via = part;
  step.senders = {part};
  step.occurrence = static_cast<std::uint32_t>(std::ranges::count_if(
      calls, [&](const auto& one) { return one.name == call.name && one.matches(filter); }));
  return step;
}

// A crash during a repair can destroy what the first crash left intact. Once the part is ready, its
// usual calls belong to operations.
Status read_restart_calls(const std::string& run_dir, const Observation& observation,
                          const std::vector<record::FaultLine>& faults,
                          std::vector<ProvokedStep>& out) {
  const std::string path = run_dir + "/" + record::kPartsRecord.path;
  if (!files::record_exists(path)) return {};
  std::map<const record::FaultLine*, std::vector<power::NamedCall>> processes;
  const auto add = [&out](const Step& step, std::size_t rule) {
    const auto same = std::ranges::find(out, step, &ProvokedStep::step);
    (same != out.end() ? *same : out.emplace_back(ProvokedStep{step, {}})).rules.insert(rule);
  };
  return for_each_line(path, [&](record::FieldReader& line) {
    record::PartLine seen{.kind = line.read<record::StateLineHead>().kind};
    if (seen.kind != record::PartLine::kRestartCall) return;
    seen.fields(line);
    const auto restart = std::find_if(faults.rbegin(), faults.rend(), [&seen](const auto& fault) {
      return fault.victim == seen.part && fault.restarted_us && fault.sent_us <= seen.at_us;
    });
    if (restart == faults.rend()) return;
    power::NamedCall& call = processes[&*restart].emplace_back();
    call.name = seen.point;
    for (const std::string_view name : {seen.from, seen.subject}) {
      if (!name.empty()) call.paths.emplace_back(name);
    }
    const bool is_ready = seen.at_us > restart->ready_us.value_or(0);
    if (is_ready && is_usual_call(observation, seen.part, call)) return;
    Step step = step_of_call(std::string(seen.part), processes[&*restart]);
    if (step.occurrence == 0 || step.occurrence > kMostPassesOfCall) return;
    add(step, restart->rule);
    if (call.name != "rename") return;
    // No further call need follow before the part writes what the rename has replaced.
    step.point.replace(step.point.rfind('.'), std::string::npos, ".after");
    step.kind = StepKind::AfterCall;
    add(step, restart->rule);
  });
}

}  // namespace

Result<std::vector<ProvokedStep>> read_provoked(const std::string& run_dir,
                                                const experiment::SystemPlan& system,
                                                const Observation& observation,
                                                const OperationShape& shape, const TapUses& taps) {
  const Result<std::vector<record::FaultLine>> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  ProvokedReader reader(system, observation, shape, taps);
  const Status read = for_each_tap_message(run_dir, [&](const TapMessage& message) {
    if (is_of_activity(*faults, message)) return;
    if (const record::FaultLine* fault = provoking_fault(*faults, message))
      reader.take(message, fault->rule);
  });
  if (!read) return read.error();
  std::vector<ProvokedStep> out = reader.steps();
  if (const Status calls = read_restart_calls(run_dir, observation, *faults, out); !calls)
    return calls.error();
  return out;
}

}  // namespace roulette::chaos::explore
