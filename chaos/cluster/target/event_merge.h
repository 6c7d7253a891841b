// Merges the event logs of a cluster's processes, holding one line of each in memory.
#pragma once

#include <filesystem>
#include <ostream>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

struct EventSource {
  std::filesystem::path file;
  std::string process;  // the only one that may have written to it
};

// Writes all events by time, and equal times by process. Each file's own order is kept.
[[nodiscard]] Status merge_event_logs(const std::vector<EventSource>& sources, std::ostream& out);

}  // namespace roulette::chaos::cluster
