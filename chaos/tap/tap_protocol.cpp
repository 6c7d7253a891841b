// The table of protocols: see tap_protocol.h.
#include "chaos/tap/tap_protocol.h"

#include <array>

namespace roulette::chaos::tap {

extern const TapProtocolKind kHttpProtocol, kHttp2Protocol, kMysqlProtocol, kPostgresProtocol,
    kNatsProtocol, kRedisProtocol;

std::span<const TapProtocolKind> tap_protocols() {
  static const std::array kAll{kTlsProtocol,   kPostgresProtocol, kMysqlProtocol,
                               kHttp2Protocol, kRedisProtocol,    kNatsProtocol,
                               kHttpProtocol,  kWebSocketProtocol};
  return kAll;
}

Recognised recognise_prefix(std::string_view bytes, std::string_view prefix) {
  if (bytes.starts_with(prefix)) return Recognised::Yes;
  return prefix.starts_with(bytes) ? Recognised::NotYet : Recognised::No;
}

}  // namespace roulette::chaos::tap
