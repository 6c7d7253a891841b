// Which governance folder a command obeys, and who acts there.
//
// Invariant: a command that injects faults obeys the folder that is named (by flag or by
// ROULETTE_GOVERN) or required (govern/requirement.h), or it is refused.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/evidence/govern/actor.h"
#include "chaos/experiment/experiment.h"

namespace roulette::chaos::evidence::govern {

inline constexpr char kGovernVariable[] = "ROULETTE_GOVERN";
// The flag's folder, else the variable's; nothing where neither names one.
[[nodiscard]] std::optional<std::string> named_folder(const std::string& flag);
// What `govern` and `lever` work on: the named folder, else the machine's. Usage if there is none.
[[nodiscard]] Result<std::string> folder_to_manage(const std::string& flag);
// What all other commands obey; nothing if governance is neither named nor required, by the machine
// or by `experiment`. Preflight if a requirement is not met or cannot be read.
[[nodiscard]] Result<std::optional<std::string>> folder_to_obey(
    const std::string& flag, const experiment::Experiment* experiment = nullptr);
// Who acts there. `key`: a file, else the operator's own.
[[nodiscard]] Result<Actor> actor_in(const std::string& folder, const std::string& key);
// For one run; nothing if it is not governed. The folder's lever is watched from now on.
[[nodiscard]] Result<std::optional<Actor>> actor_for_run(const experiment::Experiment& experiment,
                                                         const std::string& flag,
                                                         const std::string& key);
// Latches every pull of the folder's lever until the process ends, or warns that it cannot.
void watch_lever(const std::string& folder);
// `command` in between two entries of `act`: that it begins, without which nothing happens, and
// how it ended. Without a folder in force it is the command alone.
[[nodiscard]] int run_logged(std::string_view act, const std::string& what,
                             const std::string& folder, const std::function<int()>& command);
// For a command that injects faults and has no entry in the log: Preflight where a folder is in
// force.
[[nodiscard]] Status refuse_under_rules(const std::string& command);
// For a command that injects faults only into a program that it starts itself: Preflight if the
// machine requires governance, or if the named folder's lever is engaged.
[[nodiscard]] Status refuse_if_required_or_stopped(const std::string& command);

}  // namespace roulette::chaos::evidence::govern
