// What a report says of a run on a system that is not ours, where a cluster's has its own parts.
//
// Invariant: as in views.h. Requests and headers are not among it: of a payment request only where
// it goes, and which answers mean what.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "chaos/evidence/report_lanes.h"
#include "chaos/judge/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::evidence {

// `{chain, parts: [...], taps: [...], payment}`, beside `plan`'s other fields.
[[nodiscard]] nlohmann::ordered_json system_plan_json(const chaos::SystemPlan& plan);
// Lanes as lanes_json() has them, each with the `file` of its records: payments in the clients'
// lane, messages in a lane a tap, absences in a lane a part.
[[nodiscard]] nlohmann::ordered_json system_lanes_json(const check::History& history,
                                                       const RunSpan& span);
// `[[ms, parts that serve]]`, each change.
[[nodiscard]] nlohmann::ordered_json parts_up_json(const check::History& history,
                                                   const RunSpan& span);
// `[{rule, subject, title, remedy, steps: [{ms, who, what, record}]}]`; `ms` is null of a block.
[[nodiscard]] nlohmann::ordered_json stories_json(const check::Verdict& verdict,
                                                  const RunSpan& span);

}  // namespace roulette::evidence
