// The tool's record of who is up, on real children that say what a daemon says.
//
// Invariant: every child is a shell that ends by itself within seconds; the supervisor reaps it.
#include <catch2/catch.hpp>

#include <csignal>
#include <fstream>
#include <iterator>

#include "chaos/cluster/target/supervisor.h"
#include "common/runtime/process.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::cluster;

namespace {

constexpr ProcessName kName{Role::Signer, 0};
constexpr Duration kPatience = seconds(10);

// One child that runs `script` with the control channel as descriptor 3.
struct Watched {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  std::unique_ptr<runtime::EventLog> log;
  bool stopped = false, continued = false;
  int said_ready = 0, ups = 0;
  std::optional<ExitFacts> exit;
  std::unique_ptr<Supervisor> supervisor;

  explicit Watched(const std::string& script, bool can_lose_power = false) {
    auto opened = runtime::EventLog::open(folder / "events.ndjson", {Role::Tool, 0}, BootId{});
    REQUIRE(opened.ok());
    log = std::move(opened).value();
    Supervisor::Hooks hooks;
    hooks.on_exit = [this](ProcessName, const ExitFacts& facts) { exit = facts; };
    hooks.on_stop_continue = [this](ProcessName, bool stop) {
      (stop ? stopped : continued) = true;
    };
    hooks.on_ready = [this](ProcessName, bool ready, const std::string&) { said_ready += ready; };
    hooks.on_up = [this](ProcessName) { ++ups; };
    supervisor = std::make_unique<Supervisor>(loop, *log, std::move(hooks));
    ProcessSpec spec;
    spec.name = kName;
    spec.argv = {"/bin/sh", "-c", script};
    spec.work_dir = folder.path().string();
    spec.stderr_path = (folder / "stderr.log").string();
    spec.control = true;
    if (can_lose_power)
      spec.disk = chaos::power::DiskScope{spec.work_dir, {"stderr.log", "events.ndjson"}};
    supervisor->define(spec);
    REQUIRE(supervisor->start(kName, {}).ok());
  }
  bool until(const std::function<bool()>& done) { return loop.run_until(done, kPatience); }
};

}  // namespace

TEST_CASE("a released process that was just stopped is not up before it was continued") {
  Watched w("echo 'ready {}' >&3; exec /bin/sleep 20");
  REQUIRE(w.until([&] { return w.supervisor->serving(kName); }));
  REQUIRE(w.supervisor->send_signal(kName, SIGSTOP) == 0);
  w.supervisor->mark_released(kName);  // its release crossed the signal
  CHECK_FALSE(w.supervisor->serving(kName));
  REQUIRE(w.until([&] { return w.stopped; }));
  CHECK_FALSE(w.supervisor->serving(kName));
  REQUIRE(w.supervisor->send_signal(kName, SIGCONT) == 0);
  REQUIRE(w.until([&] { return w.continued; }));
  CHECK(w.supervisor->serving(kName));
  CHECK(w.ups == 2);
}

TEST_CASE("a process that says it is ready behind its SIGTERM has not returned") {
  Watched w("trap '' TERM; echo 'not_ready starting' >&3; read go <&3; echo 'ready {}' >&3");
  REQUIRE(w.until([&] { return w.supervisor->why_not_ready(kName) == "starting"; }));
  REQUIRE(w.supervisor->send_signal(kName, SIGTERM) == 0);
  w.supervisor->write_control(kName, "go");
  REQUIRE(w.until([&] { return w.exit.has_value(); }));
  CHECK(w.said_ready == 1);
  CHECK(w.ups == 0);
  REQUIRE(w.supervisor->start(kName, {"go"}).ok());
  REQUIRE(w.until([&] { return w.said_ready == 2; }));
  CHECK(w.ups == 1);
}

TEST_CASE("a process that was paused while it started is up when it says so, not before") {
  Watched w("/bin/sleep 0.5; echo 'ready {}' >&3; exec /bin/sleep 20");
  REQUIRE(w.supervisor->send_signal(kName, SIGSTOP) == 0);
  REQUIRE(w.until([&] { return w.stopped; }));
  REQUIRE(w.supervisor->send_signal(kName, SIGCONT) == 0);
  REQUIRE(w.until([&] { return w.continued; }));
  CHECK_FALSE(w.supervisor->serving(kName));
  CHECK(w.supervisor->state(kName) == ProcessState::Starting);
  REQUIRE(w.until([&] { return w.supervisor->serving(kName); }));
}

TEST_CASE("who loses its power loses what it had not synced, who is killed keeps it") {
  REQUIRE(Supervisor::check_power_loss().ok());
  const std::string script =
      "echo kept > synced; sync synced; echo more >> synced; echo told >&2; echo 'ready {}' >&3; "
      "exec /bin/sleep 20";
  const auto content = [](const std::filesystem::path& file) {
    std::ifstream in(file);
    return std::string(std::istreambuf_iterator<char>(in), {});
  };
  for (const bool power : {false, true}) {
    Watched w(script, true);
    REQUIRE(w.until([&] { return w.supervisor->serving(kName); }));
    REQUIRE((power ? w.supervisor->cut_power(kName)
                   : w.supervisor->send_signal(kName, SIGKILL)) == 0);
    REQUIRE(w.until([&] { return w.exit.has_value(); }));
    CHECK(w.exit->signal == SIGKILL);
    CHECK(w.exit->asked);
    CHECK(content(w.folder / "synced") == (power ? "kept\n" : "kept\nmore\n"));
    CHECK(content(w.folder / "stderr.log") == "told\n");
    REQUIRE(w.exit->lost.has_value() == power);
    if (!power) continue;
    CHECK(w.exit->lost->writes == 1);
    CHECK(w.exit->lost->bytes == 5);
    CHECK(w.exit->lost->syncs_seen == 1);
    CHECK(w.exit->lost->doubt.empty());
    CHECK(content(w.folder / "events.ndjson").find("\"dropped\":{\"files\":1,\"writes\":1,"
                                                   "\"bytes\":5}") != std::string::npos);
    REQUIRE(w.supervisor->start(kName, {}).ok());  // and lives again
    REQUIRE(w.until([&] { return w.supervisor->serving(kName); }));
  }
}
