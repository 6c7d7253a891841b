// Parts that Docker or Podman keep, asked over the engine's own socket: see restarter.h.
//
// Invariant: a container's process is the one that is number 1 in there. The engine is only ever
// asked, and told to start: its kill counts as a stop by hand, after which no policy starts it.
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <map>

#include <sys/un.h>
#include <unistd.h>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {
namespace {

// Docker Engine API, "Attach to a container": the stream, three zeros, and the size.
constexpr std::size_t kFrameHeaderBytes = 8, kFrameSizeAt = 4;
constexpr Duration kLateRead = milliseconds(20);
constexpr Duration kRequestLimit = seconds(3600);  // beyond every wait for a part

Error missing(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

// One request to the engine. Its connection stays open as long as this object lives.
class EngineRequest {
 public:
  using Response = std::optional<runtime::HttpResponse>;  // nothing: none came in time

  Result<Response> send(const std::string& socket, const char* method, const std::string& path) {
    if (socket.size() >= sizeof(sockaddr_un::sun_path))
      return Error{ErrorKind::Usage, socket + ": longer than a socket's path may be"};
    const std::string silent = "no container engine answers at " + socket + ": ";
    // libcurl does not say why it cannot connect.
    if (::access(socket.c_str(), W_OK) != 0) return missing(silent + std::strerror(errno));
    client_.call({.method = method,
                  .url = "http://engine/" + path,
                  .timeout = kRequestLimit,
                  .unix_socket = socket},
                 [this](Result<runtime::HttpResponse> got) { result_ = std::move(got); });
    // The second wait reads what has arrived while this process was not running.
    const auto done = [this] { return result_.has_value(); };
    if (!loop_.run_until(done, kRestarterTimeout))
      static_cast<void>(loop_.run_until(done, kLateRead));
    if (!result_) return Response();
    if (*result_) return Response(std::move(*result_).value());
    if (CurlClient::not_sent(result_->error())) return missing(silent + result_->error().message);
    return Response();
  }

 private:
  runtime::EventLoop loop_;
  CurlClient client_{loop_};
  std::optional<Result<runtime::HttpResponse>> result_;
};

// Where the groups of the kernel do not show it: what an engine mounts in a container (its hosts
// file and the like) lies in a folder that has the container's id.
bool mounts_of(const HeldProcess& process, const std::string& id) {
  return std::ranges::any_of(proc_lines(proc_folder(process.facts().pid) / "mountinfo"),
                             [&](const auto& line) { return line.find(id) != std::string::npos; });
}

// Orchestrators replace a container that has died by a new one, and remove the old one.
constexpr std::array<std::pair<const char*, const char*>, 4> kReplacedBy = {{
    {"com.docker.swarm.task.id", "Docker Swarm"},
    {"io.kubernetes.pod.name", "Kubernetes"},
    {"com.hashicorp.nomad.alloc_id", "Nomad"},
    {"com.amazonaws.ecs.task-arn", "ECS"},
}};

// `inspected`: the response to GET /containers/NAME/json.
Hazards hazards_of_container(const json& inspected, const std::string& name) {
  const auto destroyed = [&](const std::string& why, const std::string& remedy) {
    return Hazards{{Hazard::Kind::Destroys,
                    "container " + name + " " + why +
                        ", so a kill would remove it with its files and anonymous volumes. " +
                        remedy}};
  };
  if (inspected.at("HostConfig").value("AutoRemove", false))
    return destroyed("was started with --rm", "Create it again without --rm");
  const json::json_pointer at("/Config/Labels");
  if (!inspected.contains(at) || !inspected.at(at).is_object()) return {};
  const json& labels = inspected.at(at);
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

class EngineContainer final : public Restarter {
 public:
  EngineContainer(std::string name, std::string engine)
      : name_(std::move(name)), engine_(std::move(engine)) {}

  Result<Kept> look() override {
    const Result<json> inspected = ask(path() + "/json", "container " + name_);
    if (!inspected) return inspected.error();
    Kept kept;
    kept.isolated = true;
    try {
      const json& state = inspected->at("State");
      const json policy = inspected->at("HostConfig").value("RestartPolicy", json::object());
      const std::string restart = policy.value("Name", "");
      const std::string status = state.value("Status", "");
      kept.start = state.at("StartedAt").get<std::string>();
      kept.images = {image_item(string_member(inspected->value("Config", json()), "Image"),
                                string_member(*inspected, "Image"))};
      kept.hazards = hazards_of_container(*inspected, name_);
      kept.removed_by_kill = !kept.hazards.empty();
      const Result<std::string> in_memory = data_in_memory(*inspected);
      if (!in_memory) return in_memory.error();
      if (!in_memory->empty())
        kept.hazards.push_back({Hazard::Kind::Destroys,
                                "container " + name_ + " has its data in a tmpfs at " + *in_memory +
                                    ", which a restart can clear. Use a volume on disk"});
      // What is removed cannot be started; it is back when another container has its name.
      kept.ours_to_start = (restart.empty() || restart == "no") && !kept.removed_by_kill;
      kept.policy = "restart policy " + (restart.empty() ? "no" : restart);
      kept.terms = "container " + name_ + ", " + kept.policy;
      kept.coming = state.value("Restarting", false) || status == "running" || status == "created";
      if (!kept.coming)
        kept.why_down = "the engine leaves " + name_ + " down: it is " + status + " (" +
                        std::to_string(state.value("ExitCode", 0)) + "), with restart policy " +
                        (restart.empty() ? "no" : restart);
      const std::int64_t pid = state.at("Pid").get<std::int64_t>();
      if (pid == 0) return kept;  // what a stopped one has
      return hold(std::move(kept), pid, inspected->at("Id").get<std::string>());
    } catch (const json::exception& error) {
      return missing("the engine at " + engine_ + " tells no state of " + name_ + ": " +
                     error.what());
    }
  }

  // Some engines answer when the container runs, and give up on who does not wait: so the
  // connection stays open.
  Status start() override {
    const auto sent = starting_.emplace().send(engine_, "POST", path() + "/start");
    if (!sent) return sent.error();
    const EngineRequest::Response& answer = *sent;
    // 304: it runs already.
    if (!answer || answer->status < 300 || answer->status == 304) return {};
    return missing("container " + name_ + " was not started: HTTP " +
                   std::to_string(answer->status) + " " + quoted_output(answer->body, 1));
  }

  std::string start_by_hand() const override {
    const bool podman = engine_.find("podman") != std::string::npos;
    return (podman ? "podman start " : "docker start ") + name_;
  }

  std::string log_end() const override {
    const auto sent = EngineRequest().send(
        engine_, "GET", path() + "/logs?stdout=1&stderr=1&tail=" + std::to_string(kLogEndLines));
    const EngineRequest::Response answer = sent ? *sent : std::nullopt;
    if (!answer || answer->status != 200) return "";
    return quoted_output(without_stream_frames(answer->body), kLogEndLines);
  }

 private:
  std::string path() const { return "containers/" + name_; }

  // The path of a tmpfs that is a named volume or a volume of its image; empty if it has none. The
  // engine unmounts a volume when its last container exits.
  Result<std::string> data_in_memory(const json& inspected) {
    const json volumes = inspected.value("Config", json::object()).value("Volumes", json());
    const json plain = inspected.at("HostConfig").value("Tmpfs", json());
    for (const auto& [path, options] : plain.items()) {
      if (volumes.contains(path)) return path;
    }
    for (const json& mount : inspected.value("Mounts", json())) {
      const std::string type = string_member(mount, "Type"), name = string_member(mount, "Name");
      if (type == "volume" && !volume_types_.contains(name)) {
        const Result<json> volume = ask("volumes/" + name, "volume " + name);
        if (!volume) return volume.error();
        volume_types_[name] = string_member(volume->value("Options", json()), "type");
      }
      const std::string path = string_member(mount, "Destination");
      if (type == "volume" ? volume_types_[name] == "tmpfs" || volume_types_[name] == "ramfs"
                           : type == "tmpfs" && volumes.contains(path))
        return path;
    }
    return std::string();
  }

  // `what`: "container db".
  Result<json> ask(const std::string& path, const std::string& what) const {
    const auto sent = EngineRequest().send(engine_, "GET", path);
    if (!sent) return sent.error();
    const EngineRequest::Response& answer = *sent;
    if (!answer)
      return missing("the container engine at " + engine_ + " does not answer within " +
                     std::to_string(kRestarterTimeout.us / 1000) + " ms");
    if (answer->status == 404) return missing("there is no " + what);
    json body = json::parse(answer->body, nullptr, false);
    if (answer->status == 200 && body.is_object()) return body;
    return missing("the engine at " + engine_ + " says HTTP " + std::to_string(answer->status) +
                   " of " + what);
  }

  Result<Kept> hold(Kept kept, std::int64_t pid, const std::string& id) const {
    if (pid < 0 || pid > INT32_MAX) return missing("container " + name_ + " has no pid");
    Result<HeldProcess> held = HeldProcess::hold(static_cast<pid_t>(pid));
    if (!held && held.error().kind == ErrorKind::Refused) return held.error();
    if (!held && HeldProcess::hold_unread(static_cast<pid_t>(pid))) return held.error();
    if (!held) return kept;  // ended since
    const bool in_group = held->facts().cgroup.find(id) != std::string::npos;
    if (id.empty() || (!in_group && !mounts_of(*held, id)))
      return Error{ErrorKind::Refused, "process " + std::to_string(pid) +
                                           " is not in a container: the engine at " + engine_ +
                                           " does not run on this machine"};
    kept.process = std::move(held).value();
    return kept;
  }

  std::string name_, engine_;
  std::optional<EngineRequest> starting_;
  std::map<std::string, std::string> volume_types_;  // by name
};

}  // namespace

std::string without_stream_frames(const std::string& body) {
  std::string out;
  std::size_t at = 0;
  while (body.size() - at >= kFrameHeaderBytes && body.compare(at + 1, 3, "\0\0\0", 3) == 0) {
    std::size_t size = 0;
    for (std::size_t i = kFrameSizeAt; i < kFrameHeaderBytes; ++i)
      size = size << 8U | static_cast<unsigned char>(body[at + i]);
    out += body.substr(at + kFrameHeaderBytes, size);
    at = std::min(body.size(), at + kFrameHeaderBytes + size);
  }
  return out + body.substr(at);
}

// DOCKER_HOST and CONTAINER_HOST hold URLs: unix:///run/podman/podman.sock.
std::string engine_socket(const json& part) {
  std::string written = part.value("engine", kDefaultEngine);
  for (const std::string_view scheme : {"unix://", "unix:"}) {
    if (written.starts_with(scheme)) return written.erase(0, scheme.size());
  }
  return written;
}

std::unique_ptr<Restarter> engine_container(const std::string& name, const std::string& engine) {
  return std::make_unique<EngineContainer>(name, engine);
}

}  // namespace roulette::chaos::targets
