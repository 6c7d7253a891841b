// Where governance is required: by a machine's configuration, or by an experiment file.
//
// Invariant: governance is optional only on a machine that has no configuration directory at all.
// A directory whose file is missing, unreadable or invalid is an error, never "not required". A
// second directory can add a requirement but cannot remove one.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "common/base/result.h"

namespace roulette::chaos::evidence::govern {

inline constexpr char kMachineDirectory[] = "/etc/quorum-roulette";
inline constexpr char kMachineFile[] = "governance.yaml";
inline constexpr char kExtraDirectoryVariable[] = "ROULETTE_EXTRA_CONFIG";

struct Requirement {
  std::string source;            // the file that requires it
  std::filesystem::path folder;  // empty: any governance folder
  std::string fingerprint;       // of its audit log; empty: any
};

// Of `directory`, if it exists, and of `extra`, which must exist unless it is empty. Preflight.
[[nodiscard]] Result<std::vector<Requirement>> read_requirements(
    const std::filesystem::path& directory, const std::filesystem::path& extra);
// The same for kMachineDirectory and kExtraDirectoryVariable.
[[nodiscard]] Result<std::vector<Requirement>> machine_requirements();
// The key `governance` of an experiment that load_experiment() returned.
[[nodiscard]] Result<std::optional<Requirement>> experiment_requirement(
    const experiment::Experiment& experiment);

// `named`, or else the folder that a requirement names; nothing if there is neither a folder nor a
// requirement. Preflight if that does not meet every requirement.
[[nodiscard]] Result<std::optional<std::string>> folder_meeting(
    const std::vector<Requirement>& requirements, std::optional<std::string> named);

}  // namespace roulette::chaos::evidence::govern
