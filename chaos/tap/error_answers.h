// An optional capability of a TapProtocol: to answer a held message with an error of its server.
//
// Invariants: it is an error that the real server can give in that state, and both sides agree on
// the state of the connection afterwards. A request that gets an error never reaches the server.
// Where that is not certain, the protocol offers no error.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/tap_error.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {

using record::TapError;

// What takes the place of the message, and of the bytes behind it. It is one of two things.
struct ErrorAnswer {
  std::string name;  // for the records: "HTTP 503"
  // The client gets this, and the connection ends.
  std::string last_answer = {};
  // Or the server gets this harmless request, after the first `kept_bytes` of the message. The
  // protocol then puts the error in the place of its answer (Framed::replacement).
  std::string substitute = {};
  std::size_t kept_bytes = 0;
};

// Both concern the message that the protocol completed last in this direction.
class ErrorAnswers {
 public:
  // `behind`: what the tap has received after it, and not yet offered to read().
  [[nodiscard]] virtual std::vector<TapError> errors(Direction direction,
                                                     std::string_view behind) const = 0;
  // Only with one of errors(). `payload` is that of the message.
  [[nodiscard]] virtual ErrorAnswer answer_with(TapError error, Direction direction,
                                                std::string_view payload) = 0;

 protected:
  ~ErrorAnswers() = default;
};

}  // namespace roulette::chaos::tap
