// Commands under a governance folder, and what others ask of it. Parsed by main.cpp.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/cli/commands.h"
#include "chaos/govern/governed.h"

namespace roulette::chaos {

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
