// The one reader of HOST:PORT, and of the server in an http:// or https:// URL (RFC 3986, 3.2).
//
// Invariant: no error quotes the URL, because it may contain a password. A URL with a user or a
// password is refused: the experiment file goes into evidence bundles.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

// HOST, HOST:PORT or [IPV6]:PORT, taken apart. Which hosts are allowed is the caller's rule.
struct AddressParts {
  explicit AddressParts(std::string_view address);
  std::string_view host;  // without brackets
  bool bracketed = false;
  std::optional<std::string_view> port_text;
  std::optional<std::uint16_t> port;  // if that is a number from 1 to 65535
};

// "user@db:80" of "http://user@db:80/ready"; empty for a text without "://".
[[nodiscard]] std::string_view authority_of(std::string_view url);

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

}  // namespace roulette::chaos::inline base
