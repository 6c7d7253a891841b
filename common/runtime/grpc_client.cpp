// The gRPC client on nghttp2.
//
// Invariant: a call is in exactly one place (waiting for its connection, on a stream, or over) and
// finish() is the only way out with a word. nghttp2 calls back while it reads or writes, so what it
// tells is kept as news and handed on behind that: a callback may destroy the client.
// Calls wait for the server's first word, its settings, as grpc-go's do: who ends a connection
// before that has seen none of them, and speaks no HTTP/2, or died. A connection that let a
// deadline pass without any answer takes no more calls: its server or the way there may be gone
// without a trace. What is under way on it keeps its own deadline. One connection that is still
// being set up is kept as the spare: else a handshake that outlasts every call would never finish.
#include "common/runtime/grpc_client.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <cstring>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/assert.h"
#include "common/base/bytes.h"
#include "common/base/freed_by.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_link.h"

namespace roulette::runtime {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr std::string_view kProtocols = "\x02h2\x08http/1.1";  // ALPN's wire format
constexpr std::size_t kPrefixBytes = 5;  // of a message: whether compressed, and its length
constexpr std::size_t kReadBytes = 64 * 1024;
// HTTP/2's own 64 KiB would make the server wait for our word within every page of the log.
constexpr std::int32_t kStreamWindow = 4 * 1024 * 1024;
constexpr std::int32_t kConnectionWindow = 16 * 1024 * 1024;

// A spare that is still not set up after this long gives way to the next one.
constexpr Duration kSpareLifetime = seconds(20);

constexpr std::array<const char*, 17> kStatusNames = {
    "OK",        "CANCELLED",      "UNKNOWN",           "INVALID_ARGUMENT",   "DEADLINE_EXCEEDED",
    "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
    "ABORTED",   "OUT_OF_RANGE",   "UNIMPLEMENTED",     "INTERNAL",           "UNAVAILABLE",
    "DATA_LOSS", "UNAUTHENTICATED"};

Error no_grpc_error() {
  return not_sent_error("it serves no gRPC", NetworkCause::NoGrpc);
}

std::string with_prefix(const std::string& message) {
  const auto size = static_cast<std::uint32_t>(message.size());
  std::string out(1, '\0');
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size >> shift);
  return out + message;
}

// grpc-message is percent-encoded; what does not parse stays as it is.
std::string decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' ? array_from_hex<1>(text.substr(i + 1, 2)) : std::nullopt;
    out += byte ? static_cast<char>(byte->front()) : text[i];
    if (byte) i += 2;
  }
  return out;
}

std::string status_name(const std::string& code) {
  for (std::size_t i = 0; i < kStatusNames.size(); ++i)
    if (code == std::to_string(i)) return kStatusNames[i];
  return "gRPC status " + code;
}

struct Call {
  Call(EventLoop& loop, std::function<void()> on_deadline) : timer(loop, std::move(on_deadline)) {}

  std::string method;
  std::string request;  // with its prefix
  std::size_t written = 0;
  Duration limit{};  // for the server, too; of streams nothing: they have no end
  bool ends = true;  // our side, behind the one message
  std::function<void(std::string)> on_message;
  std::function<void(const Status&)> on_end;
  Timer timer;
  Instant submitted{};
  std::int32_t stream = 0;  // 0: none yet
  bool sent = false;        // a byte of it may have left
  bool waited = false;      // for its connection, which then had only a part of its time
  bool over = false;

  std::string answer;  // what is left of it
  std::string http_status, grpc_status, grpc_message;
  std::string violation;  // ours, of what the server sent

  [[nodiscard]] Status outcome(std::uint32_t reset) const;
};
using CallPtr = std::shared_ptr<Call>;

Status Call::outcome(std::uint32_t reset) const {
  if (!violation.empty()) return network_error(violation);
  if (grpc_status == "0") return {};
  if (!grpc_status.empty())
    return Error{ErrorKind::Refused, grpc_message + " (" + status_name(grpc_status) + ")"};
  if (reset == NGHTTP2_REFUSED_STREAM || !sent)
    return not_sent_error("the server takes no more calls here");
  if (reset != NGHTTP2_NO_ERROR)
    return network_error(std::string("reset: ") + nghttp2_http2_strerror(reset));
  // Nobody serves the method there: of etcd, its gateway under TLS.
  if (http_status == "404") return no_grpc_error();
  return network_error("HTTP " + http_status + " and no gRPC status");
}

struct Connection {
  Connection(EventLoop& loop, const GrpcClient::Options& given) : link(loop.io()), options(given) {}

  struct News {
    CallPtr call;
    std::optional<std::string> message;  // none: it ended
    Status end;
  };

  HttpLink link;
  const GrpcClient::Options& options;  // the client's, which is alive wherever this is used
  std::unique_ptr<nghttp2_session, FreedBy<nghttp2_session_del>> session;  // once connected
  std::vector<CallPtr> waiting;                                            // until it is greeted
  std::map<std::int32_t, CallPtr> calls;
  std::vector<News> news;
  std::array<std::uint8_t, kReadBytes> in{};
  std::string out;
  Instant dialled{};
  Instant heard{};       // the last answer to any call, or a part of one
  bool answers = false;  // since the last read
  bool greeted = false;  // the server's settings came
  bool writing = false;
  bool retired = false;  // takes no more calls; closes behind its last one
  bool open = true;

  void greet();
  void submit(const CallPtr& call, Instant now);
  void take(const CallPtr& call);
  [[nodiscard]] CallPtr find(std::int32_t stream) const;
  [[nodiscard]] bool unused() const { return waiting.empty() && calls.empty(); }
};

CallPtr Connection::find(std::int32_t stream) const {
  const auto it = calls.find(stream);
  return it == calls.end() ? nullptr : it->second;
}

Connection& connection_of(void* user) {
  return *static_cast<Connection*>(user);
}

// ---- what nghttp2 tells ----

int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
              std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
              std::uint8_t, void* user) {
  const CallPtr call = connection_of(user).find(frame->hd.stream_id);
  if (!call) return 0;
  const std::string_view field(reinterpret_cast<const char*>(name), name_size);
  const std::string_view text(reinterpret_cast<const char*>(value), value_size);
  if (field == ":status") call->http_status = text;
  if (field == "grpc-status") call->grpc_status = text;
  if (field == "grpc-message") call->grpc_message = decoded(text);
  return 0;
}

int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream, const std::uint8_t* data,
            std::size_t size, void* user) {
  Connection& connection = connection_of(user);
  connection.answers = true;
  const CallPtr call = connection.find(stream);
  if (!call || !call->violation.empty() || call->http_status != "200") return 0;
  call->answer.append(reinterpret_cast<const char*>(data), size);
  connection.take(call);
  if (!call->violation.empty())
    (void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
  return 0;
}

int on_stream_close(nghttp2_session*, std::int32_t stream, std::uint32_t reset, void* user) {
  Connection& connection = connection_of(user);
  const CallPtr call = connection.find(stream);
  if (!call) return 0;
  connection.calls.erase(stream);
  connection.news.push_back({call, std::nullopt, call->outcome(reset)});
  return 0;
}

int on_frame_sent(nghttp2_session*, const nghttp2_frame* frame, void* user) {
  if (frame->hd.type != NGHTTP2_HEADERS) return 0;
  if (const CallPtr call = connection_of(user).find(frame->hd.stream_id)) call->sent = true;
  return 0;
}

int on_frame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
  Connection& connection = connection_of(user);
  if (frame->hd.type == NGHTTP2_GOAWAY) connection.retired = true;
  if (frame->hd.type == NGHTTP2_SETTINGS) connection.greeted = true;
  if (frame->hd.type == NGHTTP2_HEADERS) connection.answers = true;
  const bool last = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                    (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  if (!last) return 0;
  // The server has answered: what we had still to say is over, too.
  const CallPtr call = connection.find(frame->hd.stream_id);
  if (call && (!call->ends || call->written < call->request.size()))
    (void)nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id,
                                    NGHTTP2_NO_ERROR);
  return 0;
}

ssize_t read_request(nghttp2_session*, std::int32_t stream, std::uint8_t* into, std::size_t room,
                     std::uint32_t* flags, nghttp2_data_source*, void* user) {
  const CallPtr call = connection_of(user).find(stream);
  if (!call) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // given up; its reset is on the way
  const std::size_t size = std::min(room, call->request.size() - call->written);
  if (size == 0 && !call->ends) return NGHTTP2_ERR_DEFERRED;
  // NOLINTNEXTLINE(bugprone-not-null-terminated-result): bytes, not a C string
  std::memcpy(into, call->request.data() + call->written, size);
  call->written += size;
  if (call->ends && call->written == call->request.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(size);
}

nghttp2_nv field(std::string_view name, std::string_view value) {
  // nghttp2 copies both.
  const auto bytes = [](std::string_view text) {
    return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// ---- one connection ----

void Connection::greet() {
  nghttp2_session_callbacks* given = nullptr;
  ROULETTE_ASSERT(nghttp2_session_callbacks_new(&given) == 0);
  const std::unique_ptr<nghttp2_session_callbacks, FreedBy<nghttp2_session_callbacks_del>>
      callbacks(given);
  nghttp2_session_callbacks_set_on_header_callback(given, on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(given, on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(given, on_stream_close);
  nghttp2_session_callbacks_set_on_frame_send_callback(given, on_frame_sent);
  nghttp2_session_callbacks_set_on_frame_recv_callback(given, on_frame);
  nghttp2_session* made = nullptr;
  ROULETTE_ASSERT(nghttp2_session_client_new(&made, given, this) == 0);
  session.reset(made);
  const std::array<nghttp2_settings_entry, 2> settings = {
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, static_cast<std::uint32_t>(kStreamWindow)}}};
  ROULETTE_ASSERT(
      nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) == 0);
  ROULETTE_ASSERT(
      nghttp2_session_set_local_window_size(made, NGHTTP2_FLAG_NONE, 0, kConnectionWindow) == 0);
}

void Connection::submit(const CallPtr& call, Instant now) {
  call->submitted = now;
  const std::string limit = std::to_string(call->limit.us / 1000) + "m";
  const std::string host = host_of(options) + ":" + std::to_string(options.port);
  std::vector<nghttp2_nv> fields = {field(":method", "POST"),
                                    field(":scheme", options.tls ? "https" : "http"),
                                    field(":path", call->method),
                                    field(":authority", host),
                                    field("content-type", "application/grpc"),
                                    field("te", "trailers")};
  if (call->ends) fields.push_back(field("grpc-timeout", limit));
  nghttp2_data_provider provider{};
  provider.read_callback = read_request;
  const std::int32_t stream = nghttp2_submit_request(session.get(), nullptr, fields.data(),
                                                     fields.size(), &provider, nullptr);
  // It was asked whether it takes one; what is left is no memory.
  ROULETTE_ASSERT(stream > 0);
  call->stream = stream;
  calls.emplace(stream, call);
}

// The whole messages of what came.
void Connection::take(const CallPtr& call) {
  std::string& answer = call->answer;
  std::size_t at = 0;
  while (answer.size() - at >= kPrefixBytes) {
    std::size_t size = 0;
    for (std::size_t i = 1; i < kPrefixBytes; ++i)
      size = size << 8 | static_cast<std::uint8_t>(answer[at + i]);
    if (answer[at] != 0) call->violation = "the response is compressed, which was not requested";
    if (size > options.message_bytes)
      call->violation =
          "the response is larger than " + std::to_string(options.message_bytes) + " bytes";
    if (!call->violation.empty()) return;
    if (answer.size() - at - kPrefixBytes < size) {
      answer.reserve(at + kPrefixBytes + size);
      break;
    }
    news.push_back({call, answer.substr(at + kPrefixBytes, size), {}});
    at += kPrefixBytes + size;
  }
  answer.erase(0, at);
}

}  // namespace

using ConnectionPtr = std::shared_ptr<Connection>;

struct GrpcClient::State : std::enable_shared_from_this<GrpcClient::State> {
  State(EventLoop& event_loop, Options given) : loop(event_loop), options(std::move(given)) {
    error_code error;
    endpoint =
        asio::ip::tcp::endpoint(asio::ip::make_address_v4(options.address, error), options.port);
    ROULETTE_ASSERT(!error);  // the configuration reader checked it
  }

  EventLoop& loop;
  Options options;
  asio::ip::tcp::endpoint endpoint;
  std::vector<ConnectionPtr> connections;  // the last one takes calls, unless it is retired
  ConnectionPtr spare;  // one of them: retired before it was greeted, and not closed
  bool spare_found_no_grpc = false;
  bool closed = false;

  CallPtr start(const std::string& method, const std::string& message, Duration deadline, bool ends,
                StreamCallbacks callbacks);
  ConnectionPtr usable();
  ConnectionPtr dial();
  void on_connected(const ConnectionPtr& c, bool connected);
  void keep_as_spare(const ConnectionPtr& c);
  void on_greeted(const ConnectionPtr& c);
  void read(const ConnectionPtr& c);
  void on_read(const ConnectionPtr& c, std::size_t size);
  void flush(const ConnectionPtr& c);
  void hand_on(const ConnectionPtr& c);
  void lost(const ConnectionPtr& c, const Error& failure);
  void close(const ConnectionPtr& c);
  void close_if_done(const ConnectionPtr& c);
  void on_deadline(const CallPtr& call);
  // Without a word to whoever made it. `in_vain`: it waited for an answer until its deadline.
  void give_up(const CallPtr& call, bool in_vain);
  [[nodiscard]] ConnectionPtr leave(const CallPtr& call);
  void shut();
  void finish(const CallPtr& call, const Status& end);
};

// ---- calls ----

CallPtr GrpcClient::State::start(const std::string& method, const std::string& message,
                                 Duration deadline, bool ends, StreamCallbacks callbacks) {
  // The call owns its timer, so the timer must not own the call.
  const auto holder = std::make_shared<std::weak_ptr<Call>>();
  const auto call = std::make_shared<Call>(loop, [weak = weak_from_this(), holder] {
    const auto self = weak.lock();
    const CallPtr late = holder->lock();
    if (self && late) self->on_deadline(late);
  });
  *holder = call;
  call->method = method;
  call->request = with_prefix(message);
  call->limit = deadline;
  call->ends = ends;
  call->on_message = std::move(callbacks.on_message);
  call->on_end = std::move(callbacks.on_end);
  call->timer.arm(loop.now() + deadline);
  const ConnectionPtr c = usable();
  if (!c->greeted) {
    call->waited = true;
    c->waiting.push_back(call);
  } else {
    c->submit(call, loop.now());
    flush(c);
  }
  return call;
}

ConnectionPtr GrpcClient::State::usable() {
  if (!connections.empty()) {
    const ConnectionPtr& last = connections.back();
    // nghttp2 says no behind the server's farewell, and when a connection's numbers are used up.
    if (last->session &&
        (nghttp2_session_check_request_allowed(last->session.get()) == 0 || last->link.closed()))
      last->retired = true;
    if (!last->retired) return last;
    if (last->unused() && last != spare) close(ConnectionPtr(last));
  }
  return dial();
}

ConnectionPtr GrpcClient::State::dial() {
  const auto c = std::make_shared<Connection>(loop, options);
  c->dialled = loop.now();
  connections.push_back(c);
  c->link.connect(
      endpoint, options.tls, host_of(options),
      [self = shared_from_this(), c](bool connected) {
        if (c->open) self->on_connected(c, connected);
      },
      kProtocols);
  return c;
}

void GrpcClient::State::on_connected(const ConnectionPtr& c, bool connected) {
  if (!connected) return lost(c, c->link.connect_error());
  if (options.tls && c->link.protocol() != "h2") return lost(c, no_grpc_error());
  c->greet();
  flush(c);
  read(c);
}

void GrpcClient::State::keep_as_spare(const ConnectionPtr& c) {
  if (spare == c || (spare && loop.now() - spare->dialled < kSpareLifetime)) return;
  const ConnectionPtr old = std::exchange(spare, c);
  if (old && old->unused()) close(old);
}

// The spare takes the place, and the calls, of a newer connection that is not set up yet.
void GrpcClient::State::on_greeted(const ConnectionPtr& c) {
  spare_found_no_grpc = false;
  if (!spare || (c != spare && c->retired)) return;
  const ConnectionPtr kept = std::exchange(spare, nullptr);
  if (kept != c) {
    if (kept->unused()) close(kept);
    return;
  }
  if (nghttp2_session_check_request_allowed(c->session.get()) == 0) return;
  const ConnectionPtr last = connections.back();
  if (last != c && !last->greeted) {
    for (const CallPtr& call : std::exchange(last->waiting, {})) c->waiting.push_back(call);
    close(last);
  } else if (last != c && !last->retired) {
    return;
  }
  c->retired = false;
  std::erase(connections, c);
  connections.push_back(c);
}

void GrpcClient::State::read(const ConnectionPtr& c) {
  c->link.async_read_some(asio::buffer(c->in), [self = shared_from_this(), c](
                                                   const error_code& error, std::size_t size) {
    if (!c->open) return;
    // Under TLS both have agreed on HTTP/2 before.
    const bool speaks_it = c->greeted || self->options.tls != nullptr;
    if (error && !speaks_it) return self->lost(c, no_grpc_error());
    if (error) return self->lost(c, transfer_error("read: " + c->link.why(error)));
    self->on_read(c, size);
  });
}

void GrpcClient::State::on_read(const ConnectionPtr& c, std::size_t size) {
  const bool was_greeted = c->greeted;
  const ssize_t taken = nghttp2_session_mem_recv(c->session.get(), c->in.data(), size);
  if (std::exchange(c->answers, false)) c->heard = loop.now();
  hand_on(c);
  if (!c->open) return;
  if (taken < 0) {
    return lost(c,
                transfer_error(std::string("read: ") + nghttp2_strerror(static_cast<int>(taken))));
  }
  if (c->greeted && !was_greeted) on_greeted(c);
  if (c->greeted)
    for (const CallPtr& call : std::exchange(c->waiting, {})) c->submit(call, loop.now());
  flush(c);
  close_if_done(c);
  if (c->open) read(c);
}

void GrpcClient::State::close_if_done(const ConnectionPtr& c) {
  if (!c->open) return;
  if (c->retired && c->unused() && c != spare) return close(c);
  // It broke HTTP/2's rules, and nghttp2 has ended the session.
  if (nghttp2_session_want_read(c->session.get()) == 0)
    lost(c,
         c->greeted ? transfer_error("read: the server does not speak HTTP/2") : no_grpc_error());
}

// One write for everything that is ready; what comes meanwhile goes with the next one.
void GrpcClient::State::flush(const ConnectionPtr& c) {
  if (c->writing || !c->open || !c->session) return;
  c->out.clear();
  const std::uint8_t* piece = nullptr;
  ssize_t size = 0;
  while ((size = nghttp2_session_mem_send(c->session.get(), &piece)) > 0)
    c->out.append(reinterpret_cast<const char*>(piece), static_cast<std::size_t>(size));
  ROULETTE_ASSERT(size == 0);  // no memory
  if (!c->news.empty()) {
    loop.post([self = shared_from_this(), c] { self->hand_on(c); });
  }
  if (c->out.empty()) return;
  c->writing = true;
  asio::async_write(c->link, asio::buffer(c->out),
                    [self = shared_from_this(), c](const error_code& error, std::size_t) {
                      if (!c->open) return;
                      c->writing = false;
                      if (error)
                        return self->lost(c, transfer_error("write: " + c->link.why(error)));
                      self->flush(c);
                      self->close_if_done(c);
                    });
}

void GrpcClient::State::hand_on(const ConnectionPtr& c) {
  for (Connection::News& news : std::exchange(c->news, {})) {
    if (news.call->over || closed) continue;
    if (!news.message) {
      finish(news.call, news.end);
      continue;
    }
    if (!news.call->ends) news.call->timer.cancel();  // a stream has answered
    news.call->on_message(std::move(*news.message));
  }
}

void GrpcClient::State::lost(const ConnectionPtr& c, const Error& failure) {
  c->retired = true;  // whoever hears of it may call again
  if (c == spare && failure.cause == NetworkCause::NoGrpc) spare_found_no_grpc = true;
  hand_on(c);
  std::vector<CallPtr> calls = std::exchange(c->waiting, {});
  for (const auto& [stream, call] : std::exchange(c->calls, {})) calls.push_back(call);
  close(c);
  for (const CallPtr& call : calls) finish(call, call_error(failure, call->sent));
}

void GrpcClient::State::close(const ConnectionPtr& c) {
  c->open = false;
  c->link.close();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): `c` may be an element of the list
  const ConnectionPtr gone = c;
  std::erase(connections, gone);
  if (spare == gone) spare.reset();
}

// Where it was, if it still is anywhere.
ConnectionPtr GrpcClient::State::leave(const CallPtr& call) {
  for (const ConnectionPtr& c : connections) {
    if (std::erase(c->waiting, call) > 0) return c;
    const auto it = c->calls.find(call->stream);
    if (it == c->calls.end() || it->second != call) continue;
    c->calls.erase(it);
    (void)nghttp2_submit_rst_stream(c->session.get(), NGHTTP2_FLAG_NONE, call->stream,
                                    NGHTTP2_CANCEL);
    return c;
  }
  return nullptr;
}

void GrpcClient::State::give_up(const CallPtr& call, bool in_vain) {
  const ConnectionPtr c = leave(call);
  if (!c) return;
  // Silence says little about a connection that was set up shortly before the deadline.
  const bool came_late = call->waited && (loop.now() - call->submitted) * 2 < call->limit;
  if (in_vain && !c->greeted) {
    c->retired = true;
    keep_as_spare(c);
  } else if (in_vain && !came_late && c->heard <= call->submitted) {
    c->retired = true;
  }
  if (c->retired && c->unused() && c != spare) return close(c);
  flush(c);
}

void GrpcClient::State::on_deadline(const CallPtr& call) {
  give_up(call, true);
  if (call->stream == 0 && std::exchange(spare_found_no_grpc, false))
    return finish(call, no_grpc_error());
  finish(call, call_error(network_error("deadline passed"), call->sent));
}

void GrpcClient::State::finish(const CallPtr& call, const Status& end) {
  if (std::exchange(call->over, true) || closed) return;
  call->timer.cancel();
  call->on_end(end);
}

void GrpcClient::State::shut() {
  closed = true;
  while (!connections.empty()) {
    const ConnectionPtr c = connections.back();
    for (const CallPtr& call : c->waiting) call->timer.cancel();
    for (const auto& [stream, call] : c->calls) call->timer.cancel();
    close(c);
  }
}

GrpcClient::GrpcClient(EventLoop& loop, Options options)
    : state_(std::make_shared<State>(loop, std::move(options))) {}
GrpcClient::~GrpcClient() {
  state_->shut();
}

void GrpcClient::call(const std::string& method, const std::string& message, Duration deadline,
                      Callback done) {
  const auto answer = std::make_shared<std::optional<std::string>>();
  StreamCallbacks callbacks;
  callbacks.on_message = [answer](std::string given) { *answer = std::move(given); };
  callbacks.on_end = [answer, done = std::move(done)](const Status& end) {
    if (!end) return done(end.error());
    if (!*answer) return done(network_error("the response has no message"));
    done(std::move(**answer));
  };
  (void)state_->start(method, message, deadline, true, std::move(callbacks));
}

struct GrpcStream::State {
  std::weak_ptr<GrpcClient::State> client;
  CallPtr call;
};

std::unique_ptr<GrpcStream> GrpcClient::stream(const std::string& method,
                                               const std::string& message, Duration deadline,
                                               StreamCallbacks callbacks) {
  ROULETTE_ASSERT(callbacks.on_message && callbacks.on_end);
  auto call = state_->start(method, message, deadline, false, std::move(callbacks));
  return std::make_unique<GrpcStream>(std::make_shared<GrpcStream::State>(state_, std::move(call)));
}

GrpcStream::~GrpcStream() {
  state_->call->over = true;
  state_->call->timer.cancel();
  const auto client = state_->client.lock();
  if (client) client->give_up(state_->call, false);
}

}  // namespace roulette::runtime
