// Where the messages of one direction of an HTTP/1.x connection begin and end, read along as the
// bytes pass.
//
// Invariant: it changes nothing and keeps no more than kMaxKeptBody of a body. Bytes that it cannot
// frame make it lost() for good, with a reason; another protocol does so within its first line.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/tap/frame_reader.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxHead = 64 * 1024;

struct HttpSeen {
  std::string verb, target;  // of a request
  int status = 0;            // of a response
  std::string body;          // decoded and decompressed
  std::string unread;        // why the body is not there, if it is not
  bool waits = false;        // a request whose sender wants to hear "100 Continue" before its body
  bool websocket = false;    // it has "Upgrade: websocket"
  std::uint64_t bytes = 0;   // of the message as it was sent

  [[nodiscard]] bool upgrades() const { return status == 101 && websocket; }
};

// Decompresses `body`. Returns why that failed, or an empty text.
[[nodiscard]] std::string undo_coding(const std::string& coding, std::string& body);

class HttpFramer {
 public:
  enum class Kind : std::uint8_t { Request, Response };
  explicit HttpFramer(Kind kind) : kind_(kind) {}

  // A response to HEAD has no body, whatever it says. To be set before its first byte.
  void answers_head(bool head) { head_ = head; }
  // Takes bytes from the front, none behind the end of the current message; how many.
  [[nodiscard]] std::size_t feed(std::string_view data);
  // The stream ends here: completes a body that lasts until then.
  void end();

  [[nodiscard]] bool between() const { return state_ == State::Start && line_.empty(); }
  // It is not yet known that this is HTTP.
  [[nodiscard]] bool in_first_line() const { return state_ == State::Start; }
  [[nodiscard]] bool complete() const { return state_ == State::Complete; }
  [[nodiscard]] bool lost() const { return state_ == State::Lost; }
  [[nodiscard]] const std::string& why_lost() const { return why_lost_; }
  // The head has ended and the body has not.
  [[nodiscard]] bool in_body() const { return state_ > State::Fields && state_ < State::Complete; }
  [[nodiscard]] const HttpSeen& seen() const { return seen_; }
  // The complete message; the next byte begins another one.
  [[nodiscard]] HttpSeen take();

 private:
  enum class State : std::uint8_t {
    Start,
    Fields,
    Sized,
    ChunkSize,
    ChunkData,
    ChunkEnd,
    Trailer,
    UntilEnd,
    Complete,
    Lost
  };
  std::size_t feed_line(std::string_view data);
  std::size_t feed_body(std::string_view data);
  [[nodiscard]] bool may_be_http(std::string_view line) const;
  void on_line(std::string_view line);
  bool read_start(std::string_view line);
  bool read_field(std::string_view line);
  void choose_body();
  void keep(std::string_view data);
  void lose(std::string why);

  Kind kind_;
  State state_ = State::Start;
  bool head_ = false;
  std::string line_;   // under way
  std::string field_;  // the last one, which the next line may continue
  std::size_t head_bytes_ = 0;
  std::uint64_t left_ = 0;
  bool sized_ = false;
  std::vector<std::string> content_codings_, transfer_codings_;  // in the order of their use
  std::string why_lost_;
  HttpSeen seen_;
};

}  // namespace roulette::chaos::tap
