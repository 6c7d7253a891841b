// See data_volumes.h.
#include "chaos/targets/system/data_volumes.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::chrono::milliseconds kVolumeStepWait{20};
// The start of a line of mountinfo: see proc(5).
struct VolumeMount {
  std::string root, point;
};

bool is_at_or_below(const std::string& path, const std::string& folder) {
  return path == folder || path.starts_with(folder + "/");
}

// The mount that holds `dir`.
Result<VolumeMount> volume_mount_of(const std::string& dir, pid_t pid) {
  if (dir.find_first_of(" \t\n\\") != std::string::npos)  // the table escapes these
    return Error{ErrorKind::Refused, "it has white space or a backslash"};
  std::ifstream table(proc_folder(pid) / "mountinfo");
  VolumeMount out;
  bool is_writable = false;
  for (std::string line; std::getline(table, line);) {
    std::string skipped, options;
    VolumeMount one;
    std::istringstream(line) >> skipped >> skipped >> skipped >> one.root >> one.point >> options;
    if (one.point != dir && is_at_or_below(one.point, dir))
      return Error{ErrorKind::Refused, "it contains the mount " + one.point};
    if (!is_at_or_below(dir, one.point) || one.point.size() < out.point.size()) continue;
    out = one;
    is_writable = options.starts_with("rw");
  }
  if (!is_writable) return Error{ErrorKind::Refused, "it is not on a writable volume"};
  return out;
}

Result<runtime::Descriptor> open_in_process(const std::string& dir, pid_t pid) {
  const runtime::Descriptor root(::open((proc_folder(pid) / "root").c_str(), O_PATH | O_CLOEXEC));
  if (!root) return Error{ErrorKind::Io, std::strerror(errno)};
  open_how how{};
  how.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS;
  const auto opened = ::syscall(SYS_openat2, root.get(), dir.c_str(), &how, sizeof how);
  if (opened >= 0) return runtime::Descriptor(static_cast<int>(opened));
  return Error{ErrorKind::Io, errno == ELOOP ? "it has a symbolic link" : std::strerror(errno)};
}

// Other programs use these, although each may be a small file system.
bool is_system_mount(const std::string& dir) {
  constexpr std::array kTrees{"/dev", "/proc", "/sys", "/boot", "/run/user", "/run/lock"};
  return dir == "/run" || dir == "/tmp" || dir == "/var/tmp" ||
         std::ranges::any_of(kTrees, [&dir](const char* one) { return is_at_or_below(dir, one); });
}

// Succeeds only when a write has failed for lack of space.
Result<DataExtent> write_until_full(const runtime::Descriptor& file) {
  constexpr std::size_t kBlockBytes = 1U << 20;
  const Bytes block(kBlockBytes, 1);
  DataExtent out{1, 0};
  for (std::size_t size = block.size(); out.bytes <= kMaxFilledBytes;) {
    const ssize_t more = ::write(file.get(), block.data(), size);
    if (more >= 0)
      out.bytes += static_cast<std::uint64_t>(more);
    else if (errno != ENOSPC && errno != EINTR)
      return Error{ErrorKind::Io, std::strerror(errno)};
    else if (errno == ENOSPC)
      size /= 2;
    if (size == 0) return out;
  }
  return Error{ErrorKind::Refused, "it does not become full: use a volume without compression"};
}

}  // namespace

Status DataVolumes::open(const std::vector<std::string>& dirs, pid_t pid) {
  dirs_.clear();
  std::map<std::string, Directory> found;
  for (const std::string& written : dirs) {
    std::string dir = std::filesystem::path(written).lexically_normal();
    if (dir.ends_with('/')) dir.pop_back();
    const Result<VolumeMount> mount = volume_mount_of(dir, pid);
    Result<runtime::Descriptor> opened = mount ? open_in_process(dir, pid) : mount.error();
    if (!opened || is_system_mount(dir))
      return Error{ErrorKind::Refused,
                   "a disk fault may not change " + written + " (" +
                       (opened ? "it is a system folder" : opened.error().message) +
                       "): set `data.dir` to a volume that only this part uses"};
    found[dir] = {std::move(opened).value(), mount->point == dir && mount->root == "/"};
  }
  dirs_ = std::move(found);
  return {};
}

Result<DataExtent> DataVolumes::apply(const std::string& step, const std::string& name,
                                      const Directory& dir) {
  const std::filesystem::path path = "/proc/self/fd/" + std::to_string(dir.opened.get());
  const DataCopy::Meanwhile nothing = [] {};
  if (step == "copy") {
    Result<DataCopy> copy = DataCopy::of(path, nothing);
    if (!copy) return copy.error();
    return (copies_[name] = std::move(copy).value()).extent();
  }
  if (step == "can_fill" || step == "fill") {
    struct statvfs facts {};
    if (!dir.is_file_system || ::fstatvfs(dir.opened.get(), &facts) != 0 || facts.f_blocks == 0 ||
        facts.f_blocks * facts.f_frsize > kMaxFilledBytes)
      return Error{ErrorKind::Refused,
                   "fill-disk needs a file system of its own, of at most 1 GiB: mount one there, "
                   "such as a tmpfs with a `size`"};
    runtime::Descriptor file(
        ::openat(dir.opened.get(), ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR));
    if (!file) return Error{ErrorKind::Io, std::strerror(errno)};
    if (step == "can_fill") return DataExtent{};
    return write_until_full(fillers_.emplace_back(std::move(file)));
  }
  const DataCopy empty;
  if (step != "wiped" && (step != "rolled-back" || !copies_.contains(name)))
    return Error{ErrorKind::Refused, "this machine has no copy of it: keep the pod on its node"};
  const DataCopy& older = step == "wiped" ? empty : copies_.at(name);
  Result<DataExtent> changes = older.changes_in(path, nothing);
  if (!changes || changes->files == 0) return changes;
  if (const Status replaced = older.put_into(path, nothing); !replaced) return replaced.error();
  return changes;
}

Result<json> DataVolumes::run(const json& request, pid_t pid) {
  const std::string step = request.value("step", "");
  DataExtent sum;
  if (step == "open") {
    const auto dirs = request.at("dirs").get<std::vector<std::string>>();
    if (const Status opened = open(dirs, pid); !opened) return opened.error();
  } else if (step == "close" || step == "leave") {
    if (step == "close") fillers_.clear();
    dirs_.clear();
  } else {
    if (dirs_.empty()) return Error{ErrorKind::Refused, "its volumes are not open"};
    for (const auto& [name, dir] : std::exchange(dirs_, {})) {
      const Result<DataExtent> one = apply(step, name, dir);
      if (!one) return one.error().with_context(name);
      sum.files += one->files;
      sum.bytes += one->bytes;
    }
  }
  return json{{"files", sum.files}, {"bytes", sum.bytes}};
}

Result<json> DataVolumes::carry_out(const json& request, pid_t pid) {
  if (request.value("step", "") != "wait") {
    finish();
    work_ = std::async(std::launch::async, &DataVolumes::run, this, request, pid);
  }
  if (!work_.valid()) return Error{ErrorKind::Usage, "no step has begun"};
  if (work_.wait_for(kVolumeStepWait) != std::future_status::ready) return json{{"busy", true}};
  return work_.get();
}

}  // namespace roulette::chaos::targets
