// HTTP/1.x in a tap. A request is a point for each JSON-RPC method that it calls, and a response
// for each that it reports as carried out (rpc_message.h).
#include <deque>
#include <utility>

#include "chaos/tap/http_framer.h"
#include "chaos/tap/rpc_message.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::system {
namespace {

class HttpProtocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    HttpFramer& framer = request ? requests_ : responses_;
    Framed out{.begins = framer.between()};
    if (out.begins && !request) framer.answers_head(!asked_.empty() && asked_.front().head);
    // Line by line until the body begins, so that a head can go on alone.
    const bool in_head = !framer.in_body();
    const std::size_t line_end = in_head ? data.find('\n') : std::string_view::npos;
    out.taken = framer.feed(line_end < data.size() ? data.substr(0, line_end + 1) : data);
    // Both may wait for the other side: a client of another protocol, and one that expects
    // "100 Continue" before it sends its body.
    out.urgent =
        (request && framer.in_first_line()) || (in_head && framer.in_body() && framer.seen().waits);
    out.gave_up = framer.why_lost();
    if (framer.complete()) request ? on_request(out) : on_response(out);
    return out;
  }

  Framed end(Direction direction) override {
    Framed out;
    if (direction == Direction::ToClient) responses_.end();
    if (responses_.complete()) on_response(out);
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !asked_.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    return requests_.seen().body.size() + responses_.seen().body.size() + asked_calls_ * kCallBytes;
  }

 private:
  struct Asked {
    RpcRequest request;
    bool head = false;
  };

  void on_request(Framed& out) {
    const HttpSeen seen = requests_.take();
    RpcRequest request = request_of(seen);
    out.unread = request.unread;
    out.message.emplace().method = request.methods_text();
    out.message->bytes = static_cast<std::int64_t>(seen.bytes);
    if (std::exchange(answered_early_, false)) return;  // it was refused already, so it is no point
    out.points = request.methods();
    asked_calls_ += request.calls.size();
    asked_.push_back({std::move(request), seen.verb == "HEAD"});
    if (asked_.size() > kMaxPipelined)
      out.gave_up = "more than " + std::to_string(kMaxPipelined) + " pipelined requests";
  }

  void on_response(Framed& out) {
    const HttpSeen seen = responses_.take();
    out.urgent = seen.status < 200 || asked_.empty();
    if (seen.status < 200) return;  // the answer itself follows
    if (asked_.empty()) {
      // A server may refuse a request before its end, and close an idle connection with a 408.
      if (seen.status < 300) out.gave_up = "an answer before the end of its request";
      answered_early_ = !requests_.in_first_line();
      return;
    }
    const RpcRequest request = std::move(asked_.front().request);
    asked_.pop_front();
    asked_calls_ -= request.calls.size();
    RpcAnswer answer = answer_of(request, seen);
    out.unread = std::move(answer.unread);
    out.points = std::move(answer.done);
    TapMessage& message = out.message.emplace();
    message.method = request.methods_text();
    message.status = seen.status;
    message.bytes = static_cast<std::int64_t>(seen.bytes);
    message.txid = std::move(answer.txid);
  }

  HttpFramer requests_{HttpFramer::Kind::Request}, responses_{HttpFramer::Kind::Response};
  std::deque<Asked> asked_;
  std::size_t asked_calls_ = 0;  // of all of them
  bool answered_early_ = false;  // the request under way has its answer already
};

std::unique_ptr<TapProtocol> open_http(Direction /*direction*/, std::string_view /*first*/) {
  return std::make_unique<HttpProtocol>();
}

}  // namespace

extern const TapProtocolKind kHttpProtocol{"HTTP/1.x", open_http};

}  // namespace roulette::system
