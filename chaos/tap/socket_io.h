// The events of Socket.IO (protocol versions 4 and 5), which a tap finds in WebSocket messages and
// in HTTP long-polling.
//
// Invariant: an event has the same names on both transports, because a client changes from one to
// the other by itself. Its arguments are not kept.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/tap/message_names.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxEventBytes = 128;  // of a name or a namespace; the rest is cut

// An event, or the acknowledgement of one.
struct SocketIoPacket {
  bool is_ack = false;
  std::size_t attachments = 0;  // binary messages that follow, and complete it
  std::string name_space;       // without its first slash
  std::string ack_id;           // empty: no acknowledgement is wanted
  std::string event;            // the first element, if that is a string or a whole number
};

// Of an Engine.IO packet such as `42/mpc,7["share",{}]`. Nothing for any other text.
[[nodiscard]] std::optional<SocketIoPacket> socket_io_packet(std::string_view text);
void name_event(const std::string& name_space, const std::string& event, MessageNames& names);

[[nodiscard]] bool is_long_polling(std::string_view request_target);
// Names the events in the body of such a request or response. Returns why it cannot be read, or an
// empty text.
[[nodiscard]] std::string name_polled_events(std::string_view body, MessageNames& names);

}  // namespace roulette::chaos::tap
