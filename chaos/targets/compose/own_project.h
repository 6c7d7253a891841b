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
#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/compose_program.h"
#include "chaos/targets/compose/engine_api.h"
#include "chaos/targets/compose/private_data.h"
#include "chaos/targets/compose/project_folder.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::targets::compose {

class OwnProject {
 public:
  // Blocks until its containers run. With `may_continue`, it takes over a project that an
  // exploration has left for this copy, if that has the same model and images.
  [[nodiscard]] static Result<std::unique_ptr<OwnProject>> start(const ComposePlan& plan,
                                                                 const EngineApi& engine,
                                                                 std::uint32_t copy,
                                                                 bool may_continue);
  ~OwnProject();  // reports what it could not remove
  OwnProject(const OwnProject&) = delete;
  OwnProject& operator=(const OwnProject&) = delete;

  [[nodiscard]] std::string name() const { return folder_.project(); }
  [[nodiscard]] const PrivateData& data() const { return data_; }
  // What the file publishes, although the project does not. See published_in().
  [[nodiscard]] const std::map<std::uint16_t, std::string>& published() const { return published_; }
  // If this process is killed from now on, a later one may continue with the project.
  [[nodiscard]] Status give_to_exploration();
  // After that: the destructor only stops it.
  void keep() { is_kept_ = true; }
  // Prints each blocked connection once. An error if connections are not being blocked.
  [[nodiscard]] Status check_guard(agent::Link& link);

 private:
  OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
             ProjectFolder folder, runtime::FolderLock lock, std::uint32_t copy);
  [[nodiscard]] DataSettings data_settings() const;
  [[nodiscard]] Status read_model();
  [[nodiscard]] Status compose(std::vector<std::string> arguments) const;
  [[nodiscard]] bool can_continue();
  [[nodiscard]] bool has_lost_data() const;
  [[nodiscard]] Status refuse_conflicts(const DataPlaces& places) const;
  [[nodiscard]] Status fetch_images() const;
  [[nodiscard]] Status create();
  [[nodiscard]] Status resume();
  [[nodiscard]] Status come_up(const std::vector<DataCopy>& copies);
  [[nodiscard]] Status stop() const;
  void name_blocked(const std::vector<BlockedConnection>& blocked);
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
  bool is_podman_ = false;
  bool is_ours_ = false, is_kept_ = false;  // false: the destructor leaves it as it was found
};

}  // namespace roulette::chaos::targets::compose
