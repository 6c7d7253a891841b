// What a tap knows of a protocol: where its messages end, and which points they are.
// A protocol is one source file and one row of tap_protocols(); see docs/internals/contributing.md.
//
// Invariant: a protocol only reads. The link (tap_link.h) passes every byte on unchanged, whatever
// a protocol returns, unless a fault asks for an error (error_answers.h). What a protocol cannot
// read it reports; it never guesses a point.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/record/system_files.h"
#include "chaos/tap/message_names.h"

namespace roulette::chaos::tap {

enum class Direction : std::uint8_t { ToServer, ToClient };

class TapProtocol;

// The error that takes the place of the answer to ErrorAnswer::substitute.
struct Replacement {
  std::uint64_t replaced_bytes = 0;  // the last ones that were taken
  std::string error;
};

// What a protocol made of some bytes. `unread` and `gave_up` are shown to the user: each is one of
// a few fixed texts, and never quotes traffic.
struct Framed {
  std::size_t taken = 0;  // none behind the end of a message; at least 1, unless the reading ends
  bool begins = false;    // a message begins with these bytes
  std::vector<std::string> possible_names = {};  // of the message that begins; empty: any
  // What was taken so far must go on now, because its sender waits for a response to it.
  bool urgent = false;
  // The server may reply to these bytes with something that looks like an answer. The client's next
  // bytes then wait briefly, so that the two can be told apart.
  bool awaits_reply = false;
  std::optional<record::TapMessage> message =
      {};  // that ends here: its size, status and transactions
  MessageNames names = {};
  std::string payload = {};  // what `contains` searches; never recorded
  std::string unread = {};   // why this message may lack some of its points
  std::optional<Replacement> replacement = {};
  // Either ends the reading, in both directions. After `gave_up` the connection has only its raw
  // TCP points; a `successor` reads on after an upgrade.
  std::string gave_up = {};
  std::unique_ptr<TapProtocol> successor = {};

  // A message ends with these bytes.
  void complete(MessageNames its_names, std::uint64_t bytes, std::string its_payload) {
    message.emplace().bytes = static_cast<std::int64_t>(bytes);
    names = std::move(its_names);
    payload = std::move(its_payload);
  }
};

// One object reads both directions of one connection.
class TapProtocol {
 public:
  virtual ~TapProtocol() = default;
  // `data` is not empty and may be cut anywhere. What is not taken is offered again.
  [[nodiscard]] virtual Framed read(Direction direction, std::string_view data) = 0;
  // The next bytes follow a pause or a change of direction.
  virtual void burst_begins(Direction /*direction*/) {}
  // No more bytes come in this direction, which may complete a message.
  [[nodiscard]] virtual Framed end(Direction /*direction*/) { return {}; }
  // A half-closed connection is then kept for longer.
  [[nodiscard]] virtual bool awaits_answer() const = 0;
  [[nodiscard]] virtual std::size_t memory() const = 0;  // bytes that it keeps
};

enum class Recognised : std::uint8_t { No, NotYet, Yes };

struct TapProtocolKind {
  const char* name;
  // From all that each side has sent so far. Those bytes pass while the result is NotYet, so it
  // must be Yes by the end of the first message that can be held.
  Recognised (*recognise)(std::string_view client, std::string_view server);
  std::unique_ptr<TapProtocol> (*open)();
};
// A connection is read by the first one that does not say No.
[[nodiscard]] std::span<const TapProtocolKind> tap_protocols();

// Whether `bytes` start with `prefix`, or may do so when there are more of them.
[[nodiscard]] Recognised recognise_prefix(std::string_view bytes, std::string_view prefix);

template <class Protocol>
[[nodiscard]] std::unique_ptr<TapProtocol> open_protocol() {
  return std::make_unique<Protocol>();
}

// Those that another protocol can upgrade to.
extern const TapProtocolKind kTlsProtocol, kWebSocketProtocol;

}  // namespace roulette::chaos::tap
