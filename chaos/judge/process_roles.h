// The role of a process that a run has started. A `spawned` event has only the process's name.
//
// Invariant: only the plug-in that gave a name takes it apart.
#pragma once

#include <string>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::judge {

// Registered under SubjectPlan::judge_key(). Without it, each process is a role of its own.
struct ProcessRoles {
  std::string (*role_of)(const std::string& process) = nullptr;
};

[[nodiscard]] inline std::string role_of_process(const experiment::Experiment& experiment,
                                                 const std::string& process) {
  const std::string key = experiment::subject_of(experiment).judge_key();
  const auto* roles = experiment::registry().find<ProcessRoles>(key);
  return roles == nullptr ? process : roles->role_of(process);
}

}  // namespace roulette::chaos::judge
