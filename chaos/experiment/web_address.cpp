// See web_address.h.
#include "chaos/experiment/web_address.h"

#include <algorithm>
#include <cctype>

#include "common/base/whole_number.h"

namespace roulette::chaos {
namespace {

constexpr std::uint16_t kHttpPort = 80, kHttpsPort = 443;

bool is_made_of(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == std::string_view::npos;
}

}  // namespace

Result<WebAddress> parse_web_address(std::string_view url, std::string_view password_remedy) {
  const auto refuse = [](const std::string& why) { return Error{ErrorKind::Usage, why}; };
  std::string lowered(url);
  for (char& c : lowered) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  WebAddress out;
  out.tls = lowered.starts_with("https://");
  if (!out.tls && !lowered.starts_with("http://"))
    return refuse("a URL begins with http:// or https://");
  const std::size_t begin = lowered.find("//") + 2;
  const std::size_t end = std::min(lowered.find_first_of("/?#", begin), lowered.size());
  const std::string_view server = std::string_view(lowered).substr(begin, end - begin);
  if (server.find('@') != std::string_view::npos)
    return refuse("the URL contains a user or a password, which would go into evidence bundles: " +
                  std::string(password_remedy.empty() ? "remove it" : password_remedy));
  out.rest = url.substr(end);

  const bool ipv6 = server.starts_with('[') && server.find(']') != std::string_view::npos;
  const std::size_t colon = server.find(':', ipv6 ? server.find(']') : 0);
  const std::string_view host = server.substr(0, colon);
  out.host = ipv6 ? host.substr(1, host.size() - 2) : host;
  if (!is_made_of(out.host,
                  ipv6 ? "0123456789abcdef:." : "0123456789abcdefghijklmnopqrstuvwxyz.-_"))
    return refuse("the URL's host is not an ASCII name, an IPv4 address or [an IPv6 address]");
  out.port = out.tls ? kHttpsPort : kHttpPort;
  if (colon == std::string_view::npos || colon + 1 == server.size()) return out;
  const auto port = read_whole_number<std::uint16_t>(server.substr(colon + 1), 1);
  if (!port) return refuse("the URL's port is not a number from 1 to 65535");
  out.port = *port;
  return out;
}

}  // namespace roulette::chaos
