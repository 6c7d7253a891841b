// A request made of the experiment file's template: placeholders filled in, secrets read, and each
// value encoded for the place where it goes.
//
// Invariant: a secret is read when its request is made, and no error quotes it. Retries are
// decided elsewhere (chaos/engine/load/load.h).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/request/request_template.h"

namespace roulette::chaos::inline base {

// What each placeholder stands for, by its name without braces. No value has a control character.
using RequestValues = std::map<std::string, std::string, std::less<>>;

struct FilledRequest {
  CurlRequest request;
  std::vector<std::string> secrets;  // in each form in which a server might quote them
};

// Preflight where a secret or a file of `tls` cannot be read, or where {NAME|number} or {NAME|path}
// is given a value that does not fit. {NAME|link} has a value of its own, under that whole name.
[[nodiscard]] Result<FilledRequest> render(const RequestTemplate& request,
                                           const RequestValues& values);

// The one line of a variable or a file. No error quotes it.
[[nodiscard]] Result<std::string> read_secret(const HeaderValue& source);
// With the home folder in place of a leading "~".
[[nodiscard]] std::string with_home(const std::string& path);

// Everything but the unreserved characters of RFC 3986, 2.3.
[[nodiscard]] std::string percent_encoded(std::string_view text);
// Only what cannot stand in a request line: spaces, and what is not printable ASCII.
[[nodiscard]] std::string printable_url(std::string_view url);

}  // namespace roulette::chaos::inline base
