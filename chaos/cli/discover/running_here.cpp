// Reading /proc: see running_here.h.
#include "chaos/cli/discover/running_here.h"

#include <map>
#include <optional>
#include <set>

#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/stat.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kIdLength = 64;  // of a container, in hex

// "0::/system.slice/payout.service", ".../docker-ID.scope", ".../libpod-ID.scope", "/docker/ID".
void read_cgroup(const fs::path& file, RunningProcess& out) {
  for (const std::string& line : proc_lines(file)) {
    for (const std::string& part : split_at(line.substr(line.rfind(':') + 1), '/')) {
      if (part.ends_with(".service") && !part.starts_with("user@")) out.unit = part;
      std::string id = part.substr(part.find('-') + 1);
      if (id.ends_with(".scope")) id.resize(id.size() - 6);
      if (id.size() == kIdLength && consists_of(id, "0123456789abcdef")) out.container = id;
    }
  }
}

std::string shown_place(const TcpEnd& end) {
  const bool any = end.host == "0.0.0.0" || end.host == "[::]";
  return TcpEnd{any ? "127.0.0.1" : end.host == "[::1]" ? "localhost" : end.host, end.port}.text();
}

// Nothing for a process that neither listens nor is connected to this machine.
std::optional<RunningProcess> read_process(const fs::path& folder,
                                           const std::vector<TcpSocket>& sockets,
                                           std::set<std::uint64_t>& owned) {
  RunningProcess out;
  std::map<std::uint16_t, std::string> places;
  const std::set<std::uint64_t> inodes = socket_inodes(folder);
  owned.insert(inodes.begin(), inodes.end());
  for (const TcpSocket& socket : sockets) {
    if (!inodes.contains(socket.inode)) continue;
    if (socket.state == TCP_LISTEN) {
      std::string& place = places[socket.local.port];
      if (!place.starts_with("127.")) place = shown_place(socket.local);
    } else if (socket.state == TCP_ESTABLISHED && socket.local.host == socket.remote.host) {
      out.talks_to.push_back(socket.remote.port);
    } else if (socket.state == TCP_ESTABLISHED) {
      out.calls_elsewhere.push_back(socket.remote.port);
    }
  }
  if (places.empty() && out.talks_to.empty()) return std::nullopt;
  for (const auto& [port, place] : places) out.listens.push_back(place);
  struct stat owner {};
  if (::stat(folder.c_str(), &owner) == 0) out.uid = owner.st_uid;
  out.executable = proc_link(folder / "exe");
  constexpr std::string_view kReplaced = " (deleted)";  // after an upgrade
  if (out.executable.ends_with(kReplaced))
    out.executable.resize(out.executable.size() - kReplaced.size());
  out.folder = proc_link(folder / "cwd");
  std::error_code error;
  out.root = fs::exists(folder / "root", error) ? folder / "root" : "/";
  if (const passwd* user = ::getpwuid(out.uid)) out.home = user->pw_dir;
  for (const std::string& variable : proc_lines(folder / "environ", '\0')) {
    if (variable.starts_with("HOME=")) out.home = variable.substr(5);
  }
  out.words = proc_lines(folder / "cmdline", '\0');
  read_cgroup(folder / "cgroup", out);
  return out;
}

}  // namespace

Result<RunningHere> look_around(const fs::path& proc) {
  std::error_code error;
  if (const fs::directory_iterator readable(proc, error); error)
    return Error{ErrorKind::Preflight, proc.string() + ": " + error.message()};
  const std::vector<TcpSocket> sockets = tcp_sockets(proc);
  RunningHere out;
  std::set<std::uint64_t> owned;
  for (const pid_t pid : proc_pids(proc)) {
    std::optional<RunningProcess> process =
        read_process(proc / std::to_string(pid), sockets, owned);
    if (!process) continue;
    process->pid = pid;
    (process->listens.empty() ? out.clients : out.listeners).push_back(std::move(*process));
  }
  std::set<std::string> places;
  for (const TcpSocket& socket : sockets) {
    if (socket.state == TCP_LISTEN && !owned.contains(socket.inode))
      places.insert(shown_place(socket.local));
  }
  out.nobodys.assign(places.begin(), places.end());
  return out;
}

}  // namespace roulette::chaos::cli
