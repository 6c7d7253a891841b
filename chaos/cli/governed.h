// Commands under a governance folder, and what others ask of it. Parsed by main.cpp.
//
// Invariant: a command that injects faults obeys the folder that is named (by flag or by
// ROULETTE_GOVERN) or required (govern/requirement.h), or it is refused. The rules are those of
// chaos/govern.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/cli/commands.h"
#include "chaos/govern/seat.h"

namespace roulette::chaos {

inline constexpr char kGovernVariable[] = "ROULETTE_GOVERN";
// The flag's folder, else the variable's; nothing where neither names one.
[[nodiscard]] std::optional<std::string> named_folder(const std::string& flag);
// What `govern` and `lever` work on: the named folder, else the machine's. Usage if there is none.
[[nodiscard]] Result<std::string> folder_to_manage(const std::string& flag);
// What all other commands obey; nothing if governance is neither named nor required, by the machine
// or by `experiment`. Preflight if a requirement is not met or cannot be read.
[[nodiscard]] Result<std::optional<std::string>> folder_to_obey(
    const std::string& flag, const Experiment* experiment = nullptr);
// Who acts there. `key`: a file, else the operator's own.
[[nodiscard]] Result<govern::Seat> seat_in(const std::string& folder, const std::string& key);
// For one run; nothing if it is not governed. The folder's lever is watched from now on.
[[nodiscard]] Result<std::optional<govern::Seat>> seat_for_run(const Experiment& experiment,
                                                               const RunOptions& options);
// Latches every pull of the folder's lever until the process ends, or warns that it cannot.
void watch_lever(const std::string& folder);
// `command` in between two entries of `act`: that it begins, without which nothing happens, and
// how it ended. Without a folder in force it is the command alone.
[[nodiscard]] int run_logged(std::string_view act, const std::string& what,
                             const std::string& folder, const std::function<int()>& command);
// For a command that strikes and has no entry in the log: Preflight where a folder is in force.
[[nodiscard]] Status refuse_under_rules(const std::string& command);
// For a command that injects faults only into a program that it starts itself: Preflight if the
// machine requires governance, or if the named folder's lever is engaged.
[[nodiscard]] Status refuse_if_required_or_stopped(const std::string& command);

struct GovernOptions {
  std::string folder, key;
  std::vector<std::string> people;  // "ada:operator:KEY"
  std::uint32_t approvals = 2;
  bool clusters_too = false;
  std::uint64_t plan = 0;  // or a proposal
  bool search = false;     // the plan is for `escalate`
  std::vector<std::string> remove;
  std::optional<std::uint32_t> new_approvals;
  std::string from, until;  // 2026-12-24T08:00:00Z
  std::string act, file, reason;
  RunOptions run;  // what is planned
};
[[nodiscard]] int govern_init_command(const GovernOptions& options);
[[nodiscard]] int govern_status_command(const GovernOptions& options);
// 1: the log is not whole.
[[nodiscard]] int govern_log_command(const GovernOptions& options);
[[nodiscard]] int govern_plan_command(const GovernOptions& options);
[[nodiscard]] int govern_approve_command(const GovernOptions& options);
[[nodiscard]] int govern_note_command(const GovernOptions& options);
// Other people, in force once enough of the present ones have signed.
[[nodiscard]] int govern_change_command(const GovernOptions& options);
[[nodiscard]] int govern_agree_command(const GovernOptions& options);

struct LeverOptions {
  std::string folder, key, reason;
  std::vector<std::string> words;  // the rest of a reason that was not quoted
};
[[nodiscard]] int lever_engage_command(const LeverOptions& options);
[[nodiscard]] int lever_release_command(const LeverOptions& options);
// 1: it is engaged.
[[nodiscard]] int lever_status_command(const LeverOptions& options);

}  // namespace roulette::chaos
