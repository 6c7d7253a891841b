// See ceremony.h.
#include "chaos/target/cluster/ceremony.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "chaos/process/program_answer.h"
#include "chaos/process/spawner.h"

namespace roulette::chaos {
namespace {

constexpr int kLimitMs = 120'000;  // a hundred signers on two cores need some 20 s

// Each is killed, if it still runs, and reaped.
class Children {
 public:
  ~Children() {
    for (const Spawned& child : running_) {
      (void)::kill(child.pid, SIGKILL);
      (void)::waitpid(child.pid, nullptr, 0);
      ::close(child.pidfd);
    }
  }
  void add(const Spawned& child) { running_.push_back(child); }
  [[nodiscard]] bool none() const { return running_.empty(); }
  // The exit status of one that ended, with its position; nothing when time is up.
  struct End {
    std::size_t which = 0;
    int status = 0;
  };
  std::optional<End> wait(int limit_ms) {
    std::vector<pollfd> fds;
    for (const Spawned& child : running_) fds.push_back({child.pidfd, POLLIN, 0});
    if (::poll(fds.data(), fds.size(), limit_ms) <= 0) return std::nullopt;
    const auto ended =
        std::find_if(fds.begin(), fds.end(), [](const pollfd& fd) { return fd.revents != 0; });
    End out{static_cast<std::size_t>(ended - fds.begin()), 0};
    (void)::waitpid(running_[out.which].pid, &out.status, 0);
    ::close(running_[out.which].pidfd);
    running_.erase(running_.begin() + static_cast<std::ptrdiff_t>(out.which));
    return out;
  }

 private:
  std::vector<Spawned> running_;
};

}  // namespace

Status run_ceremony(const std::vector<CeremonyProcess>& processes, const crypto::KeyPlan& plan) {
  const auto hash = crypto::plan_hash(plan);
  if (const auto* failure = std::get_if<crypto::chilldkg::Failure>(&hash))
    return Error{ErrorKind::Preflight, "making the key: " + failure->what};
  Spawner spawner;  // outlives what it started
  Children children;
  std::vector<const CeremonyProcess*> who;
  const auto failed = [](const CeremonyProcess& process, const std::string& why) {
    return Error{ErrorKind::Preflight, "making the key: " + process.name + ": " + why};
  };
  for (const CeremonyProcess& process : processes) {
    SpawnRequest request;
    request.argv = process.argv;
    if (process.name.starts_with("signer-"))
      request.argv.insert(request.argv.end(), {"--members-hash", to_hex(std::get<Hash32>(hash))});
    // The spawner passes one descriptor on, as number 3.
    request.control_fd = process.passphrase_fd;
    if (process.passphrase_fd) request.argv.insert(request.argv.end(), {"--passphrase-fd", "3"});
    request.environment = {"PATH=/usr/bin:/bin", "LANG=C.UTF-8"};
    request.work_dir = process.output.parent_path();
    request.output_path = process.output;
    const auto child = spawner.spawn(request);
    if (!child) return failed(process, child.error().message);
    children.add(*child);
    who.push_back(&process);
  }
  while (!children.none()) {
    const auto ended = children.wait(kLimitMs);
    if (!ended)
      return failed(*who.front(), "does not end: " + system::last_error_line(who.front()->output));
    const CeremonyProcess& process = *who[ended->which];
    if (!WIFEXITED(ended->status) || WEXITSTATUS(ended->status) != 0)
      return failed(process, system::last_error_line(process.output));
    who.erase(who.begin() + static_cast<std::ptrdiff_t>(ended->which));
  }
  return {};
}

}  // namespace roulette::chaos
