// Reading /proc: see running_here.h.
#include "chaos/discover/running_here.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include <arpa/inet.h>
#include <pwd.h>
#include <sys/stat.h>

#include "chaos/discover/bitcoind_settings.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kListens = "0A", kConnected = "01";  // TCP states of proc(5)
constexpr std::size_t kIdLength = 64;                           // of a container, in hex

// Empty if the process has ended or may not be read.
std::string read_text(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

struct Socket {
  std::string address;  // numeric
  std::uint16_t port = 0, far_port = 0;
  bool listens = false, local = false;  // local: its other end is on this machine
};

// "0100007F:1F90": the address as the machine has it in memory, word by word.
bool read_place(const std::string& text, std::string& address, std::uint16_t& port) {
  const std::size_t colon = text.find(':');
  if (colon != 8 && colon != 32) return false;
  std::array<std::uint32_t, 4> words{};
  for (std::size_t i = 0; i < colon / 8; ++i)
    std::from_chars(text.data() + 8 * i, text.data() + 8 * i + 8, words[i], 16);
  std::from_chars(text.data() + colon + 1, text.data() + text.size(), port, 16);
  std::array<char, INET6_ADDRSTRLEN> shown{};
  const int family = colon == 8 ? AF_INET : AF_INET6;
  if (::inet_ntop(family, words.data(), shown.data(), shown.size()) == nullptr) return false;
  address = shown.data();
  return true;
}

// By inode, which is how a process's descriptors name them.
std::map<std::string, Socket> read_sockets(const fs::path& proc) {
  std::map<std::string, Socket> out;
  for (const char* file : {"net/tcp", "net/tcp6"}) {
    std::istringstream lines(read_text(proc / file));
    std::string line;
    std::getline(lines, line);  // the columns' names
    while (std::getline(lines, line)) {
      std::istringstream words(line);
      std::string number, near, far, state, skipped, inode;
      words >> number >> near >> far >> state;
      for (int i = 0; i < 5; ++i) words >> skipped;
      if (!(words >> inode) || (state != kListens && state != kConnected)) continue;
      Socket socket;
      std::string other;
      if (!read_place(near, socket.address, socket.port) ||
          !read_place(far, other, socket.far_port))
        continue;
      socket.listens = state == kListens;
      socket.local = other == socket.address;
      out[inode] = socket;
    }
  }
  return out;
}

std::vector<std::string> split(const std::string& text, char at) {
  std::vector<std::string> out;
  std::istringstream in(text);
  for (std::string one; std::getline(in, one, at);) out.push_back(one);
  return out;
}

bool is_id(const std::string& text) {
  return text.size() == kIdLength &&
         text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// "0::/system.slice/payout.service", ".../docker-ID.scope", ".../libpod-ID.scope", "/docker/ID".
void read_cgroup(const std::string& text, RunningProcess& out) {
  for (const std::string& line : split(text, '\n')) {
    for (const std::string& part : split(line.substr(line.rfind(':') + 1), '/')) {
      if (part.ends_with(".service") && !part.starts_with("user@")) out.unit = part;
      std::string id = part.substr(part.find('-') + 1);
      if (id.ends_with(".scope")) id.resize(id.size() - 6);
      if (is_id(id)) out.container = id;
    }
  }
}

std::string link_of(const fs::path& path) {
  std::error_code error;
  const fs::path target = fs::read_symlink(path, error);
  return error ? "" : target.string();
}

std::string shown_place(const Socket& socket) {
  const bool any = socket.address == "0.0.0.0" || socket.address == "::";
  constexpr std::string_view kMapped = "::ffff:";  // IPv4 on an IPv6 socket, as Java binds
  std::string host = any ? "127.0.0.1" : socket.address == "::1" ? "localhost" : socket.address;
  if (host.starts_with(kMapped)) host.erase(0, kMapped.size());
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" +
         std::to_string(socket.port);
}

// Nothing for a process that listens to nobody.
std::optional<RunningProcess> read_process(const fs::path& folder,
                                           const std::map<std::string, Socket>& sockets,
                                           std::set<std::string>& owned) {
  RunningProcess out;
  std::map<std::uint16_t, std::string> places;
  std::error_code error;
  for (fs::directory_iterator i(folder / "fd", error), end; !error && i != end;
       i.increment(error)) {
    const std::string target = link_of(i->path());
    if (!target.starts_with("socket:[")) continue;
    const std::string inode = target.substr(8, target.size() - 9);
    const auto found = sockets.find(inode);
    if (found == sockets.end()) continue;
    owned.insert(inode);
    if (found->second.listens) {
      std::string& place = places[found->second.port];
      if (!place.starts_with("127.")) place = shown_place(found->second);
    } else if (found->second.local) {
      out.talks_to.push_back(found->second.far_port);
    }
  }
  if (places.empty()) return std::nullopt;
  for (const auto& [port, place] : places) out.listens.push_back(place);
  struct stat owner {};
  if (::stat(folder.c_str(), &owner) == 0) out.uid = owner.st_uid;
  out.executable = link_of(folder / "exe");
  constexpr std::string_view kReplaced = " (deleted)";  // after an upgrade
  if (out.executable.ends_with(kReplaced))
    out.executable.resize(out.executable.size() - kReplaced.size());
  out.folder = link_of(folder / "cwd");
  out.root = fs::exists(folder / "root", error) ? folder / "root" : "/";
  if (const passwd* user = ::getpwuid(out.uid)) out.home = user->pw_dir;
  for (const std::string& variable : split(read_text(folder / "environ"), '\0')) {
    if (variable.starts_with("HOME=")) out.home = variable.substr(5);
  }
  out.words = split(read_text(folder / "cmdline"), '\0');
  read_cgroup(read_text(folder / "cgroup"), out);
  return out;
}

// ---- bitcoind ----

bool is_bitcoind(const std::string& program) {
  const fs::path name = fs::path(program).filename();
  return name == "bitcoind" || name == "bitcoin-qt" || name == "bitcoin-node";
}

std::optional<BitcoinNode> as_node(const RunningProcess& process) {
  // Started through the dynamic loader, the program is one of the arguments.
  const bool loader = fs::path(process.executable).filename().string().starts_with("ld-");
  auto program = process.words.begin();
  if (loader) program = std::ranges::find_if(process.words, is_bitcoind);
  if (program == process.words.end()) return std::nullopt;
  if (!is_bitcoind(*program) && !is_bitcoind(process.executable)) return std::nullopt;
  BitcoinNode out;
  out.pid = process.pid;
  const Result<BitcoindRpc> rpc = bitcoind_rpc(
      {{std::next(program), process.words.end()}, process.folder, process.home, process.root});
  if (!rpc) out.doubt = rpc.error().message;
  if (!rpc || !rpc->regtest) return out;
  const std::string port = ":" + std::to_string(rpc->port);
  const auto place = std::ranges::find_if(
      process.listens, [&](const std::string& one) { return one.ends_with(port); });
  if (place == process.listens.end()) {
    out.doubt =
        "its configuration names a port at which it does not listen (" + port.substr(1) + ")";
    return out;
  }
  out.regtest = true;
  out.rpc = *place;
  out.cookie = rpc->cookie;
  if (!process.container.empty()) out.doubt = "the cookie's path is the one inside its container";
  return out;
}

}  // namespace

Result<RunningHere> look_around(const fs::path& proc) {
  std::error_code error;
  fs::directory_iterator folders(proc, error);
  if (error) return Error{ErrorKind::Preflight, proc.string() + ": " + error.message()};
  const std::map<std::string, Socket> sockets = read_sockets(proc);
  RunningHere out;
  std::set<std::string> owned;
  for (const fs::directory_iterator end; !error && folders != end; folders.increment(error)) {
    const std::string name = folders->path().filename().string();
    pid_t pid = 0;
    const auto read = std::from_chars(name.data(), name.data() + name.size(), pid);
    if (read.ec != std::errc() || read.ptr != name.data() + name.size()) continue;
    std::optional<RunningProcess> process = read_process(folders->path(), sockets, owned);
    if (!process) continue;
    process->pid = pid;
    out.listeners.push_back(std::move(*process));
  }
  std::sort(out.listeners.begin(), out.listeners.end(),
            [](const RunningProcess& a, const RunningProcess& b) { return a.pid < b.pid; });
  std::set<std::string> places;
  for (const auto& [inode, socket] : sockets) {
    if (socket.listens && !owned.contains(inode)) places.insert(shown_place(socket));
  }
  out.nobodys.assign(places.begin(), places.end());
  return out;
}

std::vector<BitcoinNode> bitcoin_nodes(const RunningHere& here) {
  std::vector<BitcoinNode> out;
  for (const RunningProcess& process : here.listeners) {
    if (const auto node = as_node(process)) out.push_back(*node);
  }
  return out;
}

}  // namespace roulette::chaos
