// Disk faults and system-call points of a user's parts, on real Python and shell programs. The test
// takes the place of the fault engine.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/experiment.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/targets/system/system_subject.h"
#include "common/runtime/ports.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets {
namespace {

namespace fs = std::filesystem;
using Catch::Contains;
using experiment::PartNeeds;
using targets::RecoverHow;

constexpr Duration kTimeout = seconds(60);

constexpr char kPythonStart[] = R"(
import os, sys, time
os.chdir(sys.argv[1])
def put(name, text, sync=False, flags=os.O_APPEND):
  fd = os.open(name, os.O_WRONLY | os.O_CREAT | flags)
  os.write(fd, text.encode())
  if sync: os.fdatasync(fd)
  os.close(fd)
def sync(name): os.fsync(os.open(name, os.O_RDONLY))
)";

std::string message_of(const Status& status) {
  return status ? "" : status.error().message;
}

class Rig final : FaultObserver, VictimWatcher, PointWatcher {
 public:
  Rig() { fs::create_directories(folder / "run/work"); }
  ~Rig() {
    if (subject) subject->abandon();
  }

  // A program in the data directory NAME. It runs `before` at once, and `work` after go().
  void add(const std::string& name, const PartNeeds& needs, const std::string& work,
           const std::string& before = "") {
    const std::string code = kPythonStart + before + "\nput('../ready-" + name +
                             "', '')\nwhile not os.path.exists('../go'): time.sleep(0.01)\n" +
                             work + "\nput('../done-" + name + "', '')\ntime.sleep(600)\n";
    fs::create_directory(folder / name);
    experiment::PartPlan& part = plan.parts.emplace_back();
    part.name = name;
    part.target =
        chaos::test::command_target({"python3", "-S", "-c", code, (folder / name).string()});
    part.probe.command = {"test", "-e", (folder / ("ready-" + name)).string()};
    part.data = {(folder / name).string(), true};
    part.needs = needs;
  }

  void start() {
    subject.emplace(loop, plan, (folder / "run").string(), "");
    subject->observe(*this);
    subject->watch(this, this);
    REQUIRE(message_of(subject->start([](const std::string&) {})).empty());
  }
  void go() { std::ofstream(folder / "go") << ""; }
  void wait_for(const std::function<bool()>& done) {
    for (const Instant until = loop.now() + kTimeout; !done() && loop.now() < until;)
      static_cast<void>(loop.run_until(done, milliseconds(10)));
    INFO(read("run/work/a.log"));
    REQUIRE(done());
  }
  void wait_until_done() {
    wait_for([this] { return has("done-a"); });
  }
  void work() {
    start();
    subject->allow_faults();
    go();
    wait_until_done();
  }
  End await_end() {
    wait_for([this] { return end.has_value(); });
    return std::exchange(end, std::nullopt).value_or(End{});
  }
  void kill() {
    REQUIRE(victims().signal(a, SIGKILL) == 0);
    await_end();
  }
  power::PowerLoss cut_power() {
    REQUIRE(victims().cut_power(a) == 0);
    return await_end().lost.value_or(power::PowerLoss{.doubt = "nothing was reported"});
  }
  // Starts the parts, and calls `fault` at the point.
  void at(const std::string& point, std::uint64_t passes, std::function<void()> fault) {
    start();
    on_hit = std::move(fault);
    subject->points().arm(a, {1, point, passes});
    subject->allow_faults();
    go();
    wait_for([this] { return hits > 0; });
  }

  PartVictims& victims() { return dynamic_cast<PartVictims&>(subject->victims()); }
  [[nodiscard]] bool has(const std::string& name) const { return fs::exists(folder / name); }
  [[nodiscard]] std::string read(const std::string& name) const {
    std::ifstream in(folder / name);
    return in ? std::string(std::istreambuf_iterator<char>(in), {}) : "(missing)";
  }

  const Victim a = victim_named("a");
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  experiment::SystemPlan plan;
  std::optional<SystemSubject> subject;
  std::function<void()> on_hit;
  std::optional<End> end;
  int hits = 0;
  bool is_paused = false;

 private:
  void hit(const Victim&, const Hit&) override {
    ++hits;
    on_hit();
  }
  void ended(const Victim&, const End& how) override { end = how; }
  void paused(const Victim&) override { is_paused = true; }
  bool explains(const Victim&, const End&) const override { return false; }
  void winds_down(const Victim&) override {}
  void went_on(const Victim&) override {}
  void serves(const Victim&) override {}
  void stays_away(const Victim&, const std::string&) override {}
  bool is_witness_address(const std::string&) const override { return false; }
  bool is_witness(const Part&) const override { return false; }
  std::string why_no_faults() const override { return ""; }
  void before_fault() override {}
  void before_witness_ends(const std::string&) override {}
  void after_signal() override {}
  void recovered() override {}
  void record(const record::TapMessage&) override {}
  void delivered(const record::TapMessage&) override {}
  void while_held(const record::TapMessage&, const std::function<void()>&) override {}
};

TEST_CASE("a part's power loss keeps what ordinary programs have synced, and nothing else") {
  Rig rig;
  rig.add("a", {.power_loss = true}, R"(
import subprocess, threading
put('log', 'synced', True); put('log', ' lost')
put('direct', 'synced', flags=os.O_SYNC)
os.makedirs('new/deep'); put('new/deep/file', 'synced', True)
put('safe/next', 'new', True); os.rename('safe/next', 'safe/state'); sync('safe')
put('unsafe/next', 'new', True); os.rename('unsafe/next', 'unsafe/state')
os.rename('queue/job', 'sent/job'); sync('sent')
open('marks/7', 'w').close()
threads = [threading.Thread(target=put, args=('shared', 'x', True)) for _ in range(9)]
[t.start() for t in threads]; [t.join() for t in threads]
subprocess.run('echo synced > child; sync child; echo lost >> child', shell=True, check=True)
)");
  for (const char* name : {"safe", "unsafe", "queue", "sent", "marks"})
    fs::create_directory(rig.folder / "a" / name);
  for (const char* name : {"safe/state", "unsafe/state", "queue/job"})
    std::ofstream(rig.folder / "a" / name) << "old";
  rig.work();
  const power::PowerLoss lost = rig.cut_power();
  CHECK(lost.doubt.empty());
  CHECK(lost.writes == 2);
  for (const char* name : {"a/log", "a/direct", "a/new/deep/file"})
    CHECK(rig.read(name) == "synced");
  CHECK(rig.read("a/child") == "synced\n");
  CHECK(rig.read("a/shared") == "xxxxxxxxx");
  CHECK(rig.read("a/safe/state") == "new");
  CHECK(rig.read("a/unsafe/state") == "old");
  CHECK(rig.read("a/sent/job") == "old");
  CHECK_FALSE(rig.has("a/queue/job"));
  CHECK_FALSE(rig.has("a/marks/7"));
}

TEST_CASE("SQLite keeps its commits over a power loss, unless it does not sync them") {
  Rig rig;
  rig.add("a", {.power_loss = true}, R"(
import sqlite3
open_ones, rows = [], []
again = os.path.exists('../again')
for name in ('DELETE-FULL', 'WAL-FULL', 'WAL-NORMAL', 'DELETE-OFF'):
  db = sqlite3.connect(name, isolation_level=None); open_ones.append(db)
  db.execute('pragma journal_mode=' + name.split('-')[0])
  db.execute('create table if not exists t(x)')
  db.execute('pragma synchronous=' + name.split('-')[1])
  for i in range(0 if again else 3): db.execute('insert into t values(1)')
  rows.append(db.execute('select count(*) from t').fetchone()[0])
put('../rows', str(rows), flags=os.O_TRUNC); put('../again', '')
)");
  rig.work();
  CHECK(rig.read("rows") == "[3, 3, 3, 3]");
  CHECK(rig.cut_power().doubt.empty());
  fs::remove(rig.folder / "done-a");
  REQUIRE(rig.victims().bring_back(rig.a).ok());
  rig.wait_until_done();
  CHECK(rig.read("rows") == "[3, 3, 0, 0]");
}

TEST_CASE("a part's power loss is in doubt where its writes were not seen") {
  Rig rig;
  SECTION("a file is mapped") {
    rig.add("a", {.power_loss = true},
            "import mmap\nput('m', 'abc', True); mmap.mmap(os.open('m', os.O_RDWR), 3)[0] = 65");
    rig.work();
    CHECK_THAT(rig.cut_power().doubt, Contains("mapped for writing"));
  }
  SECTION("a file was moved out, and is not changed there") {
    rig.add("a", {.power_loss = true}, "put('out', 'abc'); os.rename('out', '../out')");
    rig.work();
    CHECK_THAT(rig.cut_power().doubt, Contains("a name outside"));
    CHECK(rig.read("out") == "abc");
  }
  SECTION("a folder was moved in") {
    rig.add("a", {.power_loss = true}, "os.mkdir('../new'); os.rename('../new', 'new')");
    rig.work();
    CHECK_THAT(rig.cut_power().doubt, Contains("were not followed"));
  }
  SECTION("the data is elsewhere") {
    rig.add("a", {.power_loss = true}, "put('../elsewhere', 'abc', True)");
    rig.work();
    CHECK_THAT(rig.cut_power().doubt, Contains("no write to"));
  }
}

TEST_CASE("a rollback restores the data of the start, and a wipe leaves an empty directory") {
  Rig rig;
  rig.add("a", {.wipe = true, .rollback = true},
          "put('sub/nonce', '1', flags=0); put('new', 'x'); os.remove('link')",
          "os.mkdir('sub', 0o750); put('sub/nonce', '0'); os.symlink('sub/nonce', 'link')");
  rig.work();
  CHECK_THAT(message_of(rig.victims().take_records(rig.a, RecoverHow::Wiped, 1)),
             Contains("restarted"));
  rig.kill();
  CHECK(message_of(rig.victims().take_records(rig.a, RecoverHow::RolledBack, 1)).empty());
  CHECK(rig.read("a/link") == "0");
  CHECK_FALSE(rig.has("a/new"));
  CHECK((fs::status(rig.folder / "a/sub").permissions() & fs::perms::others_all) ==
        fs::perms::none);
  CHECK(message_of(rig.victims().take_records(rig.a, RecoverHow::RolledBack, 2)).empty());

  fs::create_directory_symlink("../run", rig.folder / "a/out");
  CHECK_THAT(message_of(rig.victims().take_records(rig.a, RecoverHow::Wiped, 3)),
             Contains("leads outside"));
  CHECK(rig.has("a/sub/nonce"));
  fs::remove(rig.folder / "a/out");
  CHECK(message_of(rig.victims().take_records(rig.a, RecoverHow::Wiped, 4)).empty());
  CHECK(fs::is_empty(rig.folder / "a"));
  CHECK_THAT(message_of(rig.victims().take_records(rig.a, RecoverHow::Wiped, 5)),
             Contains("is empty"));
  CHECK_THAT(rig.read("run/state/parts.ndjson"),
             Contains(R"("fault_id":1,"files":3,"part":"a","record":"rolled-back")") &&
                 Contains(R"("record":"copied")") && Contains(R"("fault_id":2,"files":0,)") &&
                 !Contains(R"("fault_id":5)"));
}

TEST_CASE("the rollback of a directory that stays empty is refused, as `data.dir` may be wrong") {
  Rig rig;
  rig.add("a", {.rollback = true}, "pass", "pass");
  rig.work();
  rig.kill();
  CHECK_THAT(message_of(rig.victims().take_records(rig.a, RecoverHow::RolledBack, 1)),
             Contains("is empty"));
}

TEST_CASE("a data directory is refused if a change could reach beyond its part") {
  Rig rig;
  rig.add("a", {}, "");
  rig.add("b", {}, "");
  const auto path = [&](const char* name) { return (rig.folder / name).string(); };
  experiment::PartPlan part = rig.plan.parts.front();
  part.data.experiment_file = path("files/experiment.yaml");
  const auto refusal = [&](const std::string& dir) {
    part.data.dir = dir;
    return message_of(check_data_directory(rig.plan, part, path("runs/1")));
  };
  CHECK(refusal(path("a/")).empty());
  CHECK(refusal(path("not/yet")).empty());
  CHECK_THAT(refusal("/"), Contains("system folder"));
  CHECK_THAT(refusal("."), Contains("working folder"));
  CHECK_THAT(refusal(path("files")), Contains("experiment file"));
  CHECK_THAT(refusal(path("runs")), Contains("run folder"));
  CHECK_THAT(refusal(path("runs/1/state")), Contains("run folder"));
  CHECK_THAT(refusal(path("a/../b/inner")), Contains("data directory of b"));
  fs::create_directory_symlink("a", rig.folder / "link");
  CHECK_THAT(refusal(path("link/")), Contains("symbolic link"));
  rig.start();
  CHECK_THAT(refusal(path("a")), Contains("uses it"));
  part.data.disposable = false;
  CHECK_THAT(refusal(path("not/yet")), Contains("not marked as disposable"));
}

TEST_CASE("a power loss at an fsync keeps that write only if it comes after the call") {
  const bool after = GENERATE(false, true);
  Rig rig;
  rig.add("a", {.power_loss = true, .file_points = true},
          "for n in '123': put('other', n, True); put('x.log', n, True); put('../went-on', n)");
  rig.at(after ? "a.fsync(*.log).after" : "a.fsync(*.log).before", 2,
         [&] { CHECK(rig.victims().cut_power(rig.a) == 0); });
  rig.await_end();
  CHECK(rig.read("a/x.log") == (after ? "12" : "1"));
  CHECK(rig.read("went-on") == "1");
  CHECK_THAT(rig.read("run/state/parts.ndjson"), Contains("a/x.log"));
  const std::vector<record::OwnDelay> holds = rig.subject->take_holds();
  REQUIRE(holds.size() == 1);
  CHECK(holds[0].cause == record::OwnDelay::kCall);
}

TEST_CASE("a power loss at the sync of a rewrite leaves the file empty, and undoes several") {
  const bool once = GENERATE(false, true);
  Rig rig;
  rig.add("a", {.power_loss = true, .file_points = true},
          std::string(once ? "" : "put('state', 'newer', flags=os.O_TRUNC)\n") +
              "put('state', 'newest', True, os.O_TRUNC)");
  std::ofstream(rig.folder / "a/state") << "old";
  rig.at("a.fsync(state).before", 1, [&] { CHECK(rig.victims().cut_power(rig.a) == 0); });
  rig.await_end();
  CHECK(rig.read("a/state") == (once ? "" : "old"));
}

TEST_CASE("a sync that comes after the point of a power loss does not count, and one before does") {
  Rig rig;
  rig.add("a", {.power_loss = true}, R"(
put('log', 'before', True); put('../synced', '')
while not os.path.exists('../at-point'): time.sleep(0.01)
put('log', ' after'); put('../syncs', ''); sync('log')
)");
  rig.start();
  rig.subject->allow_faults();
  const Instant began = rig.loop.now();
  rig.go();
  rig.wait_for([&] { return rig.has("synced"); });
  const Instant point = rig.loop.now();
  const auto held = rig.victims().hold_syncs({1, "", 1, "a", true});
  std::ofstream(rig.folder / "at-point") << "";
  rig.wait_for([&] { return rig.has("syncs"); });
  CHECK_FALSE(rig.loop.run_until([&] { return rig.has("done-a"); }, milliseconds(300)));
  CHECK(rig.victims().has_outrun_power_loss(rig.a, began));
  CHECK_FALSE(rig.victims().has_outrun_power_loss(rig.a, point));
  CHECK(rig.cut_power().doubt.empty());
  CHECK(rig.read("a/log") == "before");
}

TEST_CASE("a kill at a rename leaves the old name before it and the new name after it") {
  const bool after = GENERATE(false, true);
  Rig rig;
  rig.add("a", {.file_points = true}, "put('next', ''); os.rename('next', 'state')");
  rig.at(after ? "a.rename(state).after" : "a.rename.before", 1,
         [&] { CHECK(rig.victims().signal(rig.a, SIGKILL) == 0); });
  rig.await_end();
  CHECK(rig.has("a/state") == after);
  CHECK(rig.has("a/next") != after);
  CHECK_FALSE(rig.has("done-a"));
}

// Part b appends what it receives to b/got; `sending` uses the connected socket `s`.
std::string add_peers(Rig& rig, const std::string& sending) {
  const auto ports = runtime::free_ports(1);
  REQUIRE(ports.ok());
  const std::string port = std::to_string(ports->front());
  rig.add("a", {.send_points = true},
          "import socket\npair = socket.socketpair(); pair[0].send(b'wake up')\n"
          "s = socket.create_connection(('127.0.0.1', " +
              port + "))\n" + sending);
  rig.add("b", {},
          "c = server.accept()[0]\nput('got', '')\n"
          "while data := c.recv(1 << 20): put('got', data.decode())",
          "import socket\nserver = socket.create_server(('127.0.0.1', " + port + "))");
  return port;
}

TEST_CASE("a kill at a send delivers that message only if it comes after the call") {
  const bool after = GENERATE(false, true);
  Rig rig;
  const std::string port = add_peers(
      rig, "s.send(b'1'); os.write(s.fileno(), b'2'); s.sendmsg([b'3', b'3']); s.send(b'4')");
  rig.at(after ? "a.send(" + port + ").after" : "a.send.before", 3, [&] {
    const auto& senders = dynamic_cast<const Senders&>(rig.subject->points());
    CHECK(senders.sender(experiment::kSender).part == "a");
    CHECK(senders.sender(experiment::kReceiver).receiver == "b");
    CHECK(rig.victims().signal(rig.a, SIGKILL) == 0);
  });
  rig.wait_for([&] { return rig.has("done-b"); });
  CHECK(rig.read("b/got") == (after ? "1233" : "12"));
}

TEST_CASE("a send that was held after the call is complete, and is not repeated") {
  Rig rig;
  add_peers(rig,
            "assert os.writev(s.fileno(), [b'a' * 6000000, b'b' * 6000000]) == 12000000\n"
            "s.close()");
  rig.at("a.send.after", 1, [] {});
  rig.wait_for([&] { return rig.has("done-a") && rig.has("done-b"); });
  const bool same = rig.read("b/got") == std::string(6'000'000, 'a') + std::string(6'000'000, 'b');
  CHECK(same);
}

TEST_CASE("a part that is paused before a call makes it only when it is resumed") {
  Rig rig;
  rig.add("a", {.file_points = true},
          "import threading\nput('next', '')\n"
          "t = threading.Thread(target=os.rename, args=('next', 'state')); t.start(); t.join()");
  rig.at("a.rename.before", 1, [&] { CHECK(rig.victims().signal(rig.a, SIGSTOP) == 0); });
  rig.wait_for([&] { return rig.is_paused; });
  CHECK_FALSE(rig.has("a/state"));
  REQUIRE(rig.victims().resume(rig.a).ok());
  rig.wait_until_done();
  CHECK(rig.has("a/state"));
}

TEST_CASE("calls count only once faults are allowed, and the count continues after a restart") {
  Rig rig;
  rig.add("a", {.file_points = true},
          "while not os.path.exists('../now'): time.sleep(0.01)\n"
          "for n in '12': put('log', n, True)",
          "for n in '123': put('early', n, True)");
  rig.add("b", {}, "");
  rig.start();
  rig.on_hit = [&] { CHECK(rig.read("a/log") == "12121"); };
  rig.subject->points().arm(rig.a, {1, "a.fsync.before", 3});
  rig.go();
  for (int incarnation = 1; incarnation <= 3; ++incarnation) {
    std::ofstream(rig.folder / "now") << "";
    rig.wait_until_done();
    if (incarnation == 3) break;
    if (incarnation == 1) rig.subject->allow_faults();
    rig.kill();
    for (const char* name : {"done-a", "ready-a", "now"}) fs::remove(rig.folder / name);
    REQUIRE(rig.victims().bring_back(rig.a).ok());
    rig.wait_for([&] { return rig.victims().serving(rig.a); });
  }
  CHECK(rig.hits == 1);
}

TEST_CASE("a part that is left down is not restarted, and is not a problem at the end") {
  Rig rig;
  rig.add("a", {}, "");
  rig.work();
  std::ofstream(rig.folder / "run/work/tool-0.events.ndjson") << "";
  rig.kill();
  rig.victims().leave_down(rig.a);
  fs::remove(rig.folder / "ready-a");
  const auto nothing = [] { return Status{}; };
  CHECK(message_of(rig.subject->finish({nothing, nothing}, [](const std::string&) {})).empty());
  CHECK_FALSE(rig.has("ready-a"));
}

TEST_CASE("a point at a system call is read with its file or port") {
  const auto point = experiment::parse_call_point("signer-1.fsync(db/a.b(1).wal).after");
  const experiment::CallPoint read = point.value_or(experiment::CallPoint{});
  CHECK(read.part == "signer-1");
  CHECK(read.call == "fsync");
  CHECK(read.filter == "db/a.b(1).wal");
  CHECK(read.after);
  for (const char* other : {"a.send.request.before", "a.fsync().before", "a.fsync(x.before",
                            "a.open.before", "fsync.before", ".fsync.after", "a.fsync"})
    CHECK_FALSE(experiment::parse_call_point(other).has_value());
}

}  // namespace
}  // namespace roulette::chaos::targets
