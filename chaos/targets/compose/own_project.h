// A test project: a Compose project that the tool makes, under a new name, and removes again.
//
// Invariants: none of its containers starts before it has its copies of the user's data and the
// rules that block its connections (project_guard.h). None runs after this process has ended.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/process/standby.h"
#include "chaos/base/text/cleanup.h"
#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/compose_program.h"
#include "chaos/targets/compose/engine_api.h"
#include "chaos/targets/compose/private_data.h"
#include "chaos/targets/compose/project_folder.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::targets::compose {

class OwnProject {
 public:
  // It has a name and a folder, and nothing else yet.
  [[nodiscard]] static Result<std::unique_ptr<OwnProject>> make(const ComposePlan& plan,
                                                                const EngineApi& engine);
  // What data() would be. Makes nothing.
  [[nodiscard]] static Result<PrivateData> planned_data(const ComposePlan& plan);
  ~OwnProject() { note_cleanup(remove()); }
  OwnProject(const OwnProject&) = delete;
  OwnProject& operator=(const OwnProject&) = delete;

  [[nodiscard]] std::string name() const { return folder_.project(); }
  [[nodiscard]] const PrivateData& data() const { return data_; }
  // What the file publishes, although the project does not. See published_in().
  [[nodiscard]] const std::map<std::uint16_t, std::string>& published() const { return published_; }
  // Blocks until its containers run. It uses the images of `first`, unless that is null.
  [[nodiscard]] Status start(const OwnProject* first);
  [[nodiscard]] Status stop() const;
  // A second call does nothing.
  [[nodiscard]] Cleanup remove();
  // For itself, or a project with the same model. Prints each blocked connection once. An error if
  // connections are not being blocked.
  [[nodiscard]] Status check_guard(agent::Link& link, const std::string& project);

 private:
  OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
             ProjectFolder folder, runtime::FolderLock lock);
  [[nodiscard]] DataSettings data_settings() const;
  [[nodiscard]] Status read_model();
  [[nodiscard]] Status compose(std::vector<std::string> arguments) const;
  [[nodiscard]] Status refuse_conflicts(const DataPlaces& places) const;
  [[nodiscard]] Status fetch_images() const;
  [[nodiscard]] Status come_up();
  void name_blocked(const std::vector<BlockedConnection>& blocked, const std::string& project);
  void report_health_to_podman() const;
  [[nodiscard]] std::string unwell_containers() const;

  const ComposePlan plan_;
  const EngineApi engine_;
  const ComposeProgram program_;
  const ProjectFolder folder_;
  const runtime::FolderLock lock_;
  ProjectNote note_;
  PrivateData data_;
  std::map<std::uint16_t, std::string> published_;
  std::unique_ptr<Standby> standby_;  // from the first moment at which a container may run
  std::set<std::string> named_;       // destinations of blocked connections
  bool is_podman_ = false, is_removed_ = false;
};

}  // namespace roulette::chaos::targets::compose
