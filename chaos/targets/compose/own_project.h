// A Compose project that the tool makes, under a new name, and removes again.
//
// Invariants: it is noted in the user's state folder before anything is made, so `roulette clean`
// finds it after any crash. Removing it touches only what has its label, and of that no volume that
// the file shares with others (compose_model.h).
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/stack_kind.h"
#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/compose_program.h"
#include "chaos/targets/compose/engine_api.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::targets::compose {

class OwnProject {
 public:
  // Blocks until its containers run. With `may_continue`, it takes over a project that keep() has
  // left for this copy, if that has the same model and images.
  [[nodiscard]] static Result<std::unique_ptr<OwnProject>> start(const ComposePlan& plan,
                                                                 const EngineApi& engine,
                                                                 std::uint32_t copy,
                                                                 bool may_continue);
  ~OwnProject();  // reports what it could not remove
  OwnProject(const OwnProject&) = delete;
  OwnProject& operator=(const OwnProject&) = delete;

  [[nodiscard]] std::string name() const { return folder_.filename(); }
  [[nodiscard]] const json& model() const { return model_; }
  // What the file publishes, although the project does not. See published_in().
  [[nodiscard]] const std::map<std::uint16_t, std::string>& published() const { return published_; }
  void keep() { is_kept_ = true; }

 private:
  OwnProject(const ComposePlan& plan, EngineApi engine, ComposeProgram program,
             std::filesystem::path folder, runtime::FolderLock lock, std::uint32_t copy);
  [[nodiscard]] Status read_model();
  [[nodiscard]] Status write_note(bool is_kept) const;
  [[nodiscard]] Status compose(std::vector<std::string> arguments) const;
  [[nodiscard]] bool can_continue();
  [[nodiscard]] Status come_up();
  void report_health_to_podman() const;
  [[nodiscard]] std::string unwell_containers() const;

  const ComposePlan plan_;
  const EngineApi engine_;
  const ComposeProgram program_;
  const std::filesystem::path folder_;  // of its note
  const runtime::FolderLock lock_;
  const std::uint32_t copy_;
  json model_;
  std::map<std::uint16_t, std::string> published_;
  bool is_podman_ = false;
  bool is_ours_ = false, is_kept_ = false;  // false: the destructor leaves it as it was found
};

// See StackKind::left.
[[nodiscard]] std::vector<experiment::LeftStack> left_projects();

}  // namespace roulette::chaos::targets::compose
