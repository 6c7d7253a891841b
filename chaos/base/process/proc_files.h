// The one reader of the files below /proc; proc(5) describes them.
//
// Invariant: it only reads. A process that has ended, or that this user may not inspect, gives an
// empty result, never an error. A pid may be reused at any time: see held_process.h.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

namespace roulette::chaos::inline base {

// In ascending order. `proc`: "/proc", or where the host's is mounted.
[[nodiscard]] std::vector<pid_t> proc_pids(const std::filesystem::path& proc = "/proc");
[[nodiscard]] std::filesystem::path proc_folder(pid_t pid);

// The lines of a file; with '\0', the words of `cmdline` or `environ` as they are at this instant.
[[nodiscard]] std::vector<std::string> proc_lines(const std::filesystem::path& file,
                                                  char separator = '\n');
[[nodiscard]] std::string proc_link(const std::filesystem::path& link);

// Both files are empty while execve(2) loads a program, although `exe` already names it. These wait
// for that to end, for at most a second.
[[nodiscard]] std::vector<std::string> command_line_of(pid_t pid);
[[nodiscard]] std::vector<std::string> environment_of(pid_t pid);

struct ProcStat {
  char state = '?';
  pid_t parent = 0;
  std::uint64_t flags = 0, user_ticks = 0, system_ticks = 0, start_ticks = 0;
  // The size and addresses of its memory. All are 0 if it has none, as when it has ended.
  std::uint64_t virtual_bytes = 0;
  // If this user may not inspect the process, `code_start` is 1 and the other addresses are 0.
  std::uint64_t code_start = 0, arguments_start = 0, arguments_end = 0, environment_start = 0,
                environment_end = 0;

  // execve(2) sets the start of the code after the arguments and the environment.
  [[nodiscard]] bool is_loading() const { return virtual_bytes != 0 && code_start == 0; }
};
[[nodiscard]] std::optional<ProcStat> proc_stat(pid_t pid);

// One spelling for each address: "127.0.0.1", also if it is mapped to IPv6; "[::1]".
struct TcpEnd {
  std::string host;
  std::uint16_t port = 0;
  [[nodiscard]] std::string text() const { return host + ":" + std::to_string(port); }
};
// `address` has 4 or 16 bytes, in network order.
[[nodiscard]] TcpEnd tcp_end(int family, const void* address, std::uint16_t port);

struct TcpSocket {
  std::uint64_t inode = 0;
  TcpEnd local = {}, remote = {};
  unsigned state = 0;  // TCP_LISTEN, ...
};
// The open sockets of a network namespace. `folder`: /proc, or that of a process.
[[nodiscard]] std::vector<TcpSocket> tcp_sockets(const std::filesystem::path& folder);
// The inodes of the sockets that the process of this folder has open.
[[nodiscard]] std::set<std::uint64_t> socket_inodes(const std::filesystem::path& folder);
// The same, by the number of each descriptor.
[[nodiscard]] std::map<int, std::uint64_t> socket_descriptors(const std::filesystem::path& folder);

// The length of a container's id, as it appears in the path of its cgroup.
inline constexpr std::size_t kContainerIdDigits = 64;

}  // namespace roulette::chaos::inline base
