// The HTTP server on Beast; Beast's own sources are compiled here, too.
//
// Invariant: a Session reads a request, hands it out, and reads the next one only after the answer
// was written, so answers keep their order. Every wait has a deadline of Options.
#include "common/runtime/http_server.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/base/assert.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/runtime/crowding.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/kill_points.h"
#include "common/runtime/metrics.h"

namespace roulette::runtime {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;
using Socket = asio::basic_stream_socket<tcp, asio::io_context::executor_type>;
using Acceptor = asio::basic_socket_acceptor<tcp, asio::io_context::executor_type>;
using Parser = http::request_parser<http::string_body>;
using Answer = http::response<http::string_body>;

constexpr std::size_t kDiscardBytes = 64 * 1024;
constexpr std::size_t kRequestsPerTurn = 32;
// Few enough that a new connection is read before later ones crowd it out.
constexpr std::size_t kConnectionsPerTurn = 8;
// Of a client that does not read, the kernel would otherwise take megabytes of answers (tcp(7)).
constexpr int kUnsentBytes = 64 * 1024;
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
enum class Part { Path, Query };

// Nothing for a broken escape or a NUL: such a target is answered 400.
std::optional<std::string> percent_decoded(std::string_view text, Part part) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '%') {
      const auto byte = array_from_hex<1>(text.substr(i + 1, 2));
      if (!byte || byte->front() == 0) return std::nullopt;
      c = static_cast<char>(byte->front());
      i += 2;
      if (part == Part::Path && (c == '/' || c == '%')) {
        out += c == '/' ? "%2F" : "%25";
        continue;
      }
    } else if (c == '+' && part == Part::Query) {
      c = ' ';
    }
    out.push_back(c);
  }
  return out;
}

// The absolute form, which clients send to a proxy, means the same (RFC 9112, 3.2.2).
std::string_view without_origin(std::string_view target) {
  const std::size_t colon = target.find("://");
  if (colon == std::string_view::npos || target.starts_with('/')) return target;
  const std::string_view scheme = target.substr(0, colon);
  if (!same_word(scheme, "http") && !same_word(scheme, "https")) return target;
  const std::size_t end = target.find_first_of("/?", colon + 3);
  return end == std::string_view::npos ? std::string_view("/") : target.substr(end);
}

bool split_target(std::string_view target, HttpRequest& request) {
  target = without_origin(target);
  const std::size_t mark = target.find('?');
  auto path = percent_decoded(mark == 0 ? "/" : target.substr(0, mark), Part::Path);
  if (!path || path->empty() || path->front() != '/') return false;
  request.path = std::move(*path);
  std::string_view query = mark == std::string_view::npos ? "" : target.substr(mark + 1);
  while (!query.empty()) {
    const std::size_t end = query.find('&');
    const std::string_view pair = query.substr(0, end);
    const std::size_t equals = pair.find('=');
    auto name = percent_decoded(pair.substr(0, equals), Part::Query);
    auto value = percent_decoded(
        equals == std::string_view::npos ? std::string_view{} : pair.substr(equals + 1),
        Part::Query);
    if (!name || !value) return false;
    if (!pair.empty()) request.query.emplace_back(std::move(*name), std::move(*value));
    query = end == std::string_view::npos ? std::string_view{} : query.substr(end + 1);
  }
  return true;
}

std::string_view view(beast::string_view text) { return {text.data(), text.size()}; }

// What makes a request none, or nothing.
const char* fill_request(const Parser::value_type& message, HttpRequest& request) {
  const bool head = message.method() == http::verb::head;
  request.method = head ? "GET" : std::string(view(message.method_string()));
  for (const auto& field : message) {
    request.headers.emplace_back(lower_case(view(field.name_string())),
                                 std::string(view(field.value())));
  }
  if (request.header_repeated("host")) return "more than one Host";  // RFC 9112, 3.2
  return split_target(view(message.target()), request) ? nullptr : "bad target";
}

// RFC 9110, 10.1.1: asked for by HTTP/1.1, before the body.
bool waits_for_continue(const Parser& parser) {
  if (parser.is_done() || parser.get().version() < 11) return false;
  const auto members = list_members(view(parser.get()[http::field::expect]));
  return std::any_of(members.begin(), members.end(),
                     [](std::string_view member) { return same_word(member, "100-continue"); });
}

HttpResponse plain_error(int status, std::string_view words) {
  HttpResponse response;
  response.status = status;
  response.content_type = "text/plain";
  response.body = std::string(words) + "\n";
  return response;
}

}  // namespace

struct HttpServer::State : std::enable_shared_from_this<HttpServer::State> {
  struct Session;
  struct Stream;
  struct Ticket;
  State(EventLoop& event_loop, Options given);

  EventLoop& loop;
  Options options;
  bool closed = false;
  std::unique_ptr<Acceptor> acceptor;
  Timer accept_timer;
  std::set<std::shared_ptr<Session>> sessions;
  std::deque<std::weak_ptr<Session>> line;  // their next request is here already
  bool accept_backlog = false;              // more connections may wait than one turn took
  std::uint64_t last_request = 0;
  std::uint64_t last_session = 0;
  std::size_t in_flight = 0;
  Gauge* connections_gauge = nullptr;
  std::map<int, Counter*> by_status;

  Result<std::uint16_t> listen(const std::string& address, std::uint16_t port);
  std::unique_ptr<LongAnswer> stream(std::uint64_t request_id, HttpResponse head);
  void accept();
  void accepted(Socket socket);
  bool make_room();
  void serve_line();
  void count(int status);
  void announce(const std::string& subject, PointWhen when);
};

// One connection.
struct HttpServer::State::Session : std::enable_shared_from_this<Session> {
  Session(std::shared_ptr<State> owner, Socket taken);

  std::shared_ptr<State> server;
  Socket socket;
  beast::flat_buffer buffer;
  std::optional<Parser> parser;
  Answer answer;
  std::string subject;
  Timer timer;
  std::uint64_t number = 0;
  std::uint32_t address = 0;
  Instant since;              // of what it waits for now: a request, its end, the answer's end
  bool answering = false;     // the handler has a request of it
  std::uint64_t request = 0;  // the one that waits for its answer, 0 = none
  bool head = false;
  bool keep_alive = false;
  bool says_keep_alive = false;
  bool open = true;
  Instant linger_end;
  std::size_t lingered = 0;  // bytes
  // Of a stream: what is being written, what comes behind it, and whether that is all.
  std::string writing, waiting;
  bool last_piece = false;
  std::function<void()> on_taken;

  void read_next();
  void join_line();
  void read_message();
  void on_header(const error_code& error);
  void read_body();
  void on_message(const error_code& error);
  void respond(std::uint64_t to, HttpResponse response);
  void write(HttpResponse response);
  void on_written(const error_code& error);
  void begin_stream(HttpResponse response);
  bool add_piece(std::string_view bytes);
  void end_stream();
  void write_pieces();
  void on_pieces_written(const error_code& error);
  void finish_stream();
  void watch_end();
  void linger();
  void discard();
  void close();
};

// What a responder holds. Dropped unused, it answers 500, so that no client waits for ever.
struct HttpServer::State::Ticket {
  std::weak_ptr<Session> session;
  std::uint64_t request;
  bool used = false;
  void use(HttpResponse response) {
    if (std::exchange(used, true)) return;
    if (const auto alive = session.lock()) alive->respond(request, std::move(response));
  }
  Ticket(std::weak_ptr<Session> s, std::uint64_t r) : session(std::move(s)), request(r) {}
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;
  ~Ticket() { use(plain_error(500, "no answer")); }
};

struct HttpServer::State::Stream final : LongAnswer {
  explicit Stream(std::weak_ptr<Session> s) : session(std::move(s)) {}
  ~Stream() override { end(); }
  bool send(std::string_view bytes) override {
    const auto alive = session.lock();
    return alive && alive->add_piece(bytes);
  }
  void end() override {
    if (const auto alive = session.lock()) alive->end_stream();
    session.reset();
  }
  bool open() const override {
    const auto alive = session.lock();
    return alive && alive->open;
  }
  void on_taken(std::function<void()> callback) override {
    if (const auto alive = session.lock()) alive->on_taken = std::move(callback);
  }
  std::weak_ptr<Session> session;
};

HttpServer::State::State(EventLoop& event_loop, Options given)
    : loop(event_loop), options(std::move(given)), accept_timer(loop, [this] {
        if (acceptor) accept();
      }) {
  ROULETTE_ASSERT(options.handler);
  if (options.metrics == nullptr) return;
  connections_gauge =
      &options.metrics->gauge("roulette_http_connections", "Open HTTP connections.");
}

Result<std::uint16_t> HttpServer::State::listen(const std::string& address, std::uint16_t port) {
  error_code error;
  const auto ip = asio::ip::make_address_v4(address, error);
  const std::string where = address + ":" + std::to_string(port);
  if (error) return Error{ErrorKind::Usage, where + ": not a numeric IPv4 address"};
  auto made = std::make_unique<Acceptor>(loop.io().get_executor());
  (void)made->open(tcp::v4(), error);
  if (!error) (void)::fcntl(made->native_handle(), F_SETFD, FD_CLOEXEC);
  if (!error) (void)made->set_option(asio::socket_base::reuse_address(true), error);
  if (!error) (void)made->bind(tcp::endpoint(ip, port), error);
  if (!error) (void)made->non_blocking(true, error);
  if (!error) (void)made->listen(asio::socket_base::max_listen_connections, error);
  if (error) {
    return Error{ErrorKind::Network, "cannot listen on " + where + ": " + error.message()};
  }
  const std::uint16_t bound = made->local_endpoint(error).port();
  acceptor = std::move(made);
  accept();
  return bound;
}

void HttpServer::State::accept() {
  acceptor->async_accept([self = shared_from_this()](const error_code& error, Socket socket) {
    if (self->closed || !self->acceptor || error == asio::error::operation_aborted) return;
    if (error) {
      // Out of descriptors: asking again at once would only spin.
      if (error.value() == EMFILE || error.value() == ENFILE) self->make_room();
      return self->accept_timer.arm(self->loop.now() + kAcceptRetryDelay);
    }
    error_code none_waits;
    for (std::size_t taken = 1; !none_waits; ++taken) {
      self->accepted(std::move(socket));
      self->accept_backlog = taken == kConnectionsPerTurn;
      if (self->accept_backlog) break;
      socket = self->acceptor->accept(none_waits);
    }
    if (self->acceptor) self->accept();
  });
}

void HttpServer::State::accepted(Socket socket) {
  if (sessions.size() >= options.connections && !make_room()) {
    return count(503);  // the socket closes here
  }
  (void)::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  error_code ignored;
  (void)socket.set_option(tcp::no_delay(true), ignored);
  (void)::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytes,
                     sizeof kUnsentBytes);
  const tcp::endpoint from = socket.remote_endpoint(ignored);
  const auto session = std::make_shared<Session>(shared_from_this(), std::move(socket));
  session->number = ++last_session;
  if (from.address().is_v4()) session->address = from.address().to_v4().to_uint();
  sessions.insert(session);
  if (connections_gauge != nullptr) connections_gauge->add(1);
  session->read_next();
}

// Takes back the place of a connection whose request nobody works on: one that says nothing, says
// it slowly, or does not read. Refusing the newcomer instead would let idle sockets keep every
// client out; its request, once read, is never given up for another one.
bool HttpServer::State::make_room() {
  std::vector<Place> places;
  for (const auto& session : sessions) {
    if (!session->answering) places.push_back({session->number, session->address, session->since});
  }
  const auto holder = most_crowding(places);
  if (!holder) return false;
  const auto chosen = std::find_if(sessions.begin(), sessions.end(),
                                   [&](const auto& s) { return s->number == *holder; });
  std::shared_ptr<Session>(*chosen)->close();
  if (options.metrics != nullptr) {
    options.metrics
        ->counter("roulette_http_connections_crowded_out_total",
                  "Idle connections closed to make room for new ones.")
        .increment();
  }
  return true;
}

// Clients that pipeline or flood get a bounded part of each turn of the loop. Otherwise they would
// delay the peers' heartbeats, and the first request of a new connection, such as a probe.
void HttpServer::State::serve_line() {
  loop.post([self = shared_from_this()] {
    std::size_t left = std::exchange(self->accept_backlog, false) ? 1 : kRequestsPerTurn;
    while (left > 0 && !self->line.empty()) {
      const auto session = self->line.front().lock();
      self->line.pop_front();
      // Closed ones take no turn, or a flood of connections would lengthen the line without end.
      if (!session || !session->open) continue;
      session->read_message();
      --left;
    }
    if (!self->line.empty()) self->serve_line();
  });
}

void HttpServer::State::count(int status) {
  if (options.metrics == nullptr) return;
  Counter*& counter = by_status[status];
  if (counter == nullptr) {
    counter = &options.metrics->counter("roulette_http_requests_total", "Responses by status.",
                                        {{"status", std::to_string(status)}});
  }
  counter->increment();
}

void HttpServer::State::announce(const std::string& subject, PointWhen when) {
  if (options.points != nullptr && !subject.empty()) {
    options.points->announce(PointEffect::Reply, subject, when);
  }
}

HttpServer::State::Session::Session(std::shared_ptr<State> owner, Socket taken)
    : server(std::move(owner)), socket(std::move(taken)),
      timer(server->loop, [this] { close(); }) {}

// Waits for the first byte under the idle limit, then reads under the read limit.
void HttpServer::State::Session::read_next() {
  const bool first = !parser;
  parser.emplace();
  parser->body_limit(server->options.body_bytes);
  parser->header_limit(static_cast<std::uint32_t>(server->options.header_bytes));
  since = server->loop.now();
  if (buffer.size() > 0) return join_line();
  timer.arm(server->loop.now() + server->options.idle_timeout);
  socket.async_wait(Socket::wait_read, [self = shared_from_this(), first](const error_code& error) {
    if (!self->open) return;
    if (error) self->close();
    else if (first) self->read_message();
    else self->join_line();
  });
}

void HttpServer::State::Session::join_line() {
  server->line.push_back(weak_from_this());
  if (server->line.size() == 1) server->serve_line();
}

void HttpServer::State::Session::read_message() {
  since = server->loop.now();
  timer.arm(since + server->options.read_timeout);
  http::async_read_header(socket, buffer, *parser,
                          [self = shared_from_this()](const error_code& error, std::size_t) {
                            if (self->open) self->on_header(error);
                          });
}

// A client that asks first (curl, above a few bytes) sends nothing until it is told to, or for a
// second.
void HttpServer::State::Session::on_header(const error_code& error) {
  if (error || parser->is_done()) return on_message(error);
  if (buffer.size() > 0 || !waits_for_continue(*parser)) return read_body();
  asio::async_write(socket, asio::buffer(kContinue),
                    [self = shared_from_this()](const error_code& failed, std::size_t) {
                      if (!self->open) return;
                      if (failed) self->close();
                      else self->read_body();
                    });
}

void HttpServer::State::Session::read_body() {
  http::async_read(socket, buffer, *parser,
                   [self = shared_from_this()](const error_code& error, std::size_t) {
                     if (self->open) self->on_message(error);
                   });
}

void HttpServer::State::Session::on_message(const error_code& error) {
  timer.cancel();
  keep_alive = says_keep_alive = false;
  head = false;
  if (error == http::error::header_limit) return write(plain_error(431, "header too large"));
  if (error == http::error::body_limit) return write(plain_error(413, "body too large"));
  // An end or a reset between or inside requests: nobody is there to be answered.
  if (error && error.category() != http::make_error_code(http::error::bad_version).category()) {
    return close();
  }
  if (error == http::error::end_of_stream || error == http::error::partial_message) return close();
  if (error) return write(plain_error(400, error.message()));

  HttpRequest message;
  if (const char* wrong = fill_request(parser->get(), message))
    return write(plain_error(400, wrong));
  keep_alive = parser->get().keep_alive();
  says_keep_alive = keep_alive && parser->get().version() < 11;
  head = parser->get().method() == http::verb::head;
  message.body = std::move(parser->get().body());
  message.id = request = ++server->last_request;
  ++server->in_flight;
  answering = true;
  auto ticket = std::make_shared<Ticket>(weak_from_this(), message.id);
  server->options.handler(std::move(message),
                          [ticket](HttpResponse response) { ticket->use(std::move(response)); });
}

void HttpServer::State::Session::respond(std::uint64_t to, HttpResponse response) {
  if (!open || request != to || server->closed) return;
  write(std::move(response));
}

void HttpServer::State::Session::write(HttpResponse response) {
  server->count(response.status);
  answering = false;
  since = server->loop.now();
  answer = Answer(static_cast<http::status>(response.status), 11);
  answer.set(http::field::content_type, response.content_type);
  for (const auto& [name, value] : response.headers) answer.insert(name, value);
  answer.keep_alive(keep_alive);
  // An HTTP/1.0 client that is not told waits for the end of the connection.
  if (says_keep_alive) answer.set(http::field::connection, "keep-alive");
  // RFC 9110, 15.5.6; whoever serves more than reads names it himself.
  if (response.status == 405 && answer.count(http::field::allow) == 0)
    answer.set(http::field::allow, "GET, HEAD");
  answer.content_length(response.body.size());
  if (!head) answer.body() = std::move(response.body);
  subject = std::move(response.subject);
  timer.arm(server->loop.now() + server->options.write_timeout);
  server->announce(subject, PointWhen::Before);
  http::async_write(socket, answer,
                    [self = shared_from_this()](const error_code& error, std::size_t) {
                      if (self->open) self->on_written(error);
                    });
}

void HttpServer::State::Session::on_written(const error_code& error) {
  timer.cancel();
  if (error) return close();
  server->announce(subject, PointWhen::After);
  if (request != 0) --server->in_flight;
  request = 0;
  if (keep_alive) return read_next();
  linger();
}

// ---- an answer that goes on ----

std::unique_ptr<LongAnswer> HttpServer::State::stream(std::uint64_t request_id, HttpResponse head) {
  const auto asked = std::find_if(sessions.begin(), sessions.end(),
                                  [&](const auto& s) { return s->request == request_id; });
  if (closed || request_id == 0 || asked == sessions.end()) return nullptr;
  const std::shared_ptr<Session> session = *asked;
  session->begin_stream(std::move(head));
  if (!session->open || session->head) return nullptr;
  return std::make_unique<Stream>(session);
}

// The end of the connection is the end of the body (RFC 9112, 6.3), unless the head has a length.
void HttpServer::State::Session::begin_stream(HttpResponse response) {
  server->count(response.status);
  answering = keep_alive = false;
  --server->in_flight;
  request = 0;
  const auto reason = http::obsolete_reason(static_cast<http::status>(response.status));
  writing = "HTTP/1.1 " + std::to_string(response.status) + " " + std::string(view(reason)) +
            "\r\nContent-Type: " + response.content_type + "\r\nConnection: close\r\n";
  for (const auto& [name, value] : response.headers) writing += name + ": " + value + "\r\n";
  writing += "\r\n";
  last_piece = head;
  watch_end();
  write_pieces();
}

bool HttpServer::State::Session::add_piece(std::string_view bytes) {
  if (!open || last_piece) return false;
  if (waiting.size() + writing.size() + bytes.size() > server->options.stream_bytes) {
    close();
    return false;
  }
  waiting += bytes;
  if (writing.empty()) {
    std::swap(writing, waiting);
    write_pieces();
  }
  return true;
}

void HttpServer::State::Session::end_stream() {
  on_taken = {};
  if (!open || std::exchange(last_piece, true)) return;
  if (writing.empty()) finish_stream();
}

void HttpServer::State::Session::write_pieces() {
  since = server->loop.now();
  timer.arm(since + server->options.write_timeout);
  asio::async_write(socket, asio::buffer(writing),
                    [self = shared_from_this()](const error_code& error, std::size_t) {
                      if (self->open) self->on_pieces_written(error);
                    });
}

void HttpServer::State::Session::on_pieces_written(const error_code& error) {
  timer.cancel();
  if (error) return close();
  writing.clear();
  std::swap(writing, waiting);
  if (!writing.empty()) return write_pieces();
  if (last_piece) return finish_stream();
  if (const auto callback = on_taken) callback();
}

// The client reads to the end and closes, which watch_end() sees.
void HttpServer::State::Session::finish_stream() {
  error_code ignored;
  (void)socket.shutdown(tcp::socket::shutdown_send, ignored);
  timer.arm(server->loop.now() + server->options.linger_silence);
}

// A client says nothing more; its end is seen at once, not only when the next piece finds it gone.
void HttpServer::State::Session::watch_end() {
  buffer.clear();
  socket.async_read_some(buffer.prepare(kDiscardBytes),
                         [self = shared_from_this()](const error_code& error, std::size_t) {
                           if (!self->open) return;
                           if (error) return self->close();
                           self->watch_end();
                         });
}

// Closing with unread bytes would reset the connection under the answer (a 413 mostly): says that
// we are done and lets the client finish, as long as it goes on and within three bounds. Whoever
// needs the place meanwhile takes it (make_room).
void HttpServer::State::Session::linger() {
  error_code ignored;
  (void)socket.shutdown(tcp::socket::shutdown_send, ignored);
  linger_end = server->loop.now() + server->options.linger_time;
  discard();
}

void HttpServer::State::Session::discard() {
  buffer.clear();
  timer.arm(std::min(linger_end, server->loop.now() + server->options.linger_silence));
  socket.async_read_some(buffer.prepare(kDiscardBytes),
                         [self = shared_from_this()](const error_code& error, std::size_t size) {
                           if (!self->open) return;
                           self->lingered += size;
                           if (error || self->lingered > self->server->options.linger_bytes)
                             return self->close();
                           self->discard();
                         });
}

void HttpServer::State::Session::close() {
  if (!std::exchange(open, false)) return;
  const auto alive = shared_from_this();
  timer.cancel();
  error_code ignored;
  (void)socket.close(ignored);
  if (request != 0) --server->in_flight;
  if (server->connections_gauge != nullptr) server->connections_gauge->add(-1);
  server->sessions.erase(alive);
}

HttpServer::HttpServer(EventLoop& loop, Options options)
    : state_(std::make_shared<State>(loop, std::move(options))) {}

HttpServer::~HttpServer() {
  state_->closed = true;
  state_->acceptor.reset();
  while (!state_->sessions.empty()) (*state_->sessions.begin())->close();
}

Result<std::uint16_t> HttpServer::listen(const std::string& address, std::uint16_t port) {
  return state_->listen(address, port);
}

std::unique_ptr<LongAnswer> HttpServer::stream(std::uint64_t request_id, HttpResponse head) {
  return state_->stream(request_id, std::move(head));
}

std::size_t HttpServer::requests_in_flight() const { return state_->in_flight; }

}  // namespace roulette::runtime
