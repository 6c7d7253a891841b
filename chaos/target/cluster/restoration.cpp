// See restoration.h. One line each way: "restart NAME EPOCH", then "started NAME".
#include "chaos/target/cluster/restoration.h"

#include <cstring>
#include <filesystem>
#include <optional>
#include <sstream>

#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/process/program_answer.h"
#include "chaos/process/spawner.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLook = milliseconds(20);
constexpr int kMostTries = 3;  // it may meet a fault of the run at any step

}  // namespace

struct Restoration::State {
  // A process that is to work with what was just written for it.
  struct Order {
    ProcessName name;
    bool ended = false;  // by us
  };

  runtime::EventLoop& loop;
  runtime::EventLog& log;
  Supervisor& supervisor;
  Hooks hooks;
  Spawner spawner = {};
  std::string run_dir = {};
  ProcessName lost = {};
  int tries = 0;
  Spawned child = {};
  int control = -1;
  std::string heard = {};
  std::optional<Order> order = {};
  std::unique_ptr<runtime::ReadWatch> exit_watch = {}, control_watch = {};
  std::unique_ptr<runtime::Timer> look = {};

  [[nodiscard]] fs::path output() const { return fs::path(run_dir) / "work" / "renewal.log"; }

  Status begin() {
    ++tries;
    int ends[2] = {-1, -1};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
      return Error{ErrorKind::Io, std::string("socketpair: ") + std::strerror(errno)};
    std::error_code failed;
    SpawnRequest request;
    request.argv = {fs::read_symlink("/proc/self/exe", failed).string(),
                    "renew",
                    run_dir,
                    "--lost",
                    std::to_string(lost.index),
                    "--control-fd",
                    "3"};
    request.environment = {"PATH=/usr/bin:/bin", "LANG=C.UTF-8"};
    request.work_dir = run_dir;
    request.output_path = output().string();
    request.control_fd = ends[1];
    const auto spawned = spawner.spawn(request);
    ::close(ends[1]);
    if (!spawned) {
      ::close(ends[0]);
      return spawned.error();
    }
    child = *spawned;
    control = ends[0];
    note("began", lost, std::nullopt);
    exit_watch = std::make_unique<runtime::ReadWatch>(loop, child.pidfd, [this] { reap(); });
    control_watch = std::make_unique<runtime::ReadWatch>(loop, control, [this] { hear(); });
    return {};
  }

  void note(const char* moment, ProcessName name, std::optional<std::uint64_t> epoch) const {
    runtime::EventFields fields;
    fields.add("moment", moment).add("name", name.text());
    if (epoch) fields.add("share_epoch", *epoch);
    log.write("renewal", fields);
  }

  void hear() {
    char buffer[256];
    const ssize_t got = ::recv(control, buffer, sizeof buffer, MSG_DONTWAIT);
    if (got == 0) return control_watch.reset();  // its end follows
    if (got < 0) return;
    heard.append(buffer, static_cast<std::size_t>(got));
    const auto end = heard.find('\n');
    if (end == std::string::npos) return;
    std::istringstream line(heard.substr(0, end));
    heard.erase(0, end + 1);
    std::string word, name;
    std::uint64_t epoch = 0;
    line >> word >> name >> epoch;
    for (const ProcessName& process : supervisor.all()) {
      if (word != "restart" || process.text() != name) continue;
      order = Order{process};
      note("goes_over", process, epoch);
      return carry_out();
    }
    failed(Error{ErrorKind::Internal, "a renewal asked for '" + word + " " + name + "'"});
  }

  // Who is down by a fault comes back by it; who is stopped is ended when it goes on.
  void carry_out() {
    if (!order) return;
    const ProcessName name = order->name;
    const bool down = !supervisor.pid(name);
    if (down && (order->ended || name == lost)) {
      if (const Status started = hooks.start(name); !started) return failed(started);
      return started_again();
    }
    if (!down && !order->ended && !hooks.struck(name))
      order->ended = supervisor.send_signal(name, SIGTERM) == 0;
    look = std::make_unique<runtime::Timer>(loop, [this] { carry_out(); });
    look->arm(loop.now() + kLook);
  }

  void started_again() {
    const std::string line = "started " + order->name.text() + "\n";
    order.reset();
    // One that is gone has no use for it, and its end is told.
    static_cast<void>(::send(control, line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
  }

  void reap() {
    siginfo_t info{};
    const int result = ::waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(child.pidfd),
                                &info, WEXITED | WNOHANG);
    if (result != 0 || info.si_pid == 0) return;
    release();
    if (info.si_code == CLD_EXITED && info.si_status == 0) {
      note("ended", lost, std::nullopt);
      return hooks.ended({});
    }
    failed(Error{ErrorKind::Preflight, system::last_error_line(output())});
  }

  void failed(const Status& why) {
    stop();
    runtime::EventFields fields;
    fields.add("moment", "failed").add("name", lost.text()).add("why", why.error().message);
    log.write("renewal", fields);
    if (tries >= kMostTries) return hooks.ended(why);
    if (const Status again = begin(); !again) hooks.ended(again);
  }

  void stop() {
    if (child.pidfd < 0) return;
    ::syscall(SYS_pidfd_send_signal, child.pidfd, SIGKILL, nullptr, 0);
    (void)::waitpid(child.pid, nullptr, 0);
    release();
  }

  void release() {
    exit_watch.reset();
    control_watch.reset();
    look.reset();
    order.reset();
    heard.clear();
    ::close(child.pidfd);
    ::close(control);
    child = {};
    control = -1;
  }
};

Restoration::Restoration(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor,
                         Hooks hooks)
    : state_(new State{loop, log, supervisor, std::move(hooks)}) {}

Restoration::~Restoration() {
  stop();
}

Status Restoration::begin(const std::string& run_dir, ProcessName lost) {
  state_->run_dir = fs::absolute(run_dir).string();
  state_->lost = lost;
  state_->tries = 0;
  return state_->begin();
}

void Restoration::on_exit(ProcessName name) {
  if (state_->order && state_->order->name == name) state_->carry_out();
}

void Restoration::stop() {
  state_->stop();
}

}  // namespace roulette::chaos
