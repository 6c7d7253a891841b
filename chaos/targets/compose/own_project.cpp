// See own_project.h.
#include "chaos/targets/compose/own_project.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "chaos/base/text/cleanup.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/stop_standby.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets::compose {
namespace {

std::string directory_of(const ComposePlan& plan) {
  std::error_code error;
  return std::filesystem::absolute(plan.files.front(), error).lexically_normal().parent_path();
}

std::vector<std::string> stop_arguments() {
  return {"stop", "--timeout", std::to_string(kProjectStopLimitS)};
}

}  // namespace

OwnProject::OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
                       ProjectFolder folder, runtime::FolderLock lock, std::uint32_t copy)
    : plan_(plan),
      engine_(std::move(engine)),
      program_(std::move(program)),
      folder_(std::move(folder)),
      lock_(std::move(lock)),
      note_{.engine = engine_.socket(),
            .folder = directory_of(plan),
            .copy = copy,
            .agent_image = plan.agent_image} {}

Result<std::unique_ptr<OwnProject>> OwnProject::start(const ComposePlan& plan,
                                                      const EngineApi& engine, std::uint32_t copy,
                                                      bool may_continue) {
  const Result<ComposeProgram> program = ComposeProgram::find(engine.socket());
  const Result<EngineFacts> facts = program ? engine.facts() : program.error();
  if (!facts) return facts.error();
  const auto open = [&](const ProjectFolder& folder) -> Result<std::unique_ptr<OwnProject>> {
    Result<runtime::FolderLock> lock = runtime::FolderLock::take(folder.path());
    if (!lock) return lock.error();
    std::unique_ptr<OwnProject> out(
        new OwnProject(plan, engine, *program, folder, std::move(lock).value(), copy));
    out->is_podman_ = facts->is_podman;
    return out;
  };
  for (const ProjectFolder& folder :
       may_continue ? ProjectFolder::all() : std::vector<ProjectFolder>()) {
    Result<std::unique_ptr<OwnProject>> kept = open(folder);
    if (!kept || !(*kept)->can_continue()) continue;
    std::cerr << "continuing with Compose project " << folder.project()
              << "; `--fresh` starts a new one\n";
    if (const Status up = (*kept)->resume(); !up) return up.error();
    return kept;
  }
  const Result<ProjectFolder> folder = ProjectFolder::make();
  Result<std::unique_ptr<OwnProject>> made = folder ? open(*folder) : folder.error();
  if (!made) return made;
  std::cerr << "starting " << plan.text() << " as project " << folder->project() << " on "
            << facts->version << std::endl;
  if (const Status up = (*made)->create(); !up) return up.error();
  return made;
}

OwnProject::~OwnProject() {
  if (!is_ours_) return;
  if (standby_) {
    runtime::EventLoop loop;
    if (const auto link = folder_.open_guard(loop)) static_cast<void>(check_guard(**link));
  }
  const bool was_made = !folder_.note().engine.empty();
  Status left = is_kept_ ? stop() : Status{};
  if (is_kept_ && left) is_kept_ = !has_lost_data();
  if (left && !is_kept_) left = folder_.remove();
  if (!left && standby_) standby_->hand_over();
  const std::string project = "Compose project " + name();
  const std::string remedy = " (`roulette clean --yes` removes it)";
  if (!left)
    note_cleanup(
        {.left = {{project, project + " was not removed: " + left.error().message + remedy}}});
  else if (is_kept_)
    note_cleanup({.left = {{project, project + " is stopped until the next call" + remedy}}});
  else if (was_made)
    note_cleanup({.undone = {"removed " + project}});
}

DataSettings OwnProject::data_settings() const {
  return {.project = name(),
          .directory = note_.folder,
          .copies = folder_.copies(),
          .engine = engine_.socket(),
          .shared = plan_.shared,
          .volume = [this](const std::string& volume) { return engine_.volume(volume); }};
}

Status OwnProject::read_model() {
  const Result<json> written = program_.model(name(), plan_.files, plan_.profiles);
  const Result<json> changed = written ? private_model(*written, name(), plan_) : written;
  Result<PrivateData> data =
      changed ? with_private_data(*changed, data_settings()) : changed.error();
  if (!data) return data.error();
  published_ = published_in(*written);
  data_ = std::move(data).value();
  data_.model = with_boot_marker(std::move(data_.model), name());
  for (const auto& [key, network] : member_or_null(*written, "networks").items()) {
    if (is_ours_ && is_external(network) && !is_external(data_.model.at("networks").at(key)))
      std::cerr << "note: the test project gets a network of its own in place of the external "
                << "network " << key << "; to join that, list it under `compose.share`\n";
  }
  return {};
}

Status OwnProject::give_to_exploration() {
  is_kept_ = false;
  note_.kept = true;
  return folder_.write(note_);
}

Status OwnProject::compose(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {"--file", folder_.model_file(), "--project-directory",
                                       note_.folder, "--ansi", "never"});
  return program_.run(name(), arguments, folder_.path() / "compose.log", seconds(plan_.up_within_s),
                      [this] { report_health_to_podman(); });
}

// Whatever is in doubt leads to a new project.
bool OwnProject::can_continue() {
  const ProjectNote left = folder_.note();
  if (!left.kept || left.engine != note_.engine || left.folder != note_.folder ||
      left.copy != note_.copy || !read_model() || data_.model != folder_.model() ||
      !compose({"build"}))
    return false;
  await_stop_standby(folder_.path());
  const Result<Containers> containers = engine_.containers(name());
  const auto is_current = [this](const ContainerFacts& one) {
    const Result<std::string> image = engine_.image_id(one.image);
    return one.replaces.empty() && image && *image == one.image_id;
  };
  if (!containers || !std::ranges::all_of(*containers, is_current)) return false;
  for (const auto& [service, keys] : data_.model.at("services").items()) {
    const bool is_scaled_down = member_or_null(keys, "scale") == 0 ||
                                member_or_null(member_or_null(keys, "deploy"), "replicas") == 0;
    if (!is_scaled_down && std::ranges::count(*containers, service, &ContainerFacts::service) == 0)
      return false;  // it was pruned, with its files
  }
  return !has_lost_data();
}

// The only hazard of its containers is data in memory.
bool OwnProject::has_lost_data() const {
  const Result<Containers> containers = engine_.containers(name());
  return containers && std::ranges::any_of(*containers, [this](const ContainerFacts& one) {
           const Result<Kept> kept = engine_container(one.id, engine_.socket())->look();
           return kept && !kept->hazards.empty();
         });
}

Status OwnProject::refuse_conflicts(const DataPlaces& places) const {
  const Result<json> running = engine_.ask("GET", "/containers/json");
  if (!running) return running.error();
  for (const json& container : *running) {
    const std::string other = string_member(member_or_null(container, "Labels"), kProjectLabel);
    if (other == name()) continue;
    const Result<std::string> place = place_written_by(container, places, data_settings());
    if (!place) return place.error();
    const std::string network = network_of_namesake(container, data_.model);
    if (place->empty() && network.empty()) continue;
    const json& names = member_or_null(container, "Names");
    const std::string its = names.empty() || !names.front().is_string() ? "" : names.front().text();
    return Error{
        ErrorKind::Preflight,
        plan_.text() + " is not started, because the running container " +
            its.substr(its.rfind('/') + 1) +
            (place->empty() ? " has the name of one of its services in the network " + network
                            : " also writes " + *place) +
            ": stop it" +
            (other.empty() ? ""
                           : ", or test its project with `compose: {project: " + other + "}`")};
  }
  return {};
}

// Before `up` would, because the agent's container needs one of them.
Status OwnProject::fetch_images() const {
  if (Status built = compose({"build"}); !built) return built;
  std::vector<std::string> pull{"pull"};
  for (const auto& [service, keys] : data_.model.at("services").items()) {
    if (!engine_.image_id(string_member(keys, "image"))) pull.push_back(service);
  }
  return pull.size() > 1 ? compose(pull) : Status{};
}

Status OwnProject::create() {
  is_ours_ = true;
  if (Status read = read_model(); !read) return read;
  DataPlaces places = data_.copied;
  places.insert(data_.shared.begin(), data_.shared.end());
  if (Status alone = refuse_conflicts(places); !alone) return alone;
  Status noted =
      runtime::write_file_durably(folder_.model_file(), as_bytes(json_line(data_.model)));
  if (noted) noted = folder_.write(note_);
  if (!noted) return Error{ErrorKind::Preflight, noted.error().message};
  if (const Status built = fetch_images(); !built)
    return built.error().with_context(plan_.text() + " did not start");
  return come_up(data_.copies);
}

// Until the exploration has it again, a failure or an interrupt leaves it for another attempt.
Status OwnProject::resume() {
  is_ours_ = is_kept_ = note_.kept = note_.guarded = true;
  if (Status alone = refuse_conflicts(data_.shared); !alone) return alone;
  return come_up({});
}

// The agent stays until the containers run, because rootless Podman removes an unused network
// namespace, and the rules with it.
Status OwnProject::come_up(const std::vector<DataCopy>& copies) {
  std::vector<std::string> sources;
  for (const DataCopy& copy : copies) sources.push_back(copy.from);
  runtime::EventLoop loop;
  const auto link = folder_.open_guard(loop, sources);
  if (!link) return link.error();
  const auto ask = [&](const char* operation, json arguments) -> Status {
    arguments["project"] = name();
    const Result<json> reply = (*link)->ask(kGuardService, operation, arguments, kDataCopyLimit);
    return reply ? Status{} : reply.error().with_context(plan_.text() + " is not started");
  };
  note_.guarded = true;
  Status ready = folder_.write(note_);
  if (ready) ready = ask("guard", {{"allowed", allowed_destinations(data_.model, plan_.allowed)}});
  if (ready && !copies.empty()) {
    std::cerr << "it gets a copy of " << joined(sources, ", ") << std::endl;
    ready = ask("copy", {{"copies", copies}});
    if (ready) ready = refuse_conflicts(data_.copied);  // one may have started meanwhile
  }
  if (!ready) return ready;
  auto standby = start_stop_standby(folder_.path(), program_.words(name(), stop_arguments()));
  if (!standby) return standby.error();
  standby_ = std::move(standby).value();
  if (const Status up = compose({"up", "--detach", "--no-recreate"}); !up)
    return up.error()
        .with_context(plan_.text() + " did not start")
        .with_remark(unwell_containers());
  return {};
}

Status OwnProject::stop() const {
  return program_.run(name(), stop_arguments(), folder_.path() / "compose.log",
                      seconds(plan_.up_within_s) + kEngineCallLimit, [] {});
}

Status OwnProject::check_guard(agent::Link& link) try {
  const std::string unguarded = "the connections of Compose project " + name() + " are not blocked";
  const Result<json> reply =
      link.ask(kGuardService, "report", {{"project", name()}}, kEngineCallLimit);
  if (!reply) return reply.error().with_context(unguarded);
  const auto report = reply->get<GuardReport>();
  name_blocked(report.blocked);
  if (report.sees_network || !has_guarded_network(data_.model)) return {};
  return Error{ErrorKind::Preflight,
               unguarded + ": the agent does not see its networks; set `compose.agent_image`"};
} catch (const json::exception&) {
  return Error{ErrorKind::Corrupt, "the agent sent a malformed reply"};
}

void OwnProject::name_blocked(const std::vector<BlockedConnection>& blocked) {
  for (const BlockedConnection& one : blocked) {
    const std::string port = ":" + std::to_string(one.port);
    const std::string to =
        (one.to.find(':') == std::string::npos ? one.to : "[" + one.to + "]") + port;
    if (!named_.insert(to).second) continue;
    std::string from = one.from;
    const Result<Containers> containers = engine_.containers(name());
    for (const ContainerFacts& container : containers ? *containers : Containers()) {
      if (std::ranges::count(container.addresses, one.from) > 0)
        from += " (service " + container.service + ")";
    }
    std::cerr << "warning: blocked a connection from " << from << " to " << to
              << (one.is_to_machine ? " on this machine" : "")
              << ", outside the test project; to permit it, list \""
              << (one.is_to_machine ? kEngineMachine + port : to) << "\" under `compose.allow`\n";
  }
}

// Without systemd, Podman runs no health check by itself, and `depends_on` waits for ever. It is
// asked only for a check that has just passed: failures at our pace would mark it as unhealthy.
void OwnProject::report_health_to_podman() const {
  const Result<Containers> containers = is_podman_ ? engine_.containers(name()) : Containers();
  if (!containers) return;  // Compose reports an engine that fails
  for (const ContainerFacts& one : *containers) {
    if (one.runs() && !one.health_check.empty() && !one.is_healthy && engine_.check_health(one))
      static_cast<void>(engine_.ask("GET", "/v4.0.0/libpod/containers/" + one.id + "/healthcheck"));
  }
}

std::string OwnProject::unwell_containers() const {
  const Result<Containers> containers = engine_.containers(name());
  if (!containers) return "";
  std::string out;
  for (const ContainerFacts& one : *containers) {
    const bool is_well = one.runs() ? one.health_check.empty() || one.is_healthy
                                    : one.has_completed() || one.status == "created";
    if (is_well) continue;
    const std::string log = engine_.log_end(one);
    out += "; service " + one.service + " is " + (one.runs() ? "not healthy" : one.status) +
           (log.empty() ? "" : ", and " + log);
  }
  return out;
}

}  // namespace roulette::chaos::targets::compose
