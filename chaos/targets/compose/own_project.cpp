// See own_project.h. A project's folder has its lock, its note, its model and Compose's log.
#include "chaos/targets/compose/own_project.h"

#include <algorithm>
#include <fstream>
#include <iostream>
#include <utility>

#include "chaos/base/process/own_files.h"
#include "chaos/base/text/cleanup.h"
#include "chaos/targets/compose/compose_model.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"
#include "common/runtime/process.h"

namespace roulette::chaos::targets::compose {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kOwnProjectPrefix = "roulette-";
constexpr std::size_t kProjectNameBytes = 6;  // of chance
constexpr char kNoteFile[] = "note.json", kModelFile[] = "compose.json";
constexpr char kNoteFormat[] = "roulette-compose-project";
constexpr int kHttpGone = 404;

// Containers with a restart policy outlast a reboot, so their notes should too.
Result<fs::path> notes_folder() {
  if (const auto state = runtime::environment_folder("XDG_STATE_HOME"))
    return *state / "roulette/projects";
  if (const auto home = runtime::environment_folder("HOME"))
    return *home / ".local/state/roulette/projects";
  const Result<std::string> folder = private_folder("roulette-projects");
  if (!folder) return folder.error();
  return fs::path(*folder);
}

bool is_own_project_name(const std::string& name) {
  return name.size() == kOwnProjectPrefix.size() + 2 * kProjectNameBytes &&
         name.starts_with(kOwnProjectPrefix) &&
         consists_of(name.substr(kOwnProjectPrefix.size()), "0123456789abcdef");
}

std::vector<fs::path> noted_projects() {
  std::vector<fs::path> out;
  const Result<fs::path> notes = notes_folder();
  if (!notes) return out;
  std::error_code error;
  for (fs::directory_iterator i(*notes, error), end; !error && i != end; i.increment(error)) {
    if (is_own_project_name(i->path().filename())) out.push_back(i->path());
  }
  std::ranges::sort(out);
  return out;
}

json json_in(const fs::path& file) {
  return json::parse(std::ifstream(file), nullptr, false);
}

Status remove_each(const EngineApi& engine, const std::string& project, const std::string& kind,
                   const std::set<std::string>& spared) {
  const bool are_containers = kind == "/containers";
  const Result<json> listed =
      engine.list_of_project(kind + (are_containers ? "/json" : ""), project);
  if (!listed) return listed.error();
  for (const json& one : *listed) {
    const std::string name = string_member(one, are_containers ? "Id" : "Name");
    if (spared.contains(name) || (!are_containers && !name.starts_with(project + "_"))) continue;
    // `v` removes anonymous volumes only.
    const std::string path = kind + "/" + name + (are_containers ? "?force=1&v=1" : "");
    const auto response = engine.send("DELETE", path);
    if (!response) return response.error();
    if (response->status / 100 != 2 && response->status != kHttpGone)
      return Error{ErrorKind::Preflight, "the engine answers DELETE " + path + " with HTTP " +
                                             std::to_string(response->status)};
  }
  return {};
}

Status remove_built_images(const EngineApi& engine, const std::string& project, const json& model) {
  for (const auto& [name, service] : member_or_null(model, "services").items()) {
    if (!service.contains("build")) continue;
    const auto response =
        engine.send("DELETE", "/images/" + built_image(project, name) + "?noprune=1");
    if (!response) return response.error();
  }
  return {};
}

// The caller has its lock. Without a note, nothing was made yet.
Status remove_project(const fs::path& folder) {
  const std::string project = folder.filename();
  if (const json note = json_in(folder / kNoteFile); note.is_object()) {
    const EngineApi engine(string_member(note, "engine"));
    const json model = json_in(folder / kModelFile);
    if (!model.is_object())
      return Error{ErrorKind::Preflight, (folder / kModelFile).string() + " cannot be read"};
    const std::set<std::string> spared = shared_resources(model, project).volumes;
    for (const char* kind : {"/containers", "/networks", "/volumes"}) {
      if (Status removed = remove_each(engine, project, kind, spared); !removed) return removed;
    }
    if (Status removed = remove_built_images(engine, project, model); !removed) return removed;
  }
  std::error_code error;
  fs::remove_all(folder, error);
  return error ? Error{ErrorKind::Io, folder.string() + ": " + error.message()} : Status{};
}

Result<fs::path> new_project_folder() {
  const Result<fs::path> notes = notes_folder();
  if (!notes) return notes;
  ByteArray<kProjectNameBytes> chance{};
  runtime::KernelEntropy().fill(chance);
  const fs::path folder = *notes / (std::string(kOwnProjectPrefix) + to_hex(chance));
  if (const Status made = runtime::create_folder_durably(folder); !made)
    return Error{ErrorKind::Preflight, made.error().message + "; set XDG_STATE_HOME"};
  return folder;
}

std::string directory_of(const ComposePlan& plan) {
  std::error_code error;
  return fs::absolute(plan.files.front(), error).lexically_normal().parent_path();
}

}  // namespace

OwnProject::OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
                       fs::path folder, runtime::FolderLock lock, std::uint32_t copy)
    : plan_(plan),
      engine_(std::move(engine)),
      program_(std::move(program)),
      folder_(std::move(folder)),
      lock_(std::move(lock)),
      copy_(copy) {}

Result<std::unique_ptr<OwnProject>> OwnProject::start(const ComposePlan& plan,
                                                      const EngineApi& engine, std::uint32_t copy,
                                                      bool may_continue) {
  const Result<ComposeProgram> program = ComposeProgram::find(engine.socket());
  if (!program) return program.error();
  const auto open = [&](const fs::path& folder) -> Result<std::unique_ptr<OwnProject>> {
    Result<runtime::FolderLock> lock = runtime::FolderLock::take(folder);
    if (!lock) return lock.error();
    return std::unique_ptr<OwnProject>(
        new OwnProject(plan, engine, *program, folder, std::move(lock).value(), copy));
  };
  for (const fs::path& folder : may_continue ? noted_projects() : std::vector<fs::path>()) {
    Result<std::unique_ptr<OwnProject>> kept = open(folder);
    if (kept && (*kept)->can_continue()) return kept;
  }
  const Result<fs::path> folder = new_project_folder();
  Result<std::unique_ptr<OwnProject>> made = folder ? open(*folder) : folder.error();
  if (!made) return made;
  if (const Status up = (*made)->come_up(); !up) return up.error();
  return made;
}

OwnProject::~OwnProject() {
  if (!is_ours_) return;
  const bool was_made = json_in(folder_ / kNoteFile).is_object();
  const Status left = is_kept_ ? write_note(true) : remove_project(folder_);
  const std::string project = "Compose project " + name();
  const std::string remedy = " (`roulette clean --yes` removes it)";
  if (!left)
    note_cleanup(
        {.left = {{project, project + " was not removed: " + left.error().message + remedy}}});
  else if (is_kept_)
    note_cleanup({.left = {{project, project + " keeps running for the next call" + remedy}}});
  else if (was_made)
    note_cleanup({.undone = {"removed " + project}});
}

Status OwnProject::read_model() {
  const Result<json> written = program_.model(name(), plan_.files, plan_.profiles);
  Result<json> changed = written ? private_model(*written, name(), plan_) : written;
  if (!changed) return changed.error();
  published_ = published_in(*written);
  model_ = std::move(changed).value();
  return {};
}

Status OwnProject::write_note(bool is_kept) const {
  const json note{{"format", kNoteFormat},         {"version", 1},  {"engine", engine_.socket()},
                  {"folder", directory_of(plan_)}, {"copy", copy_}, {"kept", is_kept}};
  return runtime::write_file_durably(folder_ / kNoteFile, as_bytes(json_line(note)));
}

Status OwnProject::compose(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {"--file", folder_ / kModelFile, "--project-directory",
                                       directory_of(plan_), "--ansi", "never"});
  return program_.run(name(), arguments, folder_ / "compose.log", seconds(plan_.up_within_s),
                      [this] { report_health_to_podman(); });
}

// Whatever is in doubt leads to a new project.
bool OwnProject::can_continue() {
  const json note = json_in(folder_ / kNoteFile);
  if (member_or_null(note, "kept") != true || string_member(note, "engine") != engine_.socket() ||
      string_member(note, "folder") != directory_of(plan_) ||
      unsigned_member(note, "copy") != copy_ || !read_model() ||
      model_ != json_in(folder_ / kModelFile) || !compose({"build"}))
    return false;
  const Result<Containers> containers = engine_.containers(name());
  const auto is_current = [this](const ContainerFacts& one) {
    const Result<std::string> image = engine_.image_id(one.image);
    return (one.runs() || one.has_completed()) && image && *image == one.image_id;
  };
  if (!containers || std::ranges::none_of(*containers, &ContainerFacts::runs) ||
      !std::ranges::all_of(*containers, is_current) || !write_note(false))
    return false;
  std::cerr << "continuing with Compose project " << name() << "\n";
  return is_ours_ = true;
}

Status OwnProject::come_up() {
  is_ours_ = true;
  if (Status read = read_model(); !read) return read;
  const Result<EngineFacts> facts = engine_.facts();
  const Result<json> running = facts ? engine_.ask("GET", "/containers/json") : facts.error();
  if (!running) return running.error();
  is_podman_ = facts->is_podman;
  if (const std::string why = conflict_with(*running, model_, name(), directory_of(plan_));
      !why.empty())
    return Error{ErrorKind::Preflight, plan_.text() + " is not started, because " + why};
  Status noted = runtime::write_file_durably(folder_ / kModelFile, as_bytes(json_line(model_)));
  if (noted) noted = write_note(false);
  if (!noted) return Error{ErrorKind::Preflight, noted.error().message};
  std::cerr << "starting " << plan_.text() << " as project " << name() << " on " << facts->version
            << std::endl;
  if (const auto written = shared_resources(model_, name()).written; !written.empty())
    std::cerr << "warning: it writes data that outlasts it, as `compose up` would: "
              << joined(written, ", ") << std::endl;
  const Status up = compose({"up", "--detach", "--build"});
  if (up) return {};
  return up.error().with_context(plan_.text() + " did not start").with_remark(unwell_containers());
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

std::vector<experiment::LeftStack> left_projects() {
  std::vector<experiment::LeftStack> out;
  for (const fs::path& folder : noted_projects()) {
    const auto remove = [folder]() -> Status {
      const Result<runtime::FolderLock> lock = runtime::FolderLock::take(folder);
      return lock ? remove_project(folder) : lock.error();
    };
    const std::string origin = string_member(json_in(folder / kNoteFile), "folder");
    out.push_back(
        {"Compose project " + folder.filename().string() + (origin.empty() ? "" : " of " + origin),
         !runtime::FolderLock::take(folder).ok(), remove});
  }
  return out;
}

}  // namespace roulette::chaos::targets::compose
