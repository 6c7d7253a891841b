// See signing_plan.h.
#include "chaos/experiment/signing_plan.h"

#include <algorithm>
#include <set>

#include "chaos/experiment/read_key.h"
#include "chaos/experiment/system_plan.h"

namespace roulette::chaos {

using nlohmann::json;

SigningPlan read_signing(const json& object) {
  SigningPlan out;
  read_key(object, "scheme", out.scheme);
  read_key(object, "test_key", out.test_key);
  read_key(object, "protocol", out.protocol);
  read_key(object.at("quorum"), "parts", out.quorum.parts);
  read_key(object.at("quorum"), "threshold", out.quorum.threshold);
  const json objectives = object.value("objectives", json::object());
  read_key(objectives, "outage_ms", out.objectives.outage_ms);
  read_key(objectives, "p99_ms", out.objectives.p99_ms);
  read_key(object, "conflicting_slots", out.conflicting_slots);
  return out;
}

std::optional<PlanDefect> signing_defect(const SystemPlan& system) {
  const QuorumPlan& quorum = system.signing->quorum;
  std::set<std::string> seen;
  for (const std::string& member : quorum.parts) {
    if (std::ranges::count(system.parts, member, &PartPlan::name) == 0)
      return PlanDefect{"/signing/quorum/parts",
                        "there is no part '" + member + "': list it under `parts`"};
    if (!seen.insert(member).second)
      return PlanDefect{"/signing/quorum/parts", "'" + member + "' is listed twice"};
  }
  if (quorum.threshold <= quorum.parts.size()) return std::nullopt;
  return PlanDefect{"/signing/quorum/threshold",
                    "the threshold is larger than the number of members under `parts`"};
}

std::string signing_terms_json(const SigningPlan& plan) {
  json out{{"scheme", plan.scheme},
           {"test_key", plan.test_key},
           {"protocol", plan.protocol},
           {"members", plan.quorum.parts},
           {"threshold", plan.quorum.threshold},
           {"outage_ms", plan.objectives.outage_ms},
           {"p99_ms", nullptr},
           {"conflicting_slots", plan.conflicting_slots}};
  if (plan.objectives.p99_ms) out["p99_ms"] = *plan.objectives.p99_ms;
  return out.dump();
}

}  // namespace roulette::chaos
