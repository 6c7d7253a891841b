// Parts that a container's engine keeps: found, struck from outside, brought back. The engine here
// answers as the Engine API documents it; its containers are plain processes.
#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <mutex>
#include <thread>

#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/experiment/system_plan.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/process/kill_hazard.h"
#include "common/json/json.h"
#include "tests/unit/part_targets.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::targets;
using roulette::json;

namespace {

constexpr Duration kContainerTimeout = seconds(60);

std::string group_of(pid_t pid) {
  std::ifstream in("/proc/" + std::to_string(pid) + "/cgroup");
  std::string line;
  std::getline(in, line);
  return line;
}

// One container, "books".
class Engine {
 public:
  explicit Engine(const std::string& path) : path_(path) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path.copy(static_cast<char*>(at.sun_path), path.size());
    listener_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    REQUIRE(::bind(listener_, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
    REQUIRE(::listen(listener_, 8) == 0);
    start();
    thread_ = std::thread([this] { serve(); });
  }
  ~Engine() {
    over_ = true;
    thread_.join();
    ::close(listener_);
    if (pid_ > 1) {
      ::kill(pid_, SIGKILL);
      ::waitpid(pid_, nullptr, 0);
    }
  }
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  std::vector<std::string> asked() const {
    const std::lock_guard lock(shared_);
    return asked_;
  }
  std::atomic<int> says_pid = -1;      // in place of the truth
  std::atomic<bool> says_id = true;    // the one that stands in the process's group
  std::atomic<bool> restarts = false;  // its policy; this engine never follows it
  std::atomic<bool> removes = false;   // --rm
  enum class Data : std::uint8_t { None, Tmpfs, TmpfsVolume, DiskVolume };
  std::atomic<Data> data = Data::None;

 private:
  void start() {
    std::array<std::string, 2> words{"sleep", "1000"};
    std::array<char*, 3> argv{words[0].data(), words[1].data(), nullptr};
    REQUIRE(::posix_spawnp(&pid_, "sleep", nullptr, nullptr, argv.data(), environ) == 0);
    ++starts_;
  }

  std::string state() {
    if (pid_ > 0 && ::waitpid(pid_, nullptr, WNOHANG) == pid_) pid_ = 0;
    const int pid = says_pid >= 0 ? says_pid.load() : pid_;
    const json volume{{"Type", "volume"}, {"Name", "pages"}, {"Destination", "/data"}};
    return json{{"Id", says_id ? group_of(::getpid()) : std::string(64, 'f')},
                {"Image", "sha256:" + std::string(64, 'a')},
                {"Config", {{"Image", "books:1"}, {"Volumes", {{"/data", json::object()}}}}},
                {"Mounts", data > Data::Tmpfs ? json::array({volume}) : json()},
                {"State",
                 {{"Status", pid_ > 0 ? "running" : "exited"},
                  {"Restarting", false},
                  {"Pid", pid},
                  {"ExitCode", pid_ > 0 ? 0 : 137},
                  {"StartedAt", "start " + std::to_string(starts_)}}},
                {"HostConfig",
                 {{"AutoRemove", removes.load()},
                  {"Tmpfs", {{data == Data::Tmpfs ? "/data" : "/run", ""}}},
                  {"RestartPolicy", {{"Name", restarts ? "always" : "no"}}}}}}
        .dump();
  }

  void answer(int client) {
    std::string head;
    for (char c; !head.ends_with("\r\n\r\n") && ::recv(client, &c, 1, 0) == 1;) head += c;
    const std::string what = head.substr(0, head.find(" HTTP/"));
    {
      const std::lock_guard lock(shared_);
      asked_.push_back(what);
    }
    std::string out = "HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\n{}";
    if (what == "GET /containers/books/json") {
      const std::string body = state();
      char size[16];
      std::snprintf(size, sizeof size, "%zx", body.size());
      out = std::string("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n") + size + "\r\n" +
            body + "\r\n0\r\n\r\n";
    } else if (what == "GET /volumes/pages") {
      const json options = data == Data::TmpfsVolume ? json{{"type", "tmpfs"}} : json();
      out = "HTTP/1.1 200 OK\r\n\r\n" + json{{"Options", options}}.dump();
    } else if (what == "POST /containers/books/start") {
      if (pid_ == 0) start();
      out = "HTTP/1.1 204 No Content\r\n\r\n";
    }
    (void)!::send(client, out.data(), out.size(), MSG_NOSIGNAL);
    ::close(client);
  }

  void serve() {
    while (!over_) {
      pollfd ready{listener_, POLLIN, 0};
      if (::poll(&ready, 1, 20) == 1) answer(::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC));
    }
  }

  std::string path_;
  int listener_ = -1, starts_ = 0;
  pid_t pid_ = 0;
  std::atomic<bool> over_ = false;
  mutable std::mutex shared_;
  std::vector<std::string> asked_;
  std::thread thread_;
};

struct Database {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  Engine engine{(folder / "engine").string()};
  Part part{loop, plan("books"), (folder / "log").string()};

  chaos::experiment::PartPlan plan(const std::string& container) const {
    chaos::experiment::PartPlan out;
    out.name = "books";
    out.target = chaos::test::container_target(container, (folder / "engine").string());
    return out;
  }
  void kill() {
    std::optional<Status> gone;
    REQUIRE(part.kill(SIGKILL, [&](Status status) { gone = std::move(status); }).ok());
    REQUIRE(loop.run_until([&] { return gone.has_value(); }, kContainerTimeout));
    CHECK(gone->ok());
  }
  Result<Incarnation> back() {
    std::optional<Result<Incarnation>> out;
    REQUIRE(
        part.bring_back(kContainerTimeout, [&](Result<Incarnation> now) { out = std::move(now); }));
    REQUIRE(loop.run_until([&] { return out.has_value(); }, kContainerTimeout));
    return *out;
  }
  std::string refusal() {
    const auto found = part.find();
    return found ? "" : found.error().message;
  }
};

}  // namespace

TEST_CASE("a container's process is killed from outside, and its engine is asked for a start") {
  Database database;
  const Result<Incarnation> before = database.part.find();
  REQUIRE(before.ok());
  CHECK(database.part.description().value().ends_with("; container books, restart policy no"));
  database.kill();
  const Result<Incarnation> now = database.back();
  REQUIRE(now.ok());
  CHECK(now->id != before->id);
  for (const std::string& what : database.engine.asked())
    CHECK((what == "GET /containers/books/json" || what == "POST /containers/books/start"));
}

TEST_CASE("a container is identified by its image and by its executable") {
  Database database;
  PendingSoftware found = database.part.control().as<Identifiable>()->software();
  REQUIRE(found.size() == 2);
  CHECK(found[0].get().at(0).value.starts_with("sha256:"));
  const std::string digits(64, 'a');
  CHECK(found[1].get() == chaos::Software{{"image", "books:1", "sha256:" + digits}});
  for (const char* prefix : {"", "docker-pullable://registry:5000/books@sha256:"})
    CHECK(chaos::image_item("books", prefix + digits).value == "sha256:" + digits);
  CHECK(chaos::image_item("books", "books:latest").value.empty());
}

TEST_CASE("an engine that does not follow its restart policy is named, and started in its place") {
  Database database;
  database.engine.restarts = true;
  REQUIRE(database.part.find().ok());
  database.kill();
  const Result<Incarnation> back = database.back();
  REQUIRE_FALSE(back.ok());
  CHECK(back.error().kind == ErrorKind::Refused);
  CHECK(back.error().message ==
        "the engine leaves books down: it is exited (137), with restart policy always");
  std::optional<Result<Incarnation>> now;
  const auto on_done = [&](Result<Incarnation> found) { now = std::move(found); };
  REQUIRE(database.part.bring_back(kContainerTimeout, on_done, true));
  REQUIRE(database.loop.run_until([&] { return now.has_value(); }, kContainerTimeout));
  CHECK(now->ok());
}

TEST_CASE("a container with --rm is refused at the start, and again at the kill") {
  Database database;
  REQUIRE(database.part.check_signals().ok());
  const chaos::ProcessFacts before = database.part.local_process().value();
  database.engine.removes = true;
  const Status killed = database.part.kill(GENERATE(SIGKILL, SIGTERM), [](const Status&) {});
  REQUIRE_FALSE(killed.ok());
  CHECK(killed.error().kind == ErrorKind::Refused);
  CHECK_THAT(killed.error().message, Catch::Contains("Create it again without --rm"));
  CHECK_FALSE(
      start_all(database.loop, {&database.part}, kContainerTimeout, [] { return false; }).ok());
  CHECK(database.part.local_process().value().same_as(before));
  CHECK_FALSE(chaos::HeldProcess::hold(before.pid).value().stopped());
}

TEST_CASE("a container is not killed if that would empty a tmpfs with its data") {
  using enum Engine::Data;
  Database database;
  database.engine.data = GENERATE(Tmpfs, TmpfsVolume, DiskVolume);
  const Status safe = database.part.check_signals();
  REQUIRE(safe.ok() == (database.engine.data == DiskVolume));
  if (!safe) CHECK_THAT(safe.error().message, Catch::Contains("in a tmpfs at /data"));
}

TEST_CASE("commands that remove a container, or are only its client, are recognised") {
  const auto kinds = [](const std::string& script) {
    std::string out;
    for (const Hazard& hazard : hazards_of_command({"sh", "-c", script}, "it", true))
      out += hazard.kind == Hazard::Kind::Destroys ? "D" : "C";
    return out;
  };
  const auto [script, expected] = GENERATE(table<std::string, std::string>({
      {"exec /usr/bin/docker run --rm --name pay image", "DC"},
      {"sudo podman --log-level info container run \\\n  --rm=true -d image", "D"},
      {"docker run 2>&1 '--rm' image", "DC"},
      {"docker compose -f pay.yml run --rm pay", "DC"},
      {"podman run -d --replace --name pay image", "D"},
      {"podman run -d --rmi image", "D"},
      {"docker rm -f pay; docker run -d --name pay image", "D"},
      {"docker-compose down && docker-compose up", "DC"},
      {"{ path=/usr/bin/podman ; argv[]=podman kube play --replace a.yml ; pid=0 }", "D"},
      {"conmon -c 12 --exit-command-arg cleanup --exit-command-arg --rm", "D"},
      {"systemd-nspawn --ephemeral -D /srv/pay", "D"},
      {"docker run --rm=false image", "C"},
      {"docker start -a pay", "C"},
      {"docker start db && exec payout --rm", ""},
      {"conmon -c 12 --exit-command-arg cleanup", ""},
      {"payout run --rm --socket /run/docker.sock", ""},
  }));
  INFO(script);
  CHECK(kinds(script) == expected);
}

TEST_CASE("a process's container is found in its control group or its mounts") {
  const std::string id = std::string(32, 'a') + std::string(32, '7');
  for (const std::string& text :
       {"0::/system.slice/docker-" + id + ".scope\n", "9:pids:/\n4:memory:/docker/" + id + "\n",
        "0::/machine.slice/libpod-" + id + ".scope/container\n",
        "0::/kubepods/besteffort/pod1b2c-3d/" + id + "\n"})
    CHECK(container_id_in_cgroup(text) == id);
  CHECK(container_id_in_cgroup("0::/system.slice/docker.service\n").empty());
  const std::string folder = "/var/lib/docker/containers/" + id;
  CHECK(container_id_in_mounts("61 59 8:1 " + folder + "/hostname /etc/hostname rw - ext4") == id);
  // As the engine's host sees a container.
  CHECK(container_id_in_mounts("61 29 0:5 / " + folder + "/mounts/shm rw - tmpfs shm").empty());
}

TEST_CASE("only parts with an HTTP or command probe are listed as proven ready") {
  const auto plan = [](const char* parts) {
    return chaos::experiment::read_system(
        json{{"chain", json::object()},
             {"parts", json::parse(parts)},
             {"payment", {{"request", {{"url", "http://127.0.0.1:1/"}}}, {"accepted", {200}}}}});
  };
  CHECK(
      chaos::experiment::terms_json(plan(R"({"a": {"ready": {"tcp": "localhost:1"}}, "b": {}})")) ==
      R"({"accepted":[200],"confirmations":1,"fee_from_amount_sat":0,"paid_within_us":null,)"
      R"("refused":[],"returns_within_us":{},"status":false})");
  const chaos::experiment::SystemPlan probed =
      plan(R"({"a": {"ready": {"http": "https://[::1]/up?x=a:b"}},
      "b": {"ready": {"tcp": "db:1"}}, "c": {"ready": {"command": ["true"]}}})");
  CHECK(probed.parts.at(0).ready == "[::1]:443");
  CHECK(json::parse(chaos::experiment::terms_json(probed)).at("proven_ready") ==
        json::array({"a", "c"}));
  CHECK(chaos::experiment::same_address("LocalHost:443", probed.parts.at(0).ready));
  CHECK_FALSE(chaos::experiment::same_address("db:443", probed.parts.at(0).ready));
  CHECK_FALSE(chaos::experiment::same_address("", ""));
}

TEST_CASE("an engine's word is not enough for a blow") {
  Database database;
  SECTION("no process") {
    database.engine.says_pid = 0;
    CHECK(database.refusal().find("it has no process now") != std::string::npos);
  }
  SECTION("init") {
    database.engine.says_pid = 1;
    CHECK(database.refusal() == "part books: process 1 is never signalled");
  }
  SECTION("this program") {
    database.engine.says_pid = ::getpid();
    CHECK(database.refusal().find("is this program") != std::string::npos);
  }
  SECTION("a process that is not in a container") {
    database.engine.says_id = false;
    CHECK(database.refusal().find("is not in a container") != std::string::npos);
  }
  SECTION("another container") {
    Part other(database.loop, database.plan("wallet"), "/dev/null");
    CHECK(other.find().error().message == "part books: there is no container wallet");
  }
  SECTION("no engine") {
    chaos::experiment::PartPlan plan = database.plan("books");
    plan.target = chaos::test::container_target("books", (database.folder / "nowhere").string());
    Part other(database.loop, plan, "/dev/null");
    CHECK(other.find().error().message.find("no container engine answers at") != std::string::npos);
  }
}

// By hand, on a real engine: ROULETTE_ENGINE=/run/podman/podman.sock ROULETTE_CONTAINER=books
// test_system "[engine]"
TEST_CASE("a container of a real engine is killed and comes back", "[.][engine]") {
  const char* engine = std::getenv("ROULETTE_ENGINE");
  const char* container = std::getenv("ROULETTE_CONTAINER");
  REQUIRE((engine != nullptr && container != nullptr));
  runtime::EventLoop loop;
  chaos::experiment::PartPlan plan;
  plan.name = "part";
  plan.target = chaos::test::container_target(container, engine);
  Part part(loop, plan, "/dev/null");
  for (int i = 0; i < 3; ++i) {
    const Result<Incarnation> before = part.find();
    INFO((before ? before->process->cgroup : before.error().message));
    REQUIRE(before.ok());
    const std::string terms = part.description().value();
    std::optional<Status> gone;
    REQUIRE(part.kill(SIGKILL, [&](Status status) { gone = std::move(status); }).ok());
    REQUIRE(loop.run_until([&] { return gone.has_value(); }, kContainerTimeout));
    const Instant began = loop.now();
    std::optional<Result<Incarnation>> back;
    REQUIRE(part.bring_back(kContainerTimeout,
                            [&](Result<Incarnation> now) { back = std::move(now); }));
    REQUIRE(loop.run_until([&] { return back.has_value(); }, kContainerTimeout * 2));
    WARN(terms << ": " << (back->ok() ? "back" : back->error().message) << " after "
               << (loop.now() - began).us / 1000 << " ms");
    if (back->ok()) continue;
    back.reset();
    const auto on_done = [&](Result<Incarnation> now) { back = std::move(now); };
    REQUIRE(part.bring_back(kContainerTimeout, on_done, true));
    REQUIRE(loop.run_until([&] { return back.has_value(); }, kContainerTimeout * 2));
    REQUIRE(back->ok());
  }
}
