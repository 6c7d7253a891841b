// The folder of a test project, in the user's state folder. It has the project's lock, its note,
// its model, the copies of the user's data, and Compose's log.
//
// Invariants: the note is written before anything is made, so `roulette clean` finds the project
// after any crash. Removing a project touches only what has its label and its name.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/stack_kind.h"
#include "chaos/targets/agent/link.h"

namespace roulette::chaos::targets::compose {

struct ProjectNote {
  std::string engine;    // empty: there is no note
  std::string folder;    // of the Compose file
  bool guarded = false;  // the agent may have made copies and rules
  std::string agent_image = {};
};

class ProjectFolder {
 public:
  [[nodiscard]] static Result<ProjectFolder> make();      // under a new name
  [[nodiscard]] static std::vector<ProjectFolder> all();  // the one that was used last comes first

  [[nodiscard]] std::string project() const { return path_.filename(); }
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] std::filesystem::path model_file() const { return path_ / "compose.json"; }
  [[nodiscard]] std::filesystem::path copies() const { return path_ / "data"; }
  [[nodiscard]] json model() const;  // not an object if it cannot be read
  [[nodiscard]] ProjectNote note() const;

  // The rest is for the holder of its lock.
  [[nodiscard]] Status write(const ProjectNote& note) const;
  // An agent for project_guard.h, which can also read the paths `sources`.
  [[nodiscard]] Result<std::unique_ptr<agent::Link>> open_guard(
      runtime::EventLoop& loop, const std::vector<std::string>& sources = {}) const;
  // The project, and then the folder.
  [[nodiscard]] Status remove() const;

 private:
  explicit ProjectFolder(std::filesystem::path path) : path_(std::move(path)) {}
  [[nodiscard]] Status remove_made(const ProjectNote& note) const;

  std::filesystem::path path_;
};

// See StackKind::left.
[[nodiscard]] std::vector<experiment::LeftStack> left_projects();

}  // namespace roulette::chaos::targets::compose
