// See programs.h.
#include "chaos/explore/programs.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "chaos/base/process/code_files.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/software.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/explore/results.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/bytes.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;
using CommandWords = std::vector<std::string>;

constexpr std::size_t kChunkBytes = 1 << 16;
constexpr std::size_t kMostScriptBytes = 1 << 16;  // of a start script that is read for commands
constexpr int kMostScriptDepth = 4;                // of scripts that start scripts

// Their argument is the program.
constexpr std::array<std::string_view, 14> kCommandPrefixes{
    "exec",   "env",  "nohup", "sudo", "nice", "setsid", "timeout",
    "stdbuf", "tini", "if",    "then", "else", "do",     "export"};
// They find the program in the project of their working directory.
constexpr std::array<std::string_view, 22> kProjectRunners{
    "npm",    "npx",   "yarn",   "pnpm",    "bun",    "deno",   "go", "cargo",
    "mvn",    "mvnw",  "gradle", "gradlew", "dotnet", "poetry", "uv", "pipenv",
    "bundle", "rails", "mix",    "make",    "flask",  "celery"};

// As a shell would split it, but without regard to quotes: a word too many only costs a look.
std::vector<CommandWords> commands_in(const std::string& script) {
  std::vector<CommandWords> out(1);
  for (std::string line : split_at(script, '\n')) {
    const bool continues = line.ends_with('\\');
    std::erase_if(line,
                  [](char c) { return std::string_view("\"'{}\\").find(c) != std::string::npos; });
    std::istringstream words(line);
    for (std::string word; words >> word && !word.starts_with('#');) {
      const std::size_t end = word.find_last_not_of(";&|") + 1;
      if (end > 0) out.back().push_back(word.substr(0, end));
      if (end < word.size()) out.emplace_back();
    }
    if (!continues) out.emplace_back();
  }
  return out;
}

// Collects the files that commands run. Data files are named on command lines too, and change with
// every run, so a file counts only if it is executable or is code by its name.
class ProgramSearch {
 public:
  void add_command(CommandWords words, fs::path& folder, int depth = 0) {
    for (std::string& word : words) word = expanded(word);
    if (words.size() > 1 && words.front() == "cd") {
      std::error_code error;
      if (fs::is_directory(folder / words[1], error)) folder /= words[1];
      return;
    }
    add_program(words, folder, depth);
    const auto lookup = [this](const std::string& name) { return variable(name); };
    for (const fs::path& path : loaded_paths(words, {folder, lookup})) {
      add_folder(path);
      add_file(path, folder, depth);
    }
    for (const std::string& word : words) add_word(word, folder, depth);
  }

  [[nodiscard]] std::string digest() const {
    crypto::Sha256 hash;
    std::string chunk(kChunkBytes, '\0');
    for (const fs::path& path : files_) {
      hash.update(as_bytes(path.filename().string())).update_u8(0);
      std::ifstream file(path, std::ios::binary);
      while (file.read(chunk.data(), kChunkBytes), file.gcount() > 0)
        hash.update(as_bytes(chunk).first(static_cast<std::size_t>(file.gcount())));
    }
    return to_hex(hash.finish());
  }

 private:
  std::string variable(const std::string& name) const {
    const auto set = variables_.find(name);
    return set != variables_.end() ? set->second : runtime::environment_value(name).value_or("");
  }

  // A variable that is not known stays, and so does a script for a shell.
  std::string expanded(std::string word) const {
    if (word.find_first_of(" \n") != std::string::npos) return word;
    for (std::size_t at = 0; (at = word.find('$', at)) != std::string::npos;) {
      std::size_t end = at + 1;
      while (end < word.size() && (is_alphanumeric(word[end]) || word[end] == '_')) ++end;
      const std::string value = variable(word.substr(at + 1, end - at - 1));
      if (!value.empty() && word.size() < kMostScriptBytes) word.replace(at, end - at, value);
      at += std::max<std::size_t>(value.size(), 1);
    }
    return word;
  }

  // The program itself, behind assignments and the likes of `exec` and `timeout 5`.
  void add_program(const CommandWords& words, const fs::path& folder, int depth) {
    for (const std::string& word : words) {
      const std::size_t equals = word.find('=');
      const std::string name = fs::path(word).filename();
      if (equals != std::string::npos && is_word_of(word.substr(0, equals), "_")) {
        variables_[word.substr(0, equals)] = word.substr(equals + 1);
      } else if (std::ranges::count(kCommandPrefixes, name) == 0 &&
                 word.find_first_of("-0123456789") != 0) {
        if (const auto found = name == word ? program_on_path(word) : std::nullopt)
          add_file(*found, folder, depth);
        if (std::ranges::count(kProjectRunners, name) > 0) add_project(words, folder);
        return;
      }
    }
  }

  void add_project(const CommandWords& words, const fs::path& folder) {
    const auto option = std::ranges::find_if(words, [](const std::string& word) {
      return word == "--prefix" || word == "-C" || word == "--cwd" || word == "--directory";
    });
    add_folder(words.end() - option > 1 ? folder / *(option + 1) : folder);
  }

  // A path, a list of them, the value of an option, a file of arguments, or a script for a shell.
  void add_word(const std::string& word, const fs::path& folder, int depth) {
    add_file(folder / word, folder, depth);
    if (word.find_first_of(" \n") != std::string::npos) return add_script(word, folder, depth);
    if (word.starts_with('@')) {
      std::string arguments = script_text(folder / word.substr(1));
      if (!arguments.empty()) files_.insert(folder / word.substr(1));
      std::ranges::replace(arguments, '\n', ' ');
      return add_script("java " + arguments, folder, depth);
    }
    std::string list = word;
    std::ranges::replace_if(
        list, [](char c) { return c == '=' || c == ','; }, ':');
    for (const std::string& piece : split_at(list, ':')) {
      add_file(folder / piece, folder, depth);
      // "$(dirname $0)/app", or a variable that is set to such a folder.
      const std::size_t slash = piece.find('/');
      if (piece.starts_with('$') && slash != std::string::npos)
        add_file(script_folder_ / piece.substr(slash + 1), folder, depth);
    }
  }

  void add_file(const fs::path& path, const fs::path& folder, int depth) {
    std::error_code error;
    if (!fs::is_regular_file(path, error) || !named_.insert(path).second) return;
    const bool is_executable = ::access(path.c_str(), X_OK) == 0;
    if (is_executable || is_code_file(path)) files_.insert(path);
    // A preloaded library lies among all those of the system.
    if (is_code_file(path) && path.extension() != ".so") add_folder(path.parent_path());
    const bool is_shell = path.extension() == ".sh";
    const std::string text = is_shell || is_executable ? script_text(path) : "";
    const std::string first_line = text.substr(0, text.find('\n')) + " ";
    if (!is_shell && !(text.starts_with("#!") && first_line.find("sh ") != std::string::npos))
      return;
    const fs::path outer = std::exchange(script_folder_, path.parent_path());
    add_script(text, folder, depth);
    script_folder_ = outer;
  }

  void add_script(const std::string& text, fs::path folder, int depth) {
    if (depth == kMostScriptDepth) return;
    for (const CommandWords& words : commands_in(text)) {
      if (words.size() > 1 && words[0] == "cd" && words[1].starts_with("$(dirname"))
        folder = script_folder_ / words.back().substr(words.back().rfind(')') + 1).insert(0, ".");
      else
        add_command(words, folder, depth + 1);
    }
  }

  void add_folder(const fs::path& folder) {
    if (searched_.insert(folder).second) add_code_files(folder, files_);
  }

  // Empty for a file that is too long to be a start script.
  static std::string script_text(const fs::path& path) {
    std::error_code error;
    if (!fs::is_regular_file(path, error)) return {};
    const Result<Bytes> content = runtime::read_whole_file(path, kMostScriptBytes);
    return content ? std::string(content->begin(), content->end()) : "";
  }

  std::set<fs::path> files_, named_, searched_;
  std::map<std::string, std::string> variables_;  // that the commands set
  fs::path script_folder_;
};

Result<std::map<std::string, Software>> recorded_software(const fs::path& run) {
  const fs::path path = run / "environment.json";
  std::map<std::string, Software> out;
  try {
    const json parts = json::parse(std::ifstream(path)).value("software", json::object());
    for (const auto& [part, items] : parts.items()) {
      for (const json& item : items) {
        if (item.contains("value")) out[part].push_back(item.get<SoftwareItem>());
      }
    }
  } catch (const json::exception&) {
    return Error{ErrorKind::Preflight, path.string() + " does not say which programs were run"};
  }
  return out;
}

// Its name had another value, or nothing of its kind is left.
bool replaces_one_of(const SoftwareItem& item, const Software& earlier, const Software& later) {
  const auto is_in = [](const Software& items, const SoftwareItem& one) {
    return std::ranges::count(items, one.value, &SoftwareItem::value) > 0;
  };
  bool had_kind = false, one_remains = false, had_name = false;
  for (const SoftwareItem& old : earlier) {
    if (old.kind != item.kind) continue;
    had_kind = true;
    had_name = had_name || old.name == item.name;
    one_remains = one_remains || is_in(later, old);
  }
  return !is_in(earlier, item) && (had_name || (had_kind && !one_remains));
}

bool gives_pods_a_tag(const experiment::SystemPlan& system, const CellRule& rule) {
  const fault::FaultKind* kind = fault::find_fault(rule.kind);
  const auto named = std::ranges::find(system.parts, rule.target.name, &experiment::PartPlan::name);
  if (kind == nullptr || !kind->switches_build || named == system.parts.end()) return false;
  experiment::PartPlan part = *named;
  for (const auto& section : system.sections) section->add_needs(part);
  return part.target.on_nodes && part.needs.image.find('@') == std::string::npos;
}

}  // namespace

std::string programs_digest(const experiment::SystemPlan& system) {
  ProgramSearch search;
  // An empty folder stands for the tool's own.
  const auto add = [&search](const CommandWords& words, fs::path folder = {}) {
    if (std::error_code error; folder.empty()) folder = fs::current_path(error);
    search.add_command(words, folder);
  };
  for (const experiment::PartPlan& part : system.parts) {
    add(part.target.start_words);
    add({part.target.program});
    for (const auto* steps : {&part.start.before_start, &part.start.after_start}) {
      for (const experiment::StartStep& step : *steps) add(step.command);
    }
    if (const int pid = part.target.stated_pid ? part.target.stated_pid() : 0; pid != 0)
      add(command_line_of(pid), proc_link(proc_folder(pid) / "cwd"));
  }
  for (const auto& section : system.sections) {
    for (const experiment::SectionCommand& command : section->commands()) add(command.words);
  }
  return search.digest();
}

Status check_same_programs(const fs::path& earlier_run, const fs::path& later_run) {
  Result<std::map<std::string, Software>> earlier = recorded_software(earlier_run);
  if (!earlier) return earlier.error();
  const Result<std::map<std::string, Software>> later = recorded_software(later_run);
  if (!later) return later.error();
  for (const auto& [part, items] : *later) {
    for (const SoftwareItem& item : items) {
      if (replaces_one_of(item, (*earlier)[part], items))
        return Error{ErrorKind::Preflight, "the " + item.kind + " of part " + part +
                                               " has changed since the exploration began"};
    }
  }
  return {};
}

bool reopen_tagged_upgrades(const experiment::SystemPlan& system, Exploration& exploration) {
  const auto has_tag = [&system](const CellRule& rule) { return gives_pods_a_tag(system, rule); };
  bool out = false;
  for (Cell& cell : exploration.cells) {
    if (!cell.has_held() || std::ranges::none_of(cell.rules, has_tag)) continue;
    decide(cell, record::CellStatus::NotRun, "", "", {});
    cell.attempts = 0;
    cell.danger = 0;  // or it would take the time of every call
    out = true;
  }
  return out;
}

}  // namespace roulette::chaos::explore
