// Whom a run on somebody's own system may not touch, and what one that was killed leaves behind.
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <sstream>
#include <thread>

#include <sched.h>
#include <spawn.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/engine/subjects.h"
#include "chaos/targets/system/left_parts.h"
#include "chaos/workload/payments/which_node.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::targets;
using roulette::json;
namespace fs = std::filesystem;

namespace {

// A node that says which network it is on, and is asked for nothing else before that is known.
struct Node {
  explicit Node(const std::string& network) {
    std::promise<std::uint16_t> listens;
    thread = std::thread([this, network, &listens] {
      runtime::EventLoop loop;
      runtime::HttpServer::Options http;
      http.handler = [this, network](const runtime::HttpRequest& request,
                                     const runtime::HttpResponder& respond) {
        const json call = json::parse(request.body);
        asked.push_back(call.at("method"));
        const json info{{"chain", network}, {"blocks", 7}, {"bestblockhash", std::string(64, 'a')}};
        respond({.status = 200, .body = json{{"id", 1}, {"result", info}}.dump()});
      };
      runtime::HttpServer server(loop, http);
      listens.set_value(server.listen("127.0.0.1", 0).value());
      while (!over) (void)loop.run_until([this] { return over.load(); }, milliseconds(50));
    });
    port = listens.get_future().get();
  }
  ~Node() { end(); }
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  void end() {
    over = true;
    if (thread.joinable()) thread.join();
  }
  std::uint16_t port = 0;
  std::vector<std::string> asked;  // to be read after end()
  std::atomic<bool> over = false;
  std::thread thread;
};

pid_t sleeper(std::string sleep = "sleep") {
  std::string time = "1000";
  std::array<char*, 3> argv{sleep.data(), time.data(), nullptr};
  pid_t pid = -1;
  REQUIRE(::posix_spawnp(&pid, "sleep", nullptr, nullptr, argv.data(), environ) == 0);
  return pid;
}

// A payout service that is a sleeping process, on the chain of that node.
struct SleepingService {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  pid_t pid = sleeper();
  chaos::experiment::SystemPlan plan;

  explicit SleepingService(const Node& node) {
    const std::string port = std::to_string(node.port);
    std::ofstream(folder / "cookie") << "a:b";
    std::ofstream(folder / "pid") << pid;
    plan = chaos::experiment::read_system(json{
        {"chain", {{"rpc", "http://127.0.0.1:" + port}, {"cookie", (folder / "cookie").string()}}},
        {"parts",
         {{"payout",
           {{"pid_file", (folder / "pid").string()},
            {"executable", fs::canonical("/bin/sleep").string()}}}}},
        {"payment",
         {{"request", {{"url", "http://127.0.0.1:" + port}, {"body", {{"to", "{address}"}}}}},
          {"accepted", {200}}}}});
    fs::create_directories(folder / "run/work");
  }
  ~SleepingService() {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  }
  SleepingService(const SleepingService&) = delete;
  SleepingService& operator=(const SleepingService&) = delete;

  chaos::workload::UnderTest make() {
    chaos::experiment::Experiment experiment;
    experiment.system = std::make_shared<chaos::experiment::SystemPlan>(plan);
    return chaos::engine::make_own_system(loop, experiment, (folder / "run").string()).value();
  }
  bool alive() const { return ::waitpid(pid, nullptr, WNOHANG) == 0; }
};

void ignore(const std::string&) {}

}  // namespace

TEST_CASE("a node on the main network is told from its first answer and never used") {
  Node node("main");
  SleepingService stage(node);
  const chaos::workload::UnderTest made = stage.make();
  const auto& subject = made.subject;
  REQUIRE(subject->start(ignore).ok());
  const Status started = made.workload->start(ignore);
  REQUIRE_FALSE(started.ok());
  CHECK(started.error().kind == ErrorKind::Refused);
  CHECK(started.error().message.ends_with(
      "is on the network 'main': only a regtest node is ever used"));
  subject->abandon();
  node.end();
  CHECK(node.asked == std::vector<std::string>{"getblockchaininfo"});
  CHECK(stage.alive());
}

TEST_CASE("nobody is struck before a payment stood on the chain that is judged") {
  Node node("regtest");
  SleepingService stage(node);
  const chaos::workload::UnderTest made = stage.make();
  const auto& subject = made.subject;
  REQUIRE(subject->start(ignore).ok());
  const Status started = made.workload->start(ignore);
  INFO((started ? "" : started.error().message));
  REQUIRE(started.ok());
  const Victim payout{"payout", "payout"};
  CHECK(subject->victims().pid(payout) == stage.pid);
  CHECK(subject->victims().signal(payout, SIGKILL) == -EAGAIN);
  subject->abandon();
  CHECK(stage.alive());
}

TEST_CASE("a node is known by its address in any spelling, and by its program behind a loader") {
  chaos::workload::payments::ChainPlan chain;
  chain.rpc = GENERATE("http://127.0.0.1:8443", "http://127.0.0.1:8443/", "http://localhost:8443");
  CHECK(chaos::workload::payments::is_place_of(chain, "127.0.0.1:8443"));
  for (const char* other : {"127.0.0.1:18443", "127.0.0.2:8443", ""})
    CHECK_FALSE(chaos::workload::payments::is_place_of(chain, other));
  chaos::ProcessFacts process;
  process.pid = sleeper("/opt/bin/bitcoind");
  process.executable = "/lib/ld-linux-x86-64.so.2";
  // Its words can be read a moment behind its start.
  for (int i = 0; i < 6000 && !chaos::workload::payments::runs_bitcoin(process); ++i)
    ::usleep(10'000);
  CHECK(chaos::workload::payments::runs_bitcoin(process));
  process.executable = "/usr/bin/python3";  // which is only told where a bitcoind is
  CHECK_FALSE(chaos::workload::payments::runs_bitcoin(process));
  ::kill(process.pid, SIGKILL);
  ::waitpid(process.pid, nullptr, 0);
}

namespace {

// Asked by a child whose /proc shows these flags for the process. Nothing: it cannot have one.
std::optional<bool> is_called_the_kernels(pid_t pid, unsigned flags) {
  const std::string folder = "/proc/" + std::to_string(pid);
  const std::string uid_map = "0 " + std::to_string(::getuid()) + " 1";
  const std::string gid_map = "0 " + std::to_string(::getgid()) + " 1";
  const pid_t child = ::fork();
  if (child == 0) {
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) ::_exit(2);
    const auto write = [](const std::string& file, const std::string& text) {
      if (!(std::ofstream(file) << text << std::flush)) ::_exit(2);
    };
    write("/proc/self/setgroups", "deny");
    write("/proc/self/uid_map", uid_map);
    write("/proc/self/gid_map", gid_map);
    if (::mount("none", folder.c_str(), "tmpfs", 0, nullptr) != 0) ::_exit(2);
    write(folder + "/stat", std::to_string(pid) + " (sleep) S 2 0 0 0 -1 " + std::to_string(flags) +
                                " 0 0 0 0 0 0 0 0 20 0 1 0 7 0 0\n");
    const auto held = chaos::HeldProcess::hold(pid);
    ::_exit(!held.ok() && held.error().message.ends_with("is the kernel's") ? 1 : 0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  return WEXITSTATUS(status) == 2 ? std::nullopt : std::optional(WEXITSTATUS(status) == 1);
}

}  // namespace

TEST_CASE("threads of the kernel are never held") {
  // proc(5): field 9 of stat are its flags, and 0x00200000 is PF_KTHREAD.
  std::size_t seen = 0;
  for (const auto& entry : fs::directory_iterator("/proc")) {
    const Result<pid_t> pid = chaos::parse_pid(entry.path().filename().string());
    std::ifstream in(entry.path() / "stat");
    std::string line, word;
    std::getline(in, line);
    if (!pid || line.rfind(')') == std::string::npos) continue;
    std::istringstream rest(line.substr(line.rfind(')') + 2));
    for (int field = 3; field <= 9; ++field) rest >> word;
    if ((std::stoull(word) & 0x00200000) == 0) continue;
    const auto held = chaos::HeldProcess::hold(*pid);
    REQUIRE_FALSE(held.ok());
    // They come and go.
    if (held.error().kind == ErrorKind::Refused) ++seen;
    if (seen == 3) break;
  }
  if (seen > 0) return;
  // A pid namespace shows none, so a process that the test started stands in for one.
  const pid_t pid = sleeper();
  const auto with_flag = is_called_the_kernels(pid, 0x00200040);
  const auto without = is_called_the_kernels(pid, 0x00000040);
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
  if (!with_flag) {
    WARN("skipped: no kernel thread can be seen here, and no user namespace can be made");
    return;
  }
  CHECK(with_flag == true);
  CHECK(without == false);
}

TEST_CASE("what a run that was killed left is told with what to do, until it is mended") {
  runtime::test::TemporaryFolder folder;
  const std::string before = std::getenv("XDG_RUNTIME_DIR") ? std::getenv("XDG_RUNTIME_DIR") : "";
  ::setenv("XDG_RUNTIME_DIR", folder.path().c_str(), 1);
  chaos::experiment::PartPlan part;
  part.name = "payout";
  pid_t pid = sleeper();
  const auto facts = [&] {
    Result<chaos::HeldProcess> held = chaos::HeldProcess::hold(pid);
    REQUIRE(held.ok());
    return held->facts();
  };
  // The note of a run that ends without a word.
  const auto noted = [&] {
    const chaos::ProcessFacts process = facts();
    const pid_t run = ::fork();
    if (run == 0) ::_exit(note_part(part, process).ok() ? 0 : 1);
    int status = -1;
    REQUIRE(::waitpid(run, &status, 0) == run);
    REQUIRE(status == 0);
  };
  const std::string number = std::to_string(pid);
  SECTION("a part that it started") {
    part.target = chaos::test::command_target({"sleep", "1000"});
    noted();
    CHECK(left_parts() == std::vector<std::string>{"part payout was started by a run and still "
                                                   "runs; stop it: kill " +
                                                   number});
  }
  SECTION("a part that it struck") {
    const std::string pid_file = (folder / "pid").string();
    part.target = chaos::test::pid_file_target(pid_file, fs::canonical("/bin/sleep").string(),
                                               {"payout", "--now"});
    std::ofstream(pid_file) << pid;
    noted();
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
    const std::vector<std::string> down{
        "part payout was killed by a run and is still down; start it: payout --now"};
    CHECK(left_parts() == down);
    CHECK(left_parts() == down);
    pid = sleeper();
    std::ofstream(pid_file, std::ios::trunc) << pid << std::flush;
  }
  SECTION("a part that stands still") {
    ::kill(pid, SIGSTOP);
    int status = 0;
    REQUIRE(::waitpid(pid, &status, WUNTRACED) == pid);
    REQUIRE(WIFSTOPPED(status));
    noted();
    CHECK(left_parts() == std::vector<std::string>{"part payout is still paused; resume it: kill "
                                                   "-CONT " +
                                                   number});
    ::kill(pid, SIGCONT);
    for (int i = 0; i < 6000 && !left_parts().empty(); ++i) ::usleep(10'000);
  }
  SECTION("a run that lives mends its own") {
    part.target = chaos::test::command_target({"sleep", "1000"});
    REQUIRE(note_part(part, facts()).ok());
    CHECK(left_parts().empty());
    forget_part(part);
  }
  SECTION("the draft of another run's note stays until that run has ended") {
    REQUIRE(left_parts().empty());
    const fs::path draft =
        folder / ("roulette-parts-" + std::to_string(::getuid())) / (number + "-payout.new");
    std::ofstream(draft) << R"({"tool":)";
    CHECK(left_parts().empty());
    CHECK(fs::exists(draft));
  }
  if (!part.is_started_by_run()) CHECK(left_parts().empty());
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
  CHECK(left_parts().empty());
  CHECK(fs::is_empty(folder / ("roulette-parts-" + std::to_string(::getuid()))));
  before.empty() ? ::unsetenv("XDG_RUNTIME_DIR") : ::setenv("XDG_RUNTIME_DIR", before.c_str(), 1);
}
