// See subjects.h.
#include "chaos/engine/subjects.h"

#include <filesystem>
#include <memory>
#include <utility>

#include "chaos/engine/workload_runner.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/connect_redirect.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/client/service_client.h"

namespace roulette::chaos::engine {
namespace {

targets::Checked check_plan_client(runtime::EventLoop& /*loop*/,
                                   const experiment::SystemPlan& plan) {
  const experiment::ClientPlan& client = plan.workload->client_plan();
  if (const Status usable = workload::check_client(client); !usable)
    return targets::unless_started(plan, usable.error());
  const Status open = workload::probe_client(client);
  if (open || targets::unless_started(plan, open.error()))
    return experiment::client_in_words(client);
  return open.error();
}

std::vector<targets::StartCheck> client_checks(const experiment::SystemPlan& plan) {
  return {{{targets::CheckedKind::Other, "request"},
           [plan] { return workload::check_client_variables(plan.workload->client_plan()); }}};
}

Result<MakeUnderTest> find_own_system(const experiment::Experiment& experiment,
                                      const FlagValues& flags, bool /*keep*/) {
  for (const auto& [name, flag] : experiment::registry().all<SubjectFlag>()) {
    if (!flag->only_for.empty() && !flag_value(flags, name).empty())
      return Error{ErrorKind::Usage,
                   name + " applies only to " + flag->only_for + ", and this file has `system:`"};
  }
  return MakeUnderTest([experiment](RunFolder& folder) {
    return make_own_system(folder.loop(), experiment, folder.path());
  });
}

Status dry_check_own_system(const experiment::Experiment& experiment, const FlagValues& /*flags*/,
                            const targets::Say& say) {
  return describe_subject(experiment, say);
}

AlarmSource own_system_alarms(const experiment::Experiment& experiment,
                              const targets::Victims& /*victims*/) {
  return {.violation_kind = runner_of(*experiment.system).violation_alarm};
}

const SubjectRunner& subject_runner(const experiment::Experiment& experiment) {
  static constexpr SubjectRunner kOwnSystem{find_own_system, dry_check_own_system,
                                            own_system_alarms};
  if (experiment.system) return kOwnSystem;
  return experiment::registry().at<SubjectRunner>(experiment::subject_of(experiment).key());
}

}  // namespace

const WorkloadRunner& runner_of(const experiment::SystemPlan& system) {
  return experiment::registry().at<WorkloadRunner>(system.workload->key);
}

Result<workload::UnderTest> make_own_system(runtime::EventLoop& loop,
                                            const experiment::Experiment& experiment,
                                            const std::string& run_dir) {
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (error) return Error{ErrorKind::Preflight, "/proc/self/exe: " + error.message()};
  Result<experiment::SystemPlan> plan = targets::with_redirects(with_part_signals(experiment));
  if (!plan) return plan.error();
  auto system = std::make_unique<targets::SystemSubject>(
      loop, std::move(plan).value(), run_dir, program, client_checks(*experiment.system));
  auto made = runner_of(*experiment.system).make({loop, *system, experiment, run_dir});
  if (!made) return made.error();
  return workload::UnderTest{std::move(system), std::move(made).value()};
}

Result<MakeUnderTest> find_subject(const experiment::Experiment& experiment,
                                   const FlagValues& flags, bool keep) {
  return subject_runner(experiment).find(experiment, flags, keep);
}

Status describe_subject(const experiment::Experiment& experiment, const targets::Say& say) {
  if (!experiment.system) return {};  // the run creates every process of the built-in one
  return describe_system(experiment::with_part_signals(experiment), say);
}

Status describe_system(const experiment::SystemPlan& system, const targets::Say& say) {
  const auto plan = targets::with_redirects(system);
  if (!plan) return plan.error();
  std::vector<targets::WorkloadCheck> checks = runner_of(*plan).checks;
  if (checks.empty()) checks.push_back({plan->workload->key.c_str(), check_plan_client});
  return targets::check_system(*plan, client_checks(*plan), checks, say);
}

const char* first_operation_of(const experiment::Experiment& experiment) {
  if (!experiment.system || !runner_of(*experiment.system).tries_first_operation) return nullptr;
  return experiment.system->workload->kind.operation.c_str();
}

Status dry_check_subject(const experiment::Experiment& experiment, const FlagValues& flags,
                         const targets::Say& say) {
  if (const auto found = find_subject(experiment, flags, false); !found) return found.error();
  return subject_runner(experiment).dry_check(experiment, flags, say);
}

AlarmSource alarm_source(const experiment::Experiment& experiment,
                         const targets::Victims& victims) {
  return subject_runner(experiment).alarms(experiment, victims);
}

}  // namespace roulette::chaos::engine
