// Reads the arguments of an intercepted system call from its thread: descriptors, memory and paths.
//
// Invariant: on failure errno says why. ESRCH, EBADF and EFAULT mean that the call has no effect
// anyway: its thread was killed, or an argument is wrong. Needs the permission to trace the caller,
// which a process has for its own descendants.
#pragma once

#include <cerrno>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <linux/seccomp.h>
#include <sys/types.h>

#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base::power {

using runtime::Descriptor;

// The process that a thread belongs to; 0 if it has ended.
[[nodiscard]] pid_t process_of_thread(pid_t thread);

// Thread-safe.
class Callers {
 public:
  // The copy shares its position and flags with the caller's descriptor.
  [[nodiscard]] Descriptor copy_of(pid_t thread, int fd);

 private:
  std::mutex mutex_;
  std::map<pid_t, Descriptor> pidfds_;  // of the threads that called lately
};

[[nodiscard]] bool read_memory(pid_t thread, std::uint64_t address, void* into, std::size_t bytes);

template <class T>
[[nodiscard]] std::optional<std::vector<T>> read_array(pid_t thread, std::uint64_t address,
                                                       std::size_t count) {
  std::vector<T> out(count);
  if (!read_memory(thread, address, out.data(), count * sizeof(T))) return std::nullopt;
  return out;
}

// As the kernel names it: absolute, without symbolic links.
[[nodiscard]] std::string path_of(const Descriptor& fd);

[[nodiscard]] bool is_sync(int call);
[[nodiscard]] bool is_rename(int call);
// It names a file by its path, and may truncate it.
[[nodiscard]] bool cuts_by_path(int call);
// The descriptor that a write, a send or a copy between descriptors writes to.
[[nodiscard]] int written_descriptor(const seccomp_data& call);

// The arguments of rename, renameat or renameat2.
struct Renaming {
  struct Name {
    Descriptor folder;
    std::string name;
    [[nodiscard]] std::string path() const { return path_of(folder) + "/" + name; }
  };
  Name from, to;
  unsigned flags = 0;
};
[[nodiscard]] std::optional<Renaming> read_renaming(pid_t thread, const seccomp_data& call);

struct Truncation {
  Descriptor file;  // opened with O_PATH
  std::uint64_t length = 0;
};
// Of a call that cuts_by_path(). EFAULT also means that it truncates no existing file.
[[nodiscard]] std::optional<Truncation> read_truncation(pid_t thread, const seccomp_data& call);

}  // namespace roulette::chaos::inline base::power
