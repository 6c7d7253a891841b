// See help.h.
#include "chaos/cli/help.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "chaos/base/text/wrapped_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::size_t kColumns = 100;
constexpr std::size_t kCommandColumn = 20, kTextColumn = 26;

// What a newcomer needs, in the order of need. They head the list of commands.
constexpr std::array<std::string_view, 5> kFirstCommands{"demo", "init", "explore", "run",
                                                         "report"};

std::string wrapped(std::string head, const std::string& text, std::size_t indent) {
  return wrapped_text(std::move(head), text, indent, kColumns);
}

std::string command_row(const Command& command) {
  return wrapped("  " + last_word(command), command.summary, kCommandColumn);
}

std::string first_commands(const Manual& manual) {
  std::string out = "\nStart here:\n";
  for (const std::string_view name : kFirstCommands)
    out += command_row(*std::ranges::find(manual, name, &Command::name));
  return out;
}

std::string term_of(const Flag& flag) {
  const std::string value = flag.value_name.empty() ? "" : " " + flag.value_name;
  return flag.name + value + (flag.is_list && !flag.takes_one_each ? "..." : "");
}

std::string flag_description(const Flag& flag) {
  std::vector<std::string> notes;
  const std::string variable = flag.variable.empty() ? "" : "$" + flag.variable + ", or ";
  if (flag.is_required)
    notes.emplace_back("required");
  else if (flag.toggled == nullptr)
    notes.push_back("default: " + variable +
                    (flag.default_text.empty() ? "none" : flag.default_text));
  if (flag.splits_at_commas) notes.emplace_back("comma-separated");
  if (flag.takes_one_each) notes.emplace_back("repeatable");
  if (!flag.needed.empty()) notes.push_back("needs " + flag.needed);
  if (!flag.excluded.empty()) notes.push_back("not with " + joined(flag.excluded, ", "));
  return flag.help + (notes.empty() ? "" : " (" + joined(notes, "; ") + ")");
}

}  // namespace

Manual whole_manual() {
  Command program;
  program.summary =
      "Inject faults into a payout service or a signer, and check every payment or signature";
  program.details =
      "Quorum Roulette kills processes while they pay, then checks from independent records that "
      "no payment was lost, partial or made twice.";
  program.example = "roulette demo";
  program.exit_codes =
      "0: success or pass. 1: fail. 2: inconclusive, or a prerequisite is missing. 64: invalid "
      "file or flag. 70: internal error, or stdout could not be written.";
  Manual manual = declare_commands();
  manual.insert(manual.begin(), program);
  return manual;
}

std::vector<const Command*> subcommands(const Manual& manual, const Command& parent) {
  std::vector<const Command*> found;
  for (const Command& command : manual)
    if (full_name(command) == full_name(parent) + " " + last_word(command))
      found.push_back(&command);
  return found;
}

std::vector<std::string> subcommand_names(const Manual& manual, const Command& parent) {
  std::vector<std::string> names;
  for (const Command* inner : subcommands(manual, parent)) names.push_back(last_word(*inner));
  return names;
}

std::vector<std::string> flag_names(const Command& command) {
  std::vector<std::string> names{"-h", "--help"};
  if (command.name.empty()) names.emplace_back("--version");
  for (const Flag& flag : command.flags)
    if (!flag.positional() && !flag.is_hidden) names.push_back(flag.name);
  return names;
}

std::string full_name(const Command& command) {
  return command.name.empty() ? "roulette" : "roulette " + command.name;
}

std::string last_word(const Command& command) {
  return command.name.substr(command.name.rfind(' ') + 1);
}

std::string usage(const Command& command) {
  std::string line = full_name(command) + (command.action ? " [OPTIONS]" : " COMMAND");
  for (const Flag& flag : command.flags)
    if (flag.positional())
      line += flag.is_required ? " " + term_of(flag) : " [" + term_of(flag) + "]";
  return line;
}

std::string description(const Command& command) {
  return command.summary + "." + (command.details.empty() ? "" : " " + command.details);
}

const char* title(Task task) {
  constexpr std::array kTitles{"Set up an experiment",
                               "Run experiments",
                               "Read and manage results",
                               "Produce evidence for auditors",
                               "Approve and stop experiments",
                               "Operate the built-in cluster",
                               "Test and measure the signing protocol",
                               "Install and check the tool"};
  static_assert(kTitles.size() == static_cast<std::size_t>(Task::Install) + 1);
  return kTitles.at(static_cast<std::size_t>(task));
}

std::vector<HelpRow> argument_rows(const Command& command) {
  std::vector<HelpRow> rows;
  for (const Flag& flag : command.flags)
    if (!flag.is_hidden) rows.push_back({term_of(flag), flag_description(flag)});
  if (command.name.empty()) rows.push_back({"--version", "Print the version"});
  rows.push_back({"-h, --help", "Print help"});
  return rows;
}

std::string first_steps_text(const Manual& manual) {
  return wrapped("", description(manual.front()), 0) + first_commands(manual) +
         "\n`roulette --help` lists all commands, and `roulette COMMAND --help` describes one.\n";
}

std::string help_text(const Manual& manual, const Command& command) {
  std::string out = wrapped("", description(command), 0) + "\nUsage: " + usage(command) + "\n";
  if (command.name.empty()) out += first_commands(manual);
  std::string heading;
  for (const Command* inner : subcommands(manual, command)) {
    if (std::ranges::count(kFirstCommands, inner->name) > 0) continue;
    const std::string wanted = command.name.empty() ? title(inner->task) : "Commands";
    if (std::exchange(heading, wanted) != wanted) out += "\n" + heading + ":\n";
    out += command_row(*inner);
  }
  out += "\nOptions:\n";
  for (const HelpRow& row : argument_rows(command))
    out += wrapped("  " + row.term, row.text, kTextColumn);
  if (!command.list.empty()) out += "\n" + command.list_title + ":\n";
  for (const HelpRow& row : command.list) out += wrapped("  " + row.term, row.text, kTextColumn);
  out += "\nExample:\n  " + command.example + "\n\nExit codes:\n" +
         wrapped("", manual.front().exit_codes, 2);
  if (!command.name.empty() && !command.exit_codes.empty())
    out += wrapped("", "For this command, " + command.exit_codes, 2);
  return out;
}

}  // namespace roulette::chaos::cli
