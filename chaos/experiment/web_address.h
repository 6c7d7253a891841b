// The server of an http:// or https:// URL in an experiment file (RFC 3986, section 3).
//
// Invariant: no error quotes the URL, because it may contain a password. A URL with a user or a
// password is refused: the experiment file goes into evidence bundles.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette::chaos {

struct WebAddress {
  bool tls = false;
  std::string host;        // in lower case; an IPv6 address without its brackets
  std::uint16_t port = 0;  // 80 or 443 where the URL has none
  std::string rest;        // path, query and fragment as written

  [[nodiscard]] bool same_server(const WebAddress& other) const {
    return tls == other.tls && host == other.host && port == other.port;
  }
};

// `password_remedy`: where a password belongs instead. Errors are ErrorKind::Usage.
[[nodiscard]] Result<WebAddress> parse_web_address(std::string_view url,
                                                   std::string_view password_remedy = {});

}  // namespace roulette::chaos
