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

}  // namespace roulette::chaos::inline base::power
