// What a plug-in adds to the commands that look at the installation: doctor, setup and version.
//
// Invariant: these functions print nothing and change nothing.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/engine/subject_flags.h"

namespace roulette::chaos::cli {

struct DoctorFinding {
  std::string what;
  bool ok = false;
  bool needed = true;  // a run cannot be without it
  std::string detail;  // the value, or the remedy
};

struct PlugInVersions {
  std::string json;   // an object
  std::string lines;  // the same for people
};

// An entry of the registry, with all four functions.
struct Installation {
  std::vector<DoctorFinding> (*check_kernel)() = nullptr;
  std::vector<DoctorFinding> (*check_programs)(const engine::FlagValues&) = nullptr;
  // A line for each program that `setup` could fetch, if all are usable and none lies in the folder
  // of fetched programs. Otherwise empty.
  std::string (*programs_of_the_machine)(const std::filesystem::path& fetched) = nullptr;
  PlugInVersions (*versions)() = nullptr;
};

}  // namespace roulette::chaos::cli
