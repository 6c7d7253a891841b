// What a tap knows of a protocol: where its messages end, and which points they are.
// A protocol is one source file and one row of tap_protocols(); see docs/TAPS.md.
//
// Invariant: a protocol only reads. The link (tap_link.h) passes every byte on unchanged, whatever
// a protocol returns. What a protocol cannot read it reports; it never guesses a point.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/system/records.h"

namespace roulette::system {

enum class Direction : std::uint8_t { ToServer, ToClient };

class TapProtocol;

// What a protocol made of some bytes. `unread` and `gave_up` are shown to the user: each is one of
// a few fixed texts, and never quotes traffic.
struct Framed {
  std::size_t taken = 0;  // none behind the end of a message; at least 1, unless the reading ends
  bool begins = false;    // a message begins with these bytes
  // What was taken so far must go on now, because its sender waits for a response to it.
  bool urgent = false;
  std::optional<TapMessage> message = {};  // that ends here: its method, size, status and txid
  std::vector<std::string> points = {};    // the names by which a fault can wait for it
  std::string unread = {};                 // why this message may lack some of its points
  // Either ends the reading, in both directions. After `gave_up` the next bytes are offered to the
  // later rows of the table; a `successor` reads them after an upgrade.
  std::string gave_up = {};
  std::unique_ptr<TapProtocol> successor = {};
};

// One object reads both directions of one connection.
class TapProtocol {
 public:
  virtual ~TapProtocol() = default;
  // `data` is not empty and may be cut anywhere. What is not taken is offered again.
  [[nodiscard]] virtual Framed read(Direction direction, std::string_view data) = 0;
  // No more bytes come in this direction, which may complete a message.
  [[nodiscard]] virtual Framed end(Direction /*direction*/) { return {}; }
  // A half-closed connection is then kept for longer.
  [[nodiscard]] virtual bool awaits_answer() const = 0;
  [[nodiscard]] virtual std::size_t memory() const = 0;  // bytes that it keeps
};

struct TapProtocolKind {
  const char* name;
  // Null if these bytes are not this protocol's. They are the first read, which may be one byte.
  std::unique_ptr<TapProtocol> (*open)(Direction direction, std::string_view first);
};
// A connection is read by the first one that opens.
[[nodiscard]] std::span<const TapProtocolKind> tap_protocols();

}  // namespace roulette::system
