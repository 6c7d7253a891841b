// `roulette man`: the reference of all commands, as a man page or as docs/reference/commands.md.
#include <algorithm>
#include <iostream>
#include <regex>

#include "chaos/cli/help.h"

namespace roulette::chaos::cli {
namespace {

struct ManOptions {
  bool markdown = false;
};

constexpr char kConventions[] =
    "JSON goes to stdout and progress to stderr. No command reads standard input. An empty flag "
    "value is refused, except for `--reason`; an empty environment variable counts as not set. "
    "Control and bidirectional characters are printed as escapes (`\\u001b`). In a folder, desktop "
    "metadata files such as `._*` and `.DS_Store` are skipped.";

// One line of troff: what would be an escape or a request is text.
std::string troff(const std::string& text) {
  std::string out = text.starts_with(".") || text.starts_with("'") ? "\\&" : "";
  for (const char c : text) out += c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c);
  return out + "\n";
}

void print_man_page(const Manual& manual) {
  const Command& program = manual.front();
  std::cout << ".TH ROULETTE 1\n.SH NAME\nroulette \\- " << troff(program.summary)
            << ".SH SYNOPSIS\n.B roulette\nCOMMAND [OPTIONS]\n.SH DESCRIPTION\n"
            << troff(program.details) << troff(kConventions) << ".SH OPTIONS\n";
  for (const Command& command : manual) {
    if (!command.name.empty())
      std::cout << ".SS " << troff(full_name(command)) << troff(description(command));
    for (const HelpRow& row : argument_rows(command))
      std::cout << ".TP\n.B " << troff(row.term) << troff(row.text);
    std::cout << ".PP\nExample: " << troff(command.example);
    if (command.name.empty())
      std::cout << ".SH COMMANDS\n";
    else if (!command.exit_codes.empty())
      std::cout << ".PP\nExit code " << troff(command.exit_codes);
  }
  std::cout << ".SH EXIT STATUS\n" << troff(program.exit_codes);
}

// Pages that the text names become links, and a `*` stays a character.
std::string markdown(const std::string& text) {
  static const std::regex page(R"(docs/([\w/-]+\.md))"), special(R"([*|<])");
  return std::regex_replace(std::regex_replace(text, special, "\\$&"), page, "[$1](../$1)");
}

void print_markdown_section(const Command& command) {
  std::cout << "\n## " << full_name(command) << "\n\n" << markdown(description(command)) << "\n";
  if (!command.action) return;
  std::cout << "\nUsage: `" << usage(command) << "`\n";
  if (!command.flags.empty()) std::cout << "\n| Option | Meaning |\n|---|---|\n";
  for (const HelpRow& row : argument_rows(command))
    if (!row.term.starts_with("-h,"))
      std::cout << "| `" << row.term << "` | " << markdown(row.text) << " |\n";
  std::cout << "\nExample:\n\n```sh\n" << command.example << "\n```\n";
  if (!command.exit_codes.empty()) std::cout << "\nExit code " << command.exit_codes << "\n";
}

void print_markdown(const Manual& manual) {
  std::cout << "# Commands\n\nThis page is generated: `roulette man --markdown > "
               "docs/reference/commands.md`. "
               "`roulette COMMAND --help` prints the same text.\n\n"
            << kConventions << "\n\nExit codes: " << manual.front().exit_codes
            << "\n\n| Task | Command | What it does |\n|---|---|---|\n";
  std::optional<Task> task;
  for (const Command* command : subcommands(manual, manual.front())) {
    std::cout << "| " << (task == command->task ? "" : title(command->task)) << " | [`"
              << command->name << "`](#roulette-" << command->name << ") | "
              << markdown(command->summary) << " |\n";
    task = command->task;
  }
  std::for_each(manual.begin() + 1, manual.end(), print_markdown_section);
}

int man_command(const ManOptions& options) {
  (options.markdown ? print_markdown : print_man_page)(whole_manual());
  return kExitPass;
}

const Registration kManCommand(Task::Install, "man", [](Command& c) {
  c.summary = "Print the reference of all commands as a man page";
  c.example = "roulette man | man -l -";
  c.toggle("--markdown", c.runs(man_command).markdown, "Print Markdown instead");
});

}  // namespace
}  // namespace roulette::chaos::cli
