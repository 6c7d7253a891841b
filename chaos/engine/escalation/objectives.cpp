// See objectives.h.
#include "chaos/engine/escalation/objectives.h"

#include <algorithm>

#include "common/base/strings.h"

namespace roulette::chaos::engine::escalation {
namespace {

// These say that a service was slow to go on, not that money moved wrongly.
bool of_progress(const std::string& invariant) {
  return invariant == "parts-return" || invariant == "quorum-continuity" ||
         invariant == "member-rejoins";
}

struct Used {
  double share = 0;  // of the allowance; above 1 the objective did not hold
  std::string what;
};

std::string describe_objective(const char* what, double value, double bound, const char* unit) {
  return formatted("%s %.1f %s (objective %.1f %s)", what, value, unit, bound, unit);
}

double share_of(double value, double allowance) {
  if (value <= 0) return 0;
  return allowance > 0 ? value / allowance : 2;
}

}  // namespace

StepResult judge_step(const judge::Verdict& verdict, const Objectives& objectives) {
  std::string late;
  for (const judge::InvariantResult& result : verdict.invariants) {
    if (result.status != judge::InvariantStatus::Fail) continue;
    const std::string what =
        result.id + (result.violations.empty() ? "" : ": " + result.violations.front());
    if (!of_progress(result.id)) return Violated{what};
    late = what;
  }
  if (!late.empty()) return Judged{StepOutcome::Broken, late};
  const std::string reason = verdict.reasons.empty() ? "" : verdict.reasons.front();
  if (verdict.verdict == judge::VerdictKind::Fail) return Violated{reason};
  if (verdict.verdict != judge::VerdictKind::Pass) return Unknown{reason};
  if (verdict.withdrawal_disturbed.n == 0)
    return Unknown{"no " + verdict.labels.operation + " was made under faults"};

  Used most{share_of(1 - verdict.availability, 1 - objectives.availability),
            describe_objective("availability", 100 * verdict.availability,
                               100 * objectives.availability, "%")};
  const auto weigh = [&](double share, std::string what) {
    if (share > most.share) most = {share, std::move(what)};
  };
  if (objectives.p99_ms) {
    const double p99 = verdict.withdrawal_disturbed.p99;
    weigh(share_of(p99, *objectives.p99_ms),
          describe_objective("p99", p99, *objectives.p99_ms, "ms"));
  }
  if (objectives.recovery_ms) {
    // A part can be ready long before clients are served.
    for (const judge::Outage& outage : verdict.outages) {
      if (!outage.service_outage_ms) continue;
      const auto ms = static_cast<double>(*outage.service_outage_ms);
      weigh(share_of(ms, *objectives.recovery_ms),
            describe_objective(("outage after " + outage.part).c_str(), ms, *objectives.recovery_ms,
                               "ms"));
    }
    for (const auto& [who, returns] : verdict.recovery_ms)
      weigh(share_of(returns.max, *objectives.recovery_ms),
            describe_objective(("recovery of " + who).c_str(), returns.max, *objectives.recovery_ms,
                               "ms"));
  }
  const StepOutcome outcome = most.share > 1          ? StepOutcome::Broken
                              : most.share <= kMargin ? StepOutcome::WithMargin
                                                      : StepOutcome::Held;
  return Judged{outcome, most.what};
}

}  // namespace roulette::chaos::engine::escalation
