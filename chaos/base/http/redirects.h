// Follows the redirects of a request, to listed servers only.
//
// Invariant: no byte of the request, and so no credential, goes to a server that is neither the
// request's own nor listed. The method and the body never change. A redirect that is not followed
// is the response.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "chaos/base/http/curl_client.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMostRedirects = 5;

// As CurlClient::call(). `servers`: "https://b.test:8200". The timeout covers all requests.
void call_with_redirects(CurlClient& client, CurlRequest request,
                         const std::vector<std::string>& servers, CurlClient::Callback done);

}  // namespace roulette::chaos::inline base
