// See command_check.h.
#include "chaos/base/process/command_check.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <unistd.h>

#include "chaos/base/process/code_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/program_identity.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/words.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;
using CommandWords = std::vector<std::string>;

constexpr Duration kSudoLimit = seconds(5);
constexpr int kMostWrappers = 8;

// A command, and the folder in which it runs. An empty folder is ours.
struct CommandIn {
  CommandWords words;
  fs::path folder = {};
  bool may_have_more_words = false;  // it is the start of a shell's text
  [[nodiscard]] CommandIn without_first(std::size_t count) const {
    return {
        {words.begin() + static_cast<std::ptrdiff_t>(std::min(count, words.size())), words.end()},
        folder,
        may_have_more_words};
  }
};

Error missing_for_command(const char* what, const fs::path& path) {
  std::error_code unknown;
  const std::string from = path.is_absolute() ? "" : " in " + fs::current_path(unknown).string();
  return {ErrorKind::Preflight, std::string("the ") + what + " " + quoted_command({path.string()}) +
                                    " was not found" + from +
                                    ": correct the path, or start the run in another folder"};
}

// Not if it only cannot be seen, as in a folder of the user that `sudo` changes to.
bool is_surely_absent(const fs::path& path) {
  std::error_code error;
  return !fs::exists(path, error) && !error;
}

Status enter_folder(CommandIn& command, const std::string& folder) {
  command.folder /= folder;
  return is_surely_absent(command.folder) ? missing_for_command("working folder", command.folder)
                                          : Status{};
}

// The plain words at the start of a shell's text. None if a failure of them might not be the end.
CommandWords plain_shell_words(const std::string& text) {
  CommandWords out;
  if (text.find_first_of(";|\n") != std::string::npos) return out;
  std::istringstream words(text);
  for (std::string word; words >> word && (word == "&&" || is_word_of(word, "_-./:=,+@%"));)
    out.push_back(word);
  return out;
}

// sudo(8): `-l COMMAND` fails unless the policy allows it, and with `-n` if it wants a password.
Status check_sudo(const CommandWords& options, const CommandWords& command) {
  if (::geteuid() == 0) return {};
  CommandWords question{options.front(), "-n", "-l"};
  question.insert(question.end(), options.begin() + 1, options.end());
  question.insert(question.end(), command.begin(), command.end());
  const ProgramOutput answer = program_output(question, kSudoLimit, Stderr::Keep);
  if (answer.succeeded() || !answer.failure.empty()) return {};
  const std::string said = quoted_output(answer.text, 1);
  return Error{ErrorKind::Preflight, "sudo does not allow " + quoted_command({command.front()}) +
                                         " without a password" +
                                         (said.empty() ? "" : " (" + said + ")") +
                                         ": add a rule with NOPASSWD, or run the tool as root"};
}

Status check_script(const CommandIn& command) {
  const CommandWords& words = command.words;
  const ProgramIdentity program = identify_program("", words);
  const std::string& script = program.file;
  if (program.runtime.empty() || script.empty() || script.find(':') != std::string::npos) return {};
  const auto at = std::find(words.begin() + 1, words.end(), script);
  // With these, it is a module, or is looked for elsewhere.
  const auto moves_it = [](const std::string& word) {
    return word.starts_with("-m") || word == "-" || word == "-s" || word == "-S" || word == "-r" ||
           word.starts_with("-C") || word.starts_with("--cwd") || word == "--import" ||
           word == "--loader";
  };
  const bool takes_only_files = program.runtime == "python" || program.runtime == "sh";
  const bool is_file = is_code_file(script) || (takes_only_files && at == words.begin() + 1);
  if (!is_file || std::any_of(words.begin() + 1, at, moves_it)) return {};
  if (program.runtime == "sh" && program_on_path(script)) return {};  // bash searches PATH
  const fs::path path = command.folder / script;
  return is_surely_absent(path) ? missing_for_command("script", path) : Status{};
}

// Each of these returns the command that it runs, or no words if that cannot be read.
Result<CommandIn> behind_env(CommandIn command) {
  for (command = command.without_first(1); !command.words.empty();) {
    const CommandWords& words = command.words;
    if (words[0] == "-C" && words.size() > 1) {
      if (const Status there = enter_folder(command, words[1]); !there) return there.error();
      command = command.without_first(2);
    } else if (words[0].starts_with('-') || words[0].starts_with("PATH=")) {
      return CommandIn{};
    } else if (words[0].find('=') != std::string::npos) {
      command = command.without_first(1);
    } else {
      if (words[0].find('/') == std::string::npos && !program_on_path(words[0]))
        return find_program(words[0]).error();
      break;
    }
  }
  return command;
}

Result<CommandIn> behind_sudo(const CommandIn& command) {
  const CommandWords& words = command.words;
  std::size_t at = 1;
  while (at < words.size() && (words[at] == "-n" || words[at] == "-u" || words[at] == "-g"))
    at += words[at] == "-n" ? 1U : 2U;
  if (at >= words.size() || words[at].starts_with('-') ||
      words[at].find('=') != std::string::npos || !command.folder.empty())
    return CommandIn{};
  const CommandIn inner = command.without_first(at);
  const CommandWords options(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(at));
  // A rule of sudo may allow a program only with all of its arguments.
  const Status allowed = command.may_have_more_words ? Status{} : check_sudo(options, inner.words);
  if (!allowed) return allowed.error();
  return fs::path(inner.words[0]).filename() == "env" ? CommandIn{} : inner;  // it has another PATH
}

Result<CommandIn> behind_shell(const CommandIn& shell) {
  CommandIn command{plain_shell_words(shell.words[2]), shell.folder, true};
  while (command.words.size() > 2 && command.words[0] == "cd" && command.words[2] == "&&") {
    if (command.words[1].starts_with('-')) return CommandIn{};
    if (const Status there = enter_folder(command, command.words[1]); !there) return there.error();
    command = command.without_first(3);
  }
  command.words.erase(std::ranges::find(command.words, "&&"), command.words.end());
  return command;
}

Result<CommandIn> behind_wrapper(const CommandIn& command) {
  const CommandWords& words = command.words;
  if (words[0].find('=') != std::string::npos) return CommandIn{};  // a shell's assignment
  if (const fs::path program = command.folder / words[0];
      words[0].find('/') != std::string::npos && is_surely_absent(program))
    return missing_for_command("program", program);
  const std::string name = fs::path(words[0]).filename();
  if (name == "env") return behind_env(command);
  if (name == "sudo") return behind_sudo(command);
  if (words.size() > 1 && (name == "exec" || name == "nohup") && !words[1].starts_with('-'))
    return command.without_first(1);
  if (words.size() > 2 && words[1] == "-c" && identify_program("", words).runtime == "sh")
    return behind_shell(command);
  const Status found = check_script(command);
  return found ? Result<CommandIn>(CommandIn{}) : found.error();
}

}  // namespace

Status check_command_line(const std::vector<std::string>& words, bool may_be_built) {
  if (const Result<std::string> program = find_program(words.front()); !program)
    return program.error();
  Result<CommandIn> command = CommandIn{may_be_built ? CommandWords{} : words};
  for (int i = 0; i < kMostWrappers && command && !command->words.empty(); ++i)
    command = behind_wrapper(*command);
  return command ? Status{} : command.error();
}

}  // namespace roulette::chaos::inline base
