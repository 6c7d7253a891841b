// `roulette lever`: the emergency stop of all experiments.
#include <filesystem>
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/requirement.h"

namespace roulette::chaos::cli {
namespace {

struct LeverOptions {
  std::string folder, key, reason;
  std::vector<std::string> words;  // the rest of a reason that was not quoted
};

std::string whole_reason(const LeverOptions& options) {
  std::string reason = options.reason;
  for (const std::string& word : options.words) reason += " " + word;
  return reason;
}

// Runs on this machine obey the required folder, whatever an old ROULETTE_GOVERN names.
Result<std::string> folder_of_lever(const LeverOptions& options) {
  if (const auto required = evidence::govern::machine_requirements();
      options.folder.empty() && required && !required->empty())
    return required->front().folder.string();
  return evidence::govern::folder_to_manage(options.folder);
}

Status sign_engagement(const std::string& folder, const LeverOptions& options) {
  const auto actor = evidence::govern::actor_in(folder, options.key);
  if (!actor) return actor.error();
  const auto engaged = evidence::govern::engage_lever(*actor, whole_reason(options));
  return engaged ? engaged->logged : engaged.error();
}

void warn_if_runs_obey_another(const std::string& folder) {
  if (const auto log = evidence::govern::log_text(folder); !log)
    std::cerr << log.error().message << ": runs that use another governance folder continue\n";
  const auto required = evidence::govern::machine_requirements();
  std::error_code error;
  if (required && !required->empty() &&
      !std::filesystem::equivalent(required->front().folder, folder, error))
    std::cerr << "runs on this machine use " << required->front().folder.string()
              << " and continue: stop them with `roulette lever engage` without --govern\n";
}

// The stop comes before anything that can fail or wait: the key, the log and its lock.
Result<int> lever_engage_command(const LeverOptions& options) {
  const auto folder = folder_of_lever(options);
  if (!folder) return folder.error().with_context("THE LEVER IS NOT ENGAGED");
  const std::string reason = whole_reason(options);
  const auto engaged = evidence::govern::engage_lever({*folder, nullptr}, reason);
  if (!engaged) return engaged.error();
  const Status logged = sign_engagement(*folder, options);
  std::cout << (engaged->was_engaged ? "already engaged" : "engaged")
            << ": running experiments stop now, and none starts until another person releases the "
               "lever\n";
  warn_if_runs_obey_another(*folder);
  if (reason.size() > evidence::govern::kLongestReason)
    std::cerr << "the first " << evidence::govern::kLongestReason
              << " bytes of the reason are kept\n";
  if (!logged)
    std::cerr << "the audit log does not record who engaged the lever (" << logged.error().message
              << "): the next run or release logs the stop, and an approver must release it\n";
  return kExitPass;
}

Result<int> lever_release_command(const LeverOptions& options) {
  const auto folder = folder_of_lever(options);
  if (!folder) return folder.error();
  const auto actor = evidence::govern::actor_in(*folder, options.key);
  if (!actor) return actor.error();
  if (const Status released = evidence::govern::release_lever(*actor, whole_reason(options));
      !released)
    return released.error();
  std::cout << "released: experiments can start\n";
  return kExitPass;
}

Result<int> lever_status_command(const LeverOptions& options) {
  const auto folder = folder_of_lever(options);
  if (!folder) return folder.error();
  const auto text = evidence::govern::log_text(*folder);
  const evidence::govern::Reading log =
      text ? evidence::govern::read_log(*text) : evidence::govern::Reading();
  if (const auto engaged = evidence::govern::describe_lever(*folder, log.state)) {
    std::cout << *engaged << "\n";
    return kExitFail;
  }
  if (!text) return text.error();
  if (!log.findings.empty()) return Error{ErrorKind::Preflight, log.findings.front()};
  std::cout << "released\n";
  return kExitPass;
}

void add_reason_and_actor_flags(Command& c, LeverOptions& o) {
  c.text("WORDS", o.words, "More words of the reason");
  c.text("--reason TEXT", o.reason, "Record this reason, which may be empty").free_text();
  add_actor_flags(c, o.folder, o.key);
}

const Registration kLeverCommand(Task::Govern, "lever", [](Command& c) {
  c.summary = "Engage, release or check the emergency stop for all experiments";
  c.example = "roulette lever status";
});

const Registration kLeverEngageCommand(Task::Govern, "lever engage", [](Command& c) {
  c.summary = "Stop the running experiment and block new ones";
  c.details = "Every role may do this, with or without a key.";
  c.example = "roulette lever engage --reason \"production incident\"";
  add_reason_and_actor_flags(c, c.runs(lever_engage_command));
});

const Registration kLeverReleaseCommand(Task::Govern, "lever release", [](Command& c) {
  c.summary = "Allow experiments again";
  c.details = "The person who engaged the lever cannot release it.";
  c.example = "roulette lever release --reason \"incident resolved\"";
  add_reason_and_actor_flags(c, c.runs(lever_release_command));
});

const Registration kLeverStatusCommand(Task::Govern, "lever status", [](Command& c) {
  c.summary = "Show whether the lever is engaged, and by whom";
  c.example = "roulette lever status";
  c.exit_codes = "1: the lever is engaged.";
  auto& o = c.runs(lever_status_command);
  add_actor_flags(c, o.folder, o.key);
});

}  // namespace
}  // namespace roulette::chaos::cli
