// A pause that fails or loses its tool halfway is undone, a part is restarted exactly once or its
// restart is reported as failed, and a release that comes at the wrong time does no harm.
#include <catch2/catch.hpp>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <poll.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/power/call_traps.h"
#include "chaos/tap/tap_link.h"
#include "chaos/targets/system/left_parts.h"
#include "chaos/targets/system/process/process_control.h"
#include "chaos/targets/system/process/restarter.h"
#include "chaos/targets/system/tap_points.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::targets;
using chaos::targets::Victim;

namespace {

bool eventually(runtime::EventLoop& loop, const std::function<bool()>& done) {
  const Instant until = loop.now() + seconds(20);
  while (!done() && loop.now() < until) static_cast<void>(loop.run_until(done, milliseconds(5)));
  return done();
}

bool eventually(const std::function<bool()>& done) {
  runtime::EventLoop loop;
  return eventually(loop, done);
}

chaos::experiment::PartPlan sleeper_plan(const std::string& program = "sleep") {
  chaos::experiment::PartPlan plan;
  plan.name = "sleeper";
  plan.target = chaos::test::command_target({program, "600"});
  return plan;
}

class Sleeper {
 public:
  // `group`: the process group to join; 0 for a new one.
  explicit Sleeper(pid_t group) {
    std::array<std::string, 2> words{"sleep", "600"};
    std::array<char*, 3> argv{words[0].data(), words[1].data(), nullptr};
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    posix_spawnattr_setpgroup(&attributes, group);
    const int failed = posix_spawnp(&pid, "sleep", nullptr, &attributes, argv.data(), environ);
    posix_spawnattr_destroy(&attributes);
    REQUIRE(failed == 0);
  }
  ~Sleeper() {
    kill(pid, SIGKILL);
    waitpid(pid, nullptr, 0);
  }
  Sleeper(const Sleeper&) = delete;
  Sleeper& operator=(const Sleeper&) = delete;
  [[nodiscard]] bool stopped() const {
    return chaos::HeldProcess::hold_unread(pid).value().stopped();
  }

  pid_t pid = 0;
};

// Calls `halfway` in a pause, when the part's root has been sent SIGSTOP.
class InterruptedControl final : public PausableProcessControl {
 public:
  InterruptedControl(pid_t root, std::function<void()> halfway)
      : PausableProcessControl({sleeper_plan(), ""}), root_(root), halfway_(std::move(halfway)) {}
  ~InterruptedControl() override { forget_part(plan_); }

 private:
  Result<chaos::HeldProcess> hold() override { return chaos::HeldProcess::hold_unread(root_); }
  Hazards hazards(pid_t /*root*/) const override { return {}; }
  Processes detached() const override {
    halfway_();
    return {};
  }

  pid_t root_;
  std::function<void()> halfway_;
};

// One part that the run starts, and no tap.
class SleepingSystem final : FaultObserver, VictimWatcher {
 public:
  SleepingSystem() : state{loop, plan(), folder.path().string()} {
    std::filesystem::create_directory(folder / "work");
    state.observer = this;
    state.ends = this;
    state.faults_allowed = true;
    REQUIRE(parts.start([](const std::string& /*line*/) {}, [] { return false; }).ok());
  }
  ~SleepingSystem() { parts.end_all(); }
  bool reports(const char* event) {
    return eventually(loop, [&] { return std::ranges::count(events, event) == 1; });
  }

  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  std::vector<std::string> events;
  SystemState state;
  PartVictims parts{state, taps};
  TapPoints taps{state, parts};

 private:
  static chaos::experiment::SystemPlan plan() {
    chaos::experiment::SystemPlan out;
    out.parts = {sleeper_plan()};
    return out;
  }
  std::string why_no_faults() const override { return ""; }
  void before_fault() override {}
  void after_signal() override {}
  void recovered() override {}
  void record(const chaos::record::TapMessage& /*message*/) override {}

  bool explains(const Victim& /*victim*/, const End& /*end*/) const override { return true; }
  void ended(const Victim& /*victim*/, const End& /*end*/) override { note("ended"); }
  void winds_down(const Victim& /*victim*/) override {}
  void paused(const Victim& /*victim*/) override { note("paused"); }
  void went_on(const Victim& /*victim*/) override {}
  void serves(const Victim& /*victim*/) override { note("serves"); }
  void stays_away(const Victim& /*victim*/, const std::string& /*why*/) override {}
  void note(const char* event) { events.emplace_back(event); }
};

// Counts its launches, and the part never appears.
struct AbsentControl final : PartControl, Launchable {
  Result<Incarnation> find() override { return Error{ErrorKind::Preflight, "down"}; }
  Status check_signals() override { return {}; }
  Result<Incarnation> signal(int /*number*/) override { return find(); }
  std::string survivors() override { return ""; }
  bool has_exited() const override { return false; }
  std::string launch_report() const override { return ""; }
  Status launch() override {
    ++launches;
    return outcome;
  }
  Status outcome;
  int launches = 0;
};

// A container engine that answers every request with one status.
class FixedEngine {
 public:
  FixedEngine(const std::string& path, int status)
      : listener_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path.copy(static_cast<char*>(at.sun_path), sizeof at.sun_path - 1);
    REQUIRE(::bind(listener_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
    REQUIRE(::listen(listener_.get(), 8) == 0);
    thread_ = std::thread([this, status] { serve(status); });
  }
  ~FixedEngine() {
    ::shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
  }
  FixedEngine(const FixedEngine&) = delete;
  FixedEngine& operator=(const FixedEngine&) = delete;

 private:
  void serve(int status) const {
    const std::string out =
        "HTTP/1.1 " + std::to_string(status) + " X\r\nContent-Length: 0\r\n\r\n";
    while (const runtime::Descriptor client{
        ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)}) {
      std::string head;
      for (char c = 0; !head.ends_with("\r\n\r\n") && ::recv(client.get(), &c, 1, 0) == 1;)
        head += c;
      ::send(client.get(), out.data(), out.size(), MSG_NOSIGNAL);
    }
  }
  runtime::Descriptor listener_;
  std::thread thread_;
};

// A connection through a tap that holds requests for the method `send`.
class HoldingLink : chaos::tap::TapGate {
 public:
  HoldingLink() : link(connect(client_), connect(server_), *this) {}
  // Returns what has reached the server so far.
  std::string send(const std::string& text) {
    REQUIRE(::send(client_.get(), text.data(), text.size(), 0) == std::ssize(text));
    for (bool moved = true; std::exchange(moved, false);) {
      for (const int socket : {link.client(), link.server()}) {
        pollfd ready{socket, link.wants(socket), 0};
        if (ready.events == 0 || ::poll(&ready, 1, 0) != 1) continue;
        link.ready(socket, ready.revents);
        moved = true;
      }
    }
    for (char c = 0; ::recv(server_.get(), &c, 1, 0) == 1;) arrived_ += c;
    return arrived_;
  }

 private:
  static int connect(runtime::Descriptor& outer) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    outer = runtime::Descriptor(ends[0]);
    return ends[1];
  }
  bool waits_for(bool answer) override { return !answer; }
  bool has_room() override { return true; }
  bool holds(chaos::tap::TapLink& /*link*/, chaos::record::TapMessage& /*message*/,
             const std::vector<std::string>& points) override {
    return std::ranges::count(points, "send") > 0;
  }
  void passed(const chaos::record::TapMessage& /*message*/) override {}
  void unread(const std::string& /*what*/) override {}

  runtime::Descriptor client_, server_;
  std::string arrived_;

 public:
  chaos::tap::TapLink link;
};

}  // namespace

TEST_CASE("a pause that cannot be guarded to its end is rolled back") {
  const bool fails = GENERATE(false, true);
  const Sleeper root(0);
  rlimit usual{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &usual) == 0);
  InterruptedControl control(root.pid, [&] {
    REQUIRE(eventually([&] { return root.stopped(); }));
    const rlimit no_descriptors{0, usual.rlim_max};
    if (fails) setrlimit(RLIMIT_NOFILE, &no_descriptors);
  });
  const Status paused = control.pause();
  REQUIRE(setrlimit(RLIMIT_NOFILE, &usual) == 0);
  CHECK(paused.ok() == !fails);
  CHECK(root.stopped() == !fails);
}

TEST_CASE("a part is resumed if the tool dies halfway through its pause") {
  const bool leads_group = GENERATE(true, false);
  const Sleeper root(leads_group ? 0 : getpgrp());
  std::optional<Sleeper> worker;
  if (leads_group) worker.emplace(root.pid);
  const auto count_stopped = [&] { return int{root.stopped()} + int{worker && worker->stopped()}; };
  const pid_t tool = fork();
  REQUIRE(tool >= 0);
  if (tool == 0) {
    InterruptedControl control(root.pid, [&] {
      forget_part(sleeper_plan());
      if (worker) kill(worker->pid, SIGSTOP);
      _exit(eventually([&] { return count_stopped() == (worker ? 2 : 1); }) ? 0 : 1);
    });
    static_cast<void>(control.pause());
    _exit(1);
  }
  int status = -1;
  REQUIRE(waitpid(tool, &status, 0) == tool);
  REQUIRE(status == 0);
  CHECK(eventually([&] { return count_stopped() == 0; }));
}

TEST_CASE("a part that is paused during its restart serves once it is resumed") {
  SleepingSystem run;
  const Victim victim = victim_named("sleeper");
  REQUIRE(run.parts.signal(victim, SIGKILL) == 0);
  REQUIRE(run.reports("ended"));
  REQUIRE(run.parts.bring_back(victim).ok());
  const std::optional<pid_t> second = run.parts.pid(victim);
  REQUIRE(run.parts.signal(victim, SIGSTOP) == 0);
  REQUIRE(run.reports("paused"));
  REQUIRE(run.parts.resume(victim).ok());
  CHECK_FALSE(run.parts.serving(victim));
  CHECK(run.reports("serves"));
  CHECK(run.parts.pid(victim) == second);
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a restart that failed is reported and tried again, and one under way is not repeated") {
  runtime::EventLoop loop;
  auto owned = std::make_unique<AbsentControl>();
  AbsentControl& control = *owned;
  Part part(loop, sleeper_plan(), std::move(owned));
  const auto restart = [&] {
    return part.bring_back(seconds(60), [](const Result<Incarnation>& /*now*/) {}).ok();
  };
  control.outcome = Error{ErrorKind::Preflight, "not started"};
  CHECK_FALSE(restart());
  control.outcome = {};
  CHECK(restart());
  CHECK(control.launches == 2);
  CHECK(restart());
  CHECK(control.launches == 2);
}

TEST_CASE("a command is not started beside itself, and one that cannot be started is an error") {
  const runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string log = (folder / "log").string();
  const std::unique_ptr<PartControl> control = control_of({sleeper_plan(), log});
  REQUIRE(control->as<Launchable>()->launch().ok());
  const std::string first = control->find().value().id;
  CHECK(control->as<Launchable>()->launch().ok());
  CHECK(control->find().value().id == first);
  CHECK(control->as<Stoppable>()->end(loop, seconds(60)).ok());
  CHECK_FALSE(control_of({sleeper_plan((folder / "missing").string()), log})
                  ->as<Launchable>()
                  ->launch()
                  .ok());
}

TEST_CASE("the start of a container fails if its engine refuses it or is not there") {
  const int status = GENERATE(204, 304, 404, 500);
  CAPTURE(status);
  const runtime::test::TemporaryFolder folder;
  const std::string socket = (folder / "engine").string();
  const std::unique_ptr<Restarter> container = engine_container("payout", socket);
  CHECK_FALSE(container->start().ok());
  const FixedEngine engine(socket, status);
  // A start whose response is late counts as under way, so a busy machine may need several.
  Status started;
  for (int i = 0; i < 10 && started; ++i) started = container->start();
  CHECK(started.ok() == (status < 400));
}

TEST_CASE_METHOD(HoldingLink,
                 "a release without a held request lets no part of the next one pass") {
  const std::string begun = R"({"jsonrpc":"2.0","id":1,"method":"send",)", rest = R"("params":[]})";
  const std::string head = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " +
                           std::to_string(begun.size() + rest.size()) + "\r\n\r\n";
  send(head + begun);
  link.release(false);
  CHECK(send(rest).find('{') == std::string::npos);
  link.release(false);
  CHECK(send("") == head + begun + rest);
}

TEST_CASE("the release of a message does nothing if its tap is gone") {
  SleepingSystem run;
  CHECK_NOTHROW(run.taps.release(victim_named("gone"), Hit{}));
  CHECK(run.state.troubles.empty());
}

TEST_CASE("a pause that finds no system call held releases nothing") {
  chaos::power::CallTraps traps;
  traps.release_into_pause();
  CHECK_FALSE(traps.take_held().has_value());
}
