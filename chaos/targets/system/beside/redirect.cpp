// See redirect.h.
#include "chaos/targets/system/beside/redirect.h"

#include <algorithm>

namespace roulette::chaos::targets {
namespace {

std::string unmarked_packets_to(const tap::SocketAddress& server) {
  const std::string text = server.text();
  const std::size_t colon = text.rfind(':');
  const std::string address = server.storage.ss_family == AF_INET
                                  ? "ip daddr " + text.substr(0, colon)
                                  : "ip6 daddr " + text.substr(1, colon - 2);
  return address + " tcp dport " + text.substr(colon + 1) +
         " meta mark != " + std::to_string(kTapMark);
}

}  // namespace

// The first chain precedes kube-proxy's (-100), so a Service's address is still unchanged there.
// The second one sees that address only in packets of connections that were not redirected. It must
// leave out resets and the last acknowledgement of the tap's own closed sockets, which has no mark.
std::string redirect_rules(const std::vector<tap::SocketAddress>& servers,
                           const std::vector<std::string>& listeners, bool resets_older) {
  std::string redirects, resets;
  for (const tap::SocketAddress& server : servers) {
    const auto listener = std::ranges::find_if(listeners, [&server](const std::string& one) {
      return one.starts_with('[') == (server.storage.ss_family == AF_INET6);
    });
    if (listener == listeners.end()) continue;
    const std::string packets = unmarked_packets_to(server);
    redirects += packets + " tcp flags & (syn | ack) == syn redirect to " +
                 listener->substr(listener->rfind(':')) + "; ";
    if (resets_older) resets += packets + " tcp flags & psh == psh reject with tcp reset; ";
  }
  return "chain to_tap { type nat hook output priority -150; " + redirects +
         "}; chain older { type filter hook output priority -50; " + resets + "}";
}

}  // namespace roulette::chaos::targets
