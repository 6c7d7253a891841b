// See governed.h.
#include "chaos/evidence/govern/governed.h"

#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/text/exit_code.h"
#include "chaos/base/text/masks.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/evidence/govern/requirement.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

Result<std::optional<Actor>> governed_actor(const std::string& flag, const std::string& key,
                                            const experiment::Experiment* experiment) {
  const auto folder = folder_to_obey(flag, experiment);
  if (!folder) return folder.error();
  const std::optional<std::string>& governed = *folder;
  if (!governed) return std::optional<Actor>();
  auto actor = actor_in(*governed, key);
  if (!actor) return actor.error().with_context("under the governance folder " + *governed);
  return std::optional(std::move(actor).value());
}

}  // namespace

std::optional<std::string> named_folder(const std::string& flag) {
  if (!flag.empty()) return flag;
  return runtime::environment_value(kGovernVariable);
}

Result<std::string> folder_to_manage(const std::string& flag) {
  if (const auto named = named_folder(flag)) return *named;
  const auto required = machine_requirements();
  if (!required)
    return Error{ErrorKind::Preflight,
                 required.error().message + "; name the folder with --govern FOLDER"};
  if (!required->empty()) return required->front().folder.string();
  return Error{
      ErrorKind::Usage,
      std::string("name the governance folder with --govern FOLDER or ") + kGovernVariable};
}

Result<std::optional<std::string>> folder_to_obey(const std::string& flag,
                                                  const experiment::Experiment* experiment) {
  auto required = machine_requirements();
  if (!required) return required.error();
  if (experiment != nullptr) {
    const auto own = experiment_requirement(*experiment);
    if (!own) return own.error();
    if (const auto& one = *own) required->push_back(*one);
  }
  auto folder = folder_meeting(*required, named_folder(flag));
  if (folder && *folder) adopt_mask_key(fs::path(folder->value_or("")) / kPlansMaskKey);
  return folder;
}

Result<Actor> actor_in(const std::string& folder, const std::string& key) {
  const Result<fs::path> path = key.empty() ? default_key_path() : fs::path(key);
  if (!path) return path.error();
  auto own = read_operator_key(*path);
  if (!own) return own.error();
  return Actor{folder, std::make_shared<const crypto::Ed25519Key>(std::move(own).value())};
}

Result<std::optional<Actor>> actor_for_run(const experiment::Experiment& experiment,
                                           const std::string& flag, const std::string& key) {
  auto actor = governed_actor(flag, key, &experiment);
  if (!actor) return actor;
  if (const auto& governed = *actor) watch_lever(governed->folder.string());
  return actor;
}

void watch_lever(const std::string& folder) {
  std::error_code error;
  if (!fs::is_directory(folder, error)) return;  // which counts as an engaged lever
  if (const Status watched = latch_lever_from_now_on(folder); !watched)
    std::cerr << "warning: " << watched.error().message
              << "; a lever file that is created by hand and deleted at once can be missed\n";
}

int run_logged(std::string_view act, const std::string& what, const std::string& folder,
               const std::function<int()>& command) {
  const auto actor = governed_actor("", "", nullptr);
  if (!actor) return report_error(actor.error());
  if (!*actor) return command();
  const auto begun = write_entry(**actor, act, [&](const GovernanceState&) -> Result<json> {
    return json{{"command", what}, {"folder", fs::absolute(folder).string()}};
  });
  if (!begun) return report_error(begun.error());
  const int code = command();
  const auto ended = write_entry(**actor, act, [&](const GovernanceState&) -> Result<json> {
    return json{{"command", what}, {"begun", begun->entry.number}, {"exit_code", code}};
  });
  if (!ended)
    std::cerr << "the end of the run could not be written to the audit log: "
              << ended.error().message << "\n";
  return code;
}

Status refuse_under_rules(const std::string& command) {
  const auto folder = folder_to_obey("");
  if (!folder) return folder.error();
  const std::optional<std::string>& governed = *folder;
  if (!governed) return {};
  return Error{ErrorKind::Preflight,
               "`roulette " + command + "` writes no audit log, so it does not run under " +
                   *governed + " (" + (named_folder("") ? kGovernVariable : kMachineFile) +
                   "): use `roulette run`"};
}

Status refuse_if_required_or_stopped(const std::string& command) {
  const auto required = machine_requirements();
  if (!required || !required->empty()) return refuse_under_rules(command);
  const auto folder = named_folder("");
  const auto reason = folder ? lever_says(*folder) : std::nullopt;
  if (!reason) return {};
  return Error{ErrorKind::Preflight, "the lever is engaged: " + *reason};
}

}  // namespace roulette::chaos::evidence::govern
