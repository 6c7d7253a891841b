// The record files that every run has, and the first line of any record file
// (docs/reference/records.md).
#pragma once

#include <string>

namespace roulette::chaos::record {

inline constexpr int kRecordVersion = 1;

struct RecordFile {
  const char* path;  // within the run folder
  const char* format;
  int version = kRecordVersion;
};
inline constexpr RecordFile kHistoryRecord{"history.ndjson", "roulette-history", 2};
inline constexpr RecordFile kFaultsRecord{"faults.ndjson", "roulette-faults"};
inline constexpr RecordFile kEventsRecord{"events.ndjson", "roulette-events"};

// Without a line end.
[[nodiscard]] inline std::string header_line(const RecordFile& file) {
  return std::string(R"({"format":")") + file.format + R"(","version":)" +
         std::to_string(file.version) + "}";
}

}  // namespace roulette::chaos::record
