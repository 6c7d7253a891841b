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

DataSettings settings_of(const ComposePlan& plan, const EngineApi& engine,
                         const std::string& project, const std::filesystem::path& copies) {
  return {.project = project,
          .directory = directory_of(plan),
          .copies = copies,
          .engine = engine.socket(),
          .shared = plan.shared,
          .volume = [engine](const std::string& volume) { return engine.volume(volume); }};
}

Result<PrivateData> private_data_of(const Result<json>& written, const ComposePlan& plan,
                                    const DataSettings& settings) {
  const Result<json> changed = written ? private_model(*written, settings.project, plan) : written;
  return changed ? with_private_data(*changed, settings) : changed.error();
}

void take_images(json& model, const json& first) {
  for (const auto& [name, service] : model.at("services").items()) {
    service.erase("build");
    service["image"] = string_member(member_or_null(first.at("services"), name), "image");
    service["pull_policy"] = "never";
  }
}

}  // namespace

OwnProject::OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
                       ProjectFolder folder, runtime::FolderLock lock)
    : plan_(plan),
      engine_(std::move(engine)),
      program_(std::move(program)),
      folder_(std::move(folder)),
      lock_(std::move(lock)),
      note_{.engine = engine_.socket(),
            .folder = directory_of(plan),
            .agent_image = plan.agent_image} {}

Result<std::unique_ptr<OwnProject>> OwnProject::make(const ComposePlan& plan,
                                                     const EngineApi& engine) {
  const Result<ComposeProgram> program = ComposeProgram::find(engine.socket());
  const Result<EngineFacts> facts = program ? engine.facts() : program.error();
  const Result<ProjectFolder> folder = facts ? ProjectFolder::make() : facts.error();
  if (!folder) return folder.error();
  Result<runtime::FolderLock> lock = runtime::FolderLock::take(folder->path());
  if (!lock) return lock.error();
  std::unique_ptr<OwnProject> out(
      new OwnProject(plan, engine, *program, *folder, std::move(lock).value()));
  out->is_podman_ = facts->is_podman;
  std::cerr << "starting " << plan.text() << " as project " << folder->project() << " on "
            << facts->version << std::endl;
  return out;
}

Result<PrivateData> OwnProject::planned_data(const ComposePlan& plan) {
  const Result<std::string> socket = engine_of(plan);
  const Result<ComposeProgram> program = socket ? ComposeProgram::find(*socket) : socket.error();
  if (!program) return program.error();
  const DataSettings settings = settings_of(plan, EngineApi(*socket), "roulette", "/");
  return private_data_of(program->model(settings.project, plan.files, plan.profiles), plan,
                         settings);
}

Cleanup OwnProject::remove() {
  if (std::exchange(is_removed_, true)) return {};
  if (standby_) {
    runtime::EventLoop loop;
    if (const auto link = folder_.open_guard(loop)) static_cast<void>(check_guard(**link, name()));
  }
  const bool was_made = !folder_.note().engine.empty();
  const Status removed = folder_.remove();
  const std::string project = "Compose project " + name();
  if (removed) return was_made ? Cleanup{.undone = {"removed " + project}} : Cleanup{};
  if (standby_) standby_->hand_over();
  return {.left = {{project, project + " was not removed: " + removed.error().message +
                                 " (`roulette clean --yes` removes it)"}}};
}

DataSettings OwnProject::data_settings() const {
  return settings_of(plan_, engine_, name(), folder_.copies());
}

Status OwnProject::read_model() {
  const Result<json> written = program_.model(name(), plan_.files, plan_.profiles);
  Result<PrivateData> data = private_data_of(written, plan_, data_settings());
  if (!data) return data.error();
  published_ = published_in(*written);
  data_ = std::move(data).value();
  data_.model = with_boot_marker(std::move(data_.model), name());
  for (const auto& [key, network] : member_or_null(*written, "networks").items()) {
    if (is_external(network) && !is_external(data_.model.at("networks").at(key)))
      std::cerr << "note: the test project gets a network of its own in place of the external "
                << "network " << key << "; to join that, list it under `compose.share`\n";
  }
  return {};
}

Status OwnProject::compose(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {"--file", folder_.model_file(), "--project-directory",
                                       note_.folder, "--ansi", "never"});
  return program_.run(name(), arguments, folder_.path() / "compose.log", seconds(plan_.up_within_s),
                      [this] { report_health_to_podman(); });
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

Status OwnProject::start(const OwnProject* first) {
  if (Status read = read_model(); !read) return read;
  if (first != nullptr) take_images(data_.model, first->data_.model);
  DataPlaces places = data_.copied;
  places.insert(data_.shared.begin(), data_.shared.end());
  if (Status alone = refuse_conflicts(places); !alone) return alone;
  Status noted =
      runtime::write_file_durably(folder_.model_file(), as_bytes(json_line(data_.model)));
  if (noted) noted = folder_.write(note_);
  if (!noted) return Error{ErrorKind::Preflight, noted.error().message};
  if (const Status built = first == nullptr ? fetch_images() : Status{}; !built)
    return built.error().with_context(plan_.text() + " did not start");
  return come_up();
}

// The agent stays until the containers run, because rootless Podman removes an unused network
// namespace, and the rules with it.
Status OwnProject::come_up() {
  const std::vector<DataCopy>& copies = data_.copies;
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

Status OwnProject::check_guard(agent::Link& link, const std::string& project) try {
  const std::string unguarded =
      "the connections of Compose project " + project + " are not blocked";
  const Result<json> reply =
      link.ask(kGuardService, "report", {{"project", project}}, kEngineCallLimit);
  if (!reply) return reply.error().with_context(unguarded);
  const auto report = reply->get<GuardReport>();
  name_blocked(report.blocked, project);
  if (report.sees_network || !has_guarded_network(data_.model)) return {};
  return Error{ErrorKind::Preflight,
               unguarded + ": the agent does not see its networks; set `compose.agent_image`"};
} catch (const json::exception&) {
  return Error{ErrorKind::Corrupt, "the agent sent a malformed reply"};
}

void OwnProject::name_blocked(const std::vector<BlockedConnection>& blocked,
                              const std::string& project) {
  for (const BlockedConnection& one : blocked) {
    const std::string port = ":" + std::to_string(one.port);
    const std::string to =
        (one.to.find(':') == std::string::npos ? one.to : "[" + one.to + "]") + port;
    if (!named_.insert(to).second) continue;
    std::string from = one.from;
    const Result<Containers> containers = engine_.containers(project);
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
