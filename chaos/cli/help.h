// The commands' declarations in words: --help, and what the man page, the reference page and the
// shell completion share with it.
//
// Invariant: no command or flag is known here by name, so no text can omit or invent one.
#pragma once

#include <string>
#include <vector>

#include "chaos/cli/command.h"

namespace roulette::chaos::cli {

// The program itself, as a command without a name, then declare_commands().
using Manual = std::vector<Command>;
[[nodiscard]] Manual whole_manual();

[[nodiscard]] std::vector<const Command*> subcommands(const Manual& manual, const Command& parent);
[[nodiscard]] std::vector<std::string> subcommand_names(const Manual& manual,
                                                        const Command& parent);
[[nodiscard]] std::vector<std::string> flag_names(const Command& command);
[[nodiscard]] std::string full_name(const Command& command);  // "roulette key new"
[[nodiscard]] std::string last_word(const Command& command);  // "new"
[[nodiscard]] std::string usage(const Command& command);      // "roulette judge [OPTIONS] RUN"
[[nodiscard]] std::string description(const Command& command);
[[nodiscard]] const char* title(Task task);

// Positional arguments and flags, without the hidden ones. The text ends with the default.
[[nodiscard]] std::vector<HelpRow> argument_rows(const Command& command);

[[nodiscard]] std::string help_text(const Manual& manual, const Command& command);
// For `roulette` without an argument: what it is, and the commands that a newcomer needs.
[[nodiscard]] std::string first_steps_text(const Manual& manual);

}  // namespace roulette::chaos::cli
