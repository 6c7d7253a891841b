// Compares the runs that explore.json lists with those that audit logs have under its id.
//
// Invariant: a log can only add objections, or account for a run that has no records. The copies in
// a bundle end with its last run, so only a log from outside shows a run that was cut from the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/evidence/govern/audit_log.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::evidence {

struct LoggedTrial {
  std::uint64_t entry = 0;
  std::vector<std::string> tags = {};      // without its copy, which `journal` binds
  std::string folder = {};                 // its last name; empty if the run never ended
  std::string verdict = {}, journal = {};  // empty if it was not judged
};
// The runs of this exploration, in the log's order. `log` has no finding.
[[nodiscard]] std::vector<LoggedTrial> logged_trials(const govern::Reading& log,
                                                     const std::string& id);

// Sentences about the runs that the exploration leaves out or has changed. `journals` has the
// SHA-256 of journal.json for each index of a run with records.
[[nodiscard]] std::vector<std::string> trials_left_out(
    const explore::Exploration& exploration, const std::vector<LoggedTrial>& logged,
    const std::map<std::size_t, std::string>& journals);

// Whether the log confirms that runs[index] ended without a verdict.
[[nodiscard]] bool confirms_error(const explore::Exploration& exploration,
                                  const std::vector<LoggedTrial>& logged, std::size_t index);

}  // namespace roulette::chaos::evidence
