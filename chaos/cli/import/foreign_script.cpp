// The part of the POSIX shell that an imported script may use: see foreign_plan.h.
//
// Invariant: a command starts when the one before it has returned, unless that one ends in '&'.
// Anything whose meaning depends on the shell's state is refused.
#include <algorithm>
#include <sstream>
#include <utility>

#include "chaos/cli/import/foreign_plan.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::string_view kNeedsShell =
    "shell syntax cannot be imported: write one plain command per line";

// Where the line's comment begins; its length if it has none.
std::size_t comment_start(std::string_view line) {
  char quote = 0;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote != 0 && c == quote)
      quote = 0;
    else if (quote == 0 && (c == '\'' || c == '"'))
      quote = c;
    else if (quote == 0 && c == '#' && (i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t'))
      return i;
  }
  return line.size();
}

// Whether the lines after this one may run several times, or never.
bool changes_flow(const std::string& command) {
  std::string first;
  std::istringstream(command) >> first;
  for (const char* word : {"if", "for", "while", "until", "case", "select", "function", "exit",
                           "return", "exec", "{", "("}) {
    if (first == word) return true;
  }
  return command.find("<<") != std::string::npos || command.find("()") != std::string::npos ||
         command.ends_with("&&") || command.ends_with('|') || command.ends_with('{');
}

class Script {
 public:
  explicit Script(ForeignPlan& out) : out_(out) {}

  // False: the rest of the script cannot be followed.
  bool run(std::string command, int line) {
    command.resize(command.find_last_not_of(" \t") + 1);
    if (command.empty()) return true;
    if (changes_flow(command)) {
      out_.refused.push_back({line, std::string(kNeedsShell) + "; the rest was not read"});
      return false;
    }
    const bool background = command.ends_with('&');
    if (background || command.ends_with(';')) command.pop_back();
    const auto words = plain_words(command);
    if (!words || words->empty()) {
      out_.refused.push_back({line, std::string(kNeedsShell)});
    } else if (words->front() == "set" || words->front() == "echo") {
      out_.aside.push_back({line, words->front() + ": it injects no fault"});
    } else if (words->front() == "wait" && words->size() == 1) {
      clock_.now_ms = std::max(clock_.now_ms, jobs_.now_ms);
      clock_.endless_line = std::max(clock_.endless_line, jobs_.endless_line);
    } else if (background) {
      CommandClock job = clock_;
      read_command(*words, line, job, out_);
      jobs_ = {std::max(jobs_.now_ms, job.now_ms), std::max(jobs_.endless_line, job.endless_line)};
    } else {
      read_command(*words, line, clock_, out_);
    }
    return true;
  }

 private:
  ForeignPlan& out_;
  CommandClock clock_;
  CommandClock jobs_;  // when all background commands have returned
};

}  // namespace

void read_script(const std::string& text, ForeignPlan& out) {
  Script script(out);
  std::istringstream in(text);
  std::string command;
  int number = 0, began = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.ends_with('\r')) line.pop_back();
    if (command.empty()) began = number;
    command += line;
    command.resize(comment_start(command));
    if (command.ends_with('\\'))
      command.pop_back();
    else if (!script.run(std::exchange(command, ""), began))
      return;
  }
  if (!command.empty()) out.refused.push_back({began, "the file ends in the middle of a command"});
}

std::optional<std::vector<std::string>> plain_words(std::string_view text) {
  text = text.substr(0, comment_start(text));
  std::vector<std::string> out;
  std::string word;
  bool inside = false;
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const char next = i + 1 < text.size() ? text[i + 1] : ' ';
    // A dollar sign at the end of a word is itself, as in "re2:^payout$".
    const bool expands = c == '`' || c == '\\' || (c == '$' && next != (quote != 0 ? quote : ' '));
    if (quote != '\'' && expands) return std::nullopt;
    if (quote != 0) {
      if (c == quote)
        quote = 0;
      else
        word += c;
    } else if (c == '\'' || c == '"') {
      quote = c;
      inside = true;
    } else if (c == ' ' || c == '\t') {
      if (inside) out.push_back(std::exchange(word, ""));
      inside = false;
    } else if (std::string_view(";|&<>(){}*?[]~!\n").find(c) != std::string_view::npos) {
      return std::nullopt;
    } else {
      word += c;
      inside = true;
    }
  }
  if (quote != 0) return std::nullopt;
  if (inside) out.push_back(word);
  return out;
}

}  // namespace roulette::chaos::cli
