// Parts: whom the tool may strike, whom never, and that what it strikes is gone and comes back.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/base/text/masks.h"
#include "chaos/targets/system/part.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::base;
using namespace roulette::chaos::targets;
namespace fs = std::filesystem;

namespace {

constexpr Duration kPartTimeout = seconds(60);

std::string program(const std::string& name) {
  return fs::canonical("/bin/" + name).string();
}

// A child that is killed and buried when the test is over.
struct Child {
  pid_t pid = -1;
  explicit Child(std::vector<std::string> words) {
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    REQUIRE(::posix_spawnp(&pid, argv[0], nullptr, nullptr, argv.data(), environ) == 0);
  }
  ~Child() {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
};

std::string refusal(const Result<HeldProcess>& held) {
  return held ? "" : held.error().message;
}

// Waits for a condition of another process.
bool comes(const std::function<bool()>& done) {
  for (int i = 0; i < 6000 && !done(); ++i) ::usleep(10'000);
  return done();
}

}  // namespace

TEST_CASE("a pid file is read as its program writes it") {
  using namespace std::string_literals;
  for (const std::string& text :
       {"4711"s, "4711\n"s, "4711\r\n"s, "\xEF\xBB\xBF"s + "4711\r\n", "4711 \n\n"s,
        "                            4711\n"s, "4711\n\0\0"s,
        "4711\n/usr/sbin/sendmail -bd -q15m\n"s,
        "4711\n/var/lib/postgresql/15/main\n1798270000\n5432\n/run/postgresql\nlocalhost\n"
        "   131074         2\nready   \n"s}) {
    INFO(text);
    const Result<pid_t> pid = pid_in_file(text);
    CHECK((pid && *pid == 4711));
  }
  for (const char* wrong : {"", " \r\n", "1\n", "4711 4712", "4711\n4712\n", "pid=4711", "0",
                            "-4711\n/var/lib/postgresql\n", "47x11"}) {
    INFO(wrong);
    CHECK_FALSE(pid_in_file(wrong).ok());
  }
  runtime::test::TemporaryFolder folder;
  const std::string fifo = (folder / "fifo").string();
  REQUIRE(::mkfifo(fifo.c_str(), 0600) == 0);
  CHECK(refusal(find_by_pid_file(fifo, "/bin/sh")) == fifo + ": it is not a regular file");
}

TEST_CASE("a pid is one decimal number and nothing else") {
  CHECK(parse_pid("4711").value() == 4711);
  CHECK(parse_pid("4711\n").value() == 4711);
  for (const char* wrong : {"", "\n", "0", "1", "-5", "+5", "04711", "4711 ", " 4711", "4711\n\n",
                            "4711 4712", "4711\r\n", "0x12", "99999999999999", "12a"}) {
    INFO("'" << wrong << "'");
    CHECK_FALSE(parse_pid(wrong).ok());
  }
}

TEST_CASE("never held: init, this process, whoever started it, and the dead") {
  CHECK(refusal(HeldProcess::hold(0)) == "process 0 is never signalled");
  CHECK(refusal(HeldProcess::hold(1)) == "process 1 is never signalled");
  CHECK(refusal(HeldProcess::hold(-1)) == "process -1 is never signalled");
  const std::string self = refusal(HeldProcess::hold(::getpid()));
  CHECK(self.find("is this program, or started it") != std::string::npos);
  if (::getppid() > 1)
    CHECK(refusal(HeldProcess::hold(::getppid())).find("started it") != std::string::npos);
  Child child({"sleep", "1000"});
  ::kill(child.pid, SIGKILL);
  CHECK(comes([&] { return !HeldProcess::hold(child.pid).ok(); }));  // not buried yet
}

TEST_CASE("a pid file that is a dead process's names nobody") {
  runtime::test::TemporaryFolder folder;
  const std::string file = (folder / "pid").string();
  const std::string sleep = program("sleep");
  Child child({"sleep", "1000"});
  REQUIRE(comes([&] {
    const auto held = HeldProcess::hold(child.pid);
    return held && held->facts().executable == sleep;
  }));
  CHECK(refusal(find_by_pid_file(file, sleep)).find("No such file") != std::string::npos);
  std::ofstream(file) << "";
  CHECK(refusal(find_by_pid_file(file, sleep)) == file + ": it is empty");
  std::ofstream(file) << child.pid << "\n";
  const auto found = find_by_pid_file(file, sleep);
  REQUIRE(found.ok());
  CHECK(found->facts().pid == child.pid);
  CHECK(found->facts().uid == ::getuid());
  CHECK(refusal(find_by_pid_file(file, program("cat"))).find("runs " + sleep + ", not ") !=
        std::string::npos);
  // Written before this process began: its number was given out again.
  const timespec long_ago[2] = {{1'000'000'000, 0}, {1'000'000'000, 0}};
  REQUIRE(::utimensat(AT_FDCWD, file.c_str(), long_ago, 0) == 0);
  CHECK(refusal(find_by_pid_file(file, sleep)).find("now belongs to another process") !=
        std::string::npos);
}

TEST_CASE("a process is killed with all that it started") {
  runtime::test::TemporaryFolder folder;
  const std::string file = (folder / "pids").string();
  Child root(
      {"sh", "-c",
       "sh -c 'sleep 1000 & echo $! >> " + file + "; wait' & echo $! >> " + file + "; wait"});
  std::vector<pid_t> others;
  REQUIRE(comes([&] {
    others.clear();
    std::ifstream in(file);
    for (pid_t pid; in >> pid;) others.push_back(pid);
    return others.size() == 2;
  }));
  Result<HeldProcess> held = HeldProcess::hold(root.pid);
  REQUIRE(held.ok());
  const auto killed = signal_tree(std::move(held).value(), SIGKILL);
  REQUIRE(killed.ok());
  CHECK(killed->size() == 3);
  for (const HeldProcess& process : *killed) CHECK(comes([&] { return process.gone(); }));
  for (const pid_t pid : others) CHECK_FALSE(HeldProcess::hold(pid).ok());
}

TEST_CASE("a part that was killed is told to be gone, and back when another process stands there") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string file = (folder / "pid").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  const bool own_start = GENERATE(true, false);
  if (own_start) {
    plan.target = chaos::test::pid_file_target(
        file, program("sleep"), {"sh", "-c", "echo $$ > " + file + "; exec sleep 1000"});
  } else {
    plan.target = chaos::test::command_target({"sleep", "1000"});
  }
  Part part(loop, plan, (folder / "log").string());
  std::optional<Result<Incarnation>> back;
  const auto on_done = [&](Result<Incarnation> now) { back = std::move(now); };
  if (own_start)
    REQUIRE(part.bring_back(seconds(60), on_done).ok());
  else
    REQUIRE(part.ensure_started().ok());
  REQUIRE(comes([&] { return part.serves(); }));
  const ProcessFacts before = part.local_process().value();
  back.reset();
  std::optional<Status> gone;
  REQUIRE(part.kill(SIGKILL, [&](Status status) { gone = std::move(status); }).ok());
  REQUIRE(loop.run_until([&] { return gone.has_value(); }, kPartTimeout));
  CHECK(gone->ok());
  CHECK_FALSE(part.find().ok());
  REQUIRE(part.bring_back(seconds(60), on_done).ok());
  REQUIRE(loop.run_until([&] { return back.has_value(); }, kPartTimeout));
  REQUIRE(back->ok());
  CHECK_FALSE((*back)->process->same_as(before));
  gone.reset();
  if (own_start) {
    // Nobody else ends what others keep.
    CHECK(part.end(seconds(60)).ok());
    CHECK(part.serves());
    REQUIRE(part.kill(SIGKILL, [&](Status status) { gone = std::move(status); }).ok());
    REQUIRE(loop.run_until([&] { return gone.has_value(); }, kPartTimeout));
  } else {
    CHECK(part.end(seconds(60)).ok());
  }
  CHECK_FALSE(part.find().ok());
}

TEST_CASE("a paused part stands still with all that it started, and goes on as the same one") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string beats = (folder / "beats").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::command_target(
      {"sh", "-c", "sh -c 'while :; do echo >> " + beats + "; sleep 0.01; done' & wait"});
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  const auto heard = [&] {
    std::error_code none_yet;
    const auto size = fs::file_size(beats, none_yet);
    return none_yet ? 0 : size;
  };
  REQUIRE(comes([&] { return part.serves() && heard() > 0; }));
  const ProcessFacts before = part.local_process().value();
  std::optional<Status> paused;
  REQUIRE(part.pause([&](Status status) { paused = std::move(status); }).ok());
  REQUIRE(loop.run_until([&] { return paused.has_value(); }, kPartTimeout));
  CHECK(paused->ok());
  const auto then = heard();
  ::usleep(200'000);
  CHECK(heard() == then);
  CHECK(part.go_on().ok());
  CHECK(comes([&] { return heard() > then; }));
  CHECK(part.local_process().value().same_as(before));
  std::optional<Status> gone;
  REQUIRE(part.kill(SIGKILL, [&](Status status) { gone = std::move(status); }).ok());
  REQUIRE(loop.run_until([&] { return gone.has_value(); }, kPartTimeout));
}

TEST_CASE("who was stopped while it started a program stands still, too") {
  const bool has_second_thread = GENERATE(false, true);
  const pid_t pid = ::fork();
  REQUIRE(pid >= 0);
  if (pid == 0) {
    if (has_second_thread) std::thread(::pause).detach();
    // As in vfork(), which ThreadSanitizer replaces with fork(): the caller waits until the child
    // runs a program, or ends.
    if (::syscall(SYS_clone, CLONE_VFORK | SIGCHLD, nullptr, nullptr, nullptr, nullptr) == 0)
      for (;;) ::pause();
    ::_exit(0);
  }
  Result<std::vector<HeldProcess>> tree = Error{};
  REQUIRE(comes([&] {
    tree = stop_tree(HeldProcess::hold(pid).value());
    if (tree && tree->size() == 2) return true;
    continue_tree(HeldProcess::hold(pid).value());  // it had no child yet
    return false;
  }));
  CHECK(comes([&] { return is_tree_stopped(*tree); }));
  CHECK_FALSE(tree->front().stopped());
  for (auto held = tree->rbegin(); held != tree->rend(); ++held) CHECK(held->signal(SIGKILL).ok());
  CHECK(::waitpid(pid, nullptr, 0) == pid);
}

TEST_CASE("SIGTERM reaches who does the work behind a start script, and SIGKILL who ignores it") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string file = (folder / "pid").string();
  const bool heeds = GENERATE(true, false);
  const std::string work = heeds ? "sleep 1000" : "trap \"\" TERM; while :; do sleep 0.01; done";
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::command_target(
      {"sh", "-c", "sh -c '" + work + "' & echo $! > " + file + "; wait"});
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  pid_t worker = 0;
  REQUIRE(comes([&] { return std::ifstream(file) >> worker && worker > 1; }));
  const HeldProcess held = HeldProcess::hold(worker).value();
  if (!heeds) ::usleep(200'000);  // for its trap
  std::optional<Status> gone;
  const auto on_done = [&](Status status) { gone = std::move(status); };
  REQUIRE(part.kill(SIGTERM, on_done).ok());
  if (!heeds) {
    CHECK_FALSE(loop.run_until([&] { return gone.has_value(); }, milliseconds(300)));
    REQUIRE(part.kill(SIGKILL, on_done).ok());
  }
  REQUIRE(loop.run_until([&] { return gone.has_value(); }, kPartTimeout));
  CHECK(held.gone());
  CHECK_FALSE(part.find().ok());
}

TEST_CASE("what a paused part had started goes on, also when its root was killed meanwhile") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string file = (folder / "pid").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target =
      chaos::test::command_target({"sh", "-c", "sleep 1000 & echo $! > " + file + "; wait"});
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  pid_t worker = 0;
  REQUIRE(comes([&] { return std::ifstream(file) >> worker && worker > 1; }));
  const HeldProcess held = HeldProcess::hold(worker).value();
  std::optional<Status> paused;
  REQUIRE(part.pause([&](Status status) { paused = std::move(status); }).ok());
  REQUIRE(loop.run_until([&] { return paused.has_value(); }, kPartTimeout));
  REQUIRE(held.stopped());
  const HeldProcess root = HeldProcess::hold(part.local_process().value().pid).value();
  REQUIRE(root.signal(SIGKILL).ok());
  REQUIRE(comes([&] { return root.gone(); }));
  CHECK_FALSE(part.go_on().ok());
  CHECK(comes([&] { return !held.stopped(); }));
  CHECK(held.signal(SIGKILL).ok());
}

TEST_CASE("a part that nobody brings back is said with what to do") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::pid_file_target((folder / "pid").string(), program("sleep"));
  Part part(loop, plan, (folder / "log").string());
  std::string why;
  const Status waits = part.bring_back(milliseconds(100), [&](const Result<Incarnation>& now) {
    why = now ? "it is back" : now.error().message;
  });
  REQUIRE(waits.ok());
  REQUIRE(loop.run_until([&] { return !why.empty(); }, kPartTimeout));
  CHECK(why.starts_with("payout has not come back: "));
  CHECK(why.ends_with("; start it by hand"));
}

TEST_CASE("a start that fails ends the wait, and its log is quoted without the part's secrets") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string home = folder.path().string();
  const chaos::StartSetting first{.folder = home,
                                  .environment = {"DB_PASSWORD=Sesame99", "PATH=/usr/bin:/bin"}};
  const std::vector<std::string> serve{"/bin/sh", "-c", "echo $$ >part.pid; exec sleep 600"};
  REQUIRE(chaos::start_apart(serve, home + "/first", chaos::Lineage::None, 0, first).ok());
  std::ofstream(folder / "start.sh") << "echo \"disk full $DB_PASSWORD\"; exit 1\n";
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::pid_file_target(home + "/part.pid", program("sleep"),
                                             {"/bin/sh", home + "/start.sh"});
  Part part(loop, plan, home + "/log");
  REQUIRE(start_all(loop, {&part}, kPartTimeout, [] { return false; }).ok());
  bool gone = false;
  REQUIRE(part.kill(SIGKILL, [&gone](const Status& ended) { gone = ended.ok(); }).ok());
  REQUIRE(loop.run_until([&] { return gone; }, kPartTimeout));
  std::string why;
  const auto back = [&why](const Result<Incarnation>& now) {
    why = now ? "it is back" : now.error().message;
  };
  REQUIRE(part.bring_back(kPartTimeout * 2, back).ok());
  REQUIRE(loop.run_until([&] { return !why.empty(); }, kPartTimeout));
  CHECK(unmasked(why).find("disk full") != std::string::npos);
  CHECK(why.find("Sesame99") == std::string::npos);
}

TEST_CASE("a part is restarted with the account, folder and environment that it had") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string home = folder.path().string();
  std::filesystem::permissions(home, std::filesystem::perms::all);
  const std::vector<std::string> start{"/bin/sh", "-c", "echo $$ >part.pid; exec sleep 600"};
  chaos::StartSetting first{.folder = home, .environment = {"MODE=staging", "PATH=/usr/bin:/bin"}};
  if (::geteuid() == 0) first.account = chaos::UnixAccount{65534, 65534, {1}};
  const auto pid = chaos::start_apart(start, home + "/log", chaos::Lineage::None, 0, first);
  REQUIRE(pid.ok());
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::pid_file_target(home + "/part.pid", program("sleep"), start);
  Part part(loop, plan, home + "/log");
  REQUIRE(start_all(loop, {&part}, kPartTimeout, [] { return false; }).ok());
  const auto held = [&] { return chaos::HeldProcess::hold(part.local_process()->pid).value(); };
  const chaos::ProcessSetting before = chaos::setting_of(held()).value();
  bool done = false;
  const auto note = [&done](const auto& outcome) { done = outcome.ok(); };
  REQUIRE(part.kill(SIGKILL, note).ok());
  REQUIRE(loop.run_until([&] { return done; }, kPartTimeout));
  done = false;
  REQUIRE(part.bring_back(kPartTimeout, note).ok());
  REQUIRE(loop.run_until([&] { return done; }, kPartTimeout));
  const chaos::ProcessSetting after = chaos::setting_of(held()).value();
  CHECK(part.control().as<Restartable>()->changes().account.empty());
  CHECK(held().signal(SIGKILL).ok());
  CHECK((after.account == before.account));
  CHECK(after.folder == before.folder);
  CHECK(std::ranges::count(after.environment.value(), "MODE=staging") == 1);
}

TEST_CASE("a signal to a command reaches what has detached from it") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string file = (folder / "pid").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  // Its own session, no parent and no environment: as a daemon that sets its title.
  plan.target =
      chaos::test::command_target({"sh", "-c",
                                   "(env -i setsid sleep 1000 & echo $! > " + file + ".new); mv " +
                                       file + ".new " + file + "; exec sleep 1000"});
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  pid_t daemon = 0;
  REQUIRE(comes([&] { return std::ifstream(file) >> daemon && daemon > 1; }));
  const HeldProcess held = HeldProcess::hold_unread(daemon).value();
  const Child stranger({"sleep", "1000"});
  std::optional<Status> done;
  const auto on_done = [&](Status status) { done = std::move(status); };
  SECTION("SIGKILL") {
    REQUIRE(part.kill(SIGKILL, on_done).ok());
    REQUIRE(loop.run_until([&] { return done.has_value(); }, kPartTimeout));
    CHECK(held.gone());
  }
  SECTION("SIGSTOP, and the end of the run") {
    REQUIRE(part.pause(on_done).ok());
    REQUIRE(loop.run_until([&] { return done.has_value(); }, kPartTimeout));
    CHECK(held.stopped());
    CHECK(part.go_on().ok());
    CHECK(part.end(kPartTimeout).ok());
    CHECK(held.gone());
  }
  CHECK(::waitpid(stranger.pid, nullptr, WNOHANG) == 0);
  static_cast<void>(held.signal(SIGKILL));
}

TEST_CASE("a command that exits when it is started again is reported at once, with its log") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string lock = (folder / "lock").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target =
      chaos::test::command_target({"sh", "-c", "mkdir " + lock + " || exit 3; exec sleep 1000"});
  plan.probe.command = {"false"};
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  REQUIRE(comes([&] { return fs::exists(lock); }));
  bool gone = false;
  REQUIRE(part.kill(SIGKILL, [&](const Status&) { gone = true; }).ok());
  REQUIRE(loop.run_until([&] { return gone; }, kPartTimeout));
  std::string why;
  REQUIRE(part.bring_back(seconds(900), [&](const Result<Incarnation>& now) {
    why = now ? "it is back" : now.error().message;
  }));
  REQUIRE(loop.run_until([&] { return !why.empty(); }, kPartTimeout));
  CHECK_THAT(unmasked(why),
             Catch::Contains("its command exited with status 3; its log ends: mkdir: "));
}

TEST_CASE("the loop runs on while a readiness probe hangs, and no earlier result counts") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string gate = (folder / "gate").string(), began = (folder / "began").string();
  const std::string healthy = (folder / "healthy").string();
  chaos::experiment::PartPlan plan;
  plan.name = "payout";
  plan.target = chaos::test::command_target({"sleep", "1000"});
  // It finds the part healthy, and then waits before it says so.
  plan.probe.command = {"sh", "-c",
                        "test -e " + healthy + " || exit 1; touch " + began + "; until test -e " +
                            gate + "; do sleep 0.01; done"};
  plan.probe.timeout_ms = 60'000;
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  std::ofstream(healthy).flush();
  REQUIRE(comes([&] { return !part.serves() && fs::exists(began); }));
  fs::remove(healthy);
  bool gone = false;
  REQUIRE(part.kill(SIGKILL, [&](const Status&) { gone = true; }).ok());
  REQUIRE(loop.run_until([&] { return gone; }, kPartTimeout));
  std::optional<bool> back;
  REQUIRE(part.bring_back(kPartTimeout, [&](const Result<Incarnation>& now) { back = now.ok(); }));
  std::ofstream(gate).flush();
  CHECK_FALSE(loop.run_until([&] { return back.has_value(); }, milliseconds(400)));
  std::ofstream(healthy).flush();
  CHECK(loop.run_until([&] { return back.value_or(false); }, kPartTimeout));
  CHECK(part.end(kPartTimeout).ok());
}

TEST_CASE("a program that is asked something ends within its limits, which are named") {
  const auto why = [](const std::string& script, Duration limit) {
    const Result<std::string> said = program_answer({"sh", "-c", script}, limit);
    return said ? "said " + *said : unmasked(said.error().message);
  };
  CHECK(why("exec >&- 2>&-; exec sleep 1000", milliseconds(100)) == "sh: no answer in 100 ms");
  CHECK(why("exec yes", kPartTimeout) == "sh: it wrote more than 64 KiB");
  CHECK(why("exit 3", kPartTimeout) == "sh: it failed: it exited with status 3");
  CHECK(why("echo no; echo password=Sesame99; exit 1", kPartTimeout) == "sh: password=***");
  // A child in the background keeps the pipe open.
  const Result<std::string> child =
      program_answer({"sh", "-c", "sleep 1000 & echo $!"}, kPartTimeout);
  REQUIRE(child.ok());
  CHECK(HeldProcess::hold_unread(parse_pid(*child).value()).value().signal(SIGKILL).ok());
}
