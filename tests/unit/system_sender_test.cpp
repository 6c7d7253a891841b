// Which part sent a message: real processes connect to a socket that stands for a tap.
#include <algorithm>
#include <csignal>
#include <fstream>

#include <netinet/in.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/start_apart.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/experiment/schedule.h"
#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/sender.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::targets;
using chaos::targets::SenderRelation;

namespace {

constexpr int kWaitMs = 120'000;

// Each argument is a step. It writes a file named by its first argument when it has done them all.
constexpr char kActor[] = R"(
import os, socket, subprocess, sys, time
kept = []
for step, value in (word.split("=", 1) for word in sys.argv[2:]):
    if step == "call":
        host, port = value.rsplit(":", 1)
        kept.append(socket.create_connection((host.strip("[]"), port)))
        kept[-1].send(b"x")
    elif step == "accept":
        kept.append(listener.accept()[0])
    elif step == "listen":
        listener = socket.create_server(("127.0.0.1", int(value.split(":")[1])))
        open(sys.argv[1], "w").close()
    elif step == "spawn":
        subprocess.Popen(["bash", "-c", "exec 3<>/dev/tcp/%s/%s; sleep 600" % (*value.split(":"),)])
open(sys.argv[1], "w").close()
time.sleep(600)
)";

struct Listener {
  explicit Listener(const char* place = "127.0.0.1:1") {
    chaos::tap::SocketAddress at = chaos::tap::loopback_addresses(place).value().front();
    reinterpret_cast<sockaddr_in*>(&at.storage)->sin_port = 0;  // where IPv6 has it, too
    socket = ::socket(at.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    REQUIRE((::bind(socket, at.get(), at.size()) == 0 && ::listen(socket, 8) == 0));
    address = chaos::tap::local_address(socket);
  }
  ~Listener() { ::close(socket); }
  int socket = -1;
  std::string address;
};

struct Services {
  runtime::test::TemporaryFolder folder;
  Listener tap;
  std::vector<RunningPart> parts;
  std::vector<pid_t> started;
  std::vector<int> accepted;

  ~Services() {
    for (const pid_t pid : started) {
      if (auto held = chaos::HeldProcess::hold(pid))
        static_cast<void>(chaos::signal_tree(std::move(held).value(), SIGKILL));
      ::waitpid(pid, nullptr, 0);
    }
    for (const int socket : accepted) ::close(socket);
  }

  // Without a name it is not a part.
  void run(const std::string& name, std::vector<std::string> words, const std::string& ready) {
    started.push_back(chaos::start_apart(std::move(words), (folder / "log").string()).value());
    if (!name.empty()) parts.push_back({name, started.back()});
    for (int ms = 0; ms < kWaitMs && !std::filesystem::exists(ready); ms += 10) ::usleep(10'000);
    REQUIRE(std::filesystem::exists(ready));
  }
  void start(const std::string& name, const std::string& script,
             const std::vector<std::string>& steps = {}) {
    const std::string path = (folder / script).string();
    if (!std::filesystem::exists(path)) std::ofstream(path) << "# " << script << kActor;
    const std::string ready = (folder / std::to_string(started.size())).string();
    std::vector<std::string> words{"python3", "-S", path, ready};
    words.insert(words.end(), steps.begin(), steps.end());
    run(name, words, ready);
  }
  // A native program with the name of a queue that no other test runs.
  void start_store(const std::string& name, const std::string& program = "beanstalkd") {
    const std::string path = (folder / program).string();
    if (!std::filesystem::exists(path))
      std::ofstream(path) << std::ifstream("/bin/sleep").rdbuf() << program;
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
    run(name, {path, "600"}, path);
  }
  // Where it listens.
  std::string start_haproxy() {
    const std::string address = Listener().address, config = (folder / "haproxy.cfg").string();
    const std::string ready = (folder / "haproxy.sock").string();
    std::ofstream(config) << "global\n maxconn 20\nlisten out\n timeout client 10m\n"
                          << " timeout server 10m\n timeout connect 10m\n bind " << address
                          << "\n server tap " << tap.address << "\nfrontend up\n bind " << ready
                          << "\n";
    run("", {ROULETTE_SOURCE_DIR "/build/haproxy/usr/sbin/haproxy", "-db", "-f", config}, ready);
    return address;
  }
  // Of the next connection.
  SenderTrace trace(const Listener& at) {
    pollfd waiting{at.socket, POLLIN, 0};
    REQUIRE(::poll(&waiting, 1, kWaitMs) == 1);
    accepted.push_back(::accept4(at.socket, nullptr, nullptr, SOCK_CLOEXEC));
    return {{chaos::tap::remote_address(accepted.back()),
             chaos::tap::local_address(accepted.back()), "", ""},
            parts};
  }
  SenderTrace trace() { return trace(tap); }
};

Result<chaos::experiment::Experiment> with_fault(const std::string& fault,
                                                 const std::string& part = "b") {
  return chaos::experiment::parse_experiment(
      "title: t\ndescription: d\nextensions:\n- name: quorum-roulette\n  version: 1\n"
      "  workload: {duration_s: 20}\n  system:\n"
      "    chain: {rpc: 'http://127.0.0.1:1', cookie: c}\n"
      "    taps: {t: {listen: '[::1]:2', to: 'localhost:1'}}\n"
      "    payment: {request: {url: 'http://127.0.0.1:3/{address}'}, accepted: [200]}\n"
      "    parts: {a: {command: [a], returns_within_ms: 900}, " +
          part + ": {command: [b]}}\n  faults: [{" + fault + "}]\n",
      "e.yaml");
}

}  // namespace

TEST_CASE("the sender is the part whose process, or whose child, has the connection") {
  Services all;
  all.start("one", "a.py");
  all.start("api", "b.py");
  all.start("two", "a.py", {GENERATE("call=", "spawn=") + all.tap.address});
  SenderTrace trace = all.trace();
  CHECK(trace.part() == "two");
  CHECK(trace.relative_to("two").relation == SenderRelation::Victim);
  CHECK(trace.relative_to("one").relation == SenderRelation::OtherInstance);
  CHECK(trace.relative_to("api").relation == SenderRelation::OtherProgram);
}

TEST_CASE("a copy of a script under another name is another instance of it") {
  Services all;
  all.start("blue", "blue.py");
  std::filesystem::copy_file(all.folder / "blue.py", all.folder / "green.py");
  all.start("green", "green.py", {"call=" + all.tap.address});
  CHECK(all.trace().relative_to("blue").relation == SenderRelation::OtherInstance);
}

TEST_CASE("a sender that the file does not name is a replica, a client of the victim, or a doubt") {
  Services all;
  const std::string store = Listener().address;
  all.start("only", "a.py", {"listen=" + store, "accept="});
  SenderRelation wanted = SenderRelation::Unknown;
  SECTION("a replica") {
    all.start("", "a.py", {"call=" + all.tap.address});
    wanted = SenderRelation::OtherInstance;
  }
  SECTION("the victim is its database") {
    std::filesystem::remove(all.folder / "0");
    all.start("", "b.py", {"call=" + store, "call=" + all.tap.address});
    for (int ms = 0; ms < kWaitMs && !std::filesystem::exists(all.folder / "0"); ms += 10)
      ::usleep(10'000);
    wanted = SenderRelation::OtherProgram;
  }
  SECTION("nothing connects them") {
    all.start("", "b.py", {"call=" + all.tap.address});
  }
  const Sender sender = all.trace().relative_to("only");
  CHECK(sender.part.empty());
  CHECK(sender.relation == wanted);
  CHECK_THAT(sender.described, Catch::Contains(".py), which is not a part"));
}

TEST_CASE("a message is traced through HAProxy while one part is its client") {
  Services all;
  const std::string proxy = all.start_haproxy();
  all.start("idle", "a.py");
  all.start("db", "b.py");
  all.start("one", "a.py", {"call=" + proxy});
  SenderTrace alone = all.trace();
  CHECK(alone.part() == "one");
  CHECK(alone.relative_to("one").relation == SenderRelation::Victim);
  CHECK(alone.relative_to("idle").relation == SenderRelation::OtherInstance);
  all.start("two", "a.py", {"call=" + proxy});
  SenderTrace shared = all.trace();
  CHECK(shared.part().empty());
  CHECK(shared.relative_to("one").relation == SenderRelation::Unknown);
  CHECK(shared.relative_to("idle").relation == SenderRelation::OtherInstance);
  CHECK(shared.relative_to("db").relation == SenderRelation::OtherProgram);
}

TEST_CASE("a program that serves another instance of the victim may be a proxy") {
  Services all;
  const std::string relay = Listener().address;
  all.start(GENERATE("", "relay"), "b.py",
            {"listen=" + relay, "accept=", "call=" + all.tap.address});
  all.start("idle", "a.py");
  // The relay calls on when it has accepted a connection, here through a second relay or directly.
  std::string entry = relay;
  if (GENERATE(false, true)) {
    entry = Listener().address;
    all.start("", "c.py", {"listen=" + entry, "accept=", "call=" + relay});
  }
  all.start("busy", "a.py", {"call=" + entry});
  SenderTrace trace = all.trace();
  CHECK(trace.relative_to("idle").relation == SenderRelation::Unknown);
  CHECK(trace.relative_to("busy").relation == SenderRelation::OtherProgram);
}

TEST_CASE("a sender that cannot be found may be an instance of any victim but a lone store") {
  Services all;
  all.start("one", "lonely.py");
  all.start("script", "beanstalkd.py");
  all.start_store("queue");
  SenderTrace trace({}, all.parts);
  CHECK(trace.relative_to("one").relation == SenderRelation::Unknown);
  CHECK(trace.relative_to("script").relation == SenderRelation::Unknown);
  CHECK(trace.relative_to("queue").relation == SenderRelation::OtherProgram);
  all.start_store("");
  CHECK(SenderTrace({}, all.parts).relative_to("queue").relation == SenderRelation::Unknown);
}

TEST_CASE("a sender that cannot be found is not a witness, which is known by its exact name") {
  Services all;
  all.start_store("node", "bitcoind");
  all.start_store("service", "bitcoin-payouts");
  SenderTrace trace({}, all.parts);
  CHECK(trace.relative_to("node").relation == SenderRelation::OtherProgram);
  CHECK(trace.relative_to("service").relation == SenderRelation::Unknown);
}

TEST_CASE("a sender that is not a part and that nothing connects with the victim is a doubt") {
  Services all;
  all.start("idle", "a.py");
  all.start_store("queue", "nsqd");
  all.start("", "b.py", {"call=" + all.tap.address});
  SenderTrace trace = all.trace();
  CHECK(trace.relative_to("idle").relation == SenderRelation::Unknown);
  CHECK(trace.relative_to("queue").relation == SenderRelation::OtherProgram);
}

TEST_CASE("an approval of a fault that hits the sender lists every part") {
  const chaos::experiment::Experiment experiment =
      with_fault("target: sender, trigger: {point: t.m.answer.before}, signal: SIGKILL").value();
  const json facts =
      chaos::evidence::govern::plan_facts(experiment, chaos::experiment::draw_schedule(experiment));
  CHECK(facts["targets"].dump() ==
        R"*(["a (started by the run: a)","b (started by the run: b)"])*");
  CHECK(facts["blast_radius"].dump() == R"({"a":1,"b":1})");
}

TEST_CASE("the sender is a target of faults at a message, unless a part has that name") {
  const std::string point = ", trigger: {point: t.m.answer.before}, signal: SIGKILL";
  const std::string timed = ", trigger: {at_ms: 1}, signal: SIGKILL";
  const auto victim = [](const Result<chaos::experiment::Experiment>& experiment) {
    if (!experiment) return experiment.error().message;
    return chaos::experiment::draw_schedule(*experiment).instances.at(0).victims.at(0).name;
  };
  CHECK(victim(with_fault("target: sender" + point)) == chaos::experiment::kSender);
  CHECK(victim(with_fault("target: {part: sender}" + point)) == chaos::experiment::kSender);
  CHECK(victim(with_fault("target: {part: sender}" + timed, "sender")) == "sender");
  CHECK(victim(with_fault("target: sender" + point, "sender")) == chaos::experiment::kSender);
  CHECK(with_fault("target: {part: a}, other_instance: true" + point)->faults.at(0).other_instance);
  const std::pair<std::string, std::string> refused[] = {
      {"target: sender" + timed, "only a message has a sender"},
      {"target: a" + point, "write {part: NAME}"},
      {"target: sender, other_instance: true" + point, "other_instance applies only"},
      {"target: {part: a}, other_instance: true" + timed, "other_instance applies only"},
      {"target: sender, recover: {how: restart, after_ms: 900}" + point, "returns_within_ms"}};
  for (const auto& [fault, why] : refused)
    CHECK_THAT(victim(with_fault(fault)), Catch::StartsWith("e.yaml:12") && Catch::Contains(why));
}
