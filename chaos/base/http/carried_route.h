// The way by which this process reaches a system whose addresses exist only elsewhere: a SOCKS 5
// proxy (RFC 1928, RFC 1929) on loopback, behind which an agent resolves names and connects.
//
// Invariant: there is at most one route at a time, and loopback never takes it. A client names the
// host as it is written, so its Host header and its TLS name stay the same. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::inline base {

struct CarriedRoute {
  std::uint16_t port = 0;     // 0: in a dry run, which starts no agent
  std::string password = {};  // keeps other users of this machine out

  // While it exists, route_to() returns the route.
  class InUse {
   public:
    explicit InUse(const CarriedRoute& route);
    ~InUse();
    InUse(const InUse&) = delete;
    InUse& operator=(const InUse&) = delete;
  };

  [[nodiscard]] bool is_open() const { return port != 0; }
  [[nodiscard]] std::string proxy_url() const;
  // Whether the server accepts a connection. Blocks.
  [[nodiscard]] Status probe(const std::string& host, std::uint16_t server_port,
                             Duration timeout) const;
};

// Nothing if this machine connects to the host itself. An IPv6 address has no brackets.
[[nodiscard]] std::optional<CarriedRoute> route_to(std::string_view host);
[[nodiscard]] std::optional<CarriedRoute> route_to_url(std::string_view url);
[[nodiscard]] bool is_loopback_host(std::string_view host);

// The codes of RFC 1928, 6. NoAddress takes the place of "network unreachable".
enum class SocksReply : std::uint8_t {
  Connected = 0,
  NotCarried = 1,
  NoAddress = 3,
  Unreachable = 4,
  Refused = 5
};
[[nodiscard]] std::string socks_reply(SocksReply reply);
[[nodiscard]] std::string socks_failure(SocksReply reply);

// The proxy's side of one connection, up to the client's request.
class SocksHandshake {
 public:
  explicit SocksHandshake(std::string password) : password_(std::move(password)) {}
  // What to send now. Nothing if the client is not ours, or sends more than its request.
  [[nodiscard]] std::optional<std::string> hear(std::string_view bytes);
  [[nodiscard]] bool is_complete() const { return !host_.empty(); }
  [[nodiscard]] const std::string& host() const { return host_; }  // in lower case
  [[nodiscard]] std::uint16_t port() const { return port_; }

 private:
  enum class Step : std::uint8_t { Methods, Login, Request };
  [[nodiscard]] std::size_t message_size() const;
  [[nodiscard]] std::optional<std::string> answer(std::string_view message);

  std::string password_, heard_, host_;
  std::uint16_t port_ = 0;
  Step step_ = Step::Methods;
};

}  // namespace roulette::chaos::inline base
