// See proc_files.h.
#include "chaos/base/process/proc_files.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/base/process/socket_diag.h"
#include "common/base/whole_number.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kHexWord = 8;
constexpr std::size_t kMostStatBytes = 2048;  // enough for 52 fields of 20 digits

// "0100007F:1F90": the address in 32-bit words, each in this machine's byte order, and the port.
std::optional<TcpEnd> table_end(const std::string& text) {
  const std::size_t colon = text.find(':');
  std::array<std::uint32_t, 4> words{};
  if (colon != kHexWord && colon != words.size() * kHexWord) return std::nullopt;
  for (std::size_t at = 0; at < colon; at += kHexWord)
    std::from_chars(&text[at], &text[at + kHexWord], words.at(at / kHexWord), 16);
  std::uint16_t port = 0;
  std::from_chars(&text[colon + 1], &text[text.size()], port, 16);
  return tcp_end(colon == kHexWord ? AF_INET : AF_INET6, words.data(), port);
}

// The number after this label in a file of fdinfo; 0 without one.
std::uint64_t fdinfo_number(const std::vector<std::string>& lines, const std::string& label) {
  std::uint64_t number = 0;
  for (const std::string& line : lines) {
    if (line.starts_with(label)) std::istringstream(line.substr(label.size())) >> number;
  }
  return number;
}

// All sockets are on one mount of the kernel's own.
std::uint64_t mount_of_sockets() {
  const runtime::Descriptor own(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return fdinfo_number(proc_lines("/proc/self/fdinfo/" + std::to_string(own.get())), "mnt_id:");
}

// The folder `fd` has mode 0500, so another user needs CAP_DAC_READ_SEARCH for it, even as root.
// Since Linux 5.14, `fdinfo` has the inodes too, and needs only the right to trace the process.
// The owner of a rootless container has that right, and so has CAP_SYS_PTRACE.
std::map<int, std::uint64_t> sockets_in_fdinfo(const fs::path& folder) {
  std::map<int, std::uint64_t> out;
  std::error_code error;
  fs::directory_iterator file(folder / "fdinfo", error);
  const std::uint64_t sockets = error ? 0 : mount_of_sockets();
  for (; sockets != 0 && !error && file != fs::directory_iterator(); file.increment(error)) {
    const std::vector<std::string> lines = proc_lines(file->path());
    const auto number = read_whole_number<int>(file->path().filename().string());
    const std::uint64_t inode = fdinfo_number(lines, "ino:");
    if (number && inode != 0 && fdinfo_number(lines, "mnt_id:") == sockets) out[*number] = inode;
  }
  return out;
}

// Reads again while `is_short` says that the words are fewer than the process has now, because a
// file that is open during execve(2) ends early. Only the amount is compared.
template <typename IsShort>
std::vector<std::string> words_of(pid_t pid, const char* file, IsShort is_short) {
  constexpr int kMostReads = 500;
  constexpr std::chrono::milliseconds kLoadingPause{2};
  // gVisor shows no addresses, so each of its processes would seem to be loading.
  static const bool shows_addresses = !proc_stat(::getpid()).value_or(ProcStat{}).is_loading();
  const fs::path path = proc_folder(pid) / file;
  std::vector<std::string> words;
  for (int reads = 0; reads < kMostReads; ++reads) {
    words = proc_lines(path, '\0');
    const ProcStat stat = proc_stat(pid).value_or(ProcStat{});
    if (stat.is_loading() && shows_addresses)
      std::this_thread::sleep_for(kLoadingPause);
    else if (!is_short(words, stat) || !std::ifstream(path))  // `stat` needs fewer rights
      break;
  }
  return words;
}

}  // namespace

std::vector<pid_t> proc_pids(const fs::path& proc) {
  std::vector<pid_t> out;
  std::error_code error;
  for (fs::directory_iterator i(proc, error), end; !error && i != end; i.increment(error)) {
    if (const auto pid = read_whole_number<pid_t>(i->path().filename().string(), 1))
      out.push_back(*pid);
  }
  std::sort(out.begin(), out.end());
  return out;
}

fs::path proc_folder(pid_t pid) {
  return "/proc/" + std::to_string(pid);
}

std::vector<std::string> proc_lines(const fs::path& file, char separator) {
  std::vector<std::string> out;
  std::ifstream in(file);
  for (std::string line; std::getline(in, line, separator);) out.push_back(line);
  return out;
}

std::string proc_link(const fs::path& link) {
  std::error_code unreadable;
  return fs::read_symlink(link, unreadable).string();
}

std::vector<std::string> command_line_of(pid_t pid) {
  // A title may be shorter than the arguments that it replaces.
  return words_of(pid, "cmdline", [](const auto& words, const ProcStat& stat) {
    return words.empty() && stat.arguments_end != stat.arguments_start;
  });
}

std::vector<std::string> environment_of(pid_t pid) {
  return words_of(pid, "environ", [](const auto& words, const ProcStat& stat) {
    std::uint64_t bytes = 0;
    for (const std::string& word : words) bytes += word.size() + 1;
    return bytes < stat.environment_end - stat.environment_start;
  });
}

std::optional<ProcStat> proc_stat(pid_t pid) {
  // Each kill reads this file of every process several times, so it does without streams.
  const std::string path = "/proc/" + std::to_string(pid) + "/stat";
  const runtime::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, kMostStatBytes> buffer{};
  const ssize_t size = file ? ::read(file.get(), buffer.data(), buffer.size()) : -1;
  const std::string_view text(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  // The name is in parentheses and may contain anything, parentheses too.
  std::size_t space = text.rfind(')');
  if (space == std::string_view::npos) return std::nullopt;
  std::array<std::string_view, 52> fields{};  // numbered as in proc(5)
  ++space;
  for (std::size_t i = 3; i < fields.size() && space < text.size(); ++i) {
    const std::size_t start = space + 1;
    space = std::min(text.find(' ', start), text.size());
    fields[i] = text.substr(start, space - start);
  }
  const auto take = [&](std::size_t field, auto& number) {
    const std::string_view digits = fields[field];
    return std::from_chars(digits.data(), digits.data() + digits.size(), number).ec == std::errc();
  };
  if (fields[3].empty()) return std::nullopt;
  ProcStat out{fields[3].front()};
  const bool complete = take(4, out.parent) && take(9, out.flags) && take(14, out.user_ticks) &&
                        take(15, out.system_ticks) && take(22, out.start_ticks);
  if (!complete) return std::nullopt;
  // An emulator of Linux may end the line before these fields. They then stay 0.
  take(23, out.virtual_bytes);
  take(26, out.code_start);
  take(48, out.arguments_start);
  take(49, out.arguments_end);
  take(50, out.environment_start);
  take(51, out.environment_end);
  return out;
}

TcpEnd tcp_end(int family, const void* address, std::uint16_t port) {
  constexpr std::string_view kMapped = "::ffff:";  // IPv4 on an IPv6 socket, as Java binds
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(family, address, buffer.data(), buffer.size());
  const std::string host = buffer.data();
  if (host.starts_with(kMapped) && host.find('.') != std::string::npos)
    return {host.substr(kMapped.size()), port};
  return {family == AF_INET ? host : "[" + host + "]", port};
}

std::vector<TcpSocket> tcp_sockets(const fs::path& folder) {
  // A tap holds a message meanwhile, and the files also list every connection of the last minute.
  if (const std::string network = proc_link(folder / "net/../ns/net");
      !network.empty() && network == proc_link("/proc/thread-self/ns/net")) {
    if (auto diagnosed = diagnose_tcp_sockets()) return std::move(*diagnosed);
  }
  std::vector<TcpSocket> out;
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    for (const std::string& line : proc_lines(folder / table)) {
      std::istringstream row(line);
      std::string skip, near, far;
      unsigned state = 0;
      std::uint64_t inode = 0;  // stays 0 for the heading, and for a socket that nobody has open
      row >> skip >> near >> far >> std::hex >> state >> std::dec;
      row >> skip >> skip >> skip >> skip >> skip >> inode;
      const std::optional<TcpEnd> local = table_end(near), remote = table_end(far);
      if (inode != 0 && local && remote) out.push_back({inode, *local, *remote, state});
    }
  }
  return out;
}

std::set<std::uint64_t> socket_inodes(const fs::path& folder) {
  std::set<std::uint64_t> out;
  for (const auto& [number, inode] : socket_descriptors(folder)) out.insert(inode);
  return out;
}

std::map<int, std::uint64_t> socket_descriptors(const fs::path& folder) {
  constexpr std::string_view kPrefix = "socket:[";
  std::map<int, std::uint64_t> out;
  std::error_code error;
  for (fs::directory_iterator i(folder / "fd", error), end; !error && i != end;
       i.increment(error)) {
    const std::string link = proc_link(i->path());
    if (!link.starts_with(kPrefix)) continue;
    const std::string number = link.substr(kPrefix.size(), link.size() - kPrefix.size() - 1);
    const auto inode = read_whole_number<std::uint64_t>(number);
    const auto descriptor = read_whole_number<int>(i->path().filename().string());
    if (inode && descriptor) out[*descriptor] = *inode;
  }
  return error == std::errc::permission_denied ? sockets_in_fdinfo(folder) : out;
}

}  // namespace roulette::chaos::inline base
