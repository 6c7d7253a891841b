// The software that a run tested, read from its environment.json, and the difference between two
// runs (docs/audit/evidence.md).
//
// Invariant: what a run did not identify is never reported as unchanged.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::evidence {

inline constexpr char kToolPart[] = "roulette (the tool)";

struct TestedItem {
  std::string part;          // or a program of the built-in cluster, or "roulette (the tool)"
  std::string kind;          // "version", "image", "executable" or "script"
  std::string name;          // the path, the image's name, or where the version came from
  std::string value;         // the version, or "sha256:HEX"; empty if it was not identified
  std::string problem = {};  // why it was not
  bool at_end = false;       // found at the end of the run, but not at its start
};
using Tested = std::vector<TestedItem>;

// Sorted by part. Reads the file of any release; what that did not record has no `value`.
[[nodiscard]] Tested tested_of(std::string_view environment_json);
// "payout: script /srv/payout.py sha256:0123456789ab"
[[nodiscard]] std::string tested_line(const TestedItem& item);

struct TestedChanges {
  std::vector<std::string> changed;  // "payout: version changed from 1.4 to 1.5"
  std::vector<std::string> unknown;  // "db: executable was not identified in the earlier run"
  // A file, an image or a probed version took the place of another. A process that only came or
  // went, and a version that the experiment file states, do not show a new build.
  bool new_build = false;
  // Both lists, or one sentence which says that nothing recorded has changed.
  [[nodiscard]] std::vector<std::string> lines() const;
};
// By content: a file that was only moved has not changed.
[[nodiscard]] TestedChanges compare_tested(const Tested& earlier, const Tested& later);

}  // namespace roulette::chaos::evidence
