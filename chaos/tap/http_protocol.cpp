// HTTP/1.x in a tap. A request is a point for its route and for each JSON-RPC method that it calls,
// and a response for each that it reports as carried out (rpc_message.h).
#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>

#include "chaos/tap/http_errors.h"
#include "chaos/tap/http_framer.h"
#include "chaos/tap/rpc_message.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {
namespace {

class HttpProtocol final : public TapProtocol, public ErrorAnswers {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    HttpFramer& framer = request ? requests_ : responses_;
    Framed out{.begins = framer.between()};
    if (out.begins && !request) framer.answers_head(!asked_.empty() && asked_.front().head);
    if (out.begins && !request && !asked_.empty() && !asked_.front().request.long_polling) {
      const RpcRequest& asked = asked_.front().request;
      out.possible_names = asked.methods();
      std::ranges::copy(asked.route.points, std::back_inserter(out.possible_names));
    }
    // Line by line until the body begins, so that a head can go on alone.
    do {
      const bool in_head = !framer.in_body();
      const std::string_view rest = data.substr(out.taken);
      const std::size_t line_end = in_head ? rest.find('\n') : std::string_view::npos;
      out.taken += framer.feed(line_end < rest.size() ? rest.substr(0, line_end + 1) : rest);
      // Both may wait for the other side: a client of another protocol, and one that expects
      // "100 Continue" before it sends its body.
      out.urgent = (request && framer.in_first_line()) ||
                   (in_head && framer.in_body() && framer.seen().waits);
    } while (out.taken < data.size() && !out.urgent && !framer.between() && !framer.complete() &&
             !framer.lost());
    if (framer.lost()) out.gave_up = framer.why_lost();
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

  // The error ends the connection, so no other call may be under way on it.
  [[nodiscard]] std::vector<TapError> errors(Direction direction,
                                             std::string_view behind) const override {
    if (!behind.empty() || !requests_.between() || !responses_.between()) return {};
    if (direction == Direction::ToClient)
      return asked_.empty() && !upgraded_ ? std::vector{TapError::Unavailable}
                                          : std::vector<TapError>{};
    if (asked_.size() != 1 || asked_.front().head_has_passed) return {};
    if (!can_be_rejected(asked_.front().request)) return {TapError::Unavailable};
    return {TapError::Unavailable, TapError::Rejection};
  }

  ErrorAnswer answer_with(TapError error, Direction direction, std::string_view payload) override {
    if (direction == Direction::ToClient) return gateway_timeout();
    asked_calls_ = 0;
    return error_for_request(error, std::exchange(asked_, {}).front().request, payload);
  }

 private:
  struct Asked {
    RpcRequest request;
    bool head = false;
    bool head_has_passed = false;  // before the body, for `100 Continue`
  };

  void on_request(Framed& out) {
    HttpSeen seen = requests_.take();
    const bool head = seen.verb == "HEAD", waits = seen.waits;
    RpcRequest request = frame_request(std::move(seen), out);
    if (std::exchange(answered_early_, false)) {
      out.names.points.clear();  // it was refused already
      return;
    }
    asked_calls_ += request.calls.size();
    asked_.push_back({std::move(request), head, waits});
    if (asked_.size() > kMaxPipelined)
      out.gave_up = "more than " + std::to_string(kMaxPipelined) + " pipelined requests";
  }

  void on_response(Framed& out) {
    HttpSeen seen = responses_.take();
    const bool interim = seen.status < 200 && !seen.upgrades();
    out.urgent = interim || asked_.empty();
    if (interim) return;  // the answer itself follows
    if (asked_.empty()) {
      // A server may refuse a request before its end, and close an idle connection with a 408.
      if (seen.status < 300) out.gave_up = "an answer before the end of its request";
      answered_early_ = !requests_.in_first_line();
      return;
    }
    const RpcRequest request = std::move(asked_.front().request);
    asked_.pop_front();
    asked_calls_ -= request.calls.size();
    upgraded_ = seen.upgrades();
    if (upgraded_) out.successor = kWebSocketProtocol.open();
    frame_answer(request, std::move(seen), out);
  }

  HttpFramer requests_{HttpFramer::Kind::Request}, responses_{HttpFramer::Kind::Response};
  std::deque<Asked> asked_;
  std::size_t asked_calls_ = 0;  // of all of them
  bool answered_early_ = false;  // the request under way has its answer already
  bool upgraded_ = false;
};

Recognised recognise_http(std::string_view client, std::string_view server) {
  const std::string_view start = client.substr(0, client.find('\n', client.find(' ')));
  HttpFramer framer(HttpFramer::Kind::Request);
  static_cast<void>(framer.feed(client.substr(0, start.size() + 1)));
  if (!server.empty() || framer.lost()) return Recognised::No;
  const bool has_path = start.find(" /") != std::string_view::npos;
  return has_path || !framer.in_first_line() ? Recognised::Yes : Recognised::NotYet;
}

}  // namespace

extern const TapProtocolKind kHttpProtocol{"HTTP/1.x", recognise_http, open_protocol<HttpProtocol>};

}  // namespace roulette::chaos::tap
