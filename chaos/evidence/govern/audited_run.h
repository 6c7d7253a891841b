// Whether the audit log in a bundle is whole, and allowed the run whose records lie beside it.
//
// Invariant: without findings these records are of the log's last run, which its operator began
// under the log's rules, with the approvals that they ask for. That the log is the right one only
// its fingerprint says: anybody can found another with people of his own.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/evidence/govern/actor.h"

namespace roulette::chaos::evidence::govern {

// Of the records.
struct RecordedRun {
  std::string experiment, history;  // SHA-256 of these files, hex
  std::string schedule;             // its hash
  std::uint64_t seed = 0, duration_s = 0;
  std::string approval_scope;  // of its experiment (outline.h)
  std::string footprint = {};  // of its experiment (footprint.h), as json_line() prints it
};

struct AuditedRun {
  std::string fingerprint;  // of the log
  std::size_t entries = 0;
  std::string who;                     // the operator
  std::vector<std::string> approvers;  // of its plan; none where none was needed
  std::vector<std::string> findings;
};
[[nodiscard]] AuditedRun check_audited_run(std::string_view log, const RecordedRun& run);

}  // namespace roulette::chaos::evidence::govern
