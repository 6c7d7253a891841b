// See redirect.h.
#include "chaos/targets/system/beside/redirect.h"

#include <algorithm>

namespace roulette::chaos::targets {
namespace {

std::string unmarked_packets_to(const tap::SocketAddress& server, const char* prefix = "") {
  const std::string text = server.text();
  const std::size_t colon = text.rfind(':');
  const std::string address = server.storage.ss_family == AF_INET
                                  ? "ip daddr " + text.substr(0, colon)
                                  : "ip6 daddr " + text.substr(1, colon - 2);
  return address + prefix + " tcp dport " + text.substr(colon + 1) +
         " meta mark != " + std::to_string(kTapMark);
}

// The first chain precedes kube-proxy's (-100), so a Service's address is still unchanged there.
// The second one sees that address only in packets of connections that were not redirected. It must
// leave out resets and the last acknowledgement of the tap's own closed sockets, which has no mark.
class RedirectChains {
 public:
  explicit RedirectChains(bool resets_older) : resets_older_(resets_older) {}
  void add(const std::string& packets, const std::string& listener) {
    redirects_ += packets + " tcp flags & (syn | ack) == syn redirect to " +
                  listener.substr(listener.rfind(':')) + "; ";
    if (resets_older_) resets_ += packets + " tcp flags & psh == psh reject with tcp reset; ";
  }
  [[nodiscard]] std::string text() const {
    return "chain to_tap { type nat hook output priority -150; " + redirects_ +
           "}; chain older { type filter hook output priority -50; " + resets_ + "}";
  }

 private:
  bool resets_older_;
  std::string redirects_, resets_;
};

}  // namespace

std::string redirect_rules(const std::vector<tap::SocketAddress>& servers,
                           const std::vector<std::string>& listeners, bool resets_older) {
  RedirectChains chains(resets_older);
  for (const tap::SocketAddress& server : servers) {
    const auto listener = std::ranges::find_if(listeners, [&server](const std::string& one) {
      return one.starts_with('[') == (server.storage.ss_family == AF_INET6);
    });
    if (listener != listeners.end()) chains.add(unmarked_packets_to(server), *listener);
  }
  return chains.text();
}

std::string unknown_server_rules(const std::vector<tap::SocketAddress>& servers,
                                 const std::vector<tap::SocketAddress>& others) {
  std::string rules = "oif lo accept; ";
  for (const tap::SocketAddress& other : others) rules += unmarked_packets_to(other) + " accept; ";
  for (const tap::SocketAddress& server : servers) {
    rules += unmarked_packets_to(server, server.storage.ss_family == AF_INET ? "/24" : "/64") +
             " tcp flags & (syn | ack) == syn drop; ";
  }
  return "; chain unknown { type filter hook output priority -50; " + rules + "}";
}

// What goes to one of its own addresses leaves through loopback.
std::string port_redirect_rules(const std::string& port, const std::vector<std::string>& listeners,
                                bool resets_older) {
  RedirectChains chains(resets_older);
  for (const std::string& listener : listeners) {
    chains.add(std::string("meta nfproto ") + (listener.starts_with('[') ? "ipv6" : "ipv4") +
                   " oif != lo tcp dport " + port.substr(1) +
                   " meta mark != " + std::to_string(kTapMark),
               listener);
  }
  return chains.text();
}

}  // namespace roulette::chaos::targets
