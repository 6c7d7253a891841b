// `roulette clean`: deletes run folders that nobody needs, and stacks that the tool has left.
//
// Invariant: only folders that carry a run's name and a run's files directly below --runs are
// touched, never through a link; one that a process works in is left, by its lock. Without --yes it
// says what it would delete and deletes nothing.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <regex>
#include <vector>

#include "chaos/base/files/record_file.h"
#include "chaos/cli/command.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/stack_kind.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct CleanOptions {
  std::string runs_dir = "runs";
  std::size_t keep = 10;
  bool failed = false, yes = false;
};

struct FoundRun {
  fs::path path;
  std::string verdict;  // "pass", "fail", "inconclusive"; empty: none was given
  std::uintmax_t bytes = 0;
  std::string kept_because;  // empty: to be deleted
};

// As ClusterSession::create names them: 20261127T012821Z-node-fallback-83ab.
bool has_run_name(const fs::path& path) {
  static const std::regex pattern(R"(\d{8}T\d{6}Z-.+-[0-9a-f]{4})");
  return std::regex_match(path.filename().string(), pattern);
}

bool has_run_files(const fs::path& path) {
  std::error_code unused;
  return files::record_exists(path / "events.ndjson") || fs::is_directory(path / "work", unused);
}

std::string stored_verdict(const fs::path& path) {
  std::ifstream file(path / "verdict.json");
  const json verdict = json::parse(file, nullptr, false);
  return verdict.is_object() ? verdict.value("verdict", "") : "";
}

// work/ is there until a run has ended and exported; its lock is held for as long as that takes.
bool in_use(const fs::path& path) {
  std::error_code unused;
  if (!fs::is_directory(path / "work", unused)) return false;
  return !runtime::FolderLock::take(path / "work").ok();
}

std::uintmax_t size_of(const fs::path& path) {
  std::uintmax_t bytes = 0;
  std::error_code failed;
  for (fs::recursive_directory_iterator at(path, failed), end; !failed && at != end;
       at.increment(failed)) {
    std::error_code unused;
    if (at->is_regular_file(unused) && !at->is_symlink(unused)) bytes += at->file_size(unused);
  }
  return bytes;
}

// Newest first: their names begin with the time.
std::vector<FoundRun> find_runs(const fs::path& runs, std::error_code& failed) {
  std::vector<FoundRun> found;
  for (fs::directory_iterator at(runs, failed), end; !failed && at != end; at.increment(failed)) {
    std::error_code unused;
    if (at->is_symlink(unused) || !at->is_directory(unused)) continue;
    if (!has_run_name(at->path()) || !has_run_files(at->path())) continue;
    found.push_back({at->path(), stored_verdict(at->path()), size_of(at->path()), ""});
  }
  std::sort(found.begin(), found.end(),
            [](const FoundRun& a, const FoundRun& b) { return a.path > b.path; });
  return found;
}

void decide(std::vector<FoundRun>& found, const CleanOptions& options) {
  std::size_t newest = 0;
  for (FoundRun& run : found) {
    if (in_use(run.path)) run.kept_because = "in use";
    else if (newest++ < options.keep) run.kept_because = "among the newest";
    else if (run.verdict == "fail" && !options.failed) run.kept_because = "failed (--failed)";
  }
}

std::string megabytes(std::uintmax_t bytes) {
  return std::to_string((bytes + 999'999) / 1'000'000) + " MB";
}

// Clears `whole` if one could not be removed. Returns how many there were.
std::size_t clean_stacks(const CleanOptions& options, bool& whole) {
  std::size_t count = 0;
  for (const auto& [key, kind] : experiment::registry().all<experiment::StackKind>()) {
    if (kind->left == nullptr) continue;
    for (const experiment::LeftStack& stack : kind->left()) {
      ++count;
      const Status removed = options.yes && !stack.in_use ? stack.remove() : Status{};
      whole = whole && removed.ok();
      if (!removed)
        std::cerr << "error: cannot delete " << stack.name << ": " << removed.error().message
                  << "\n";
      else if (stack.in_use)
        std::cout << "kept      " << stack.name << "  in use\n";
      else
        std::cout << (options.yes ? "deleted  " : "to delete ") << stack.name << "\n";
    }
  }
  return count;
}

Result<int> clean_command(const CleanOptions& options) {
  bool whole = true;
  const bool had_stacks = clean_stacks(options, whole) > 0;
  std::error_code failed;
  std::vector<FoundRun> found = find_runs(options.runs_dir, failed);
  // A command that was killed while its stack started has made no run.
  if (failed && !(had_stacks && failed == std::errc::no_such_file_or_directory))
    return Error{ErrorKind::Preflight, "cannot list the runs in " + options.runs_dir + ": " +
                                           failed.message() + "; set --runs"};
  decide(found, options);
  std::size_t gone = 0;
  std::uintmax_t bytes = 0;
  for (const FoundRun& run : found) {
    if (!run.kept_because.empty()) {
      std::cout << "kept      " << run.path.string() << "  " << run.kept_because << "\n";
      continue;
    }
    std::error_code error;
    if (options.yes) fs::remove_all(run.path, error);
    if (error) {
      whole = false;
      std::cerr << "error: cannot delete " << run.path.string() << ": " << error.message() << "\n";
      continue;
    }
    ++gone;
    bytes += run.bytes;
    std::cout << (options.yes ? "deleted  " : "to delete ") << run.path.string() << "  "
              << (run.verdict.empty() ? "no verdict" : run.verdict) << ", " << megabytes(run.bytes)
              << "\n";
  }
  std::cout << gone << " of " << counted(found.size(), "run folder") << ", " << megabytes(bytes)
            << (options.yes ? " deleted\n" : ": nothing was deleted; --yes deletes them\n");
  return whole ? 0 : exit_code(ErrorKind::Io);
}

const Registration kCleanCommand(Task::Results, "clean", [](Command& c) {
  c.summary = "Delete old run folders";
  c.details =
      "Runs that are in use are always kept. It also removes the Compose projects that the tool "
      "has "
      "started and left.";
  c.example = "roulette clean --keep 5 --yes";
  auto& o = c.runs(clean_command);
  c.number("--keep N", o.keep, "Keep this many of the newest runs");
  c.toggle("--failed", o.failed, "Delete failed runs too");
  c.toggle("--yes", o.yes, "Delete; without this flag, only list what would be deleted");
  add_runs_folder(c, o.runs_dir, "Look for runs in this folder");
});

}  // namespace
}  // namespace roulette::chaos::cli
