// The tap: what it reads, what it holds and loses, and that everything else passes as it came.
#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <thread>

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/experiment/prng.h"
#include "chaos/tap/rpc_message.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_holder.h"
#include "chaos/tap/tap_link.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"
#include "common/runtime/http_server.h"
#include "common/runtime/http_url.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::record;
using namespace roulette::chaos::tap;
using roulette::json;

namespace {

constexpr Duration kTapTimeout = seconds(60);
const std::string kTxid(64, 'a');

std::string rpc(const std::string& method, int id = 1) {
  return json{{"jsonrpc", "2.0"}, {"id", id}, {"method", method}, {"params", {"00", 0}}}.dump();
}

// A port that is free now; the kernel does not hand it out again soon.
std::uint16_t free_port(runtime::EventLoop& loop) {
  runtime::HttpServer::Options http;
  http.handler = [](const runtime::HttpRequest&, const runtime::HttpResponder&) {};
  return runtime::HttpServer(loop, http).listen("127.0.0.1", 0).value();
}

// A node, a tap on a thread of its own, the service's client and the run's holder.
struct Stage {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  std::vector<std::string> served;  // bodies that reached the node
  std::unique_ptr<runtime::HttpServer> node;
  std::unique_ptr<runtime::HttpClient> client;
  TapPlace place;
  std::unique_ptr<Tap> tap;
  std::array<int, 2> stop{};
  std::thread thread;
  std::unique_ptr<TapHolder> holder;
  std::vector<TapMessage> messages, hits, losses;
  std::string lost;
  pid_t guarded = 0;

  Stage() {
    runtime::HttpServer::Options http;
    http.handler = [this](const runtime::HttpRequest& request,
                          const runtime::HttpResponder& respond) {
      served.push_back(request.body);
      const json call = json::parse(request.body, nullptr, false);
      const auto answer = [](const json& one) {
        if (one["method"] == "fails") return json{{"id", one["id"]}, {"error", {{"code", -26}}}};
        return json{{"id", one["id"]}, {"result", kTxid}, {"error", nullptr}};
      };
      json body;
      if (call.is_array())
        for (const json& one : call) body.push_back(answer(one));
      else if (call.is_object())
        body = answer(call);
      respond({.status = 200, .body = body.dump()});
    };
    node = std::make_unique<runtime::HttpServer>(loop, http);
    const std::uint16_t to = node->listen("127.0.0.1", 0).value();
    const std::uint16_t listen = free_port(loop);
    place = {"127.0.0.1:" + std::to_string(listen), "127.0.0.1:" + std::to_string(to),
             (folder / "tap").string()};
    tap = Tap::open(place).value();
    REQUIRE(::pipe(stop.data()) == 0);
    thread = std::thread([this] { tap->run(stop[0]); });
    call_anew();
  }
  ~Stage() {
    holder.reset();
    client.reset();
    (void)!::write(stop[1], "x", 1);
    thread.join();
    ::close(stop[0]);
    ::close(stop[1]);
  }
  Stage(const Stage&) = delete;
  Stage& operator=(const Stage&) = delete;

  void call_anew() {
    runtime::HttpClient::Options options;
    options.port = runtime::parse_http_url("http://" + place.listen).value().port;
    client = std::make_unique<runtime::HttpClient>(loop, options);
  }
  void hold() {
    holder = TapHolder::hold(loop, "node", place.control,
                             {[this](const TapMessage& m) { messages.push_back(m); },
                              [this](std::int64_t, const TapMessage& m) { hits.push_back(m); },
                              [this](std::int64_t, const TapMessage& m) { losses.push_back(m); },
                              [this](const std::string& why) { lost = why; },
                              [this](pid_t pid) { guarded = pid; }})
                 .value();
  }
  // The answer to a request, when it is there.
  std::shared_ptr<std::optional<Result<runtime::HttpResponse>>> post(const std::string& body) {
    auto answer = std::make_shared<std::optional<Result<runtime::HttpResponse>>>();
    runtime::HttpCall call;
    call.method = "POST";
    call.body = body;
    call.deadline = kTapTimeout;
    client->call(std::move(call),
                 [answer](Result<runtime::HttpResponse> got) { *answer = std::move(got); });
    return answer;
  }
  void until(const std::function<bool()>& done) { REQUIRE(loop.run_until(done, kTapTimeout)); }
  // The tap knows its holder, and what was ordered before.
  void settle() {
    for (bool heard = false; !heard;) {
      const auto answer = post(rpc("settled"));
      until([&] { return answer->has_value(); });
      heard = loop.run_until([&] { return reported("settled").size() >= 2; }, milliseconds(200));
    }
  }
  std::vector<TapMessage> reported(const std::string& method) const {
    std::vector<TapMessage> out;
    for (const TapMessage& message : messages)
      if (message.method == method) out.push_back(message);
    return out;
  }
};

}  // namespace

TEST_CASE("a tap passes calls and answers, and tells method, size and txid, not what they say") {
  Stage stage;
  stage.hold();
  stage.settle();
  const auto answer = stage.post(rpc("sendrawtransaction"));
  stage.until(
      [&] { return answer->has_value() && stage.reported("sendrawtransaction").size() == 2; });
  REQUIRE((*answer)->ok());
  CHECK(stage.served.back() == rpc("sendrawtransaction"));
  const TapMessage asked = stage.reported("sendrawtransaction")[0];
  const TapMessage received = stage.reported("sendrawtransaction")[1];
  CHECK((asked.method == "sendrawtransaction" && !asked.answer && asked.fate == "passed"));
  CHECK((received.method == "sendrawtransaction" && received.answer && received.status == 200));
  CHECK(received.txid == kTxid);
  CHECK(asked.txid.empty());
  struct stat control {};
  REQUIRE(::stat(stage.place.control.c_str(), &control) == 0);
  CHECK((control.st_mode & 0777) == 0600);
}

TEST_CASE("an answer is held when the node has done it, and goes on when it is released") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "sendrawtransaction", true, 2);
  stage.settle();
  const auto first = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return first->has_value(); });
  const auto failed = stage.post(rpc("fails"));
  stage.until([&] { return failed->has_value(); });
  const auto second = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return !stage.hits.empty(); });
  CHECK(stage.served.back() == rpc("sendrawtransaction"));
  CHECK(stage.hits[0].txid == kTxid);
  CHECK(stage.hits[0].fate == "held");
  // Others pass meanwhile.
  const auto other = stage.post(rpc("getblockcount"));
  stage.until([&] { return other->has_value(); });
  CHECK_FALSE(second->has_value());
  stage.holder->release(1);
  stage.until([&] { return second->has_value(); });
  REQUIRE((*second)->ok());
  CHECK(json::parse((**second)->body)["result"] == kTxid);
  const auto third = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return third->has_value(); });
  CHECK(stage.hits.size() == 1);
}

TEST_CASE("a point that waits for a new operation's own message lets the others pass") {
  Stage stage;
  stage.hold();
  stage.settle();
  const auto claim = [&stage](const std::string& job) {
    return stage.post(json{{"id", 1}, {"method", "claim"}, {"params", json::array({job})}}.dump());
  };
  stage.holder->follow(Instant{1}, {"operation number one"});
  stage.holder->follow(Instant{2}, {"operation number two"});
  stage.holder->arm(1, "claim", false, 1, 2);
  stage.settle();
  for (const char* job : {"none", "operation number one"}) {
    const auto poll = claim(job);
    stage.until([&] { return poll->has_value(); });
  }
  claim("operation number two");
  stage.until([&] { return !stage.hits.empty(); });
  CHECK(stage.hits[0].operation_us == 2);
}

TEST_CASE("an answer that says error is no pass of a point") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "fails", true, 1);
  stage.settle();
  const auto failed = stage.post(rpc("fails"));
  stage.until([&] { return failed->has_value(); });
  CHECK(stage.hits.empty());
}

TEST_CASE("a request that is held has not been seen by the other side") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "sendrawtransaction", false, 1);
  stage.settle();
  const std::size_t before = stage.served.size();
  const auto answer = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return !stage.hits.empty(); });
  const auto other = stage.post(rpc("getblockcount"));
  stage.until([&] { return other->has_value(); });
  CHECK(stage.served.size() == before + 1);
  SECTION("released, it arrives") {
    stage.holder->release(1);
    stage.until([&] { return answer->has_value(); });
    CHECK((*answer)->ok());
    CHECK(stage.served.size() == before + 2);
  }
  SECTION("lost, it never does, and its connection ends") {
    stage.holder->lose(1);
    stage.until([&] { return answer->has_value() && !stage.losses.empty(); });
    CHECK_FALSE((*answer)->ok());
    CHECK(stage.losses[0].fate == "lost");
    CHECK_FALSE(stage.losses[0].answer);
    stage.settle();
    CHECK(stage.served.size() == before + 2);
  }
}

TEST_CASE("a request whose sender died while it was held never reaches the other side") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "sendrawtransaction", false, 1);
  stage.settle();
  static_cast<void>(stage.post(rpc("sendrawtransaction")));
  stage.until([&] { return !stage.hits.empty(); });
  stage.client.reset();
  stage.holder->release_after_kill(1);
  stage.until([&] { return !stage.losses.empty(); });
  CHECK(stage.losses[0].fate == "lost");
  stage.call_anew();
  stage.settle();
  CHECK(std::count(stage.served.begin(), stage.served.end(), rpc("sendrawtransaction")) == 0);
}

TEST_CASE("an answer that is lost was carried out, and only who asked does not know") {
  Stage stage;
  stage.hold();
  stage.holder->arm(7, "sendrawtransaction", true, 1);
  stage.settle();
  const auto answer = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return !stage.hits.empty(); });
  CHECK(stage.losses.empty());
  stage.holder->lose(7);
  stage.until([&] { return answer->has_value() && !stage.losses.empty(); });
  CHECK_FALSE((*answer)->ok());
  CHECK(stage.served.back() == rpc("sendrawtransaction"));
  CHECK(stage.losses[0].txid == kTxid);
  CHECK(stage.losses[0].at_us >= stage.hits[0].at_us);
  const auto next = stage.post(rpc("sendrawtransaction"));
  stage.until([&] { return next->has_value(); });
  CHECK((*next)->ok());
}

TEST_CASE("a batch is one message, whichever of its calls is waited for") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "sendrawtransaction", true, 1);
  stage.settle();
  const std::string batch = "[" + rpc("getblockcount", 1) + "," + rpc("sendrawtransaction", 2) +
                            "," + rpc("sendrawtransaction", 3) + "]";
  const auto answer = stage.post(batch);
  stage.until([&] { return !stage.hits.empty(); });
  CHECK(stage.hits[0].method == "getblockcount,sendrawtransaction,sendrawtransaction");
  CHECK_FALSE(answer->has_value());
  stage.holder->release(1);
  stage.until([&] { return answer->has_value(); });
  CHECK(json::parse((**answer)->body).size() == 3);
}

TEST_CASE("what is held goes on when its holder ends, and when it only falls silent") {
  Stage stage;
  SECTION("it ends") {
    stage.hold();
    stage.holder->arm(1, "pay", true, 1);
    stage.settle();
    const auto answer = stage.post(rpc("pay"));
    stage.until([&] { return !stage.hits.empty(); });
    stage.holder.reset();
    stage.until([&] { return answer->has_value(); });
    CHECK((*answer)->ok());
  }
  SECTION("it falls silent") {
    const int silent = ::socket(AF_UNIX, SOCK_STREAM, 0);
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    stage.place.control.copy(static_cast<char*>(at.sun_path), stage.place.control.size());
    REQUIRE(::connect(silent, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
    const std::string order =
        R"({"do":"arm","point":1,"method":"pay","answer":true,"occurrence":1})"
        "\n";
    REQUIRE(::send(silent, order.data(), order.size(), 0) == static_cast<ssize_t>(order.size()));
    // While it holds the tap nobody else does.
    ::poll(nullptr, 0, 200);
    stage.hold();
    stage.until([&] { return !stage.lost.empty(); });
    CHECK(stage.lost == "tap node: another run holds this tap");
    const auto answer = stage.post(rpc("pay"));
    stage.until([&] { return answer->has_value(); });
    CHECK((*answer)->ok());
    char received[4096];
    const ssize_t got = ::recv(silent, received, sizeof received, 0);
    REQUIRE(got > 0);
    const std::string heard(received, static_cast<std::size_t>(got));
    CHECK(heard.find(R"("told":"hit")") != std::string::npos);
    ::close(silent);
  }
}

TEST_CASE("a holder that was busy for longer than its lease still has its points") {
  Stage stage;
  stage.hold();
  stage.holder->arm(1, "pay", true, 1);
  stage.settle();
  ::poll(nullptr, 0, static_cast<int>(kTapLease.us / 1000 + 300));
  // Until the tap has heard of it again, everything passes.
  for (int i = 0; i < 100 && stage.hits.empty(); ++i) {
    const auto answer = stage.post(rpc("pay"));
    stage.until([&] { return answer->has_value() || !stage.hits.empty(); });
  }
  CHECK(stage.lost.empty());
  CHECK(stage.hits.size() == 1);
}

TEST_CASE("whoever is paused goes on when nobody holds the tap any more") {
  Stage stage;
  stage.hold();
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::pause();
    ::_exit(0);
  }
  const chaos::ProcessFacts facts = chaos::HeldProcess::hold(pid).value().facts();
  stage.holder->guard(facts);
  stage.until([&] { return stage.guarded == pid; });
  const auto becomes = [&](bool stopped) {
    for (int i = 0; i < 6000 && chaos::HeldProcess::hold(pid).value().stopped() != stopped; ++i)
      ::usleep(10'000);
    return chaos::HeldProcess::hold(pid).value().stopped() == stopped;
  };
  ::kill(pid, SIGSTOP);
  CHECK(becomes(true));
  stage.holder.reset();
  CHECK(becomes(false));
  ::kill(pid, SIGKILL);
  ::waitpid(pid, nullptr, 0);
}

TEST_CASE("a tap stands on loopback only") {
  CHECK(Tap::open({"0.0.0.0:1", "127.0.0.1:2", "x"}).error().message ==
        "'0.0.0.0:1' is not a loopback address, as a tap needs: write 127.0.0.1:PORT, [::1]:PORT "
        "or localhost:PORT");
  CHECK_FALSE(Tap::open({"127.0.0.1:1", "10.0.0.1:2", "x"}).ok());
}

namespace {

// Holds one message of each direction at a time, as it is drawn, until let_go().
struct DrawnGate final : TapGate {
  explicit DrawnGate(chaos::experiment::Prng& d) : draw(d) {}
  chaos::experiment::Prng& draw;
  bool waits = false;
  std::array<bool, 2> held{};  // by `answer`
  std::size_t reports = 0, holds_made = 0;
  bool waits_for(bool) override { return waits; }
  bool has_room() override { return true; }
  bool holds(TapLink&, TapMessage& message, const std::vector<std::string>& names) override {
    if (held.at(message.answer ? 1 : 0) || draw.below(3) != 0) return false;
    if (std::ranges::count(names, "tcp") == 0) ++reports;
    ++holds_made;
    return held.at(message.answer ? 1 : 0) = true;
  }
  void passed(const TapMessage& message) override { reports += message.method == "tcp" ? 0U : 1U; }
  void unread(const std::string&) override {}
  void let_go(TapLink& link) {
    for (const bool answer : {false, true}) {
      if (held.at(answer ? 1 : 0) && draw.below(20) == 0) {
        held.at(answer ? 1 : 0) = false;  // another may be held before release() returns
        link.release(answer);
      }
    }
  }
};

// Of one connection, whatever passes: a message that is held together and what was decoded of it,
// what is not sent yet, and a piece or two that was read meanwhile.
constexpr std::size_t kMostMemory =
    2 * (kMaxWithheld + kMaxKeptBody + kMaxUnsent + 3 * 64 * 1024) + kMaxPipelined * kCallBytes;

std::string chunked(chaos::experiment::Prng& draw, const std::string& body) {
  std::string out;
  for (std::size_t at = 0; at < body.size();) {
    const std::size_t size = 1 + draw.below(std::min<std::size_t>(body.size() - at, 5000));
    char head[32];
    std::snprintf(head, sizeof head, "%zx\r\n", size);
    out += head + body.substr(at, size) + "\r\n";
    at += size;
  }
  return out + "0\r\n\r\n";
}

std::string random_body(chaos::experiment::Prng& draw) {
  const std::size_t sizes[] = {0, 1, 200, 70'000, 3'000'000};
  std::string body(sizes[draw.below(draw.below(8) == 0 ? 5 : 4)], 'x');
  for (char& c : body) c = static_cast<char>(draw.below(256));
  return body;
}

std::string message(chaos::experiment::Prng& draw, bool answer) {
  const std::string body = random_body(draw);
  std::string head = answer ? "HTTP/1.1 200 OK\r\n" : "POST /x HTTP/1.1\r\nHost: a\r\n";
  if (draw.below(2) == 0) return head + "Transfer-Encoding: chunked\r\n\r\n" + chunked(draw, body);
  return head + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

// One side that says its text, in pieces as the socket takes them, and then no more.
struct Talker {
  int socket;
  const std::string& text;
  std::size_t sent = 0;
  bool done = false;
  void push(chaos::experiment::Prng& draw) {
    if (done) return;
    const std::size_t piece = 1 + draw.below(draw.below(3) == 0 ? 20 : 100'000);
    const ssize_t n = ::send(socket, text.data() + sent, std::min(piece, text.size() - sent),
                             MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n > 0) sent += static_cast<std::size_t>(n);
    if (sent < text.size()) return;
    ::shutdown(socket, SHUT_WR);
    done = true;
  }
};

void pull(int socket, std::string& got, bool& ended) {
  std::array<char, 65536> buffer{};
  const ssize_t n = ::recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (n > 0) got.append(buffer.data(), static_cast<std::size_t>(n));
  ended = ended || n == 0;
}

}  // namespace

TEST_CASE("any bytes pass a tap unchanged, in both directions, whatever is armed and held") {
  std::size_t messages = 0, garbage = 0, holds = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    chaos::experiment::Prng draw(seed);
    DrawnGate gate(draw);
    gate.waits = draw.below(2) == 0;
    std::array<int, 2> left{}, right{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, left.data()) == 0);
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, right.data()) == 0);
    std::string asked, answered;
    const std::uint64_t count = draw.below(6);
    for (std::uint64_t i = 0; i < count; ++i) {
      asked += message(draw, false);
      answered += message(draw, true);
    }
    const bool broken = draw.below(4) == 0;
    if (broken) (draw.below(2) == 0 ? asked : answered) += random_body(draw) + "\r\n\r\n";
    std::string at_server, at_client;
    {
      TapLink link(left[1], right[1], gate);
      Talker client{left[0], asked}, server{right[0], answered};
      bool up_ended = false, down_ended = false;
      int turns = 0;
      while (!(up_ended && down_ended) && ++turns < 2'000'000) {
        client.push(draw);
        if (client.done && at_server.size() == asked.size()) server.push(draw);
        for (const int socket : {link.client(), link.server()}) {
          pollfd ready{socket, link.wants(socket), 0};
          if (ready.events != 0 && ::poll(&ready, 1, 0) == 1) link.ready(socket, ready.revents);
        }
        gate.let_go(link);
        REQUIRE(link.memory() <= kMostMemory);
        pull(right[0], at_server, up_ended);
        pull(left[0], at_client, down_ended);
      }
    }
    ::close(left[0]);
    ::close(right[0]);
    INFO("seed " << seed);
    REQUIRE((at_server == asked));
    REQUIRE((at_client == answered));
    if (!broken) REQUIRE(gate.reports == 2 * count);
    messages += gate.reports;
    holds += gate.holds_made;
    garbage += broken ? 1 : 0;
  }
  CHECK(messages > 300);
  CHECK(garbage > 10);
  CHECK(holds > 50);
}

TEST_CASE("requests whose answers never come cost a bounded memory, and pass all the same") {
  chaos::experiment::Prng draw(1);
  DrawnGate gate(draw);
  std::array<int, 2> left{}, right{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, left.data()) == 0);
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, right.data()) == 0);
  const std::string batch = [] {
    json calls;
    for (int i = 0; i < 100; ++i) calls.push_back({{"method", "m"}, {"id", std::string(70, 'i')}});
    return calls.dump();
  }();
  const std::string one =
      "POST / HTTP/1.1\r\nContent-Length: " + std::to_string(batch.size()) + "\r\n\r\n" + batch;
  std::size_t said = 0, heard = 0;
  {
    TapLink link(left[1], right[1], gate);
    const std::size_t all = one.size() * (kMaxPipelined + 20);
    for (int turns = 0; heard < all && turns < 10'000'000; ++turns) {
      if (said < all) {
        const std::size_t at = said % one.size();
        const ssize_t n = ::send(left[0], one.data() + at, one.size() - at, MSG_DONTWAIT);
        if (n > 0) said += static_cast<std::size_t>(n);
      }
      for (const int socket : {link.client(), link.server()}) {
        pollfd ready{socket, link.wants(socket), 0};
        if (ready.events != 0 && ::poll(&ready, 1, 0) == 1) link.ready(socket, ready.revents);
      }
      std::string got;
      bool ended = false;
      pull(right[0], got, ended);
      heard += got.size();
      REQUIRE(link.memory() <= kMostMemory + 100 * kMaxPipelined * kCallBytes);
    }
    CHECK(heard == all);
    CHECK(link.memory() < 100'000);  // it has stopped reading along
  }
  ::close(left[0]);
  ::close(right[0]);
}

TEST_CASE("the framing of HTTP does not depend on how its bytes are cut") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    chaos::experiment::Prng draw(seed);
    const std::string one = message(draw, false);
    HttpFramer whole(HttpFramer::Kind::Request), pieces(HttpFramer::Kind::Request);
    const std::string stream = one + "POST /next";
    REQUIRE(whole.feed(stream) == one.size());
    REQUIRE(whole.complete());
    std::size_t at = 0;
    while (!pieces.complete()) {
      const std::size_t size = 1 + draw.below(draw.below(2) == 0 ? 3 : 30'000);
      at += pieces.feed(std::string_view(stream).substr(at, size));
    }
    CHECK(at == one.size());
    const HttpSeen a = whole.take(), b = pieces.take();
    CHECK(a.body == b.body);
    CHECK(a.bytes == one.size());
    CHECK(b.bytes == one.size());
  }
}

TEST_CASE("what is no HTTP that can be framed is lost, not guessed") {
  const auto lost = [](const std::string& text) {
    HttpFramer framer(HttpFramer::Kind::Request);
    (void)framer.feed(text);
    return framer.lost();
  };
  const std::string start = "POST / HTTP/1.1\r\n";
  CHECK_FALSE(lost(start + "Content-Length: 5\r\n\r\n"));
  CHECK(lost(start + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n"));
  CHECK(lost(start + "Content-Length: 5\r\nContent-Length: 6\r\n\r\n"));
  CHECK(lost(start + "Content-Length: 0x5\r\n\r\n"));
  CHECK(lost(start + "Transfer-Encoding: gzip\r\n\r\n"));
  CHECK(lost(start + "no colon\r\n\r\n"));
  CHECK(lost("POST / HTTP/2\r\n\r\n"));
  CHECK(lost("CONNECT a:1 HTTP/1.1\r\n\r\n"));
  CHECK(lost(start + "Transfer-Encoding: chunked\r\n\r\nzz\r\n"));
  CHECK(lost(start + "A: " + std::string(kMaxHead, 'a') + "\r\n\r\n"));
}

// Not a test: prints what a tap adds to a request (docs/internals/performance.md).
TEST_CASE("what a tap costs", "[.][measure]") {
  Stage stage;
  stage.hold();
  runtime::HttpClient::Options straight;
  straight.port = runtime::parse_http_url("http://" + stage.place.to).value().port;
  const auto direct = std::make_unique<runtime::HttpClient>(stage.loop, straight);
  const auto through = std::move(stage.client);
  std::array<std::vector<double>, 2> us;
  for (int i = 0; i < 20'000; ++i) {  // by turns, so that both meet the same machine
    const bool tapped = i % 2 == 1;
    runtime::HttpCall call;
    call.method = "POST";
    call.body = rpc("getblockcount");
    call.deadline = kTapTimeout;
    bool answered = false;
    const Instant asked = stage.loop.now();
    (tapped ? through : direct)->call(std::move(call), [&](const auto& got) {
      answered = got.ok();
    });
    stage.until([&] { return answered; });
    us.at(tapped).push_back(static_cast<double>((stage.loop.now() - asked).us));
  }
  for (std::vector<double>& all : us) std::sort(all.begin(), all.end());
  const auto at = [&](std::size_t which, std::size_t percent) {
    return us.at(which).at((us.at(which).size() - 1) * percent / 100);
  };
  std::printf("a request, us: p50 %.0f, p99 %.0f; through a tap p50 %.0f, p99 %.0f\n", at(0, 50),
              at(0, 99), at(1, 50), at(1, 99));
}
