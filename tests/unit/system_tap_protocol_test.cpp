// A tap's link with protocols that are not HTTP: two toy ones, which exist only here.
#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/tap/tap_link.h"

namespace roulette::chaos::tap {
namespace {

// Every read is a message "burst".
class BurstProtocol final : public TapProtocol {
 public:
  Framed read(Direction /*direction*/, std::string_view data) override {
    Framed out{.taken = data.size(), .begins = true};
    out.complete({{"burst"}, "burst"}, data.size(), "");
    return out;
  }
  [[nodiscard]] bool awaits_answer() const override { return false; }
  [[nodiscard]] std::size_t memory() const override { return 0; }
};

// Every line is a message, named by its first word. The server speaks first, with a '+'.
class LineProtocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    std::string& line = direction == Direction::ToServer ? request_ : answer_;
    Framed out{.taken = std::min(data.find('\n'), data.size() - 1) + 1, .begins = line.empty()};
    line.append(data.substr(0, out.taken));
    if (!line.ends_with('\n')) return out;
    const std::string word = line.substr(0, line.find_first_of(" \n"));
    line.clear();
    out.complete({{word}, word}, 0, "");
    if (word.empty()) out.unread = "a line without a word";
    if (word == "BINARY") out.gave_up = "binary data";
    if (word == "UPGRADE") out.successor = std::make_unique<BurstProtocol>();
    return out;
  }
  [[nodiscard]] bool awaits_answer() const override { return false; }
  [[nodiscard]] std::size_t memory() const override { return request_.size() + answer_.size(); }

 private:
  std::string request_, answer_;
};

const std::array<TapProtocolKind, 1> kToyProtocols{
    {{"lines",
      [](std::string_view client, std::string_view server) {
        return client.empty() ? recognise_prefix(server, "+") : Recognised::No;
      },
      open_protocol<LineProtocol>}}};

// One connection through a tap that holds every message at `point`.
struct ToyWire final : TapGate {
  explicit ToyWire(std::string awaited) : point(std::move(awaited)) {
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, client.data()) == 0);
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, server.data()) == 0);
    link.emplace(client[1], server[1], *this, kToyProtocols);
  }
  ~ToyWire() override {
    ::close(client[0]);
    ::close(server[0]);
  }
  bool waits_for(bool /*answer*/) override { return true; }
  bool has_room() override { return true; }
  bool holds(TapLink& /*link*/, record::TapMessage& message,
             const std::vector<std::string>& points) override {
    const bool hit = std::find(points.begin(), points.end(), point) != points.end();
    if (hit) log += message.answer ? "held answer; " : "held request; ";
    return hit;
  }
  void passed(const record::TapMessage& message) override { log += message.method + "; "; }
  void unread(const std::string& what) override { reported.insert(what); }

  // Writes `text` at one end, and returns what has arrived at the other one.
  std::string pass(int from, const std::string& text) {
    REQUIRE(::send(from, text.data(), text.size(), MSG_NOSIGNAL) == std::ssize(text));
    return arrived_at(from == client[0] ? server[0] : client[0]);
  }
  std::string arrived_at(int end) {
    for (const int socket : {link->server(), link->client(), link->server()}) {
      pollfd ready{socket, link->wants(socket), 0};
      if (ready.events != 0 && ::poll(&ready, 1, 0) == 1) link->ready(socket, ready.revents);
    }
    std::string got(256, '\0');
    got.resize(static_cast<std::size_t>(std::max<ssize_t>(::read(end, got.data(), got.size()), 0)));
    return got;
  }
  std::string ask(const std::string& text) { return pass(client[0], text); }
  std::string answer(const std::string& text) { return pass(server[0], text); }

  std::string point, log;
  std::set<std::string> reported;
  std::array<int, 2> client{}, server{};
  std::optional<TapLink> link;
};

TEST_CASE("a message of another protocol is held whole, and released with what came after it") {
  ToyWire wire("PAY");
  CHECK(wire.answer("+hello\n") == "+hello\n");
  CHECK(wire.ask("GET a\nPA") == "GET a\n");
  CHECK(wire.ask("Y 5\nGET b\n").empty());
  CHECK(wire.answer("+a\n") == "+a\n");
  wire.link->release(false);
  CHECK(wire.arrived_at(wire.server[0]) == "PAY 5\nGET b\n");
  CHECK(wire.log == "+hello; GET; held request; +a; GET; ");
  CHECK(wire.reported.empty());
}

TEST_CASE("an answer of another protocol is lost with its connection") {
  ToyWire wire("+paid");
  CHECK(wire.answer("+hello\n+paid 5\n") == "+hello\n");
  wire.link->lose(true);
  CHECK(wire.arrived_at(wire.client[0]).empty());
  CHECK(wire.link->can_be_closed(0));
  CHECK(wire.log == "+hello; held answer; ");
}

TEST_CASE("bytes that no protocol reads pass, and are reported") {
  ToyWire wire("PAY");
  CHECK(wire.answer("+hello\n") == "+hello\n");
  CHECK(wire.ask("\nBINARY\nPAY 5\n") == "\nBINARY\nPAY 5\n");
  CHECK(wire.reported == std::set<std::string>{"a line without a word", "binary data"});
  ToyWire unknown("PAY");
  CHECK(unknown.ask("PAY 5\n") == "PAY 5\n");
  CHECK(unknown.reported == std::set<std::string>{"an unknown protocol"});
}

TEST_CASE("a successor reads on where the first protocol ends") {
  ToyWire wire("burst");
  CHECK(wire.answer("+hello\n+ha") == "+hello\n");
  CHECK(wire.ask("UPGRADE\nxyz") == "UPGRADE\n");
  CHECK(wire.arrived_at(wire.client[0]) == "+ha");
  wire.link->release(false);
  CHECK(wire.arrived_at(wire.server[0]) == "xyz");
  CHECK(wire.reported.empty());
}

TEST_CASE("the time of a hold does not count towards the timeout of a half-closed connection") {
  constexpr std::int64_t kHourUs = 3600LL * 1'000'000;
  ToyWire wire("+paid");
  ::shutdown(wire.client[0], SHUT_WR);
  CHECK(wire.answer("+paid 5\n").empty());
  CHECK_FALSE(wire.link->can_be_closed(1));
  CHECK_FALSE(wire.link->can_be_closed(kHourUs));
  wire.link->release(true);
  CHECK_FALSE(wire.link->can_be_closed(kHourUs + 1));
  CHECK(wire.arrived_at(wire.client[0]) == "+paid 5\n");
  CHECK(wire.link->can_be_closed(2 * kHourUs));
}

}  // namespace
}  // namespace roulette::chaos::tap
