// See code_files.h.
#include "chaos/base/process/code_files.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <deque>
#include <initializer_list>
#include <string_view>

#include "chaos/base/text/words.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::array<std::string_view, 32> kCodeEndings{
    ".py",  ".pyz", ".js",   ".mjs", ".cjs",   ".ts",    ".mts", ".cts", ".rb",  ".ru",   ".sh",
    ".php", ".pl",  ".pm",   ".lua", ".jar",   ".war",   ".dll", ".exe", ".so",  ".wasm", ".node",
    ".go",  ".rs",  ".java", ".kt",  ".class", ".scala", ".cs",  ".ex",  ".exs", ".beam"};
// They name the versions of the installed libraries.
constexpr std::array<std::string_view, 13> kPackageManifests{
    "package.json", "package-lock.json", "yarn.lock",    "pnpm-lock.yaml", "requirements.txt",
    "poetry.lock",  "uv.lock",           "go.sum",       "Cargo.lock",     "Gemfile.lock",
    "pom.xml",      "build.gradle",      "composer.lock"};

bool has_one_of(const fs::path& folder, std::initializer_list<const char*> names) {
  std::error_code error;
  return std::ranges::any_of(names,
                             [&](const char* name) { return fs::exists(folder / name, error); });
}

// CACHEDIR.TAG marks a build's cache, such as Cargo's, and the other files a run or an exploration.
bool is_left_out(const fs::path& folder) {
  const std::string name = folder.filename();
  return name.starts_with('.') || name == "node_modules" || name == "__pycache__" ||
         has_one_of(folder,
                    {"pyvenv.cfg", "CACHEDIR.TAG", "work/lock", "journal.json", "explore.json"});
}

// "a.jar:lib/*" of `-cp a.jar:lib/*` or of `--class-path=a.jar:lib/*`.
std::vector<std::string> class_path_entries(const std::vector<std::string>& words,
                                            const CommandPlace& place) {
  const bool is_java = std::ranges::any_of(
      words, [](const std::string& word) { return fs::path(word).filename() == "java"; });
  std::string list;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string option = words[i].substr(0, words[i].find('='));
    if (option != "-cp" && option != "-classpath" && option != "--class-path" &&
        option != "--module-path" && !(is_java && option == "-p"))
      continue;
    if (option != words[i])
      list += words[i].substr(option.size() + 1) + ":";
    else if (i + 1 < words.size())
      list += words[i + 1] + ":";
  }
  if (list.empty() && is_java && std::ranges::count(words, "-jar") == 0) {
    list = place.variable("CLASSPATH");
    if (list.empty()) list = ".";
  }
  std::vector<std::string> out = split_at(list, ':');
  for (std::string& entry : out) {
    if (entry.ends_with('*')) entry.back() = '.';
  }
  return out;
}

// "payout" of `-m payout.api`, and of `payout.api:app` as WSGI and ASGI servers take it.
std::string top_module(const std::string& before, const std::string& word) {
  const std::size_t colon = word.find(':');
  const bool names_object = colon != std::string::npos && colon + 1 < word.size() &&
                            std::isalpha(static_cast<unsigned char>(word[colon + 1])) != 0;
  const std::string top = word.substr(0, word.find_first_of(".:"));
  return (before == "-m" || names_object) && is_word_of(top, "_") ? top : "";
}

}  // namespace

fs::path CommandPlace::path_of(const std::string& word) const {
  return word.starts_with('/') ? fs::path(root + word) : folder / word;
}

bool is_code_file(const fs::path& path) {
  return std::ranges::count(kCodeEndings, path.extension().string()) > 0 ||
         std::ranges::count(kPackageManifests, path.filename().string()) > 0;
}

std::vector<fs::path> loaded_paths(const std::vector<std::string>& words,
                                   const CommandPlace& place) {
  std::vector<std::string> names = class_path_entries(words, place);
  const std::vector<std::string> module_folders =
      split_at(".:" + place.variable("PYTHONPATH"), ':');
  bool is_first_argument = true;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (const std::string top = top_module(words[i - 1], words[i]); !top.empty()) {
      for (const std::string& folder : module_folders) {
        const std::string package = (fs::path(folder) / top).string();
        names.insert(names.end(), {package, package + ".py"});
      }
    }
    if (words[i].starts_with('-')) continue;
    if (is_first_argument && has_one_of(place.path_of(words[i]), {"package.json", "__main__.py"}))
      names.push_back(words[i]);
    is_first_argument = false;
  }
  std::vector<fs::path> out;
  for (const std::string& name : names) {
    fs::path path;
    for (const fs::path& step : place.path_of(name)) {
      if (step != "." && !step.empty()) path /= step;
    }
    if (std::error_code error; !name.empty() && fs::exists(path, error)) out.push_back(path);
  }
  return out;
}

bool add_code_files(const fs::path& path, std::set<fs::path>& files) {
  std::error_code error;
  if (is_code_file(path) && fs::is_regular_file(path, error)) files.insert(path);
  std::deque<fs::path> waiting{path};
  bool whole = true;
  for (std::size_t folders = 0; !waiting.empty(); waiting.pop_front()) {
    if (++folders > kMostCodeFolders || files.size() > kMostCodeFiles) return false;
    const bool is_root = has_one_of(waiting.front(), {"proc/self"});  // of a whole system
    std::set<fs::path> below;  // sorted, so that a limit always ends the search at the same place
    std::size_t entries = 0;
    for (fs::directory_iterator i(waiting.front(), error), end;
         !error && i != end && ++entries <= kMostFolderEntries; i.increment(error)) {
      std::error_code gone;
      if (is_code_file(i->path()) && i->is_regular_file(gone)) files.insert(i->path());
      if (!is_root && !i->is_symlink(gone) && i->is_directory(gone) && !is_left_out(i->path()))
        below.insert(i->path());
    }
    whole = whole && entries <= kMostFolderEntries;
    waiting.insert(waiting.end(), below.begin(), below.end());
  }
  return whole;
}

}  // namespace roulette::chaos::inline base
