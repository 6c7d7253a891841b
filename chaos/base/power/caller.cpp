// See caller.h.
#include "chaos/base/power/caller.h"

#include <climits>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>

namespace roulette::chaos::inline base::power {
namespace {

constexpr std::size_t kMaxKnownThreads = 64;  // a server may start a thread for each request
constexpr std::size_t kSmallestPage = 4096;
constexpr int kPidfdOfThread = O_EXCL;  // PIDFD_THREAD, Linux 6.9

Descriptor pidfd_of(pid_t thread) {
  Descriptor own(static_cast<int>(syscall(SYS_pidfd_open, thread, kPidfdOfThread)));
  if (own) return own;
  const pid_t process = process_of_thread(thread);
  if (process != 0) return Descriptor(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
  if (errno == ENOENT) errno = ESRCH;  // the thread was killed
  return Descriptor();
}

// Page by page, because the memory after the text's end may not be mapped.
std::optional<std::string> read_path(pid_t thread, std::uint64_t address) {
  std::string out;
  while (out.size() < PATH_MAX) {
    const std::size_t from = out.size();
    out.resize(from + kSmallestPage - (address + from) % kSmallestPage);
    if (!read_memory(thread, address + from, &out[from], out.size() - from)) return std::nullopt;
    if (const std::size_t end = out.find('\0', from); end != std::string::npos)
      return out.substr(0, end);
  }
  errno = EFAULT;
  return std::nullopt;
}

std::optional<Renaming::Name> read_name(pid_t thread, int folder_fd, std::uint64_t address) {
  std::optional<std::string> path = read_path(thread, address);
  if (!path) return std::nullopt;
  while (path->size() > 1 && path->ends_with('/')) path->pop_back();
  const std::string proc = "/proc/" + std::to_string(thread);
  constexpr std::string_view kSelf = "/proc/self/";
  if (path->starts_with(kSelf)) path->replace(0, kSelf.size(), proc + "/");
  const std::string base = path->starts_with('/')  ? "/root"
                           : folder_fd == AT_FDCWD ? "/cwd"
                                                   : "/fd/" + std::to_string(folder_fd);
  const std::string whole = proc + base + "/" + *path;
  const std::size_t name = whole.rfind('/') + 1;
  Descriptor folder(open(whole.substr(0, name).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (folder) return Renaming::Name{std::move(folder), whole.substr(name)};
  if (errno == ENOENT || errno == ENOTDIR) errno = EFAULT;  // the call fails too
  return std::nullopt;
}

bool is_plain_rename([[maybe_unused]] int call) {
#ifdef SYS_rename
  return call == SYS_rename;
#else
  return false;
#endif
}

struct CutArguments {
  int folder = AT_FDCWD;
  std::uint64_t path = 0, flags = O_TRUNC, length = 0;
};

std::optional<CutArguments> read_cut_arguments(pid_t thread, const seccomp_data& call) {
  const auto& a = call.args;
  if (call.nr == SYS_truncate) return CutArguments{.path = a[0], .length = a[1]};
#ifdef SYS_open
  if (call.nr == SYS_creat) return CutArguments{.path = a[0]};
  if (call.nr == SYS_open) return CutArguments{.path = a[0], .flags = a[1]};
#endif
  CutArguments out{.folder = static_cast<int>(a[0]), .path = a[1], .flags = a[2]};
  // The flags are the first member of struct open_how.
  if (call.nr == SYS_openat2 && !read_memory(thread, a[2], &out.flags, sizeof out.flags))
    return std::nullopt;
  return out;
}

}  // namespace

pid_t process_of_thread(pid_t thread) {
  std::ifstream status("/proc/" + std::to_string(thread) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("Tgid:"))
      return static_cast<pid_t>(std::strtol(line.c_str() + 5, nullptr, 10));
  }
  return 0;
}

Descriptor Callers::copy_of(pid_t thread, int fd) {
  const std::lock_guard lock(mutex_);
  if (pidfds_.size() >= kMaxKnownThreads) pidfds_.clear();
  for (const bool known : {true, false}) {
    Descriptor& pidfd = pidfds_[thread];
    if (!known || !pidfd) pidfd = pidfd_of(thread);
    if (!pidfd) break;
    Descriptor copy(static_cast<int>(syscall(SYS_pidfd_getfd, pidfd.get(), fd, 0)));
    if (copy || errno == EBADF) return copy;
  }
  if (errno == EBADF) errno = ESRCH;
  return Descriptor();
}

bool read_memory(pid_t thread, std::uint64_t address, void* into, std::size_t bytes) {
  const iovec here{into, bytes};
  const iovec there{reinterpret_cast<void*>(address), bytes};
  const ssize_t got = process_vm_readv(thread, &here, 1, &there, 1, 0);
  if (got == static_cast<ssize_t>(bytes)) return true;
  if (got >= 0) errno = EFAULT;  // a part of it is not mapped
  return false;
}

std::string path_of(const Descriptor& fd) {
  std::error_code unreadable;
  return std::filesystem::read_symlink(fd.link(), unreadable);
}

bool is_sync(int call) {
  return call == SYS_fsync || call == SYS_fdatasync || call == SYS_syncfs || call == SYS_sync;
}

bool is_rename(int call) {
  return is_plain_rename(call) || call == SYS_renameat || call == SYS_renameat2;
}

bool cuts_by_path(int call) {
#ifdef SYS_open
  if (call == SYS_open || call == SYS_creat) return true;
#endif
  return call == SYS_truncate || call == SYS_openat || call == SYS_openat2;
}

int written_descriptor(const seccomp_data& call) {
  const bool third = call.nr == SYS_copy_file_range || call.nr == SYS_splice;
  return static_cast<int>(call.args[third ? 2 : 0]);
}

std::optional<Renaming> read_renaming(pid_t thread, const seccomp_data& call) {
  const auto& a = call.args;
  const bool plain = is_plain_rename(call.nr);
  auto from = read_name(thread, plain ? AT_FDCWD : static_cast<int>(a[0]), a[plain ? 0 : 1]);
  if (!from) return std::nullopt;
  auto to = read_name(thread, plain ? AT_FDCWD : static_cast<int>(a[2]), a[plain ? 1 : 3]);
  if (!to) return std::nullopt;
  return Renaming{std::move(*from), std::move(*to),
                  call.nr == SYS_renameat2 ? static_cast<unsigned>(a[4]) : 0};
}

std::optional<Truncation> read_truncation(pid_t thread, const seccomp_data& call) {
  const std::optional<CutArguments> cut = read_cut_arguments(thread, call);
  if (!cut) return std::nullopt;
  if ((cut->flags & (O_TRUNC | O_EXCL | O_PATH)) != O_TRUNC) {
    errno = EFAULT;
    return std::nullopt;
  }
  if (const std::optional<Renaming::Name> name = read_name(thread, cut->folder, cut->path)) {
    const int flags = O_PATH | O_CLOEXEC | static_cast<int>(cut->flags & O_NOFOLLOW);
    Descriptor file(openat(name->folder.get(), name->name.c_str(), flags));
    if (file) return Truncation{std::move(file), cut->length};
  }
  if (errno == ENOENT || errno == EACCES || errno == ELOOP || errno == ENAMETOOLONG ||
      errno == ENOTDIR)
    errno = EFAULT;  // the call creates the file, or fails too
  return std::nullopt;
}

}  // namespace roulette::chaos::inline base::power
