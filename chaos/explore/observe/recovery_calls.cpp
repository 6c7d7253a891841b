// See recovery_calls.h.
#include "chaos/explore/observe/recovery_calls.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/base/power/named_call.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

// A sync that one recovery made may be a timer's, or of a file with a random name. No cell could
// reach it again.
constexpr std::size_t kLeastRecoveriesOfSync = 2;

// The fault after whose restart the part was recovering then; null if it was not. The start of a
// new build has cells of its own (cell_source.h).
const record::FaultLine* recovered_fault(const std::vector<record::FaultLine>& faults,
                                         std::string_view part, std::int64_t at_us) {
  const record::FaultLine* last = nullptr;
  for (const record::FaultLine& fault : faults) {
    if (fault.victim == part && fault.restarted_us && *fault.restarted_us <= at_us) last = &fault;
  }
  if (last == nullptr || at_us > std::max(last->ready_us.value_or(0), last->passed_us.value_or(0)))
    return nullptr;
  const fault::FaultKind* kind = fault::find_fault(last->signal);
  return kind != nullptr && kind->switches_build ? nullptr : last;
}

template <class Test>
bool has_observed_step(const Observation& observation, const Test& test) {
  return std::ranges::any_of(observation.steps, test) ||
         std::ranges::any_of(observation.background, test);
}

// The system calls of a database or another server are incidental (folding.h).
bool only_answers(const Observation& observation, const std::string& part) {
  const auto is_its_server = [&part](const Step& step) {
    return is_message(step) && !step.client && std::ranges::count(step.receivers, part) > 0;
  };
  const auto is_its_work = [&part](const Step& step) {
    return (is_message(step) || !step.incidental) && std::ranges::count(step.senders, part) > 0;
  };
  return has_observed_step(observation, is_its_server) &&
         std::ranges::none_of(observation.steps, is_its_work);
}

bool is_usual_call(const Observation& observation, const Pass& pass) {
  return has_observed_step(observation, [&pass](const Step& step) {
    const auto point = experiment::parse_call_point(step.point);
    return point && point->part == pass.via && point->call == pass.call &&
           point->filter.empty() == pass.paths.empty() &&
           power::NamedCall{pass.call, pass.paths}.matches(point->filter);
  });
}

// The `period` of each is the index of its fault.
Result<std::vector<Pass>> read_new_calls(const std::string& path,
                                         const std::vector<record::FaultLine>& faults,
                                         const Observation& observation) {
  using record::PartLine;
  std::vector<Pass> out;
  std::string beyond_limit;
  const Status read = for_each_line(path, [&](record::FieldReader& line) {
    PartLine call{.kind = line.read<record::StateLineHead>().kind};
    if (!call.follows_restart()) return;
    call.fields(line);
    const std::string part(call.part);
    const record::FaultLine* fault = recovered_fault(faults, part, call.at_us);
    if (fault == nullptr || only_answers(observation, part)) return;
    if (call.kind == PartLine::kRestartLimit) beyond_limit = part;
    Pass pass{.at_us = call.at_us,
              .kind = StepKind::BeforeCall,
              .via = part,
              .period = static_cast<std::size_t>(fault - faults.data()),
              .call = std::string(call.point)};
    if (!call.subject.empty()) pass.paths.emplace_back(call.subject);
    if (!is_usual_call(observation, pass)) out.push_back(std::move(pass));
  });
  if (!read) return read.error();
  if (beyond_limit.empty()) return out;
  return Error{ErrorKind::Preflight, "a recovery of " + beyond_limit +
                                         " synced or renamed more files than a run records "
                                         "(docs/reference/limits.md), so later ones are untested"};
}

}  // namespace

// A kill before a sync leaves the same files as one after it.
Result<std::vector<ProvokedStep>> read_recovery_calls(const std::string& run_dir,
                                                      const Observation& observation) {
  const std::string path = run_dir + "/" + record::kPartsRecord.path;
  if (!files::record_exists(path)) return std::vector<ProvokedStep>{};
  const Result<std::vector<record::FaultLine>> faults = read_injected_faults(run_dir);
  if (!faults) return faults.error();
  Result<std::vector<Pass>> passes = read_new_calls(path, *faults, observation);
  if (!passes) return passes.error();
  name_passes(*passes, {});
  std::map<std::string, ProvokedStep> by_point;
  for (const Pass& pass : *passes) {
    ProvokedStep& one = by_point[pass.point];
    one.step.point = pass.point;
    one.step.kind = StepKind::BeforeCall;
    one.step.via = pass.via;
    one.step.senders = {pass.via};
    one.rules.insert(faults->at(pass.period).rule);
  }
  std::vector<ProvokedStep> out;
  for (auto& [point, one] : by_point) {
    const bool syncs = is_sync(one.step);
    if (!syncs || one.rules.size() >= kLeastRecoveriesOfSync) out.push_back(one);
    if (syncs) continue;
    one.step.kind = StepKind::AfterCall;
    one.step.point = point.substr(0, point.rfind('.')) + ".after";
    out.push_back(std::move(one));
  }
  return out;
}

}  // namespace roulette::chaos::explore
