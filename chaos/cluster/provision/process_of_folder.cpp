// See process_of_folder.h.
#include "chaos/cluster/provision/process_of_folder.h"

#include <fstream>
#include <sstream>
#include <string>

#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/cluster/target/cluster_folder.h"
#include "common/base/whole_number.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr int kStopMs = 10'000;  // a drain takes 3 s at most
constexpr Duration kReturn = seconds(60);
constexpr Duration kProcessPollInterval = milliseconds(10);
constexpr Duration kHttpTimeout = milliseconds(500);

// Started anew, it has opened its key and journal when it answers.
bool answers(runtime::EventLoop& loop, const std::string& http) {
  const auto colon = http.rfind(':');
  const auto port = read_whole_number<std::uint16_t>(http.substr(colon + 1));
  if (colon == std::string::npos || !port) return true;  // it has no such place
  runtime::HttpClient::Options options;
  options.address = http.substr(0, colon);
  options.port = *port;
  std::optional<bool> good;  // outlives the client, which may still tell it
  runtime::HttpClient client(loop, options);
  runtime::HttpCall call;
  call.target = "/healthz";
  call.deadline = kHttpTimeout;
  client.call(std::move(call), [&good](Result<runtime::HttpResponse> response) {
    good = response.ok() && response->status == 200;
  });
  [[maybe_unused]] const bool ended =
      loop.run_until([&] { return good.has_value(); }, kHttpTimeout + seconds(1));
  return good.value_or(false);
}

// Lock and inode are another file system's, too: the file itself must be open there.
bool has_open(pid_t pid, const fs::path& lock) {
  std::error_code failed;
  for (const auto& fd : fs::directory_iterator("/proc/" + std::to_string(pid) + "/fd", failed))
    if (std::error_code gone; fs::equivalent(fd.path(), lock, gone)) return true;
  return false;
}

}  // namespace

std::optional<pid_t> process_of_folder(const fs::path& folder) {
  struct stat lock {};
  if (::stat((folder / "lock").c_str(), &lock) != 0) return std::nullopt;
  // "1: FLOCK  ADVISORY  WRITE 1234 fe:00:5678 0 EOF"
  std::ifstream locks("/proc/locks");
  for (std::string line; std::getline(locks, line);) {
    std::istringstream words(line);
    std::string number, kind, mode, how, pid, file;
    words >> number >> kind >> mode >> how >> pid >> file;
    const auto last = file.rfind(':');
    if (kind != "FLOCK" || last == std::string::npos) continue;
    if (file.substr(last + 1) != std::to_string(lock.st_ino)) continue;
    const auto holder = read_whole_number<pid_t>(pid, 1);
    if (holder && has_open(*holder, folder / "lock")) return *holder;
  }
  return std::nullopt;
}

Status end_next(const fs::path& folder) {
  const std::string name = folder.filename().string();
  runtime::EventLoop loop;
  std::optional<pid_t> pid;
  runtime::Descriptor fd;
  // Whoever has just ended by itself is started again, as one that is not there yet.
  for (const Instant until = loop.now() + kReturn; !fd && loop.now() < until;) {
    pid = process_of_folder(folder);
    if (pid) fd = runtime::Descriptor(static_cast<int>(::syscall(SYS_pidfd_open, *pid, 0)));
    if (fd && process_of_folder(folder) != pid) fd = runtime::Descriptor();
    if (!fd) [[maybe_unused]]
      const bool never = loop.run_until([] { return false; }, kProcessPollInterval);
  }
  if (!fd)
    return Error{
        ErrorKind::Preflight,
        name + " is not running and was not restarted: check its log, then run this again"};
  const bool signalled = ::syscall(SYS_pidfd_send_signal, fd.get(), SIGTERM, nullptr, 0) == 0;
  pollfd ends{fd.get(), POLLIN, 0};
  if (signalled && ::poll(&ends, 1, kStopMs) > 0) return {};
  return Error{ErrorKind::Preflight, name + " does not exit on SIGTERM: kill process " +
                                         std::to_string(*pid) + ", then run this again"};
}

Status await_answer(const fs::path& folder, const fs::path& config) {
  const auto settings = read_json(config);
  if (!settings) return settings.error();
  runtime::EventLoop loop;
  for (const Instant until = loop.now() + kReturn; loop.now() < until;) {
    if (process_of_folder(folder) && answers(loop, settings->value("http", ""))) return {};
    [[maybe_unused]] const bool never = loop.run_until([] { return false; }, kProcessPollInterval);
  }
  return Error{ErrorKind::Preflight,
               folder.filename().string() +
                   " was stopped and did not restart: check its log, then run this again"};
}

}  // namespace roulette::chaos::cluster
