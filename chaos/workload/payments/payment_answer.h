// What the response of a user's service means: for a payment, and for its status.
//
// Invariant: a test of the body in the experiment file decides. Where the file names only an HTTP
// status, a body that reports an error makes the outcome unknown: as a promise it would give a
// false `lost`, and as a refusal it could hide a payment.
#pragma once

#include <optional>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/system/who_was_paid.h"
#include "common/runtime/http_message.h"

namespace roulette::system {

// Accepted, Refused, or Unanswered for a response that says neither.
[[nodiscard]] Outcome read_answer(const chaos::PaymentPlan& plan,
                                  const runtime::HttpResponse& response);
// Nothing where the response has no state: an HTTP error, no JSON, an error in place of the state.
[[nodiscard]] std::optional<Told> read_status(const chaos::StatusTemplate& status,
                                              const runtime::HttpResponse& response);

}  // namespace roulette::system
