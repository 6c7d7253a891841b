// The targets of parts, read from their keys as from an experiment file.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/part_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::test {

inline experiment::PartTarget command_target(const std::vector<std::string>& words) {
  return experiment::read_target({{"command", words}}, {}).value();
}

inline experiment::PartTarget pid_file_target(const std::string& path,
                                              const std::string& executable,
                                              const std::vector<std::string>& start = {}) {
  return experiment::read_target({{"pid_file", path}, {"executable", executable}, {"start", start}},
                                 {})
      .value();
}

inline experiment::PartTarget container_target(const std::string& name, const std::string& engine) {
  return experiment::read_target({{"container", name}, {"engine", engine}}, {}).value();
}

}  // namespace roulette::chaos::test
