// Finding, starting and ending taps: see running_taps.h.
#include "chaos/tap/running_taps.h"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_address.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

namespace fs = std::filesystem;

constexpr const char* kFolder = "roulette-taps";
constexpr int kTries = 400;  // of 50 ms
constexpr int kPauseMs = 50;
constexpr int kAnswerS = 5;
constexpr std::size_t kMaxAnswer = 4096;

Error missing(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

// Ends the name of a control socket. Each network namespace has loopback addresses of its own.
std::string namespace_suffix() {
  struct stat own {};
  ::stat("/proc/thread-self/ns/net", &own);
  return "@" + std::to_string(own.st_ino);
}

Result<RunningTap> status_of(const std::string& control) {
  const Result<json> reply = ask_tap(control, {{"do", "status"}});
  if (!reply) return reply.error();
  return RunningTap{
      reply->value("listen", ""),           reply->value("to", ""),
      reply->value("pid", std::int64_t{0}), reply->value("links", std::int64_t{0}),
      reply->value("held", false),          reply->value("protocol", 1) < kTapProtocol};
}

Status check_running_tap(const RunningTap& tap, const std::string& to) {
  if (tap.outdated) return missing("the tap at " + tap.listen + " " + kOutdatedTap);
  if (same_place(tap.to, to)) return {};
  return Error{ErrorKind::Refused, "the tap at " + tap.listen + " leads to " + tap.to +
                                       "; end it first: roulette tap stop " + tap.listen};
}

Result<std::string> checked_control(const std::string& listen, const std::string& to) {
  if (const Status usable = Tap::check(listen, to); !usable) return usable.error();
  return tap_control(listen);
}

}  // namespace

Result<json> ask_tap(const std::string& control, const json& question) {
  const Result<runtime::Descriptor> tap = connect_tap(control);
  if (!tap) return tap.error();
  const timeval timeout{kAnswerS, 0};
  ::setsockopt(tap->get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  const std::string line = question.dump() + "\n";
  std::string answer;
  if (::send(tap->get(), line.data(), line.size(), MSG_NOSIGNAL) ==
      static_cast<ssize_t>(line.size())) {
    char next = 0;
    while (answer.size() < kMaxAnswer && ::recv(tap->get(), &next, 1, 0) == 1 && next != '\n')
      answer.push_back(next);
  }
  json out = json::parse(answer, nullptr, false);
  if (out.is_object()) return out;
  return missing("the tap at " + control + " does not answer");
}

Result<std::string> tap_control(const std::string& listen) {
  const Result<std::vector<SocketAddress>> addresses = loopback_addresses(listen);
  if (!addresses) return addresses.error();
  const Result<std::string> folder = private_folder(kFolder);
  if (!folder) return folder.error();
  return *folder + "/" + addresses->front().text() + namespace_suffix();
}

Result<runtime::Descriptor> connect_tap(const std::string& control) {
  const Result<SocketAddress> at = unix_address(control);
  if (!at) return at.error();
  runtime::Descriptor made(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (made && ::connect(made.get(), at->get(), at->size()) == 0) return made;
  return missing("no tap answers at " + control + ": " + std::strerror(errno));
}

std::vector<RunningTap> running_taps() {
  std::vector<RunningTap> out;
  const Result<std::string> folder = private_folder(kFolder);
  if (!folder) return out;
  std::error_code error;
  for (fs::directory_iterator i(*folder, error), end; !error && i != end; i.increment(error)) {
    if (!i->path().string().ends_with(namespace_suffix())) continue;
    if (Result<RunningTap> tap = status_of(i->path().string())) out.push_back(std::move(*tap));
  }
  return out;
}

Result<bool> ensure_tap(const std::string& program, const std::string& listen,
                        const std::string& to, const std::string& log, bool ends_with_us) {
  const Result<std::string> control = checked_control(listen, to);
  if (!control) return control.error();
  if (const Result<RunningTap> running = status_of(*control)) {
    if (const Status fits = check_running_tap(*running, to); !fits) return fits.error();
    return false;
  }
  const Result<pid_t> pid = start_apart({program, "tap", "serve", listen, to}, log, Lineage::None,
                                        ends_with_us ? SIGTERM : 0);
  if (!pid) return pid.error();
  for (int i = 0; i < kTries && !try_reap(*pid); ++i) {
    if (status_of(*control)) return true;
    ::poll(nullptr, 0, kPauseMs);
  }
  return missing("the tap at " + listen + " did not start; see its log: " + log);
}

Result<std::string> describe_tap(const std::string& listen, const std::string& to) {
  const Result<std::string> control = checked_control(listen, to);
  if (!control) return control.error();
  const std::string line = listen + " to " + to;
  const Result<RunningTap> running = status_of(*control);
  if (!running) {
    // A socket that is bound and does not listen takes no connection away from anybody.
    const SocketAddress address = loopback_addresses(listen).value().front();
    if (bound_socket(address)) return line;
    const std::string why = std::strerror(errno);
    return missing("cannot listen on " + address.text() + " (" + why +
                   "): choose another address for `listen`");
  }
  if (const Status fits = check_running_tap(*running, to); !fits) return fits.error();
  if (running->held) return missing("another run holds the tap at " + listen);
  return line;
}

Status stop_tap(const std::string& listen) {
  const Result<std::string> control = tap_control(listen);
  if (!control) return control.error();
  const Result<RunningTap> running = status_of(*control);
  if (!running) return running.error();
  if (running->held) return Error{ErrorKind::Refused, "a run holds the tap at " + listen};
  static_cast<void>(ask_tap(*control, {{"do", "stop"}}));  // its end is the answer
  for (int i = 0; i < kTries; ++i) {
    if (!connect_tap(*control)) return {};
    ::poll(nullptr, 0, kPauseMs);
  }
  return missing("the tap at " + listen +
                 " did not stop in time: end its process, which `roulette tap list` shows");
}

}  // namespace roulette::chaos::tap
