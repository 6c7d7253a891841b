// See service_control.h.
//
// Invariants: a fault hits one container. It has ended only when the agent has seen its process
// exit. The part serves only while all of its containers run and pass their health check.
#include "chaos/targets/compose/service_control.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <future>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/record/fault_line.h"
#include "chaos/targets/compose/project_connection.h"
#include "chaos/targets/compose/replacement.h"
#include "chaos/targets/system/part_software.h"
#include "chaos/targets/system/process/kill_hazard.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr Duration kHealthInterval = milliseconds(250);
constexpr Duration kVolumeCallLimit = milliseconds(1500);  // blocks the loop: below a tap's lease
constexpr Duration kHealthLifetime = seconds(1);

using Replicas = std::vector<ProjectContainer*>;

// A replacement has the health check of its own image, if that has one.
Status check_current_health(const EngineApi& engine, const ContainerFacts& original,
                            const std::string& current) {
  Result<ContainerFacts> facts = current == original.id ? original : engine.container(current);
  if (!facts) return facts.error();
  if (facts->health_check.empty()) facts->health_check = original.health_check;
  return engine.check_health(*facts);
}

Software upgrade_software(const EngineApi& engine, const std::string& image) {
  const Result<std::string> id = engine.image_id(image);
  SoftwareItem out = id ? image_item(image, *id) : SoftwareItem{"", image, "", id.error().message};
  out.kind = kUpgradeImage;
  return {out};
}

// The health checks of one incarnation, off the loop.
class HealthChecks {
 public:
  Status passes(const std::string& incarnation, Instant now, const std::function<Status()>& check) {
    if (running_.valid() &&
        running_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
      last_ = running_.get();
      // A result that nobody collected may be of any age.
      ended_ = now - asked_ > kHealthLifetime ? Instant{} : now;
    }
    asked_ = now;
    const bool is_current = incarnation == checked_ && now - ended_ <= kHealthLifetime;
    if (is_current && last_) return {};
    if (!running_.valid() && (!is_current || now - ended_ >= kHealthInterval)) {
      if (std::exchange(checked_, incarnation) != incarnation || last_) last_ = unfinished();
      running_ = std::async(std::launch::async, check);
    }
    return last_ ? unfinished() : last_;
  }

 private:
  static Status unfinished() {
    return Error{ErrorKind::Preflight, "its health check has not finished"};
  }
  std::future<Status> running_;
  std::string checked_;
  Status last_ = unfinished();
  Instant asked_, ended_;
};

class ServiceControl final : public PartControl,
                             public Checkable,
                             public Identifiable,
                             public ReportsReadiness,
                             public Pausable,
                             public KeepsDown,
                             public HasVolumes,
                             public ReplacesImages,
                             public Located,
                             public ChoosesVictims,
                             public Reconnectable,
                             public Logged,
                             public Restartable {
 public:
  explicit ServiceControl(const PartContext& context)
      : part_(context.plan), places_(*context.places) {}

  Status check_start() const override {
    const std::string& image = part_.needs.image;
    if (image.empty() || replicas().empty()) return {};
    const Result<std::string> id = project().engine().image_id(image);
    if (!id)
      return id.error().with_context("pull or build " + image + ", the image of its upgrade");
    for (const ProjectContainer* one : replicas()) {
      if (one->facts.image_id == *id)
        return Error{ErrorKind::Preflight, name_of(one) + " has the image " + image +
                                               " already: name another one under `upgrade`"};
      // Even if it is disposable, because a downgrade starts it again.
      if (one->state.removed_by_kill) return Error{ErrorKind::Refused, one->state.hazard};
    }
    return refuse_hazards(hazards(), {}, part_.disposable);
  }

  // All of its containers, or only the one that was aimed at.
  Result<Incarnation> find() override {
    Replicas found = replicas();
    if (found.empty()) return Error{ErrorKind::Preflight, "its project cannot be used"};
    if (project().link()->is_lost()) return Error{ErrorKind::Network, "its agent was lost"};
    if (ProjectContainer* one = aimed_at()) found = {one};
    for (const ProjectContainer* one : found) {
      if (one->runs()) continue;
      return Error{
          ErrorKind::Preflight,
          name_of(one) + ": " + (one->state.held ? "it waits for its taps" : one->state.why_down)};
    }
    return Incarnation{joined(found, " ", [](const auto* one) { return one->state.process; }),
                       joined(found, ", ", name_of)};
  }

  std::string why_unknown() const override {
    if (replicas().empty()) return "its project cannot be used";
    return project().link()->is_lost() ? "its agent was lost" : "";
  }

  // Of the first container that does not run.
  std::string log_end() override {
    const Replicas all = replicas();
    const auto down = std::ranges::find_if_not(all, &ProjectContainer::runs);
    if (down == all.end()) return "";
    return engine_container((*down)->state.current, project().engine().socket())->log_end();
  }

  bool is_left_down() override {
    return std::ranges::any_of(replicas(), [](const ProjectContainer* one) {
      return !one->runs() && one->state.left_down;
    });
  }

  std::string terms() const override {
    const Replicas all = replicas();
    return all.empty() ? "" : all.front()->state.terms;
  }

  Status check_signals() override {
    return refuse_hazards(hazards(), part_.signals, part_.disposable);
  }

  Status ready(const Incarnation& now) override {
    std::vector<std::pair<ContainerFacts, std::string>> checked;
    for (const ProjectContainer* one : replicas()) {
      if (!one->runs()) return Error{ErrorKind::Preflight, name_of(one) + " does not run"};
      checked.emplace_back(one->facts, one->state.current);
    }
    if (!service().health_check) return {};
    return health_.passes(now.id, places_.loop().now(), [engine = project().engine(), checked] {
      for (const auto& [original, current] : checked) {
        if (Status healthy = check_current_health(engine, original, current); !healthy)
          return healthy;
      }
      return Status{};
    });
  }

  PendingSoftware software() override {
    PendingSoftware out;
    for (const ProjectContainer* one : replicas())
      out.push_back(known_software({image_item(one->facts.image_in_file, one->facts.image_id)}));
    if (!part_.needs.image.empty() && !out.empty())
      out.push_back(
          std::async(std::launch::async, upgrade_software, project().engine(), part_.needs.image));
    return out;
  }

  std::vector<Location> locations() override {
    std::vector<Location> out;
    for (ProjectContainer* one : in_rotation()) {
      const ContainerState& state = one->state;
      if (state.network.empty()) continue;
      out.push_back({.name = name_of(one),
                     .agent = project().link(),
                     .pod_uid = state.network,
                     .addresses = state.addresses,
                     .names = project().names(),
                     .taps_by_port = true,
                     .on_tap = [this, one, network = state.network](bool is_open) {
                       on_tap(*one, network, is_open);
                     }});
    }
    return out;
  }

  void aim_at(const std::string& location) override { aimed_ = location; }

  void note_network_fault(const fault::NetworkFault& /*fault*/, const std::string& pod_uid,
                          const std::string& /*node*/) override {
    for (const ProjectContainer* one : replicas()) {
      if (one->state.network == pod_uid) last_hit_[one] = ++turn_;
    }
  }

  Result<Incarnation> signal(int number) override { return end_one("signal", number); }
  Result<Incarnation> kill_and_keep_down() override { return end_one("keep_down", SIGKILL); }
  bool is_still_down() override {
    return std::ranges::all_of(replicas(), [this](ProjectContainer* one) {
      return project().ask(*one, "watch") && one->state.kept_down;
    });
  }

  Result<json> ask_volumes(const std::string& step) override {
    const Replicas all = replicas();
    if (all.size() != 1)
      return Error{ErrorKind::Refused,
                   "a disk fault needs a part with one container: name it with `replica`"};
    if (data_dirs_.empty()) {  // before the load, because the engine may be slow
      Result<std::vector<std::string>> dirs = data_directories(all.front()->facts);
      if (!dirs) return dirs.error();
      data_dirs_ = std::move(dirs).value();
    }
    return project().link()->ask(
        kComposeAgentService, "volumes",
        {{"id", all.front()->facts.id}, {"step", step}, {"dirs", data_dirs_}}, kVolumeCallLimit);
  }

  Result<Incarnation> end_one(const char* operation, int number) {
    if (!survivors().empty()) {  // after SIGTERM: never another container
      const Status sent = send("signal", *victim_, hit_.id, number);
      if (!sent && sent.error().kind != ErrorKind::Preflight) return sent.error();  // else it ended
      return hit_;
    }
    if (const Status safe = check_signals(); !safe) return safe.error();
    const Result<ProjectContainer*> victim = paused_ != nullptr ? paused_ : choose_victim();
    if (!victim) return victim.error();
    if (!aimed_.empty() && *victim != aimed_at())
      return Error{ErrorKind::Preflight, "another of its containers is paused"};
    const Incarnation hit{(*victim)->state.process, name_of(*victim)};
    if (const Status sent = send(operation, **victim, hit.id, number); !sent) return sent.error();
    paused_ = nullptr;
    return expect_end(**victim, hit);
  }

  bool lacks_image(const std::string& image) const override {
    return std::ranges::any_of(replicas(),
                               [&image](const auto* one) { return one->image != image; });
  }

  Result<Incarnation> replace_image(const std::string& image) override {
    Replicas lacking = in_rotation();
    std::erase_if(lacking, [&image](const auto* one) { return one->image == image; });
    // The last one to get the new image may be what keeps the part from being ready.
    ProjectContainer& victim = image.empty() ? *lacking.back() : *lacking.front();
    Incarnation hit{victim.state.process, name_of(&victim)};
    victim.image = image;  // also if the reply is lost
    last_hit_[&victim] = ++turn_;
    if (const Status sent = project().ask(victim, "replace", {{"image", image}}); !sent)
      return sent.error();
    if (!victim.state.process.empty()) hit.id = victim.state.process;  // it may have just restarted
    return expect_end(victim, hit);
  }

  std::set<std::string> images() const override {
    std::set<std::string> out;
    for (const ProjectContainer* one : replicas()) {
      if (one->runs() && !one->state.image.empty()) out.insert(one->state.image);
    }
    return out;
  }

  std::string restore_by_hand() const override {
    Replicas left = replicas();
    std::erase_if(left, [](const ProjectContainer* one) {
      return one->image.empty() && one->state.current == one->facts.id;
    });
    return joined(left, "; ", [](const auto* one) { return undo_replacement(one->facts.name); });
  }

  std::string survivors() override {
    return !hit_.id.empty() && victim_->state.process == hit_.id ? hit_.description : "";
  }

  // The engine kills a container that is replaced only after its grace period.
  Duration death_limit() const override {
    const bool is_replaced = !part_.needs.image.empty();
    return PartControl::death_limit() +
           (is_replaced ? grace_period().value_or(Duration{}) : Duration{});
  }

  std::map<std::string, std::string> proof() const override {
    std::map<std::string, std::string> out{{"container_id", hit_container_},
                                           {"pid", hit_.id.substr(0, hit_.id.find('@'))}};
    if (service().health_check) out[record::kSeenReadyBy] = "exec";
    return out;
  }

  std::optional<Instant> down_until(Instant since) const override {
    std::optional<Instant> out;
    for (const ProjectContainer* one : replicas()) {
      if (const std::optional<Instant> start = one->uptimes.first_start(since))
        out = std::min(out.value_or(*start), *start);
    }
    return out > since ? out : std::nullopt;
  }

  std::optional<Duration> grace_period() const override {
    const Replicas all = replicas();
    return all.empty() ? std::nullopt : all.front()->facts.stop_limit;
  }

  Status pause() override {
    const Result<ProjectContainer*> victim = choose_victim();
    if (!victim) return victim.error();
    if (Status sent = send("pause", **victim, (*victim)->state.process, SIGSTOP); !sent)
      return sent;
    paused_ = *victim;
    return {};
  }
  bool is_paused() const override {
    return paused_ != nullptr && paused_->state.paused && !project().link()->is_lost();
  }
  Status resume() override {
    ProjectContainer* const paused = std::exchange(paused_, nullptr);
    return paused == nullptr ? Status{} : project().ask(*paused, "resume");
  }

  Result<bool> begin_reconnecting() override {
    if (!project().plan().restart_clients || !refuse_hazards(hazards(), {}, part_.disposable))
      return false;
    std::set<std::uint16_t> ports;
    for (const experiment::TapPlan& tap : places_.plan().taps) {
      const std::optional<experiment::HostPort> server = experiment::split_address(tap.to);
      if (tap.beside == part_.name && tap.listen.empty() && server) ports.insert(server->port);
    }
    bool restarts = false;
    for (ProjectContainer* one : replicas()) {
      if (const Status asked = project().ask(*one, "reconnect", {{"ports", ports}}); !asked)
        return asked.error();
      restarts = restarts || !one->runs();
    }
    return restarts;
  }

  void expect_return(bool /*force*/) override {
    for (ProjectContainer* one : replicas()) project().tell(*one, "start");
  }
  Status follow_return(bool /*found*/, Instant /*now*/) override {
    if (!project().link()->is_lost()) return {};
    return Error{ErrorKind::Network, "the agent of part " + part_.name + " was lost"};
  }
  std::string start_by_hand() const override {
    return "docker start " + joined(replicas(), " ", [](const auto* one) {
             return one->state.current == one->facts.id ? one->facts.name : one->state.current;
           });
  }

 private:
  const ServicePlan& service() const { return *service_of(part_); }
  ProjectConnection& project() const { return *places_.find<ProjectConnection>(); }
  static std::string name_of(const ProjectContainer* one) { return "container " + one->facts.name; }

  // None unless the project was opened.
  Replicas replicas() const {
    auto* opened = places_.find<ProjectConnection>();
    return opened == nullptr || opened->link() == nullptr ? Replicas()
                                                          : opened->containers_of(service());
  }

  // Why the data in this mount is not the container's alone; empty if it is.
  Result<std::string> why_shared(const ContainerFacts& own,
                                 const ContainerFacts::Mount& mount) const {
    if (!mount.is_volume)
      return std::string(mount.source.empty() ? "" : "is a folder of the engine's machine");
    const Result<json> running = project().engine().ask("GET", "/containers/json");
    if (!running) return running.error();
    std::string name;
    std::map<std::string, std::string> writers;  // of any project, by volume
    for (const json& container : *running) {
      const std::string id = string_member(container, "Id");
      for (const json& one : member_or_null(container, "Mounts")) {
        if (id == own.id && string_member(one, "Destination") == mount.target)
          name = string_member(one, "Name");
        if (id != own.id && member_or_null(one, "RW") != false)
          writers[string_member(one, "Name")] = id;
      }
    }
    if (name.empty()) return std::string("is not among the volumes that the engine lists");
    if (writers.contains(name)) return "is also written by container " + writers.at(name);
    const Result<json> volume = project().engine().volume(name);
    if (!volume) return volume.error();
    const json& options = member_or_null(*volume, "Options");
    const std::string device = string_member(options, "device");
    if (device.empty() || string_member(options, "type") == "tmpfs") return std::string();
    return "is a volume that stands for " + device;
  }

  Result<std::vector<std::string>> data_directories(const ContainerFacts& own) const {
    const std::string stated = std::filesystem::path(part_.data.dir).lexically_normal();
    const std::string remedy = ": set `data.dir` to the path of a volume that only this part uses";
    if (stated.empty() && !project().plan().shared.empty())
      return Error{ErrorKind::Refused, "`compose.share` may name one of its volumes" + remedy};
    if (!stated.empty() && (!stated.starts_with('/') || stated.starts_with("//")))
      return Error{ErrorKind::Refused, stated + " does not begin with one slash" + remedy};
    std::map<std::string, const ContainerFacts::Mount*> mounts;  // by data directory
    for (const ContainerFacts::Mount& mount : own.mounts) {
      if (stated.empty() && mount.is_volume && mount.is_writable) mounts[mount.target] = &mount;
      if (stated.empty() ||
          !(stated + "/").starts_with((std::filesystem::path(mount.target) / "").string()))
        continue;
      if (!mounts.contains(stated) || mounts.at(stated)->target.size() < mount.target.size())
        mounts[stated] = &mount;
    }
    std::vector<std::string> out;
    for (const auto& [dir, mount] : mounts) {
      const Result<std::string> why = why_shared(own, *mount);
      if (!why) return why.error();
      if (!why->empty())
        return Error{ErrorKind::Refused,
                     std::string(mount->target).append(" ").append(*why).append(remedy)};
      out.push_back(dir);
    }
    if (!stated.empty()) return std::vector{stated};
    if (out.empty()) return Error{ErrorKind::Refused, "it has no writable volume" + remedy};
    return out;
  }

  Hazards hazards() const {
    Hazards out;
    for (const ProjectContainer* one : replicas()) {
      if (!one->state.hazard.empty()) out.push_back({Hazard::Kind::Destroys, one->state.hazard});
    }
    return out;
  }

  ProjectContainer* aimed_at() const {
    const Replicas all = replicas();
    const auto found = std::ranges::find(all, aimed_, name_of);
    return found == all.end() ? nullptr : *found;
  }

  // The one that was aimed at, then those that run, the one that has waited longest first.
  Replicas in_rotation() {
    Replicas out = replicas();
    std::ranges::stable_sort(out, {}, [this](const ProjectContainer* one) {
      return std::tuple(name_of(one) != aimed_, !one->runs(), last_hit_[one]);
    });
    return out;
  }

  Result<ProjectContainer*> choose_victim() {
    const Replicas all = in_rotation();
    if (all.empty() || !all.front()->runs() || (!aimed_.empty() && aimed_at() == nullptr))
      return Error{ErrorKind::Preflight,
                   (aimed_.empty() ? "its container" : aimed_) + " does not run"};
    return all.front();
  }

  Incarnation expect_end(ProjectContainer& victim, const Incarnation& hit) {
    victim_ = &victim;
    hit_container_ = victim.state.current;
    return hit_ = hit;
  }

  Status send(const char* operation, ProjectContainer& victim, const std::string& process,
              int number) {
    last_hit_[&victim] = ++turn_;
    return project().ask(victim, operation, {{"process", process}, {"number", number}});
  }

  // The agent holds a container with a new network until all of its taps are there.
  void on_tap(ProjectContainer& container, const std::string& network, bool is_open) {
    if (!is_open) return project().tell(container, "hold_starts", {{"on", false}});
    if (++open_taps_[network] <
        std::ranges::count(places_.plan().taps, part_.name, &experiment::TapPlan::beside))
      return;
    project().tell(container, "hold_starts", {{"on", true}});
    project().tell(container, "release", {{"network", network}});
  }

  const experiment::PartPlan part_;
  Places& places_;
  HealthChecks health_;
  std::string aimed_;
  std::uint64_t turn_ = 0;
  std::map<const ProjectContainer*, std::uint64_t> last_hit_;
  std::map<std::string, std::ptrdiff_t> open_taps_;  // by network
  ProjectContainer *victim_ = nullptr, *paused_ = nullptr;
  Incarnation hit_;                     // of `victim_`
  std::string hit_container_;           // its id at that time
  std::vector<std::string> data_dirs_;  // inside its container, once they are checked
};

}  // namespace

std::unique_ptr<PartControl> service_control(const PartContext& context) {
  return std::make_unique<ServiceControl>(context);
}

}  // namespace roulette::chaos::targets::compose
