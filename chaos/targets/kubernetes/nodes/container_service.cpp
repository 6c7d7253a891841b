// The agent's service "container": see node_agents.h. The run also calls `attach` once, which ties
// the life of the agent's container to the agent (agent_manifest.h).
//
// Invariant: no process is stopped before a standby exists that resumes it if the agent is killed.
#include <algorithm>
#include <csignal>
#include <fstream>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <sys/syscall.h>
#include <unistd.h>

#include "chaos/base/process/standby.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/witness_kind.h"
#include "chaos/targets/kubernetes/nodes/agent_manifest.h"
#include "chaos/targets/kubernetes/nodes/container_processes.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"
#include "chaos/targets/kubernetes/nodes/stop_signal.h"
#include "chaos/targets/system/data_volumes.h"
#include "chaos/targets/system/process/held_monitor.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr Duration kContainerSignalLimit = seconds(10);
constexpr Duration kContainerPollInterval = milliseconds(2);
constexpr std::size_t kMaxContainerSweeps = 64;

// The processes of a container that were sent SIGSTOP. They continue when this object ends.
class StoppedContainer {
 public:
  explicit StoppedContainer(std::string id) : id_(std::move(id)) {}
  ~StoppedContainer() { static_cast<void>(send(SIGCONT)); }
  StoppedContainer(const StoppedContainer&) = delete;
  StoppedContainer& operator=(const StoppedContainer&) = delete;

  // Stops those that are new since the last call, parents first. Returns whether there were any.
  Result<bool> sweep() {
    Result<std::vector<HeldProcess>> found = container_processes(id_);
    if (!found) return found.error();
    std::erase_if(*found, [this](const HeldProcess& one) {
      return std::ranges::any_of(
          processes_, [&one](const HeldProcess& old) { return old.facts().same_as(one.facts()); });
    });
    if (found->empty()) return false;
    if (standbys_.size() >= kMaxContainerSweeps)
      return Error{ErrorKind::Refused, "new processes keep appearing in the container"};
    std::vector<int> pidfds;
    for (const HeldProcess& held : *found) pidfds.push_back(held.pidfd());
    auto standby = Standby::start(pidfds, [&pidfds] {
      for (const int fd : pidfds) ::syscall(SYS_pidfd_send_signal, fd, SIGCONT, nullptr, 0);
    });
    if (!standby) return standby.error();
    standbys_.push_back(std::move(standby).value());
    for (HeldProcess& held : *found) {
      if (const Status sent = held.signal(SIGSTOP); !sent && !held.gone()) return sent.error();
      processes_.push_back(std::move(held));
    }
    return true;
  }

  // To all of them; returns the first failure.
  Status send(int number) const {
    Status outcome;
    for (const HeldProcess& held : processes_) {
      if (const Status sent = held.signal(number); outcome && !sent && !held.gone()) outcome = sent;
    }
    return outcome;
  }

  // Whether SIGSTOP or SIGKILL has taken effect on the whole container.
  Result<bool> settle(int number) {
    const bool settled =
        number == SIGKILL ? std::ranges::all_of(processes_, has_died) : is_tree_stopped(processes_);
    if (!settled) return false;
    const Result<bool> more = sweep();  // a fork may have been under way
    if (!more) return more;
    if (number == SIGSTOP && first().gone())
      return Error{ErrorKind::Preflight, "the container ended before it could be paused"};
    if (const Status sent = *more && number == SIGKILL ? send(SIGKILL) : Status(); !sent)
      return sent.error();
    return !*more;
  }

  [[nodiscard]] const HeldProcess& first() const { return processes_.front(); }

 private:
  std::string id_;
  std::vector<HeldProcess> processes_;
  std::vector<std::unique_ptr<Standby>> standbys_;
};

class ContainerService final : public agent::Service {
 public:
  explicit ContainerService(agent::Session& session)
      : loop_(session.loop()), timer_(loop_, [this] { poll(); }) {}

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    if (operation == "attach") return reply(attach());
    const std::string id = arguments.at("id");
    if (operation == "credentials") return reply(credentials(id));
    if (operation == "resume") return reply(resume(id));
    if (operation == "volumes") return reply(on_volumes(id, arguments));
    if (operation == "is_down")
      return reply(json{{"down", kept_down_.contains(id) && kept_down_.at(id)->holds()}});
    if (operation == "let_restart") {
      for (const auto& [part, volumes] : volumes_) volumes.finish();
      kept_down_.erase(id);
      return reply(json::object());
    }
    const int number = operation == "signal" ? arguments.at("number").get<int>() : 0;
    if (number == SIGTERM) return reply(terminate(id, arguments));
    if (number != SIGKILL && number != SIGSTOP)
      return reply(Error{ErrorKind::Refused, "unknown operation or signal: " + operation});
    if (const Status begun = begin(id, number, arguments.value("keep_down", false), reply); !begun)
      reply(begun.error());
  }

 private:
  struct Pending {
    std::string id;
    int number = 0;
    std::shared_ptr<StoppedContainer> container;
    Instant deadline;
    Reply reply;
  };

  static Error not_running() {
    return {ErrorKind::Preflight, "the container has no process on this node"};
  }

  static Result<json> attach() {
    std::ofstream file(kAgentPidFile);
    if (!(file << ::getpid() << '\n' << std::flush))
      return Error{ErrorKind::Io, std::string(kAgentPidFile) + " cannot be written"};
    return json::object();
  }

  static Result<int> stop_signal_of(const json& arguments) {
    Result<std::string> name = arguments.value("stop_signal", "");
    if (name->empty() && arguments.contains("image"))
      name = image_stop_signal(kAgentRuntimeSocket, arguments.at("image"));
    if (!name) return name.error();
    if (const auto number = name->empty() ? SIGTERM : stop_signal_number(*name)) return *number;
    return Error{ErrorKind::Refused, "its stop signal is not a signal of Linux"};
  }

  static Result<json> terminate(const std::string& id, const json& arguments) {
    const Result<int> number = stop_signal_of(arguments);
    if (!number) return number.error();
    const auto processes = container_processes(id);
    if (!processes) return processes.error();
    if (processes->empty()) return not_running();
    if (const Status sent = processes->front().signal(*number); !sent) return sent.error();
    return json{{"pid", processes->front().facts().pid}};
  }

  // The node's process is kept, because finding a container's processes reads all of /proc.
  Result<json> credentials(const std::string& id) {
    if (id != node_container_ || !node_ || node_->gone()) {
      Result<std::vector<HeldProcess>> processes = container_processes(id);
      if (!processes) return processes.error();
      node_.reset();
      node_container_ = id;
      for (HeldProcess& one : *processes) {
        if (!node_ && experiment::witness_in_process(one.facts().pid))
          node_.emplace(std::move(one));
      }
    }
    const auto found = node_ ? experiment::witness_in_process(node_->facts().pid) : std::nullopt;
    if (!found) {
      const auto kinds = experiment::registry().all<experiment::WitnessKind>();
      const auto program = [](const auto& one) { return one.second->program; };
      return Error{ErrorKind::Preflight, "the container runs no " + joined(kinds, " or ", program)};
    }
    const auto& [kind, access] = *found;
    if (!access.problem.empty()) return Error{ErrorKind::Preflight, access.problem};
    if (!access.is_on_test_network)
      return Error{ErrorKind::Preflight, "it is not on " + kind->test_network};
    if (access.credentials.empty()) return Error{ErrorKind::Preflight, kind->why_no_credentials};
    return json{{"credentials", access.credentials}};
  }

  Result<json> on_volumes(const std::string& id, const json& request) {
    const std::string step = request.value("step", "");
    if ((step == "wiped" || step == "rolled-back") &&
        (!kept_down_.contains(id) || !kept_down_.at(id)->holds()))
      return Error{ErrorKind::Refused, "the container is not kept down"};
    DataVolumes& volumes = volumes_[request.value("part", "")];
    if (step != "open") return volumes.carry_out(request, 0);
    const auto processes = container_processes(id);
    if (!processes) return processes.error();
    if (processes->empty()) return not_running();
    return volumes.carry_out(request, processes->front().facts().pid);
  }

  // A kill stops them all first, so that none sees another one die.
  Status begin(const std::string& id, int number, bool keeps_down, const Reply& reply) {
    const auto container = std::make_shared<StoppedContainer>(id);
    const Result<bool> found = container->sweep();
    if (!found) return found.error();
    if (!*found) return not_running();
    if (number == SIGKILL) {
      std::unique_ptr<HeldMonitor> monitor;
      if (keeps_down) {
        Result<std::unique_ptr<HeldMonitor>> held = HeldMonitor::hold(container->first());
        if (!held) return held.error();
        monitor = std::move(held).value();
      }
      if (Status sent = container->send(SIGKILL); !sent) return sent;
      if (monitor) kept_down_[id] = std::move(monitor);
    } else if (!paused_.emplace(id, container).second) {
      paused_.erase(id);
      return Error{ErrorKind::Refused, "the container was paused twice, and now runs again"};
    }
    pending_.push_back({id, number, container, loop_.now() + kContainerSignalLimit, reply});
    poll();
    return {};
  }

  Result<json> resume(const std::string& id) {
    const auto entry = paused_.extract(id);
    if (!entry) return Error{ErrorKind::Refused, "the container is not paused"};
    const HeldProcess& first = entry.mapped()->first();
    if (first.gone())
      return Error{ErrorKind::Preflight,
                   "the container ended during its pause; a liveness probe may have killed it"};
    if (!first.stopped())
      return Error{ErrorKind::Preflight, "something else resumed the container during its pause"};
    if (const Status sent = entry.mapped()->send(SIGCONT); !sent) return sent.error();
    return json{{"pid", first.facts().pid}};
  }

  // Whether it has had its reply.
  bool conclude(const Pending& one) {
    Result<bool> done = one.container->settle(one.number);
    if (done && !*done && loop_.now() > one.deadline)
      done = Error{ErrorKind::Preflight, "a process of the container did not react to the signal"};
    if (done && !*done) return false;
    if (done) {
      one.reply(json{{"pid", one.container->first().facts().pid}});
    } else {
      if (one.number == SIGSTOP) paused_.erase(one.id);
      one.reply(done.error());
    }
    return true;
  }

  void poll() {
    pending_.remove_if([this](const Pending& one) { return conclude(one); });
    if (!pending_.empty()) timer_.arm(loop_.now() + kContainerPollInterval);
  }

  runtime::EventLoop& loop_;
  runtime::Timer timer_;
  std::map<std::string, std::shared_ptr<StoppedContainer>> paused_;  // by id
  std::map<std::string, std::unique_ptr<HeldMonitor>> kept_down_;    // likewise
  std::map<std::string, DataVolumes> volumes_;  // by part; they end before a container restarts
  std::list<Pending> pending_;
  std::string node_container_;
  std::optional<HeldProcess> node_;
};

}  // namespace

std::unique_ptr<agent::Service> container_service(agent::Session& session) {
  return std::make_unique<ContainerService>(session);
}

}  // namespace roulette::chaos::targets::kubernetes
