// See web_address.h.
#include "chaos/base/request/web_address.h"

#include "chaos/base/text/words.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::uint16_t kHttpPort = 80, kHttpsPort = 443;

}  // namespace

AddressParts::AddressParts(std::string_view address) : host(address) {
  const std::size_t colon = address.rfind(':');
  if (colon != std::string_view::npos && !address.ends_with(']')) {
    host = address.substr(0, colon);
    port_text = address.substr(colon + 1);
    if (const auto number = read_whole_number<std::uint16_t>(*port_text, 1)) port = *number;
  }
  bracketed = host.starts_with('[') && host.ends_with(']');
  if (bracketed) host = host.substr(1, host.size() - 2);
}

std::string_view authority_of(std::string_view url) {
  const std::size_t begin = url.find("://");
  if (begin == std::string_view::npos) return {};
  url.remove_prefix(begin + 3);
  return url.substr(0, url.find_first_of("/?#"));
}

Result<WebAddress> parse_web_address(std::string_view url, std::string_view password_remedy) {
  const auto refuse = [](const std::string& why) { return Error{ErrorKind::Usage, why}; };
  const std::string lowered = lower_case(url);
  const bool tls = lowered.starts_with("https://");
  if (!tls && !lowered.starts_with("http://"))
    return refuse("a URL begins with http:// or https://");
  if (authority_of(url).find('@') != std::string_view::npos)
    return refuse("the URL contains a user or a password, which would go into evidence bundles: " +
                  std::string(password_remedy.empty() ? "remove it" : password_remedy));
  const std::string_view authority = authority_of(lowered);
  const AddressParts server(authority);
  if (server.bracketed ? !consists_of(server.host, "0123456789abcdef:.")
                       : !is_word_of(server.host, ".-_"))
    return refuse("the URL's host is not an ASCII name, an IPv4 address or [an IPv6 address]");
  if (!server.port && !server.port_text.value_or("").empty())
    return refuse("the URL's port is not a number from 1 to 65535");
  return WebAddress{tls, std::string(server.host),
                    server.port.value_or(tls ? kHttpsPort : kHttpPort),
                    std::string(url.substr(url.find("//") + 2 + authority.size()))};
}

}  // namespace roulette::chaos::inline base
