// Checking an experiment without running it: see dry_run.h.
#include "chaos/engine/strategy/dry_run.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <thread>

#include <unistd.h>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/process/command_check.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/engine/kpi_watch.h"
#include "chaos/engine/preflight.h"
#include "chaos/engine/run.h"
#include "chaos/engine/subjects.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/chosen_plan.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/readiness.h"
#include "common/base/utf8.h"
#include "common/json/json.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kStopRuleLimit(10);

// Several errors as one. A usage error outranks the others.
class Problems {
 public:
  void add(const Status& found) {
    if (found) return;
    all_.message += (all_.message.empty() ? "" : "; ") + found.error().message;
    if (found.error().kind == ErrorKind::Usage) all_.kind = ErrorKind::Usage;
  }
  [[nodiscard]] Status status() const { return all_.message.empty() ? Status{} : all_; }

 private:
  Error all_{ErrorKind::Preflight, ""};
};

void print_line(const std::string& line) {
  std::cout << unmasked(line) << "\n";
}

// That folder if it exists, else the one in which it would be made. `flag` names it.
Result<std::string> existing_folder(const std::string& name, const std::string& flag) {
  std::error_code error;
  fs::path folder = fs::absolute(name, error);
  // runs_folder() refuses these before it creates anything.
  if (name.empty() || error || first_not_utf8(folder.string()) != folder.string().size())
    return runs_folder(name);
  while (!fs::exists(folder, error) && folder.has_relative_path()) folder = folder.parent_path();
  const bool is_folder = fs::is_directory(folder, error);
  if (is_folder && ::access(folder.c_str(), W_OK | X_OK) == 0) return runs_folder(folder.string());
  const std::string why = std::strerror(is_folder ? errno : ENOTDIR);
  return Error{ErrorKind::Preflight, "the run folder cannot be made: " + folder.string() + ": " +
                                         why + "; name another folder with " + flag};
}

Status check_command(const std::string& name, const std::vector<std::string>& command) {
  if (const Status startable = check_command_line(command); !startable)
    return startable.error().with_context(name);
  print_line(name + ": " + quoted_command({command.front()}) + " was not executed");
  return {};
}

Status check_preflight(const experiment::Experiment& experiment,
                       const std::vector<experiment::PreflightCheck>& checks,
                       const Result<std::string>& runs) {
  Problems problems;
  std::vector<experiment::PreflightCheck> built_in;
  for (const experiment::PreflightCheck& check : checks) {
    if (!check.command.empty())
      problems.add(check_command("preflight " + check.name, check.command));
    else if (check.name != "targets" && (runs || check.name != "disk"))  // else reported already
      built_in.push_back(check);
  }
  problems.add(preflight(experiment, built_in, runs ? *runs : "", print_line));
  return problems.status();
}

KpiReading ask_once(const experiment::KpiRule& rule) {
  const KpiWatch watch({rule});
  const auto until = std::chrono::steady_clock::now() + kStopRuleLimit;
  while (!watch.latest(0).asked && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return watch.latest(0).asked ? watch.latest(0) : KpiReading{true, {}, "no answer"};
}

// Whether a rule that has no value now may have one when the run has started its processes.
bool may_answer_later(const experiment::Experiment& experiment, const experiment::KpiRule& rule) {
  const bool starts_parts =
      experiment.system &&
      std::ranges::any_of(experiment.system->parts, [](const experiment::PartPlan& part) {
        return part.is_started_by_run();
      });
  if (experiment.system && !starts_parts) return false;
  const std::string& url = rule.http.empty() ? rule.prometheus : rule.http;
  if (url.find('@') != std::string::npos) return false;  // credentials are refused later, too
  const Status open = targets::probe_tcp(experiment::address_of_url(url), seconds(2));
  if (!open) return starts_parts && open.error().kind == ErrorKind::Preflight;
  if (rule.prometheus.empty()) return false;
  // A valid query may lack its series so far. absent() has a value for exactly those.
  experiment::KpiRule absent = rule;
  absent.query = "absent(" + rule.query + ")";
  return ask_once(absent).value.has_value();
}

Status check_stop_rules(const experiment::Experiment& experiment,
                        const std::vector<experiment::KpiRule>& rules) {
  Problems problems;
  for (const experiment::KpiRule& rule : rules) {
    if (!rule.command.empty()) {
      problems.add(check_command("stop rule", rule.command));
      continue;
    }
    const std::string name = "stop rule " + rule.metric_text();
    const KpiReading now = ask_once(rule);
    if (now.value)
      print_line(name + ": answers");
    else if (may_answer_later(experiment, rule))
      print_line(name + ": " + now.why + ", unless the run's own processes change that");
    else
      problems.add(Error{ErrorKind::Preflight, name + " has no value to watch: " + now.why});
  }
  return problems.status();
}

// The lever, the approvals, and a key that is named. Only the run signs as that person.
Status check_governance(const experiment::Experiment& experiment, const RunOptions& options) {
  const auto obeyed = evidence::govern::folder_to_obey(options.govern, &experiment);
  if (!obeyed) return obeyed.error();
  const std::optional<std::string>& folder = *obeyed;
  if (!folder) return {};
  if (!options.key.empty()) {
    if (const auto key = read_operator_key(options.key); !key) return key.error();
  }
  const Result<std::string> text = evidence::govern::log_text(*folder);
  if (!text) return text.error();
  const evidence::govern::Reading log = evidence::govern::read_log(*text);
  const std::optional<std::string> lever = evidence::govern::lever_says(*folder);
  const std::int64_t now = std::max<std::int64_t>(std::time(nullptr), log.state.last_at());
  const json facts = evidence::govern::run_facts(experiment, experiment::draw_schedule(experiment));
  std::string why = evidence::govern::run_defect(log.state, facts, now);
  if (!log.findings.empty()) why = log.findings.front();
  if (lever) why = "the lever is engaged: " + *lever;
  if (why.empty()) return {};
  return Error{ErrorKind::Preflight, "it would be refused by " + *folder + ": " + why};
}

// What a run needs besides its system.
Status check_surroundings(const experiment::Experiment& experiment, const std::string& runs_dir,
                          const std::string& runs_flag) {
  const Result<experiment::RunRules> rules = experiment::run_rules(experiment);
  if (!rules) return rules.error();
  Problems problems;
  const Result<std::string> runs = existing_folder(runs_dir, runs_flag);
  if (!runs) problems.add(runs.error());
  problems.add(check_preflight(experiment, rules->preflight, runs));
  problems.add(check_stop_rules(experiment, rules->kpis));
  return problems.status();
}

class LinePrinter final : public RunWatcher {
  void began(const experiment::Experiment& /*experiment*/,
             const std::string& /*run_dir*/) override {}
  void phase(const std::string& /*name*/, const targets::Victims& /*victims*/) override {}
  void say(const std::string& line) override { print_line(line); }
  void progress(const LoadProgress& /*facts*/) override {}
};

// In a temporary folder, which stays only for the logs of a failure.
Status try_first_operation(const experiment::Experiment& experiment, const RunOptions& options) {
  const char* operation = first_operation_of(experiment);
  if (operation == nullptr) return {};
  const auto obeyed = evidence::govern::folder_to_obey(options.govern, &experiment);
  if (!obeyed) return obeyed.error();
  if (obeyed->has_value()) {
    print_line(std::string("no ") + operation +
               " was requested: under governance, only a run may use the system");
    return {};
  }
  RunSettings settings;
  // The signer refuses the slots that a series has used.
  if (std::error_code absent; fs::is_directory(options.series_dir, absent))
    settings.series_dir = options.series_dir;
  settings.runs_dir = (runtime::temporary_folder() / "roulette-dry-run-XXXXXX").string();
  if (::mkdtemp(settings.runs_dir.data()) == nullptr)
    return Error{ErrorKind::Preflight, "cannot create " + settings.runs_dir + ": " +
                                           std::strerror(errno) + "; set TMPDIR to another folder"};
  set_environment();
  LinePrinter printer;
  Status tried;
  {
    Run run(experiment, settings, printer);
    tried = run.try_first_operation();
    note_cleanup(run.cleanup());
  }
  std::error_code ignored;
  if (tried) fs::remove_all(settings.runs_dir, ignored);
  return tried;
}

}  // namespace

void print_schedule(const experiment::Experiment& experiment) {
  const experiment::Schedule schedule = experiment::draw_schedule(experiment);
  // People get sentences. Scripts get the lines that the schedule's hash is made of.
  const bool for_people = ::isatty(STDOUT_FILENO) == 1;
  if (for_people && experiment.sequence) print_line(experiment::sequence_sentence(experiment));
  for (const experiment::FaultInstance& one : schedule.instances) {
    print_line(for_people
                   ? std::to_string(one.id) + ". " + experiment::fault_sentence(experiment, one)
                   : experiment::describe(one));
  }
  for (const experiment::FaultInstance& instance : schedule.instances) {
    const std::string& probe = experiment.faults.at(instance.rule).probe;
    if (probe.empty()) continue;
    print_line("probe " + probe + ": " + experiment::fault_sentence(experiment, instance) +
               ", for " + std::to_string(instance.recover.after_ms) + " ms");
  }
  print_line("schedule_hash " + to_hex(schedule.hash));
}

Status dry_run(const experiment::Experiment& experiment, const RunOptions& options) {
  const Result<experiment::Experiment> complete = experiment::with_defaults(experiment);
  if (!complete) return complete.error();
  Problems problems;
  problems.add(dry_check_subject(*complete, options.subject_flags, print_line));
  problems.add(check_surroundings(*complete, options.runs_dir, "--runs"));
  if (!options.series_dir.empty()) {
    if (const auto series = existing_folder(options.series_dir, "--series"); !series)
      problems.add(series.error());
  }
  problems.add(check_governance(*complete, options));
  if (problems.status()) problems.add(try_first_operation(*complete, options));
  return problems.status();
}

Status dry_run_with_needs(const experiment::Experiment& experiment,
                          const experiment::SystemPlan& system, const std::string& runs_dir,
                          const std::string& runs_flag) {
  Problems problems;
  problems.add(describe_system(system, print_line));
  problems.add(check_surroundings(experiment, runs_dir, runs_flag));
  return problems.status();
}

Status dry_run_subject(const experiment::Experiment& experiment, const FlagValues& flags,
                       const std::string& runs_dir) {
  Problems problems;
  problems.add(dry_check_subject(experiment, flags, [](const std::string&) {}));
  if (const auto runs = existing_folder(runs_dir, "--runs"); !runs) problems.add(runs.error());
  return problems.status();
}

}  // namespace roulette::chaos::engine
