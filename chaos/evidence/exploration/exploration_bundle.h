// An exploration as one signed file: explore.json, the explored file, the views, and the ordinary
// bundle of each run that has a verdict (bundles/00001.tar and so on), under the seal of seal.h.
//
// Invariants: the exploration's verdict is accepted only if it follows from runs that were judged
// again (claims.h). Only one run is in memory at a time.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "chaos/evidence/bundle.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::evidence {

// What a bundle must meet; each member is the parameter of verify_bundle() with that name.
struct Requirements {
  std::string trusted = {}, authority = {}, governance = {};
  check::RulesVersion min_rules = check::kFirstRules;
};

struct ExplorationVerification {
  Verification bundle;                              // without the members that describe one run
  std::optional<explore::Exploration> exploration;  // set if the bundle is consistent
  std::set<std::string> allowed_by;                 // audit_words() of its runs
};

// False also for a file that is not a canonical archive: verify_bundle() says what is wrong with
// it.
[[nodiscard]] bool is_exploration_bundle(const std::filesystem::path& file);

// An Error under the same conditions as verify_bundle(). `authority` applies to the outer
// statement, and the other requirements to every run too.
[[nodiscard]] Result<ExplorationVerification> verify_exploration_bundle(
    const std::filesystem::path& file, const Requirements& required);

// Writes `file` only if the result verifies; otherwise Preflight. `time_stamp`: see make_bundle().
[[nodiscard]] Result<ExplorationVerification> make_exploration_bundle(
    const std::filesystem::path& folder, const std::filesystem::path& file, const OperatorKey& key,
    const std::string& time_stamp);

}  // namespace roulette::evidence
