// The error responses with which a tap answers over HTTP/1.x. Each closes its connection, as a
// server does that is starting or overloaded.
#pragma once

#include <string_view>

#include "chaos/tap/error_answers.h"
#include "chaos/tap/rpc_message.h"

namespace roulette::chaos::tap {

// Whether it is one call of `sendrawtransaction`, which expects an answer.
[[nodiscard]] bool can_be_rejected(const RpcRequest& request);

// For a call of Bitcoin Core, its own error; for any other request, the status 503.
[[nodiscard]] ErrorAnswer error_for_request(TapError error, const RpcRequest& request,
                                            std::string_view body);
// It does not say whether the request was carried out.
[[nodiscard]] ErrorAnswer gateway_timeout();

}  // namespace roulette::chaos::tap
