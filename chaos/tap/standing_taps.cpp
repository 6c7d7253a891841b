// Finding, starting and ending taps: see standing_taps.h.
#include "chaos/tap/standing_taps.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "chaos/process/own_files.h"
#include "chaos/process/start_apart.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_address.h"

namespace roulette::system {
namespace {

using nlohmann::json;
namespace fs = std::filesystem;

constexpr const char* kFolder = "roulette-taps";
constexpr int kTries = 400;  // of 50 ms
constexpr int kPauseMs = 50;
constexpr int kAnswerS = 5;
constexpr std::size_t kMaxAnswer = 4096;

Error missing(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

// One question, one line.
Result<json> ask(const std::string& control, const json& question) {
  const Result<int> tap = connect_tap(control);
  if (!tap) return tap.error();
  const timeval patience{kAnswerS, 0};
  ::setsockopt(*tap, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  const std::string line = question.dump() + "\n";
  std::string answer;
  if (::send(*tap, line.data(), line.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(line.size())) {
    char next = 0;
    while (answer.size() < kMaxAnswer && ::recv(*tap, &next, 1, 0) == 1 && next != '\n')
      answer.push_back(next);
  }
  ::close(*tap);
  json out = json::parse(answer, nullptr, false);
  if (out.is_object()) return out;
  return missing("the tap at " + control + " does not answer");
}

Result<StandingTap> status_of(const std::string& control) {
  const Result<json> told = ask(control, {{"do", "status"}});
  if (!told) return told.error();
  return StandingTap{
      told->value("listen", ""),           told->value("to", ""),
      told->value("pid", std::int64_t{0}), told->value("links", std::int64_t{0}),
      told->value("held", false),          told->value("protocol", 1) < kTapProtocol};
}

Status check_standing(const StandingTap& tap, const std::string& to) {
  if (same_place(tap.to, to)) return {};
  return Error{ErrorKind::Refused, "the tap at " + tap.listen + " leads to " + tap.to +
                                       "; end it first: roulette tap stop " + tap.listen};
}

// A socket that is bound and does not listen takes no connection away from anybody.
Status check_free(const SocketAddress& address) {
  const int probe = ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  const bool bound = probe >= 0 &&
                     ::setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                     ::bind(probe, address.get(), address.size()) == 0;
  const int error = errno;
  if (probe >= 0) ::close(probe);
  if (bound) return {};
  return missing("cannot listen on " + address.text() + " (" + std::strerror(error) +
                 "): choose another address for `listen`");
}

}  // namespace

Result<std::string> tap_control(const std::string& listen) {
  const Result<std::vector<SocketAddress>> addresses = loopback_addresses(listen);
  if (!addresses) return addresses.error();
  const Result<std::string> folder = chaos::private_folder(kFolder);
  if (!folder) return folder.error();
  return *folder + "/" + addresses->front().text();
}

Result<int> connect_tap(const std::string& control) {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  if (control.size() >= sizeof at.sun_path)
    return Error{ErrorKind::Usage, control + ": longer than a socket's path may be"};
  control.copy(static_cast<char*>(at.sun_path), control.size());
  const int made = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (made >= 0 && ::connect(made, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0)
    return made;
  const Error error = missing("no tap answers at " + control + ": " + std::strerror(errno));
  if (made >= 0) ::close(made);
  return error;
}

std::vector<StandingTap> standing_taps() {
  std::vector<StandingTap> out;
  const Result<std::string> folder = chaos::private_folder(kFolder);
  if (!folder) return out;
  std::error_code error;
  for (fs::directory_iterator i(*folder, error), end; !error && i != end; i.increment(error)) {
    if (Result<StandingTap> tap = status_of(i->path().string())) out.push_back(std::move(*tap));
  }
  return out;
}

Result<bool> ensure_tap(const std::string& program, const std::string& listen,
                        const std::string& to, const std::string& log) {
  if (const Status usable = Tap::check(listen, to); !usable) return usable.error();
  const Result<std::string> control = tap_control(listen);
  if (!control) return control.error();
  if (const Result<StandingTap> standing = status_of(*control)) {
    if (const Status fits = check_standing(*standing, to); !fits) return fits.error();
    return false;
  }
  const Result<pid_t> pid = start_apart({program, "tap", "serve", listen, to}, log);
  if (!pid) return pid.error();
  for (int i = 0; i < kTries && ::waitpid(*pid, nullptr, WNOHANG) != *pid; ++i) {
    if (status_of(*control)) return true;
    ::poll(nullptr, 0, kPauseMs);
  }
  return missing("the tap at " + listen + " did not start; its last words are in " + log);
}

Result<std::string> describe_tap(const std::string& listen, const std::string& to) {
  if (const Status usable = Tap::check(listen, to); !usable) return usable.error();
  const Result<std::string> control = tap_control(listen);
  if (!control) return control.error();
  const std::string line = listen + " to " + to;
  const Result<StandingTap> standing = status_of(*control);
  if (!standing) {
    const Status free = check_free(loopback_addresses(listen).value().front());
    if (!free) return free.error();
    return line;
  }
  if (const Status fits = check_standing(*standing, to); !fits) return fits.error();
  if (standing->held) return missing("another run holds the tap at " + listen);
  return standing->outdated ? line + "; it " + kOutdatedTap : line;
}

Status stop_tap(const std::string& listen) {
  const Result<std::string> control = tap_control(listen);
  if (!control) return control.error();
  const Result<StandingTap> standing = status_of(*control);
  if (!standing) return standing.error();
  if (standing->held) return Error{ErrorKind::Refused, "a run holds the tap at " + listen};
  static_cast<void>(ask(*control, {{"do", "stop"}}));  // its end is the answer
  for (int i = 0; i < kTries; ++i) {
    const Result<int> still = connect_tap(*control);
    if (!still) return {};
    ::close(*still);
    ::poll(nullptr, 0, kPauseMs);
  }
  return missing("the tap at " + listen + " was told to end and has not");
}

}  // namespace roulette::system
