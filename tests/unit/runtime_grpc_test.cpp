// The gRPC client against a server of nghttp2's, which does as each test says, and against peers
// that speak something else.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>

#include <atomic>
#include <cstring>
#include <list>
#include <map>
#include <optional>
#include <thread>

#include "common/runtime/event_loop.h"
#include "common/runtime/grpc_client.h"
#include "common/runtime/http_server.h"
#include "common/runtime/ports.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::runtime;

namespace {

constexpr Duration kGrpcTimeout = seconds(20);

std::string framed(const std::string& message, char compressed = '\0') {
  std::string out(1, compressed);
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(message.size() >> shift);
  return out + message;
}

// One connection as the server sees it.
struct Talk {
  struct Stream {
    std::string path, timeout, request, answer, status, text;
    std::size_t sent = 0;
    bool ends = true;
  };

  int fd = -1;
  nghttp2_session* session = nullptr;
  std::map<std::int32_t, Stream> streams;
  std::vector<std::int32_t> asked;  // one whole message came

  static ssize_t read(nghttp2_session* session, std::int32_t id, std::uint8_t* into,
                      std::size_t room, std::uint32_t* flags, nghttp2_data_source*, void* user) {
    Stream& s = static_cast<Talk*>(user)->streams.at(id);
    const std::size_t size = std::min(room, s.answer.size() - s.sent);
    // NOLINTNEXTLINE(bugprone-not-null-terminated-result): bytes, not a C string
    std::memcpy(into, s.answer.data() + s.sent, size);
    s.sent += size;
    if (s.sent < s.answer.size()) return static_cast<ssize_t>(size);
    if (!s.ends && size == 0) return NGHTTP2_ERR_DEFERRED;
    if (!s.ends) return static_cast<ssize_t>(size);
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    nghttp2_nv trailers[] = {field("grpc-status", s.status), field("grpc-message", s.text)};
    nghttp2_submit_trailer(session, id, trailers, s.text.empty() ? 1 : 2);
    return static_cast<ssize_t>(size);
  }
  static nghttp2_nv field(const char* name, const std::string& value) {
    return {reinterpret_cast<std::uint8_t*>(const_cast<char*>(name)),
            reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())), std::strlen(name),
            value.size(), NGHTTP2_NV_FLAG_NONE};
  }
  void refuse(std::int32_t id, const std::string& http_status) const {
    nghttp2_nv headers[] = {field(":status", http_status)};
    nghttp2_submit_response(session, id, headers, 1, nullptr);
  }
  // `bytes`: framed messages, or whatever else. Without `ends` the stream stays open.
  void answer(std::int32_t id, std::string bytes, std::string status = "0", std::string text = "",
              bool ends = true) {
    Stream& s = streams.at(id);
    s.answer = std::move(bytes);
    s.status = std::move(status);
    s.text = std::move(text);
    s.ends = ends;
    const std::string ok = "200", type = "application/grpc";
    nghttp2_nv headers[] = {field(":status", ok), field("content-type", type)};
    nghttp2_data_provider provider{};
    provider.read_callback = read;
    nghttp2_submit_response(session, id, headers, 2, &provider);
  }
};

// `behave` is called once a request, on the connection's thread.
class GrpcServer {
 public:
  using Behave = std::function<void(Talk& talk, std::int32_t stream, int connection)>;

  explicit GrpcServer(Behave behave) : behave_(std::move(behave)) {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(::listen(listener_, 8) == 0);
    REQUIRE(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
    acceptor_ = std::thread([this] {
      for (int fd; (fd = ::accept(listener_, nullptr, nullptr)) >= 0;) {
        fds_.push_back(fd);
        const int number = ++connections;
        threads_.emplace_back([this, fd, number] { serve(fd, number); });
      }
    });
  }
  ~GrpcServer() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (const int fd : fds_) ::shutdown(fd, SHUT_RDWR);
    for (std::thread& thread : threads_) thread.join();
    for (const int fd : fds_) ::close(fd);
    ::close(listener_);
  }
  GrpcServer(const GrpcServer&) = delete;
  GrpcServer& operator=(const GrpcServer&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }
  std::atomic<int> connections = 0;

 private:
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t, void* user) {
    Talk::Stream& s = static_cast<Talk*>(user)->streams[frame->hd.stream_id];
    const std::string_view field(reinterpret_cast<const char*>(name), name_size);
    const std::string_view text(reinterpret_cast<const char*>(value), value_size);
    if (field == ":path") s.path = text;
    if (field == "grpc-timeout") s.timeout = text;
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data,
                     std::size_t size, void* user) {
    Talk& talk = *static_cast<Talk*>(user);
    std::string& request = talk.streams[id].request;
    request.append(reinterpret_cast<const char*>(data), size);
    std::uint32_t length = 0;
    if (request.size() >= 5) std::memcpy(&length, request.data() + 1, 4);
    if (request.size() == 5 + ntohl(length)) talk.asked.push_back(id);
    return 0;
  }

  void serve(int fd, int number) {
    Talk talk;
    talk.fd = fd;
    const int on = 1;  // or each window update waits 40 ms for an acknowledgement
    ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_server_new(&talk.session, callbacks, &talk);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(talk.session, NGHTTP2_FLAG_NONE, nullptr, 0);
    std::uint8_t buffer[65536];
    for (ssize_t n; (n = ::recv(fd, buffer, sizeof buffer, 0)) > 0;) {
      if (nghttp2_session_mem_recv(talk.session, buffer, static_cast<std::size_t>(n)) < 0) break;
      for (const std::int32_t id : std::exchange(talk.asked, {})) behave_(talk, id, number);
      const std::uint8_t* piece = nullptr;
      for (ssize_t size; (size = nghttp2_session_mem_send(talk.session, &piece)) > 0;)
        (void)::send(fd, piece, static_cast<std::size_t>(size), MSG_NOSIGNAL);
    }
    nghttp2_session_del(talk.session);
  }

  Behave behave_;
  int listener_ = -1;
  std::uint16_t port_ = 0;
  std::thread acceptor_;
  std::list<int> fds_;
  std::list<std::thread> threads_;
};

struct Caller {
  explicit Caller(std::uint16_t port, std::size_t message_bytes = kMaxHttpResponseBodyBytes)
      : client(std::make_unique<GrpcClient>(loop, options(port, message_bytes))) {}
  static GrpcClient::Options options(std::uint16_t port, std::size_t message_bytes) {
    GrpcClient::Options out;
    out.port = port;
    out.message_bytes = message_bytes;
    return out;
  }
  Result<std::string> call(const std::string& message, Duration deadline = seconds(10)) {
    std::optional<Result<std::string>> answer;
    client->call("/a.B/C", message, deadline,
                 [&answer](Result<std::string> given) { answer = std::move(given); });
    REQUIRE_FALSE(answer.has_value());  // never from inside the call
    REQUIRE(loop.run_until([&] { return answer.has_value(); }, kGrpcTimeout));
    return std::move(*answer);
  }
  EventLoop loop;
  std::unique_ptr<GrpcClient> client;
};

void echo(Talk& talk, std::int32_t id, int) {
  talk.answer(id, talk.streams.at(id).request);
}

TEST_CASE("a gRPC call brings its answer, however large, and calls share one connection") {
  std::string path, timeout;
  GrpcServer server([&](Talk& talk, std::int32_t id, int) {
    path = talk.streams.at(id).path;
    timeout = talk.streams.at(id).timeout;
    echo(talk, id, 0);
  });
  Caller caller(server.port());
  for (const std::size_t size : {0UL, 1UL, 70'000UL, 9'000'000UL}) {
    std::string message(size, 'a');
    for (std::size_t i = 0; i < size; i += 4093) message[i] = static_cast<char>(i);
    const auto answer = caller.call(message);
    REQUIRE(answer.ok());
    CHECK(*answer == message);
  }
  std::map<int, std::string> answers;
  for (int i = 0; i < 300; ++i) {  // more than a server must allow at once
    caller.client->call("/a.B/C", std::to_string(i), seconds(10),
                        [&answers, i](const Result<std::string>& given) { answers[i] = *given; });
  }
  REQUIRE(caller.loop.run_until([&] { return answers.size() == 300; }, kGrpcTimeout));
  for (const auto& [i, text] : answers) CHECK(text == std::to_string(i));
  CHECK(server.connections == 1);
  CHECK(path == "/a.B/C");
  CHECK(timeout == "10000m");
}

TEST_CASE("a gRPC server's refusal is told in its words, with the status' name") {
  GrpcServer server([](Talk& talk, std::int32_t id, int) {
    talk.answer(id, "", "8", "no%20space: 100%25, %zz");
  });
  Caller caller(server.port());
  const auto answer = caller.call("x");
  REQUIRE_FALSE(answer.ok());
  CHECK(answer.error().kind == ErrorKind::Refused);
  CHECK(answer.error().message == "no space: 100%, %zz (RESOURCE_EXHAUSTED)");
  CHECK_FALSE(answer.error().not_sent);
}

TEST_CASE("a gRPC call that no server has begun with is told as such") {
  SECTION("nobody listens") {
    const auto port = free_ports(1);
    REQUIRE(port.ok());
    Caller caller(port->front());
    const auto answer = caller.call("x");
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().not_sent);
    CHECK(answer.error().cause == NetworkCause::Connect);
    CHECK(answer.error().message.starts_with("not sent: connect: "));
  }
  SECTION("the server says farewell first: the next call has a connection of its own") {
    GrpcServer server([](Talk& talk, std::int32_t id, int connection) {
      if (connection > 1) return echo(talk, id, 0);
      nghttp2_submit_goaway(talk.session, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, nullptr, 0);
    });
    Caller caller(server.port());
    const auto answer = caller.call("x");
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().not_sent);
    CHECK(caller.call("y").ok());
    CHECK(server.connections == 2);
  }
  SECTION("nobody serves the method there, as etcd's gateway under TLS") {
    GrpcServer server([](Talk& talk, std::int32_t id, int) { talk.refuse(id, "404"); });
    Caller caller(server.port());
    const auto answer = caller.call("x");
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().cause == NetworkCause::NoGrpc);
  }
  SECTION("it speaks HTTP/1.1 alone") {
    EventLoop loop;
    HttpServer::Options options;
    int asked = 0;
    options.handler = [&asked](const HttpRequest&, const HttpResponder& answer) {
      ++asked;
      answer({});
    };
    HttpServer server(loop, options);
    const auto port = server.listen("127.0.0.1", 0);
    REQUIRE(port.ok());
    GrpcClient client(loop, Caller::options(*port, 1000));
    std::optional<Result<std::string>> answer;
    client.call("/a.B/C", "x", seconds(10),
                [&answer](Result<std::string> given) { answer = std::move(given); });
    REQUIRE(loop.run_until([&] { return answer.has_value(); }, kGrpcTimeout));
    REQUIRE_FALSE(answer->ok());
    CHECK(answer->error().cause == NetworkCause::NoGrpc);
    CHECK(answer->error().not_sent);
    CHECK(asked == 0);
  }
}

TEST_CASE("a gRPC call whose outcome nobody knows is never told as not sent") {
  SECTION("the server goes within it") {
    GrpcServer server([](Talk& talk, std::int32_t, int) { ::shutdown(talk.fd, SHUT_RDWR); });
    Caller caller(server.port());
    const auto answer = caller.call("x");
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().kind == ErrorKind::Network);
    CHECK(answer.error().cause == NetworkCause::Transfer);
    CHECK_FALSE(answer.error().not_sent);
  }
  SECTION("it is silent: the next call does not wait for the same connection") {
    std::atomic<bool> stands = true;
    GrpcServer server([&stands](Talk& talk, std::int32_t id, int connection) {
      while (connection == 1 && stands) ::usleep(1000);
      echo(talk, id, 0);
    });
    Caller caller(server.port());
    const auto answer = caller.call("x", seconds(2));
    const auto next = caller.call("y");  // while the first connection is still silent
    stands = false;
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().message == "deadline passed");
    CHECK(next.ok());
    CHECK(server.connections == 2);
  }
  SECTION("it answers others: the connection stays") {
    GrpcServer server([](Talk& talk, std::int32_t id, int) {
      if (talk.streams.at(id).request != framed("never")) echo(talk, id, 0);
    });
    Caller caller(server.port());
    std::optional<Result<std::string>> late;
    caller.client->call("/a.B/C", "never", milliseconds(200),
                        [&late](Result<std::string> given) { late = std::move(given); });
    while (!late) CHECK(caller.call("y").ok());
    CHECK(late->error().message == "deadline passed");
    CHECK(caller.call("z").ok());
    CHECK(server.connections == 1);
  }
}

TEST_CASE("what is no gRPC answer is refused by name") {
  struct Case {
    std::string bytes, status, words;
  };
  const std::vector<Case> cases = {
      {framed("x", '\1'), "0", "compressed"},
      {framed(std::string(2000, 'x')), "0", "larger than 1000 bytes"},
      {"", "0", "has no message"},
      {framed("xyz").substr(0, 6), "0", "has no message"},
      {framed("x"), "", "no gRPC status"},
      {framed("x"), "99", "gRPC status 99"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.words);
    GrpcServer server(
        [&c](Talk& talk, std::int32_t id, int) { talk.answer(id, c.bytes, c.status); });
    Caller caller(server.port(), 1000);
    const auto answer = caller.call("x");
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().message.find(c.words) != std::string::npos);
    CHECK_FALSE(answer.error().not_sent);
  }
}

TEST_CASE("a gRPC stream brings its messages in order until its end, or until nobody listens") {
  GrpcServer server([](Talk& talk, std::int32_t id, int) {
    const bool ends = talk.streams.at(id).request == framed("ends");
    talk.answer(id, framed("1") + framed("22") + framed("333"), "14", "going", ends);
  });
  Caller caller(server.port());
  std::vector<std::string> got;
  std::optional<Status> end;
  const auto keep = [&got](std::string message) { got.push_back(std::move(message)); };
  const auto at_end = [&end](const Status& status) { end = status; };
  SECTION("the server ends it") {
    const auto stream = caller.client->stream("/a.B/C", "ends", seconds(10), {keep, at_end});
    REQUIRE(caller.loop.run_until([&] { return end.has_value(); }, kGrpcTimeout));
    CHECK(end->error().message == "going (UNAVAILABLE)");
    CHECK(got == std::vector<std::string>{"1", "22", "333"});
  }
  SECTION("its deadline ends with the first message") {
    const auto stream = caller.client->stream("/a.B/C", "stays", milliseconds(500), {keep, at_end});
    REQUIRE(caller.loop.run_until([&] { return got.size() == 3; }, kGrpcTimeout));
    CHECK_FALSE(caller.loop.run_until([&] { return end.has_value(); }, milliseconds(700)));
  }
  SECTION("it is dropped within its own callback, and the client, too") {
    std::unique_ptr<GrpcStream> stream;
    const bool client_goes = GENERATE(false, true);
    stream = caller.client->stream("/a.B/C", "ends", seconds(10),
                                   {[&](std::string message) {
                                      got.push_back(std::move(message));
                                      if (client_goes)
                                        caller.client.reset();
                                      else
                                        stream.reset();
                                    },
                                    at_end});
    REQUIRE(caller.loop.run_until([&] { return !got.empty(); }, kGrpcTimeout));
    CHECK_FALSE(caller.loop.run_until([&] { return end.has_value(); }, milliseconds(50)));
    CHECK(got.size() == 1);
  }
}

}  // namespace
