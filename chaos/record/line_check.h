// Checks of single record lines, which show a violation while the run is still in progress.
//
// Invariant: a check only raises alarms. It may miss a violation, and the judge never calls it.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace roulette::chaos::record {

// In the run folder. It is not a record, so the judge never reads it.
inline constexpr char kAlarmLog[] = "logs/alarms.ndjson";

struct Alarm {
  std::string kind;  // docs/guides/long-runs.md lists them
  std::string text;
};
using Raise = std::function<void(Alarm)>;
using LineCheck = std::function<void(std::string_view line, const Raise&)>;

}  // namespace roulette::chaos::record
