// Parts that Docker or Podman keep, asked over the engine's own socket: see restarter.h.
//
// Invariant: a container's process is the one that is number 1 in there. The engine is only ever
// asked, and told to start: its kill counts as a stop by hand, after which no policy starts it.
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <nlohmann/json.hpp>

#include "chaos/tap/http_framer.h"
#include "chaos/target/system/restarter.h"
#include "chaos/text/quoted_output.h"
#include "common/runtime/descriptor.h"

namespace roulette::system {
namespace {

using nlohmann::json;

constexpr int kMaxLateReads = 256;  // of what had arrived when the time was up

Error missing(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

class Connection {
 public:
  Status open(const std::string& path) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    if (path.size() >= sizeof at.sun_path)
      return Error{ErrorKind::Usage, path + ": longer than a socket's path may be"};
    path.copy(static_cast<char*>(at.sun_path), path.size());
    socket_ = runtime::Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval patience{kKeeperPatience.us / 1'000'000, 0};
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    if (::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0) return {};
    return missing("no container engine answers at " + path + ": " + std::strerror(errno));
  }

  bool send(const std::string& text) {
    return ::send(socket_.get(), text.data(), text.size(), MSG_NOSIGNAL) ==
           static_cast<ssize_t>(text.size());
  }

  // Nothing: no whole answer came in time.
  std::optional<HttpSeen> answer() {
    HttpFramer framer(HttpFramer::Kind::Response);
    std::array<char, 16 * 1024> buffer{};
    int late_reads = 0;
    const auto until =
        std::chrono::steady_clock::now() + std::chrono::microseconds(kKeeperPatience.us);
    while (!framer.complete() && !framer.lost()) {
      pollfd waiting{socket_.get(), POLLIN, 0};
      const bool late = std::chrono::steady_clock::now() >= until;
      if (late && (::poll(&waiting, 1, 0) != 1 || ++late_reads > kMaxLateReads))
        return std::nullopt;
      const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
      if (got < 0) return std::nullopt;
      if (got == 0) framer.end();
      if (got == 0 && !framer.complete()) return std::nullopt;
      static_cast<void>(framer.feed({buffer.data(), static_cast<std::size_t>(got)}));
    }
    return framer.complete() ? std::optional(framer.take()) : std::nullopt;
  }

 private:
  runtime::Descriptor socket_;
};

// Where the groups of the kernel do not show it: what an engine mounts in a container (its hosts
// file and the like) lies in a folder that has the container's id.
bool mounts_of(const HeldProcess& process, const std::string& id) {
  std::ifstream in("/proc/" + std::to_string(process.facts().pid) + "/mountinfo");
  for (std::string line; std::getline(in, line);) {
    if (line.find(id) != std::string::npos) return true;
  }
  return false;
}

// Orchestrators replace a container that has died by a new one, and remove the old one.
constexpr std::array<std::pair<const char*, const char*>, 4> kReplacedBy = {{
    {"com.docker.swarm.task.id", "Docker Swarm"},
    {"io.kubernetes.pod.name", "Kubernetes"},
    {"com.hashicorp.nomad.alloc_id", "Nomad"},
    {"com.amazonaws.ecs.task-arn", "ECS"},
}};

// `told`: the response to GET /containers/NAME/json.
Hazards hazards_of_container(const json& told, const std::string& name) {
  const auto destroyed = [&](const std::string& why, const std::string& remedy) {
    return Hazards{{Hazard::Kind::Destroys,
                    "container " + name + " " + why +
                        ", so a kill would remove it with its files and anonymous volumes. " +
                        remedy}};
  };
  if (told.at("HostConfig").value("AutoRemove", false))
    return destroyed("was started with --rm", "Create it again without --rm");
  const json::json_pointer at("/Config/Labels");
  if (!told.contains(at) || !told.at(at).is_object()) return {};
  const json& labels = told.at(at);
  for (const auto& [label, orchestrator] : kReplacedBy) {
    if (labels.contains(label))
      return destroyed(std::string("belongs to ") + orchestrator, "Test a standalone container");
  }
  // Old versions of Compose carry out `run --rm` themselves, without AutoRemove.
  if (labels.value("com.docker.compose.oneoff", "") == "True")
    return destroyed("was started by `compose run`, possibly with --rm", "Use `compose up -d`");
  if (!labels.contains("PODMAN_SYSTEMD_UNIT")) return {};
  // podman-compose names a unit that need not exist.
  const Result<Kept> unit = systemd_unit(labels.value("PODMAN_SYSTEMD_UNIT", ""))->look();
  return unit && unit->coming ? unit->hazards : Hazards{};
}

class ContainerKeeper final : public Restarter {
 public:
  ContainerKeeper(std::string name, std::string engine)
      : name_(std::move(name)), engine_(std::move(engine)) {}

  Result<Kept> look() override {
    const Result<json> told = ask();
    if (!told) return told.error();
    Kept kept;
    kept.isolated = true;
    try {
      const json& state = told->at("State");
      const json policy = told->at("HostConfig").value("RestartPolicy", json::object());
      const std::string restart = policy.value("Name", "");
      const std::string status = state.value("Status", "");
      kept.start = state.at("StartedAt").get<std::string>();
      kept.hazards = hazards_of_container(*told, name_);
      // What is removed cannot be started; it is back when another container has its name.
      kept.ours_to_start = (restart.empty() || restart == "no") && kept.hazards.empty();
      kept.terms = "container " + name_ + ", restart policy " + (restart.empty() ? "no" : restart);
      kept.coming = state.value("Restarting", false) || status == "running" || status == "created";
      if (!kept.coming)
        kept.why_down = "the engine leaves " + name_ + " down: it is " + status + " (" +
                        std::to_string(state.value("ExitCode", 0)) + "), with restart policy " +
                        (restart.empty() ? "no" : restart);
      const std::int64_t pid = state.at("Pid").get<std::int64_t>();
      if (pid == 0) return kept;  // what a stopped one has
      return hold(std::move(kept), pid, told->at("Id").get<std::string>());
    } catch (const json::exception& error) {
      return missing("the engine at " + engine_ + " tells no state of " + name_ + ": " +
                     error.what());
    }
  }

  // Some engines answer when the container runs, and give up on who does not wait: so the
  // connection stays open.
  Status start() override {
    const Status open = starting_.open(engine_);
    if (!open) return open;
    if (!starting_.send("POST /containers/" + name_ +
                        "/start HTTP/1.1\r\nHost: engine\r\nContent-Length: 0\r\n\r\n"))
      return missing("the engine at " + engine_ + " takes no orders");
    const auto answer = starting_.answer();
    // 304: it runs already.
    if (!answer || answer->status < 300 || answer->status == 304) return {};
    return missing("container " + name_ + " was not started: HTTP " +
                   std::to_string(answer->status) + " " + quoted_output(answer->body, 1, {}));
  }

  std::string start_by_hand() const override {
    const bool podman = engine_.find("podman") != std::string::npos;
    return (podman ? "podman start " : "docker start ") + name_;
  }

 private:
  Result<json> ask() const {
    Connection engine;
    if (const Status open = engine.open(engine_); !open) return open.error();
    const bool asked = engine.send("GET /containers/" + name_ +
                                   "/json HTTP/1.1\r\nHost: engine\r\nConnection: close\r\n\r\n");
    const auto answer = asked ? engine.answer() : std::nullopt;
    if (!answer)
      return missing("the container engine at " + engine_ + " does not answer within " +
                     std::to_string(kKeeperPatience.us / 1000) + " ms");
    if (answer->status == 404) return missing("there is no container " + name_);
    json body = json::parse(answer->body, nullptr, false);
    if (answer->status == 200 && body.is_object()) return body;
    return missing("the engine at " + engine_ + " says HTTP " + std::to_string(answer->status) +
                   " of container " + name_);
  }

  Result<Kept> hold(Kept kept, std::int64_t pid, const std::string& id) const {
    if (pid < 0 || pid > INT32_MAX) return missing("container " + name_ + " has no process number");
    Result<HeldProcess> held = HeldProcess::hold(static_cast<pid_t>(pid));
    if (!held && held.error().kind == ErrorKind::Refused) return held.error();
    if (!held && HeldProcess::hold_unread(static_cast<pid_t>(pid))) return held.error();
    if (!held) return kept;  // ended since
    const bool in_group = held->facts().cgroup.find(id) != std::string::npos;
    if (id.empty() || (!in_group && !mounts_of(*held, id)))
      return Error{ErrorKind::Refused, "process " + std::to_string(pid) +
                                           " stands in no container: the engine at " + engine_ +
                                           " does not speak of this machine"};
    kept.process = std::move(held).value();
    return kept;
  }

  std::string name_, engine_;
  Connection starting_;
};

}  // namespace

std::unique_ptr<Restarter> engine_container(const std::string& name, const std::string& engine) {
  return std::make_unique<ContainerKeeper>(name, engine);
}

}  // namespace roulette::system
