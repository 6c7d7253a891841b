// What the HTTP response of a user's service means.
//
// Invariant: a test of the body in the experiment file decides. Where the file names only an HTTP
// status, a body that reports an error makes the outcome unknown: as an acceptance it would give a
// false `lost`, and as a refusal it could hide a payment.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "chaos/experiment/client_plan.h"
#include "chaos/workload/operation.h"
#include "common/json/json.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::workload {

// `body`: the parsed body, discarded if it is not JSON. Accepted means that this step succeeded,
// or, if its `until` does not hold yet, that it should be polled again. `polled`: this is
// not the step's first response.
[[nodiscard]] ReplyOutcome response_meaning(const experiment::ClientPlan& plan, std::size_t step,
                                            const runtime::HttpResponse& response, const json& body,
                                            bool polled = false);

// Null where the body has nothing at this JSON pointer.
[[nodiscard]] const json* value_at(const json& body, const std::string& pointer);
[[nodiscard]] bool is_present(const json& body, const std::string& pointer);  // not null
// False where there are no tests. `text`: the body as it arrived.
[[nodiscard]] bool all_hold(const experiment::JsonTests& tests, const json& body,
                            std::string_view text);
// In one of the usual forms: {"error": "..."}, {"ok": false}, a JSON-RPC error.
[[nodiscard]] bool reports_error(const json& body);

}  // namespace roulette::chaos::workload
