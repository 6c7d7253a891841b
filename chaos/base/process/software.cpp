// See software.h.
#include "chaos/base/process/software.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <system_error>

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/code_files.h"
#include "chaos/base/process/file_digest.h"
#include "chaos/base/process/held_process.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_identity.h"
#include "chaos/base/text/secret_text.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr off_t kMaxSoftwareBytes = off_t{2} << 30;
constexpr std::size_t kMaxSoftwareItems = 64;
constexpr std::size_t kDigestDigits = 64;

Error errno_problem() {
  return {ErrorKind::Io, std::generic_category().message(errno)};
}

// The workers of a server share one file, which is read once.
class FileDigests {
 public:
  // Call it right after open(2), whose error it reports.
  Result<std::string> of(const runtime::Descriptor& file) {
    struct stat facts {};
    if (!file || ::fstat(file.get(), &facts) != 0) return errno_problem();
    if (!S_ISREG(facts.st_mode)) return Error{ErrorKind::Io, "it is not a regular file"};
    if (facts.st_size > kMaxSoftwareBytes) return Error{ErrorKind::Io, "it is larger than 2 GiB"};
    std::string& digest = known_[{facts.st_dev, facts.st_ino}];
    if (!digest.empty()) return digest;
    Result<std::string> read = remembered_digest(file, facts);
    if (read) digest = *read;
    return read;
  }

 private:
  std::map<std::pair<dev_t, ino_t>, std::string> known_;
};

SoftwareItem file_item(const char* kind, const std::string& path,
                       const Result<std::string>& digest) {
  return {kind, quoted_line(path), digest ? *digest : "", digest ? "" : digest.error().message};
}

SoftwareItem running_executable(pid_t pid, FileDigests& digests) {
  const fs::path link = proc_folder(pid) / "exe";
  const std::string path = proc_link(link);
  return file_item("executable", path,
                   digests.of(runtime::Descriptor(::open(link.c_str(), O_RDONLY | O_CLOEXEC))));
}

// In a container, an absolute symbolic link must not lead to a file of the host.
runtime::Descriptor open_in_root(const runtime::Descriptor& root, const fs::path& path, int flags) {
  open_how how{};
  how.flags = static_cast<unsigned>(flags | O_CLOEXEC);
  how.resolve = RESOLVE_IN_ROOT;
  return runtime::Descriptor(
      static_cast<int>(::syscall(SYS_openat2, root.get(), path.c_str(), &how, sizeof how)));
}

// The file, or a link on the way to it, as in /srv/current/app.py after a deployment.
bool changed_since_start(const runtime::Descriptor& root, const fs::path& path,
                         std::uint64_t start_ticks) {
  const std::int64_t uptime_us = runtime::clock_us(CLOCK_BOOTTIME);
  const std::int64_t started_us =
      runtime::clock_us(CLOCK_REALTIME) - uptime_us +
      static_cast<std::int64_t>(start_ticks + 1) * 1'000'000 / ::sysconf(_SC_CLK_TCK);
  const auto is_newer = [&](const fs::path& name, int flags) {
    struct stat facts {};
    if (::fstat(open_in_root(root, name, O_PATH | flags).get(), &facts) != 0) return true;
    return !S_ISDIR(facts.st_mode) &&
           facts.st_ctim.tv_sec * 1'000'000 + facts.st_ctim.tv_nsec / 1000 > started_us;
  };
  for (fs::path name = path; name.has_relative_path(); name = name.parent_path()) {
    if (is_newer(name, O_NOFOLLOW)) return true;
  }
  return is_newer(path, 0);
}

// A file that the command line names.
SoftwareItem named_file(const char* kind, const ProcessFacts& process, const std::string& word,
                        FileDigests& digests) {
  if (word.empty()) return {kind, "", "", "the command line names no file"};
  const fs::path folder = proc_folder(process.pid);
  const fs::path inside =
      fs::path(proc_link(folder / "cwd")).lexically_relative(proc_link(folder / "root"));
  const fs::path path = (fs::path("/") / inside).lexically_normal() / word;
  const runtime::Descriptor root(::open((folder / "root").c_str(), O_PATH | O_CLOEXEC));
  Result<std::string> digest =
      root ? digests.of(open_in_root(root, path, O_RDONLY | O_NONBLOCK | O_NOCTTY))
           : errno_problem();
  // A word that is not a file may be any argument, so it is not recorded.
  if (!digest)
    return {kind, "", "", "the command line names no readable file: " + digest.error().message};
  if (changed_since_start(root, path, process.start_ticks))
    digest = Error{ErrorKind::Io, "the file changed after the process started"};
  return file_item(kind, path, digest);
}

// One item for all the code of a class path, a module or a package, if the command line has one.
std::optional<SoftwareItem> loaded_code(const ProcessFacts& process, FileDigests& digests) {
  const fs::path folder = proc_folder(process.pid);
  const std::string root = folder / "root";
  const auto variable = [&process](const std::string& name) {
    for (const std::string& line : environment_of(process.pid)) {
      if (line.starts_with(name + "=")) return line.substr(name.size() + 1);
    }
    return std::string();
  };
  const fs::path inside = fs::path(proc_link(folder / "cwd")).lexically_relative(proc_link(root));
  const std::vector<fs::path> paths =
      loaded_paths(command_line_of(process.pid), {root / inside, variable, root});
  std::set<fs::path> files;
  bool whole = true;
  for (const fs::path& path : paths) whole = add_code_files(path, files) && whole;
  if (files.empty()) return std::nullopt;
  const auto name_of = [&root](const fs::path& path) { return path.string().substr(root.size()); };
  const std::string name = joined(paths, ":", name_of);
  if (!whole) return file_item("script", name, Error{ErrorKind::Io, "it has too many files"});
  crypto::Sha256 all;
  for (const fs::path& path : files) {
    SoftwareItem one = named_file("script", process, name_of(path), digests);
    if (one.value.empty() || files.size() == 1) return one;
    all.update(as_bytes(path.filename().string() + " " + one.value + "\n"));
  }
  return file_item("script", name, "sha256:" + to_hex(all.finish()));
}

Software software_of_process(const ProcessFacts& process, bool is_root, FileDigests& digests) {
  const fs::path folder = proc_folder(process.pid);
  const fs::path executable = proc_link(folder / "exe");
  const ProgramIdentity program = identify_program(executable, command_line_of(process.pid));
  if (program.launcher && !is_root) return {};  // `sleep` and the like come and go
  Software out{running_executable(process.pid, digests)};
  if (!program.runtime.empty() && !(program.runtime == "sh" && program.file.empty()))
    out.push_back(named_file("script", process, program.file, digests));
  else if (executable.filename().string().starts_with("ld-"))
    out.push_back(named_file("executable", process, program.file, digests));
  const bool loads_code = !program.runtime.empty() && program.runtime != "sh";
  if (const auto loaded = loads_code ? loaded_code(process, digests) : std::nullopt) {
    if (out.back().name.empty()) out.pop_back();  // a class or a module is not a file
    out.push_back(*loaded);
  }
  const std::optional<ProcStat> now = proc_stat(process.pid);
  const bool is_alive = now && now->start_ticks == process.start_ticks && now->state != 'Z';
  return is_alive ? out : Software{};
}

}  // namespace

void to_json(json& out, const SoftwareItem& item) {
  out = {{"kind", item.kind}, {"name", item.name}};
  if (item.value.empty())
    out["problem"] = item.problem;
  else
    out["value"] = item.value;
}

void from_json(const json& in, SoftwareItem& item) {
  item = {in.at("kind"), in.at("name"), in.value("value", ""), in.value("problem", "")};
}

SoftwareItem executable_of(pid_t pid) {
  FileDigests digests;
  return running_executable(pid, digests);
}

Software software_of_trees(const std::vector<pid_t>& roots) {
  const std::vector<ProcessFacts> all = list_processes();
  std::set<pid_t> tree(roots.begin(), roots.end());
  for (std::size_t before = 0; before != tree.size();) {
    before = tree.size();
    for (const ProcessFacts& process : all) {
      if (tree.contains(process.parent)) tree.insert(process.pid);
    }
  }
  FileDigests digests;
  std::set<SoftwareItem> found;
  for (const ProcessFacts& process : all) {
    if (!tree.contains(process.pid)) continue;
    if (found.size() > kMaxSoftwareItems) {
      found.insert({"executable", "", "", "the part runs more than 64 different files"});
      break;
    }
    const bool is_root = std::ranges::count(roots, process.pid) > 0;
    for (const SoftwareItem& item : software_of_process(process, is_root, digests))
      found.insert(item);
  }
  if (found.empty()) return {{"executable", "", "", "its process has ended"}};
  return {found.begin(), found.end()};
}

SoftwareItem image_item(const std::string& name, const std::string& id) {
  const std::string digits = id.substr(id.rfind(':') + 1);
  if (digits.size() == kDigestDigits && from_hex(digits))
    return {"image", name, "sha256:" + digits};
  return {"image", name, "", "the container runtime reports no SHA-256 digest"};
}

}  // namespace roulette::chaos::inline base
