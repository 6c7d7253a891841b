// See data_directory.h.
#include "chaos/targets/system/data_directory.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/process/private_view.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::targets {
namespace {

namespace fs = std::filesystem;

// These, and everything below them.
constexpr std::array<std::string_view, 9> kSystemTrees = {
    "/bin", "/boot", "/etc", "/lib", "/proc", "/sbin", "/sys", "/usr/bin", "/usr/lib"};
// Only these, and the folders directly below the root.
constexpr std::array<std::string_view, 13> kSharedFolders = {
    "/dev/shm",   "/run/user", "/usr/include", "/usr/local", "/usr/sbin",  "/usr/share", "/usr/src",
    "/var/cache", "/var/lib",  "/var/log",     "/var/mail",  "/var/spool", "/var/tmp"};
constexpr std::array<std::string_view, 8> kScriptEndings = {".py", ".js", ".mjs", ".cjs",
                                                            ".ts", ".sh", ".rb",  ".jar"};
constexpr unsigned kMaxUsers = 10'000;  // a directory service may list many more

// Also by identity, because a bind mount gives a folder a second path.
bool encloses(const fs::path& folder, const fs::path& other) {
  fs::path path = resolved_path(other);
  if (is_within(path, folder)) return true;
  std::error_code missing;
  for (; path.has_relative_path(); path = path.parent_path()) {
    if (fs::equivalent(path, folder, missing)) return true;
  }
  return false;
}

// Each with what it is, for the message.
std::vector<std::pair<std::string, std::string>> protected_paths(
    const experiment::SystemPlan& system, const experiment::PartPlan& part,
    const std::string& run_dir) {
  std::vector<std::pair<std::string, std::string>> out{
      {runtime::environment_value("HOME").value_or(""), "your home folder"},
      {".", "the working folder"},
      {part.data.experiment_file, "the experiment file"},
      {run_dir, "the run folder"},
      {"/proc/self/exe", "this tool"}};
  for (const experiment::PartPlan& any : system.parts) {
    if (!any.is_started_by_run()) continue;
    if (const Result<std::string> program = find_program(any.target.program))
      out.emplace_back(*program, "the program of " + any.name);
    for (const std::string& word : any.target.start_words) {
      if (std::ranges::count(kScriptEndings, fs::path(word).extension().string()) > 0)
        out.emplace_back(word, "a script of " + any.name);
    }
  }
  setpwent();
  for (unsigned i = 0; i < kMaxUsers; ++i) {
    const passwd* user = getpwent();
    if (user == nullptr) break;
    out.emplace_back(user->pw_dir, std::string("the home folder of user ") + user->pw_name);
  }
  endpwent();
  return out;
}

std::string place_defect(const fs::path& dir, const experiment::SystemPlan& system,
                         const experiment::PartPlan& part, const std::string& run_dir) {
  const auto is_below = [&](std::string_view tree) { return is_within(dir, resolved_path(tree)); };
  if (!dir.parent_path().has_relative_path() || std::ranges::any_of(kSystemTrees, is_below) ||
      std::ranges::count(kSharedFolders, dir.string()) > 0)
    return "it is a system folder";
  for (const auto& [path, what] : protected_paths(system, part, run_dir)) {
    if (!path.empty() && encloses(dir, path)) return "it is or contains " + what;
  }
  if (!run_dir.empty() && encloses(resolved_path(run_dir), dir)) return "it is in the run folder";
  for (const experiment::PartPlan& other : system.parts) {
    if (other.name != part.name && !other.data.dir.empty() && !other.target.has_volumes &&
        (encloses(dir, other.data.dir) || encloses(resolved_path(other.data.dir), dir)))
      return "it overlaps the data directory of " + other.name;
  }
  return "";
}

bool is_mount_point(const fs::path& path) {
  struct statx facts {};
  return statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, 0, &facts) == 0 &&
         (facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

std::string content_defect(const fs::path& dir, const std::function<void()>& meanwhile) {
  if (is_mount_point(dir) && !is_view_folder(dir)) return "it is a mount point";
  std::uint64_t files = 0;
  std::error_code error;
  if (fs::exists(dir / ".git", error)) return "it is a Git repository";
  for (fs::recursive_directory_iterator i(dir, error), end; !error && i != end;
       i.increment(error)) {
    meanwhile();
    const fs::path& path = i->path();
    if (++files > kMaxDataFiles)
      return "it holds more than " + std::to_string(kMaxDataFiles) + " files";
    if (is_mount_point(path)) return path.string() + " is a mount point";
    std::error_code no_link;
    const fs::path target = fs::read_symlink(path, no_link);
    if (!no_link && !is_within(resolved_path(path.parent_path() / target), dir))
      return path.string() + " is a symbolic link that leads outside";
  }
  return error ? "it cannot be read (" + error.message() + ")" : "";
}

bool uses(const fs::path& process, const fs::path& dir) {
  const std::string prefix = dir.string() + "/";
  const auto leads_there = [&](const fs::path& link) {
    return (proc_link(link) + "/").starts_with(prefix);
  };
  if (leads_there(process / "cwd")) return true;
  std::error_code hidden;
  for (fs::directory_iterator i(process / "fd", hidden), end; !hidden && i != end;
       i.increment(hidden)) {
    if (leads_there(i->path())) return true;
  }
  return std::ranges::any_of(proc_lines(process / "maps"), [&](const std::string& line) {
    return line.find(" " + prefix) != std::string::npos;
  });
}

// A fork of ours has our descriptors until it starts its program.
bool is_own_fork(pid_t pid) {
  const std::optional<ProcStat> stat = proc_stat(pid);
  return stat && stat->parent == getpid() &&
         proc_link(proc_folder(pid) / "exe") == proc_link("/proc/self/exe");
}

std::string directory_defect(const experiment::SystemPlan& system, const experiment::PartPlan& part,
                             const std::string& run_dir, const std::function<void()>& meanwhile) {
  if (!part.data.disposable || !part.is_started_by_run()) return "it is not marked as disposable";
  const fs::path dir = resolved_path(part.data.dir);
  if (std::string why = place_defect(dir, system, part, run_dir); !why.empty()) return why;
  fs::path written = fs::path(part.data.dir).lexically_normal();
  if (!written.has_filename()) written = written.parent_path();
  std::error_code error;
  if (fs::is_symlink(written, error)) return "it is a symbolic link";
  const fs::file_type type = fs::symlink_status(dir, error).type();
  if (type == fs::file_type::not_found) return "";
  if (type != fs::file_type::directory) return error ? error.message() : "it is not a directory";
  return content_defect(dir, meanwhile);
}

Status refusal(const experiment::PartPlan& part, const std::string& why) {
  if (why.empty()) return {};
  return Error{
      ErrorKind::Refused,
      "part " + part.name + ": a disk fault may not change '" + part.data.dir + "', because " +
          why + ": set `data.dir` to a folder that only this part uses, with `disposable: true`"};
}

}  // namespace

fs::path resolved_path(const fs::path& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  fs::path out = fs::weakly_canonical(absolute, error);
  if (error) out = absolute.lexically_normal();
  return out.has_filename() ? out : out.parent_path();
}

bool is_within(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

Status check_data_place(const experiment::SystemPlan& system, const experiment::PartPlan& part,
                        const std::string& run_dir, const std::function<void()>& meanwhile) {
  return refusal(part, directory_defect(system, part, run_dir, meanwhile));
}

std::string other_user_of(const fs::path& dir) {
  for (const pid_t pid : proc_pids()) {
    const fs::path process = proc_folder(pid);
    if (pid == getpid() || !uses(process, dir) || is_own_fork(pid) || !uses(process, dir)) continue;
    return "process " + std::to_string(pid) + " (" + proc_link(process / "exe") + ") uses it";
  }
  return "";
}

Status check_data_unused(const experiment::PartPlan& part) {
  return refusal(part, other_user_of(resolved_path(part.data.dir)));
}

Status check_data_directory(const experiment::SystemPlan& system, const experiment::PartPlan& part,
                            const std::string& run_dir) {
  Status placed = check_data_place(system, part, run_dir, [] {});
  return placed ? check_data_unused(part) : placed;
}

}  // namespace roulette::chaos::targets
