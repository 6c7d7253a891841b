// Wiring of one cluster under the tool: see session.h.
#include "chaos/cluster/target/session.h"

#include <filesystem>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/target/guest_signer.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {

Result<std::unique_ptr<ClusterSession>> ClusterSession::create(const std::string& runs_dir,
                                                               const std::string& label) {
  auto folder = engine::RunFolder::create(runs_dir, label);
  if (!folder) return folder.error();
  return std::unique_ptr<ClusterSession>(new ClusterSession(std::move(folder).value()));
}

ClusterSession::ClusterSession(std::unique_ptr<engine::RunFolder> own) : ClusterSession(*own) {
  own_folder_ = std::move(own);
}

// Processes start once there are victims, and tell nothing before.
ClusterSession::ClusterSession(engine::RunFolder& in)
    : folder(in), loop(in.loop()), log(in.log()), run_dir(in.path()) {
  Supervisor::Hooks hooks;
  hooks.may_end = [this](ProcessName name, const ExitFacts& facts) {
    return victims->may_end(name, facts);
  };
  hooks.on_exit = [this](ProcessName name, const ExitFacts& facts) {
    victims->on_exit(name, facts);
    if (on_exit) on_exit(name, facts);
  };
  hooks.on_hit = [this](ProcessName name, const targets::Hit& hit) { victims->on_hit(name, hit); };
  hooks.on_seen = [this](ProcessName name, std::uint32_t arm_id) {
    victims->on_seen(name, arm_id);
  };
  hooks.on_ready = [this](ProcessName name, bool ready, const std::string& reason) {
    victims->on_ready(name, ready, reason);
  };
  hooks.on_up = [this](ProcessName name) { victims->on_up(name); };
  hooks.on_event = [this](ProcessName name, const std::string& event, const std::string& args) {
    cluster->on_event(name, event, args);
    victims->on_event(name, event);
  };
  hooks.on_stop_continue = [this](ProcessName name, bool stopped) {
    victims->on_stop_continue(name, stopped);
  };
  supervisor = std::make_unique<Supervisor>(loop, log, std::move(hooks));
}

Result<Binaries> ClusterSession::preflight(const ClusterPlan& plan, const BinaryOptions& options) {
  if (const Status kernel = Supervisor::check_kernel(); !kernel) return kernel.error();
  const bool remote = plan.log == kRemoteEtcd;
  if (remote && !names_members(options))
    return Error{
        ErrorKind::Usage,
        "log: remote-etcd uses your own etcd: name its members with --etcd https://HOST:PORT,..."};
  if (!remote && names_members(options))
    return Error{ErrorKind::Usage,
                 "--etcd with URLs works only with `up` and `run`: this command starts and stops "
                 "its own etcd members"};
  if (!options.guest_signer.empty())
    if (const Status place = check_guest(plan); !place) return place.error();
  auto found = find_binaries(options, plan.chain == "bitcoind");
  if (!found || !remote) return found;
  if (const Status members = check_members(found->remote_etcd); !members) return members.error();
  return found;
}

Status ClusterSession::prepare(const ClusterPlan& plan, std::uint64_t coins,
                               const Binaries& binaries) {
  auto made = Cluster::prepare(plan, coins, run_dir, binaries, loop, log, *supervisor);
  if (!made) return made.error();
  cluster = std::move(made).value();
  victims = std::make_unique<ClusterVictims>(loop, log, *supervisor, *cluster);
  return serve_metrics();
}

Status ClusterSession::serve_metrics() {
  metrics_server_ = std::make_unique<runtime::HttpServer>(
      loop, runtime::HttpServer::Options{.handler = [this](const runtime::HttpRequest& request,
                                                           const runtime::HttpResponder& respond) {
        if (request.method != "GET" || request.path != "/metrics")
          return respond({.status = 404, .content_type = "text/plain", .body = ""});
        respond({.status = 200,
                 .content_type = "text/plain; version=0.0.4",
                 .body = supervisor->metrics().text()});
      }});
  const auto port = metrics_server_->listen("127.0.0.1", 0);
  if (!port) return port.error();
  json targets = json::array();
  const auto add = [&](ProcessName name, const Endpoint& at) {
    targets.push_back({{"targets", {at.host + ":" + std::to_string(at.port)}},
                       {"labels", {{"instance", name.text()}, {"role", role_name(name.role)}}}});
  };
  add({Role::Tool, 0}, {"127.0.0.1", *port});
  for (const auto& [name, at] : cluster->monitored()) add(name, at);
  const std::string text = targets.dump(1) + "\n";
  return runtime::write_file_durably(
      std::filesystem::path(run_dir) / "work" / "prometheus-targets.json", as_bytes(text));
}

}  // namespace roulette::chaos::cluster
