// `roulette tap`: a proxy on this machine whose messages a run can wait for.
#include <cerrno>
#include <csignal>
#include <cstring>
#include <iostream>

#include <sys/signalfd.h>
#include <unistd.h>

#include "chaos/cli/command.h"
#include "chaos/tap/running_taps.h"
#include "chaos/tap/tap.h"
#include "common/base/strings.h"
#include "common/runtime/hang_up.h"

namespace roulette::chaos::cli {
namespace {

struct TapOptions {
  std::string listen, to;
};

Result<int> tap_serve_command(const TapOptions& options) {
  const Result<std::string> control = tap::tap_control(options.listen);
  if (!control) return control.error();
  const auto warn = [&options](const std::string& what) {
    std::cerr << "tap " << options.listen << ": " << what << '\n';
  };
  const auto tap = tap::Tap::open({options.listen, options.to, *control, warn});
  if (!tap) return tap.error();
  sigset_t ends;
  ::sigemptyset(&ends);
  ::sigaddset(&ends, SIGTERM);
  ::sigaddset(&ends, SIGINT);
  if (!runtime::ignores_hang_up()) ::sigaddset(&ends, SIGHUP);
  ::sigprocmask(SIG_BLOCK, &ends, nullptr);
  std::signal(SIGPIPE, SIG_IGN);  // a warning that nobody reads must not cut connections
  const int stop = ::signalfd(-1, &ends, SFD_CLOEXEC);
  if (stop < 0) return Error{ErrorKind::Internal, std::strerror(errno)};
  std::cerr << options.listen << " leads to " << options.to << "; stop it with `roulette tap stop "
            << options.listen << "`" << std::endl;
  (*tap)->run(stop);
  ::close(stop);
  return kExitPass;
}

Result<int> tap_list_command() {
  for (const tap::RunningTap& tap : tap::running_taps()) {
    std::cout << tap.listen << " leads to " << tap.to << ", process " << tap.pid << ", "
              << counted(tap.links, "connection") << (tap.held ? ", held by a run" : "")
              << (tap.outdated ? std::string("; it ") + tap::kOutdatedTap : "") << "\n";
  }
  return kExitPass;
}

Result<int> tap_stop_command(const TapOptions& options) {
  const Status stopped = tap::stop_tap(options.listen);
  return stopped ? Result<int>(kExitPass) : stopped.error();
}

const Registration kTapCommand(Task::Write, "tap", [](Command& c) {
  c.summary = "Manage the proxies that let a run inject a fault at a chosen message";
  c.example = "roulette tap list";
});

const Registration kTapServeCommand(Task::Write, "tap serve", [](Command& c) {
  c.summary = "Run a fault-injection proxy in the foreground";
  c.example = "roulette tap serve 127.0.0.1:18500 127.0.0.1:18443";
  auto& o = c.runs(tap_serve_command);
  c.text("LISTEN", o.listen, "Address that your program connects to, 127.0.0.1:PORT").required();
  c.text("TO", o.to, "Address that connections are forwarded to, 127.0.0.1:PORT").required();
});

const Registration kTapListCommand(Task::Write, "tap list", [](Command& c) {
  c.summary = "List the proxies that run on this machine";
  c.example = "roulette tap list";
  c.action = tap_list_command;
});

const Registration kTapStopCommand(Task::Write, "tap stop", [](Command& c) {
  c.summary = "Stop a proxy and close its connections";
  c.example = "roulette tap stop 127.0.0.1:18500";
  c.text("LISTEN", c.runs(tap_stop_command).listen, "Address that it listens on").required();
});

}  // namespace
}  // namespace roulette::chaos::cli
