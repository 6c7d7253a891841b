// An exploration as one signed file: explore.json, the explored file, the views, and the ordinary
// bundle of each run that has a verdict (bundles/00001.tar and so on), under the seal of seal.h.
//
// Invariants: the exploration's verdict is accepted only if it follows from runs that were judged
// again (claims.h). Only one run is unpacked at a time.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::evidence {

// The limits of an exploration's verdict. They are derived from the records and the explored file,
// and never taken from the sentences of explore.json.
struct Caveats {
  std::vector<std::string> not_covered;  // what no run watched, or has no result
  std::vector<std::string> not_checked;  // what only the signature vouches for
  // Why a stated pass is not confirmed. An earlier release wrote such a pass, but so can a forger.
  std::vector<std::string> against_pass;
  std::vector<std::string> left_out;  // runs that an audit log has, and the exploration does not
};

struct ExplorationVerification {
  Verification bundle;                              // without the members that describe one run
  std::optional<explore::Exploration> exploration;  // set if the bundle is consistent
  std::set<std::string> allowed_by;                 // audit_words() of its runs
  Caveats caveats;
  judge::Strength strength;          // of its runs together
  std::string operation;             // as their labels have it
  std::vector<std::string> skipped;  // by the explored file
  bool is_older = false;             // see Claims::is_older()
  // By today's rules: Fail for a violation in any run, else Inconclusive if a run that passed
  // under its own rules no longer does.
  judge::VerdictKind runs_today = judge::VerdictKind::Pass;

  [[nodiscard]] bool is_confirmed() const {
    return caveats.against_pass.empty() && caveats.left_out.empty();
  }
  // That of `exploration`, or inconclusive in place of a pass that is not confirmed.
  [[nodiscard]] judge::VerdictKind verdict() const {
    const judge::VerdictKind stated = explore::verdict_of(exploration.value());
    return is_confirmed() || stated == judge::VerdictKind::Fail ? stated
                                                                : judge::VerdictKind::Inconclusive;
  }
  [[nodiscard]] judge::VerdictKind verdict_today() const {
    const bool only_older_rules_fail =
        verdict() == judge::VerdictKind::Fail && runs_today != judge::VerdictKind::Fail;
    return only_older_rules_fail ? judge::VerdictKind::Inconclusive : worse_verdict();
  }
  [[nodiscard]] judge::VerdictKind worse_verdict() const {
    return judge::is_worse(runs_today, verdict()) ? runs_today : verdict();
  }
};

[[nodiscard]] bool is_exploration_bundle(const UnpackedRecords& bundle);

// An Error under the same conditions as verify_bundle(). `authority` applies to the outer
// statement, and the other requirements to every run too.
[[nodiscard]] Result<ExplorationVerification> verify_exploration_bundle(
    const UnpackedRecords& bundle, const Requirements& required, const OnVerifiedRun& on_run = {});

// Writes `file` only if the result verifies and leaves out no logged run; otherwise Preflight.
[[nodiscard]] Result<ExplorationVerification> make_exploration_bundle(
    const std::filesystem::path& folder, const std::filesystem::path& file, const OperatorKey& key,
    const Packing& packing);

}  // namespace roulette::chaos::evidence
