// The values that a step's `save` takes from its response (docs/guides/requests.md).
//
// Invariant: a saved value cannot change the server or the shape of a later request. Of a link,
// only the path and the query are kept. No error quotes a value, which may be a credential.
#pragma once

#include <string>

#include "chaos/base/http/filled_request.h"
#include "chaos/experiment/client_plan.h"
#include "common/json/json.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::workload {

// `body`: the parsed body, discarded if it is not JSON.
[[nodiscard]] Result<std::string> saved_value(const experiment::SavedSource& source,
                                              const runtime::HttpResponse& response,
                                              const json& body);
// What {NAME|link} stands for: `link`, resolved against the URL that returned it (RFC 3986, 5).
[[nodiscard]] Result<std::string> link_target(std::string link, const std::string& returned_by);
// If this URL template was sent with a value's slashes encoded, how to keep them; else empty.
[[nodiscard]] std::string encoded_slashes_hint(const std::string& url, const RequestValues& values);

}  // namespace roulette::chaos::workload
