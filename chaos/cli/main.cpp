// `roulette`: parses the command line by the commands' declarations (command.h) and runs one.
//
// CLI11 is expensive to compile, so only this file includes it. It knows no command by name.
#include <algorithm>
#include <iostream>
#include <map>
#include <new>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "chaos/base/text/cleanup.h"
#include "chaos/base/text/nearest.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/cli/command.h"
#include "chaos/cli/help.h"
#include "common/base/strings.h"
#include "common/base/version.h"
#include "common/runtime/planted_bug.h"

namespace roulette::chaos::cli {
namespace {

constexpr char kEmpty[] = "the value is empty: is a variable not set?";

// An unset shell variable must not select a default (`--trust ""`), nor make the next flag the
// value (`--runs --keep`).
Status check_value(const CLI::App& parser, const Flag& flag, const std::string& value) {
  if (flag.is_free_text) return {};
  if (value.empty()) return Error{ErrorKind::Usage, kEmpty};
  if (value.starts_with("--") && parser.get_option_no_throw(value.substr(0, value.find('='))))
    return Error{ErrorKind::Usage, "the value is missing: is a variable not set?"};
  if (flag.choices.empty() || std::ranges::count(flag.choices, value) > 0) return {};
  return Error{ErrorKind::Usage, "'" + value + "' is not one of " + joined(flag.choices, ", ")};
}

void add_flag(CLI::App& parser, const Flag& flag) {
  if (flag.toggled != nullptr) {
    parser.add_flag(flag.name, *flag.toggled);
    return;
  }
  const auto store = [&parser, &flag](const std::vector<std::string>& values) {
    for (const std::string& value : values)
      if (const Status good = check_value(parser, flag, value); !good)
        throw CLI::ValidationError(flag.name, good.error().message);
    if (const Status stored = flag.store(values); !stored)
      throw CLI::ValidationError(flag.name, stored.error().message);
    return true;
  };
  CLI::Option* option = parser.add_option(flag.name, CLI::callback_t(store));
  option->type_name(flag.value_name)->required(flag.is_required)->envname(flag.variable);
  if (flag.is_list) option->expected(CLI::detail::expected_max_vector_size);
  if (flag.takes_one_each) option->allow_extra_args(false);
  if (flag.splits_at_commas) option->delimiter(',');
}

void add_command(CLI::App& parser, const Command& command) {
  if (!command.action) parser.require_subcommand(1);
  for (const Flag& flag : command.flags) add_flag(parser, flag);
  for (const Flag& flag : command.flags) {
    for (const std::string& other : flag.excluded) parser.get_option(flag.name)->excludes(other);
    if (!flag.needed.empty()) parser.get_option(flag.name)->needs(flag.needed);
  }
}

// The innermost command that was typed; the program itself if there is none.
const Command& chosen(const Manual& manual, const std::map<std::string, CLI::App*>& parsers) {
  const Command* found = &manual.front();
  for (const Command& command : manual)
    if (parsers.at(command.name)->parsed()) found = &command;
  return *found;
}

// The first word that `command` does not know, with the nearest one that it does.
std::optional<std::string> unknown_word(const Manual& manual, const Command& command,
                                        const CLI::App& parser) {
  for (const std::string& word : parser.remaining()) {
    if (word == "--") continue;
    const bool flag = word.starts_with("-");
    const std::vector<std::string> known =
        flag ? flag_names(command) : subcommand_names(manual, command);
    const std::string typed = flag ? word.substr(0, word.find('=')) : word;
    const auto meant = nearest_word(typed, known);
    const char* kind = flag ? "flag" : known.empty() ? "argument" : "command";
    return "`" + full_name(command) + "` has no " + kind + " '" + typed + "'" +
           (meant ? "; did you mean " + *meant + "?" : "");
  }
  return std::nullopt;
}

int refuse(const Command& command, const std::string& why) {
  return report_error({ErrorKind::Usage, why + " (see `" + full_name(command) + " --help`)"});
}

// CLI11 reads `--out= FILE` as `--out FILE`, and `--yes=` as `--yes`.
Status refuse_empty_assignments(const Manual& manual, const std::vector<std::string>& words) {
  std::vector<std::string> allowed;
  for (const Command& command : manual)
    for (const Flag& flag : command.flags)
      if (flag.is_free_text) allowed.push_back(flag.name + "=");
  for (const std::string& word : words) {
    if (word == "--") break;
    if (word.starts_with("--") && word.find('=') == word.size() - 1 &&
        std::ranges::count(allowed, word) == 0)
      return Error{ErrorKind::Usage, word + ": " + kEmpty};
  }
  return {};
}

int dispatch(int argc, char** argv) {
  const Manual manual = whole_manual();
  if (argc < 2) {
    std::cerr << first_steps_text(manual);
    return kExitUsage;
  }
  CLI::App program;
  program.set_version_flag("--version", "roulette " ROULETTE_VERSION);
  std::map<std::string, CLI::App*> parsers{{"", &program}};
  for (const Command& command : manual) {
    add_command(*parsers.at(command.name), command);
    for (const Command* inner : subcommands(manual, command))
      parsers[inner->name] = parsers.at(command.name)->add_subcommand(last_word(*inner));
  }
  if (const Status given = refuse_empty_assignments(manual, {argv + 1, argv + argc}); !given)
    return report_error(given.error());
  try {
    program.parse(argc, argv);
  } catch (const CLI::CallForHelp&) {
    std::cout << help_text(manual, chosen(manual, parsers));
    return kExitPass;
  } catch (const CLI::Success& version) {
    return program.exit(version);
  } catch (const CLI::ParseError& error) {
    // An unknown word is usually the reason why something else is missing.
    for (const Command& command : manual)
      if (const auto unknown = unknown_word(manual, command, *parsers.at(command.name)))
        return refuse(command, *unknown);
    return refuse(chosen(manual, parsers), error.what());
  }
  const Command& command = chosen(manual, parsers);
  const Status bug = command.reads_planted_bug ? runtime::choose_planted_bug() : Status();
  const Result<int> code = bug ? command.action() : bug.error();
  const int exit_status = code ? *code : report_error(code.error());
  print_noted_ending(exit_status);
  return exit_status;
}

}  // namespace
}  // namespace roulette::chaos::cli

int main(int argc, char** argv) {
  roulette::chaos::filter_terminal_output();
  try {
    return roulette::chaos::checked_exit_code(roulette::chaos::cli::dispatch(argc, argv));
  } catch (const std::bad_alloc&) {
    std::cerr << "error: out of memory: give the command more (see `ulimit -v`), or a smaller input"
              << std::endl;
    return roulette::chaos::kExitInconclusive;
  } catch (const std::exception& error) {
    std::cerr << "internal error: " << error.what() << std::endl;
    return roulette::chaos::kExitInternal;
  }
}
