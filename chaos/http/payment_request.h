// A request made of the experiment file's template: placeholders filled in, secrets read, and each
// value encoded for the place where it goes.
//
// Invariant: a secret is read when its request is made, and no error quotes it. Who asks again, and
// when, is decided elsewhere (chaos/workload/load.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/request_template.h"
#include "chaos/http/curl_client.h"

namespace roulette::system {

// What {id}, {address} and the amounts stand for.
struct PaymentValues {
  std::string id, address;
  std::int64_t amount_sat = 0;
};

struct FilledRequest {
  CurlRequest request;
  std::vector<std::string> secrets;  // in each form in which a server might quote them
};

// Preflight where a secret or a file of `tls` cannot be read.
[[nodiscard]] Result<FilledRequest> render(const chaos::RequestTemplate& request,
                                           const PaymentValues& payment);

// Everything but the unreserved characters of RFC 3986, 2.3.
[[nodiscard]] std::string percent_encoded(std::string_view text);

}  // namespace roulette::system
