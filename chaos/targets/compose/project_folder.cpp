// See project_folder.h.
#include "chaos/targets/compose/project_folder.h"

#include <algorithm>
#include <fstream>
#include <map>
#include <set>

#include "chaos/base/process/own_files.h"
#include "chaos/targets/compose/agent_transport.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/inside/project_guard.h"
#include "chaos/targets/compose/stop_standby.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"
#include "common/runtime/folder_lock.h"
#include "common/runtime/process.h"

namespace roulette::chaos::targets::compose {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kOwnProjectPrefix = "roulette-";
constexpr std::size_t kProjectNameBytes = 6;  // of chance
constexpr char kNoteFile[] = "note.json";
constexpr char kNoteFormat[] = "roulette-compose-project";
constexpr int kHttpGone = 404;

// Stopped containers outlast a reboot, so their notes should too.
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

json json_in(const fs::path& file) {
  return json::parse(std::ifstream(file), nullptr, false);
}

Status remove_each(const EngineApi& engine, const std::string& project, const std::string& kind,
                   const std::set<std::string>& own) {
  const bool are_containers = kind == "/containers";
  const Result<json> listed =
      engine.list_of_project(kind + (are_containers ? "/json" : ""), project);
  if (!listed) return listed.error();
  for (const json& one : *listed) {
    const std::string name = string_member(one, are_containers ? "Id" : "Name");
    if (!are_containers && !own.contains(name)) continue;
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

// The networks and volumes that end with it. A driver with options may delete data of the user's
// together with its volume.
std::set<std::string> own_resources(const json& model, const std::string& project) {
  std::set<std::string> out{project + "_default"};
  for (const char* kind : {"networks", "volumes"}) {
    for (const auto& [key, one] : member_or_null(model, kind).items()) {
      const std::string driver = string_member(one, "driver");
      const bool is_plain =
          driver.empty() || driver == "local" || driver == "bridge" || !one.contains("driver_opts");
      if (is_plain && !is_external(one) && string_member(one, "name") == project + "_" + key)
        out.insert(project + "_" + key);
    }
  }
  return out;
}

}  // namespace

Result<ProjectFolder> ProjectFolder::make() {
  const Result<fs::path> notes = notes_folder();
  if (!notes) return notes.error();
  ByteArray<kProjectNameBytes> chance{};
  runtime::KernelEntropy().fill(chance);
  const ProjectFolder out(*notes / (std::string(kOwnProjectPrefix) + to_hex(chance)));
  if (const Status made = runtime::create_folder_durably(out.copies()); !made)
    return Error{ErrorKind::Preflight, made.error().message + "; set XDG_STATE_HOME"};
  return out;
}

std::vector<ProjectFolder> ProjectFolder::all() {
  std::vector<ProjectFolder> out;
  const Result<fs::path> notes = notes_folder();
  if (!notes) return out;
  std::multimap<fs::file_time_type, fs::path, std::greater<>> by_time;
  std::error_code error, removed;
  for (fs::directory_iterator i(*notes, error), end; !error && i != end; i.increment(error)) {
    if (is_own_project_name(i->path().filename()))
      by_time.emplace(i->last_write_time(removed), i->path());
  }
  for (const auto& [time, path] : by_time) out.push_back(ProjectFolder(path));
  return out;
}

json ProjectFolder::model() const {
  return json_in(model_file());
}

ProjectNote ProjectFolder::note() const {
  const json note = json_in(path_ / kNoteFile);
  return {.engine = string_member(note, "engine"),
          .folder = string_member(note, "folder"),
          .guarded = member_or_null(note, "guarded") == true,
          .agent_image = string_member(note, "agent_image")};
}

Status ProjectFolder::write(const ProjectNote& note) const {
  const json written{{"format", kNoteFormat},   {"version", 1},
                     {"engine", note.engine},   {"folder", note.folder},
                     {"guarded", note.guarded}, {"agent_image", note.agent_image}};
  return runtime::write_file_durably(path_ / kNoteFile, as_bytes(json_line(written)));
}

Result<std::unique_ptr<agent::Link>> ProjectFolder::open_guard(
    runtime::EventLoop& loop, const std::vector<std::string>& sources) const {
  const ProjectNote noted = note();
  const json stored = model();
  AgentContainer container{noted.agent_image, {}, {{path_, true}, {kBootFolder, true}}};
  for (const json& service : member_or_null(stored, "services"))
    container.images.push_back(string_member(service, "image"));
  for (const std::string& source : sources) {
    // The engine would create it.
    if (std::error_code error; fs::status(source, error).type() != fs::file_type::not_found)
      container.mounts.emplace(source, false);
  }
  return open_agent(loop, EngineApi(noted.engine), container);
}

// The agent may need a built image, and the rules must outlast the containers.
Status ProjectFolder::remove_made(const ProjectNote& note) const {
  const EngineApi engine(note.engine);
  const json stored = model();
  if (!stored.is_object())
    return Error{ErrorKind::Preflight, model_file().string() + " cannot be read"};
  const std::set<std::string> own = own_resources(stored, project());
  for (const char* kind : {"/containers", "/networks", "/volumes"}) {
    if (Status removed = remove_each(engine, project(), kind, own); !removed) return removed;
  }
  if (note.guarded) {
    runtime::EventLoop loop;
    const auto link = open_guard(loop);
    const Result<json> removed =
        link ? (*link)->ask(kGuardService, "remove",
                            {{"project", project()}, {"folder", copies().string()}}, kDataCopyLimit)
             : link.error();
    if (!removed) return removed.error();
  }
  return remove_built_images(engine, project(), stored);
}

Status ProjectFolder::remove() const {
  const ProjectNote noted = note();
  if (Status removed = noted.engine.empty() ? Status{} : remove_made(noted); !removed)
    return removed;
  std::error_code error;
  fs::remove_all(path_, error);
  return error ? Error{ErrorKind::Io, path_.string() + ": " + error.message()} : Status{};
}

std::vector<experiment::LeftStack> left_projects() {
  std::vector<experiment::LeftStack> out;
  for (const ProjectFolder& folder : ProjectFolder::all()) {
    const auto remove = [folder]() -> Status {
      const Result<runtime::FolderLock> lock = runtime::FolderLock::take(folder.path());
      if (!lock) return lock.error();
      await_stop_standby(folder.path());
      return folder.remove();
    };
    const std::string origin = folder.note().folder;
    out.push_back({"Compose project " + folder.project() + (origin.empty() ? "" : " of " + origin),
                   !runtime::FolderLock::take(folder.path()).ok(), remove});
  }
  return out;
}

}  // namespace roulette::chaos::targets::compose
