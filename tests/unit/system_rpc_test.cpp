// The shapes of JSON-RPC over HTTP at which a tap can hold a message, and what it reports of
// others.
#include <algorithm>
#include <array>
#include <set>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zlib.h>

#include <catch2/catch.hpp>

#include "chaos/tap/rpc_message.h"
#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_link.h"

using namespace roulette::chaos::tap;
using namespace std::string_literals;

namespace {

const std::string kCall = R"({"jsonrpc":"2.0","id":1,"method":"send","params":[]})";
const std::string kTx(64, 'b');
const std::string kResult = R"({"jsonrpc":"2.0","id":1,"result":")" + kTx + "\"}";

std::string sized(const std::string& head, const std::string& body) {
  return head + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}
std::string posted(const std::string& body, const std::string& fields = "") {
  return sized("POST / HTTP/1.1\r\nHost: a\r\n" + fields, body);
}
std::string answered(const std::string& body, const std::string& fields = "") {
  return sized("HTTP/1.1 200 OK\r\n" + fields, body);
}
std::string in_chunks(const std::string& body) {
  std::string out;
  for (const char c : body) out += "1;a=b\r\n"s + c + "\r\n";
  return out + "0\r\nDigest: x\r\n\r\n";
}
// `format`: the window bits of deflateInit2(), 31 for gzip, 15 for zlib and -15 for neither.
std::string compressed(std::string text, int format) {
  z_stream stream{};
  REQUIRE(deflateInit2(&stream, 1, Z_DEFLATED, format, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  REQUIRE(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

// One connection through a tap that waits for `send`, as a request or as an answer.
struct Wire final : TapGate {
  explicit Wire(bool answer) : holds_answers(answer) {
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, near.data()) == 0);
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, far.data()) == 0);
    link = std::make_unique<TapLink>(near[1], far[1], *this);
  }
  ~Wire() override {
    ::close(near[0]);
    ::close(far[0]);
  }
  bool waits_for(bool answer) override { return answer == holds_answers; }
  bool has_room() override { return true; }
  bool holds(TapLink&, roulette::chaos::record::TapMessage& message,
             const std::vector<std::string>& done) override {
    if (std::ranges::count(done, "send") > 0) held.push_back(message);
    return std::ranges::count(done, "send") > 0;
  }
  void passed(const roulette::chaos::record::TapMessage&) override {}
  void unread(const std::string& what) override { reported.insert(what); }

  // Until nothing moves any more.
  void pump(int from = -1, std::string_view text = {}) {
    for (bool moved = true; moved;) {
      const ssize_t sent = text.empty() ? 0 : ::send(from, text.data(), text.size(), 0);
      moved = sent > 0;
      if (moved) text.remove_prefix(static_cast<std::size_t>(sent));
      for (const int socket : {link->client(), link->server()}) {
        pollfd ready{socket, link->wants(socket), 0};
        if (ready.events == 0 || ::poll(&ready, 1, 0) != 1) continue;
        link->ready(socket, ready.revents);
        moved = true;
      }
      for (const auto& [socket, got] : {std::pair{near[0], &at_client}, {far[0], &at_server}}) {
        const ssize_t size = ::recv(socket, buffer.data(), buffer.size(), 0);
        if (size > 0) got->append(buffer.data(), static_cast<std::size_t>(size));
        moved = moved || size > 0;
      }
    }
  }
  void ask(const std::string& text) { pump(near[0], text); }
  void answer(const std::string& text) { pump(far[0], text); }

  bool holds_answers;
  std::array<int, 2> near{}, far{};
  std::array<char, 65536> buffer{};
  std::unique_ptr<TapLink> link;
  std::vector<roulette::chaos::record::TapMessage> held;
  std::set<std::string> reported;
  std::string at_client, at_server;
};

// The methods that the answer reports as carried out, and what could not be read.
std::string carried_out(const std::string& call, const std::string& answer, int status = 200) {
  HttpSeen request, response;
  request.verb = "POST";
  request.body = call;
  response.status = status;
  response.body = answer;
  const RpcRequest asked = request_of(request);
  const RpcAnswer read = answer_of(asked, response);
  std::string out;
  for (const std::string& method : read.done) out += (out.empty() ? "" : " ") + method;
  return asked.unread.empty() && read.unread.empty() ? out : out + "?";
}

}  // namespace

TEST_CASE("a single call is carried out if its answer has no error, whatever the ids") {
  for (const char* id : {"", R"("id":null,)", R"("id":"a",)", R"("id":1.5,)", R"("id":[1],)"}) {
    const std::string call = "{"s + id + R"("method":"m","params":{"method":"x","id":2}})";
    INFO(call);
    CHECK(carried_out(call, R"({"result":null,"error":null,"id":null})") == "m");
    CHECK(carried_out(call, R"({"result":{"error":"inner"},"id":7})") == "m");
    CHECK(carried_out(call, R"({"error":false,"result":1})") == "m");
    CHECK(carried_out(call, R"({"result":null,"error":{"code":-26},"id":null})").empty());
    CHECK(carried_out(call, R"({"error":"no"})").empty());
    CHECK(carried_out(call, R"({"result":1})", 500).empty());
  }
  CHECK(carried_out(R"({"jsonrpc":"2.0","method":"m"})", "", 204) == "m");
  CHECK(carried_out("\xEF\xBB\xBF {\"meth\\u006fd\":\"a\\/\\u0062\"}\n", "\xEF\xBB\xBF{}") ==
        "a/b");
  CHECK(carried_out(R"({"jsonrpc":"2.0","method":"zahl ä","id":1})", kResult) == "zahl ä");
  CHECK(carried_out(R"({"method":"bank transfer"})", "ok") == "post");
  CHECK(carried_out("a=b", "ok") == "post");
}

TEST_CASE("the answers of a batch are matched by id, and those with one id by their order") {
  const auto batch = [](const std::string& a, const std::string& b, const std::string& more = "") {
    return "[{" + a + more + R"("method":"a"},{)" + b + more + R"("method":"b"}])";
  };
  const auto both = [](const std::string& a, const std::string& b) {
    return "[{" + a + R"("result":1},{)" + b + R"("result":1}])";
  };
  const std::string one = R"("id":1,)", two = R"("id":2,)", null = R"("id":null,)";
  const std::string error = R"("error":{"code":1},)", v2 = R"("jsonrpc":"2.0",)";
  CHECK(carried_out(batch(one, one), both(one, one)) == "a b");
  CHECK(carried_out(batch(one, one), both(one, one + error)) == "a");
  CHECK(carried_out(batch(one, one), both(one + error, one)) == "b");
  CHECK(carried_out(batch(one, two), both(two + error, one)) == "a");
  CHECK(carried_out(batch("", ""), both(null + error, null)) == "b");
  CHECK(carried_out(batch(null, null), both("", "")) == "a b");
  CHECK(carried_out(batch(R"("id":1.0,)", R"("id":0.2e1,)"), both(two, one + error)) == "b");
  CHECK(carried_out(batch(one, R"("id":"1",)"), both(R"("id":"\u0031",)", one + error)) == "b");
  CHECK(carried_out(batch(one, "", v2), R"([{"id":1,"error":{}}])") == "b");
  CHECK(carried_out(batch("", "", v2), "", 204) == "a b");
  CHECK(carried_out(batch("", "", v2), both(null, null + error)) == "a");
  CHECK(carried_out(R"([5,{"method":"b"}])", both(null + error, null)) == "b");
  CHECK(carried_out(batch(one, "", v2), R"({"id":null,"error":{}})").empty());
  // A payment is not taken for made by the order alone.
  CHECK(carried_out(R"([{"id":1,"method":"a"},{"id":1,"method":"send"}])", both(one + error, one))
            .empty());
}

TEST_CASE("a batch of thousands of calls is read, and listed by its different methods") {
  HttpSeen request;
  request.body = "[";
  for (int i = 0; i < 5000; ++i) request.body += R"({"method":"getblockhash"},)";
  request.body += kCall + "]";
  CHECK(request_of(request).methods_text() == "getblockhash,send");
}

TEST_CASE("JSON-RPC that cannot be read is reported, not guessed") {
  CHECK(carried_out(kCall, "<html>") == "?");
  CHECK(carried_out(kCall, "") == "?");
  CHECK(carried_out("[" + kCall + "," + kCall + "]", "[" + kResult + "]") == "?");
  CHECK(carried_out(R"({"method":"m","params":[NaN]})", "{}") == "post?");
  CHECK(carried_out(R"({"method":"a,b","params":[]})", "{}") == "post?");
  CHECK(carried_out(R"({"method":"\u001b[2J","params":[]})", "{}") == "post?");
  std::string many = "[" + kCall;
  for (std::size_t i = 0; i < kMaxBatchCalls; ++i) many += ",0";
  CHECK(carried_out(many + "]", "[]") == "post?");
}

TEST_CASE("a request is held in every framing of HTTP") {
  const std::string start = "POST /wallet/hot%20one HTTP/1.1\r\n";
  const std::string length = std::to_string(kCall.size());
  const std::string large =
      R"({"params":[")" + std::string(5'000'000, '0') + R"("],"method":"send"})";
  for (const std::string& request :
       {posted(kCall), "\r\n" + posted(kCall), posted(large), sized(start, kCall),
        sized("POST http://a/ HTTP/1.0\r\n", kCall),
        "POST / HTTP/1.1\nContent-Length:" + length + "\n\n" + kCall,
        posted(kCall, "Content-Length: " + length + ", " + length + "\r\nA: b\r\n c\r\n"),
        start + "transfer-encoding: Chunked\r\n\r\n" + in_chunks(kCall),
        posted(compressed(kCall, 31), "Content-Encoding: gzip\r\n"),
        posted(kCall, "Expect: 100-continue\r\n")}) {
    INFO(request.substr(0, 200));
    Wire wire(false);
    wire.ask(request);
    REQUIRE(wire.held.size() == 1);
    CHECK(wire.at_server.find('{') == std::string::npos);
    wire.link->release(false);
    wire.pump();
    CHECK((wire.at_server == request));
    CHECK(wire.reported.empty());
  }
}

TEST_CASE("a client that expects 100 Continue gets it, and its body is held") {
  Wire wire(false);
  const std::string request = posted(kCall, "Expect: 100-continue\r\n");
  const std::string head = request.substr(0, request.size() - kCall.size());
  wire.ask(head);
  CHECK(wire.at_server == head);
  wire.answer("HTTP/1.1 100 Continue\r\n\r\n");
  CHECK(wire.at_client == "HTTP/1.1 100 Continue\r\n\r\n");
  wire.ask(kCall);
  CHECK(wire.held.size() == 1);
  CHECK(wire.at_server == head);
}

TEST_CASE("an answer is held in every framing of HTTP") {
  const std::string start = "HTTP/1.1 200\r\n", gzip = compressed(kResult, 31);
  for (const std::string& answer :
       {answered(kResult), answered(kResult + std::string(5'000'000, ' ')),
        "HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n" + answered(kResult),
        "HTTP/1.0 200 OK\r\n\r\n" + kResult,
        start + "Transfer-Encoding: chunked\r\n\r\n" + in_chunks(kResult),
        start + "Transfer-Encoding: gzip, chunked\r\n\r\n" + in_chunks(gzip),
        start + "Content-Encoding: GZIP\r\nTransfer-Encoding: chunked\r\n\r\n" + in_chunks(gzip),
        answered(compressed(kResult.substr(0, 9), 31) + compressed(kResult.substr(9), 31),
                 "Content-Encoding: x-gzip\r\n"),
        answered(compressed(kResult, 15), "Content-Encoding: deflate\r\n"),
        answered(compressed(kResult, -15), "Content-Encoding: deflate\r\n")}) {
    INFO(answer.substr(0, 200));
    Wire wire(true);
    wire.ask(posted(kCall));
    wire.answer(answer);
    ::shutdown(wire.far[0], SHUT_WR);
    wire.pump();
    REQUIRE(wire.held.size() == 1);
    CHECK(wire.held[0].txid == kTx);
    CHECK(wire.at_client.find(" 200") == std::string::npos);
    wire.link->release(true);
    wire.pump();
    CHECK((wire.at_client == answer));
    CHECK(wire.reported.empty());
  }
}

TEST_CASE("answers without a body, and one that comes early, leave later ones with their calls") {
  Wire wire(true);
  const std::string refused = posted(kCall);
  wire.ask(refused.substr(0, refused.size() - 5));
  std::string before = "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n";
  wire.answer(before);
  wire.ask(refused.substr(refused.size() - 5));
  wire.ask("HEAD / HTTP/1.1\r\n\r\nGET / HTTP/1.1\r\n\r\nDELETE / HTTP/1.1\r\n\r\n" +
           posted(kCall));
  for (const char* status : {"200", "304", "204"}) {
    const std::string answer = "HTTP/1.1 "s + status + " x\r\nContent-Length: 9\r\n\r\n";
    wire.answer(answer);
    before += answer;
  }
  wire.answer(answered(kResult));
  REQUIRE(wire.held.size() == 1);
  CHECK(wire.at_client == before);
  CHECK(wire.reported.empty());
}

TEST_CASE("an unknown protocol passes at once while a point waits, and is reported") {
  for (const std::string& bytes :
       {"EHLO a\r\n"s, "CONNECT a:1 HTTP/1.1\r\n"s, "\0\0\1"s + kTx, kCall}) {
    Wire wire(false);
    wire.ask(bytes);
    CHECK(wire.at_server == bytes);
    CHECK(wire.reported == std::set{"an unknown protocol"s});
  }
  Wire word(false), greeting(true);
  word.ask("hello");
  CHECK(word.at_server == "hello");
  greeting.answer("HELLO {}");
  CHECK(greeting.at_client == "HELLO {}");
  greeting.ask("PING\r\n");
  CHECK(greeting.reported.size() == 1);
}

TEST_CASE("an answer beyond a limit of the tap passes, and the limit is reported") {
  const std::string huge = kResult + std::string(kMaxKeptBody, ' ');
  const std::pair<std::string, std::string> cases[] = {
      {answered(huge), "a body of more than 16 MiB"},
      {answered(compressed(huge, 31), "Content-Encoding: gzip\r\n"), "a body of more than 16 MiB"},
      {answered("xx", "Content-Encoding: br\r\n"), "other than gzip or deflate"},
      {answered("xx", "Content-Encoding: gzip\r\n"), "damaged"},
      {answered(kResult, "A: " + std::string(kMaxHead, 'a') + "\r\n"), "more than 64 KiB"},
      {"HTTP/1.1 101 Switching\r\n\r\nabc", "WebSocket"}};
  for (const auto& [answer, limit] : cases) {
    Wire wire(true);
    wire.ask(posted(kCall));
    wire.answer(answer);
    CHECK(wire.held.empty());
    CHECK((wire.at_client == answer));
    REQUIRE(wire.reported.size() == 1);
    CHECK_THAT(*wire.reported.begin(), Catch::Contains(limit));
  }
}

TEST_CASE("a tap's address is any spelling of loopback, and nothing else") {
  for (const char* text : {"localhost:80", "LocalHost.:080", "[::ffff:127.0.0.1]:80"})
    CHECK(same_place(text, "127.0.0.1:80"));
  for (const char* text : {"localhost:80", "[0:0:0:0:0:0:0:1]:80", "ip6-localhost:80"})
    CHECK(same_place(text, "[::1]:80"));
  CHECK_FALSE(same_place("127.0.0.2:80", "localhost:80"));
  CHECK_FALSE(same_place("localhost:81", "localhost:80"));
  for (const char* text : {"", "80", ":80", "[::1]", "::1:80", "[::]:80", "0.0.0.0:80", "a.test:80",
                           "localhost:0", "localhost:65536", "../x:80", "http://localhost:80"})
    CHECK_FALSE(loopback_addresses(text).ok());
  CHECK_THAT(loopback_addresses("u:Sesame@localhost:80").error().message,
             !Catch::Contains("Sesame"));
}

TEST_CASE("a body has the same calls and results whichever JSON parser its size selects") {
  const std::string body = GENERATE(
      as<std::string>{}, kCall, kResult, "[" + kCall + ",null,[],7," + kResult + "]", kCall + "x",
      "\xef\xbb\xbf" + kCall, R"({"method":"a","m\u0065thod":"send","id":"\u0000é"})",
      R"({"method":"send","id":-0,"error":0.0})", R"({"method":"send","id":1e0,"error":{}})",
      R"({"method":"send","id":18446744073709551615,"error":false})",
      R"({"method":"send","id":18446744073709551616,"error":true})",
      R"({"method":"send","id":"\udc00"})", R"({"method":"send","id":1e999})",
      R"({"method":"send","id":[1],"result":{"txid":")" + kTx + "\"}}",
      R"({"method":"send","params":)" + std::string(2000, '[') + std::string(2000, ']') + "}");
  const auto reading_of = [](const std::string& text) {
    HttpSeen seen;
    seen.status = 200;
    seen.body = kCall;
    const RpcRequest asked = request_of(seen);
    seen.body = text;
    const RpcRequest request = request_of(seen);
    const RpcAnswer answer = answer_of(asked, seen);
    std::vector<std::string> out = answer.done;
    out.insert(out.end(), {answer.txid, answer.unread, request.unread});
    for (const RpcCall& call : request.calls) out.push_back(call.method + " " + call.id);
    return out;
  };
  INFO(body);
  CHECK(reading_of(body) == reading_of(body + std::string(100'000, ' ')));
}
