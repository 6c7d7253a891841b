// How the coordinator's transactions reach a node: together where several wait, each with its own
// answer, and whatever the node makes of a batch.
#include <catch2/catch.hpp>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"
#include "coordinator/app/node_client.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::coordinator;
using bitcoin::SendOutcome;
using roulette::json;

namespace {

constexpr Duration kNodeTimeout = seconds(60);
constexpr const char* kRefused = "09";  // the transaction that the node does not take

const std::string kHash(64, 'a');

// A node that answers `sendrawtransaction` when it is told to.
struct Node {
  runtime::EventLoop& loop;
  bool knows_batches = true;
  bool holds = false;  // answers later
  std::vector<std::string> taken;
  std::size_t requests = 0;
  std::vector<std::function<void()>> held;
  std::unique_ptr<runtime::HttpServer> server;
  std::uint16_t port = 0;

  explicit Node(runtime::EventLoop& l) : loop(l) {
    runtime::HttpServer::Options http;
    http.handler = [this](const runtime::HttpRequest& request,
                          const runtime::HttpResponder& respond) {
      ++requests;
      const auto answer = [this, body = request.body, respond] { respond({.body = reply(body)}); };
      if (holds)
        held.emplace_back(answer);
      else
        answer();
    };
    server = std::make_unique<runtime::HttpServer>(loop, http);
    port = server->listen("127.0.0.1", 0).value();
  }
  std::string reply(const std::string& body) {
    const json call = json::parse(body);
    if (!call.is_array()) return one(call).dump();
    if (!knows_batches) return R"({"id":null,"error":{"code":-32600,"message":"no batches"}})";
    json out = json::array();
    CHECK(std::is_sorted(call.begin(), call.end(), [](const json& a, const json& b) {
      return a["params"][0] < b["params"][0];
    }));
    for (const json& each : call) out.push_back(one(each));
    // A batch's answers may come in any order.
    std::reverse(out.begin(), out.end());
    return out.dump();
  }
  json one(const json& call) {
    if (call["method"] != "sendrawtransaction")  // it is asked how it does
      return {{"id", call["id"]},
              {"result", {{"chain", "regtest"}, {"blocks", 1}, {"bestblockhash", kHash}}}};
    CHECK(call["params"][1] == 0);
    const std::string hex = call["params"][0];
    taken.push_back(hex);
    if (hex == kRefused)
      return {{"id", call["id"]}, {"error", {{"code", -26}, {"message", "min relay fee not met"}}}};
    return {{"id", call["id"]}, {"result", kHash}};
  }
  void answer_all() {
    holds = false;
    for (const auto& answer : std::exchange(held, {})) answer();
  }
};

struct Stage {
  runtime::EventLoop loop;
  runtime::test::TemporaryFolder folder;
  Node node{loop};
  std::unique_ptr<NodeClient> client;
  std::vector<std::vector<SendOutcome>> outcomes = std::vector<std::vector<SendOutcome>>(256);
  std::size_t answered = 0;

  explicit Stage(const std::vector<std::uint16_t>& before = {}) {
    std::ofstream(folder / "cookie") << "user:secret\n";
    std::vector<NodeAddress> nodes;
    for (const std::uint16_t port : before)
      nodes.push_back({{"127.0.0.1", port}, folder / "cookie"});
    nodes.push_back({{"127.0.0.1", node.port}, folder / "cookie"});
    client = std::make_unique<NodeClient>(
        loop, NodeClient::Options{nodes,
                                  {},
                                  [](const std::string& why) { FAIL(why); },
                                  [](const NodeChoice::Change&) {},
                                  [](const NodeCallFacts&) {}});
  }
  void send(std::uint8_t number) {
    client->call(SendTransaction{{}, {}, Bytes{number}},
                 [this, number](const NodeAnswerBody& body) {
                   ++answered;
                   outcomes[number].push_back(std::get<SendResult>(body).outcome);
                 });
  }
  void until(std::size_t count) {
    REQUIRE(loop.run_until([&] { return answered >= count; }, kNodeTimeout));
  }
  void each_once(std::uint8_t first, std::uint8_t last) {
    for (std::uint8_t i = first; i <= last; ++i) {
      INFO(int{i});
      CHECK(outcomes[i] == std::vector{i == 9 ? SendOutcome::FeeTooLow : SendOutcome::Accepted});
    }
  }
};

}  // namespace

TEST_CASE("what waits for the node goes to it together, in its order, each with its own answer") {
  Stage stage;
  stage.node.holds = true;
  for (std::uint8_t i = 1; i <= 100; ++i) stage.send(i);
  REQUIRE(stage.loop.run_until([&] { return !stage.node.held.empty(); }, kNodeTimeout));
  stage.node.answer_all();
  stage.until(100);
  stage.each_once(1, 100);
  CHECK(stage.node.requests < 20);
  CHECK(stage.node.taken.size() == 100);
}

TEST_CASE("one transaction alone is a call and no batch") {
  Stage stage;
  stage.node.knows_batches = false;
  stage.send(1);
  stage.until(1);
  stage.each_once(1, 1);
  CHECK(stage.node.requests == 1);
}

TEST_CASE("a node that answers no batches gets each transaction in a call of its own") {
  Stage stage;
  stage.node.knows_batches = false;
  for (std::uint8_t i = 1; i <= 40; ++i) stage.send(i);
  stage.until(40);
  stage.each_once(1, 40);
  CHECK(std::set(stage.node.taken.begin(), stage.node.taken.end()).size() == 40);
}

TEST_CASE("transactions for a node that is gone go together to the other one") {
  std::uint16_t gone = 0;
  {
    runtime::EventLoop loop;
    gone = Node(loop).port;
  }
  Stage stage({gone});
  for (std::uint8_t i = 1; i <= 40; ++i) stage.send(i);
  stage.until(40);
  stage.each_once(1, 40);
  CHECK(stage.node.taken.size() == 40);
}

TEST_CASE("without a node each transaction is told as not sent, once") {
  Stage stage;
  stage.node.server.reset();
  for (std::uint8_t i = 1; i <= 40; ++i) stage.send(i);
  stage.until(40);
  for (std::uint8_t i = 1; i <= 40; ++i)
    CHECK(stage.outcomes[i] == std::vector{SendOutcome::NodeUnavailable});
}
