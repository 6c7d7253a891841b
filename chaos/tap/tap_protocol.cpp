// The table of protocols: see tap_protocol.h.
#include "chaos/tap/tap_protocol.h"

#include <array>

namespace roulette::system {

extern const TapProtocolKind kHttpProtocol;

std::span<const TapProtocolKind> tap_protocols() {
  // HTTP opens for any bytes, so that it can name what they are when it gives up.
  static const std::array kAll{kHttpProtocol};
  return kAll;
}

}  // namespace roulette::system
