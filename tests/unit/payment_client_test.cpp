// From the experiment file to the bytes that a service and a node receive, and back.
#include <cstdlib>
#include <fstream>

#include <catch2/catch.hpp>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/request/web_address.h"
#include "chaos/base/text/masks.h"
#include "chaos/experiment/request_checks.h"
#include "chaos/workload/payments/node_rpc.h"
#include "chaos/workload/payments/payment_plan.h"
#include "chaos/workload/payments/service_payer.h"
#include "chaos/workload/payments/which_node.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"
#include "tests/unit/scripted_server.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;
using runtime::test::ScriptedServer;

namespace {

constexpr const char* kPlainRequest = "{url: 'http://pay/{id}/{address}'}";

// The request is on line 11. `more`: further lines.
Result<chaos::experiment::Experiment> experiment_with(
    const std::string& request, const std::string& more = "",
    const std::string& chain = "rpc: 'http://n', cookie: c") {
  return chaos::experiment::parse_experiment(
      "title: t\ndescription: d\nextensions:\n- name: quorum-roulette\n  version: 1\n"
      "  workload: {duration_s: 9, undisturbed_s: 1, duplicate_share: 0}\n  system:\n    chain: {" +
          chain + "}\n    parts: {a: {command: [a]}}\n    payment:\n      request: " + request +
          "\n      accepted: [200]\n" + more + "\n",
      "e.yaml");
}

PayoutPlan plan_of(const Result<chaos::experiment::Experiment>& experiment) {
  INFO((experiment ? "" : experiment.error().message));
  REQUIRE(experiment.ok());
  REQUIRE(chaos::experiment::check_requests(*experiment).ok());
  return payout_plan(*experiment->system);
}

chaos::CurlRequest filled_in(const std::string& request) {
  const chaos::RequestValues order{
      {"id", "1"}, {"address", "bc"}, {"amount_sat", "1500"}, {"amount_btc", "0.00001500"}};
  const auto filled = chaos::render(plan_of(experiment_with(request)).payment.request, order);
  REQUIRE(filled.ok());
  return filled->request;
}

// Without the header, the client may send its next request on the connection that is being closed.
ScriptedServer::Reply reply_and_close(int status, const std::string& body) {
  std::string bytes = ScriptedServer::response(status, body);
  bytes.insert(bytes.find('\n') + 1, "Connection: close\r\n");
  return {bytes, true};
}

ScriptedServer::Script always(int status, const std::string& body) {
  return [=](std::size_t) { return reply_and_close(status, body); };
}

struct Client {
  explicit Client(const Result<chaos::experiment::Experiment>& experiment)
      : payer(ServicePayer::create(loop, plan_of(experiment).payment).value()) {}

  Result<chaos::workload::Answer> wait(
      const std::function<void(const chaos::workload::Client::Answered&)>& ask) {
    std::vector<Result<chaos::workload::Answer>> answers;
    ask([&](const auto& answer) { answers.push_back(answer); });
    REQUIRE(loop.run_until([&] { return !answers.empty(); }, seconds(60)));
    return answers.front();
  }
  Result<chaos::workload::Answer> pay() {
    const chaos::workload::Operation order{
        "1", {{"account", ""}, {"address", "bc"}, {"amount_sat", 1500}}};
    return wait([&](const auto& done) { payer->submit(0, order, done); });
  }

  runtime::EventLoop loop;
  std::unique_ptr<ServicePayer> payer;
};

}  // namespace

TEST_CASE("URLs are read as RFC 3986 writes them") {
  const auto server = [](const char* url) {
    const auto read = chaos::parse_web_address(url);
    return read ? read->host + " " + std::to_string(read->port) : read.error().message;
  };
  CHECK(server("http://localhost/p") == "localhost 80");
  CHECK(server("HTTPS://Pay_API.internal?a=b@c") == "pay_api.internal 443");
  CHECK(server("http://[::1]:8080/wallet/hot") == "::1 8080");
  CHECK(server("http://a:/") == "a 80");
  CHECK(server("http://a:65536/").starts_with("the URL's port"));
  for (const char* url : {"http://", "http://[::1", "http://[::1]x/", "http://{id}/"})
    CHECK(server(url).starts_with("the URL's host"));
  ChainPlan chain;
  chain.rpc = "https://LOCALHOST:18443/wallet/hot";
  CHECK(is_place_of(chain, "127.0.0.1:18443"));
  CHECK_FALSE(is_place_of(chain, "127.0.0.1:18444"));
  CHECK_FALSE(is_place_of(chain, ""));
}

TEST_CASE("a URL with a password is refused by its line, without the password") {
  for (const std::string url : {"http://u:Sesame99@a:1/", "http://u:Sesame/99@a", "u:Sesame99@a"}) {
    for (const auto& refused :
         {experiment_with("{url: '" + url + "'}"),
          experiment_with(kPlainRequest, "      status: {url: '" + url + "', paid: {/a: 1}}"),
          experiment_with(kPlainRequest, "  stop: [{http: '" + url + "', for_ms: 0}]"),
          experiment_with(kPlainRequest, "", "cookie: c, rpc: '" + url + "'")}) {
      REQUIRE_FALSE(refused.ok());
      CAPTURE(refused.error().message);
      CHECK(refused.error().message.find("URL") != std::string::npos);
      CHECK(refused.error().message.find("Sesame") == std::string::npos);
    }
  }
}

TEST_CASE("each value is filled in and encoded for its place") {
  ::setenv("PAYMENT_TEST_SECRET", R"(a&b="{id}\)", 1);
  const chaos::CurlRequest json_request = filled_in(
      "{url: 'http://a/\xc3\xa4?n={amount_btc|number}&k={env:PAYMENT_TEST_SECRET}', headers: "
      "{A: 'Bearer {env:PAYMENT_TEST_SECRET}', N: '{amount_sat|number}'}, "
      "body: {'{address}': '{amount_btc|number}', k: '{env:PAYMENT_TEST_SECRET}'}}");
  CHECK(json_request.url == "http://a/%C3%A4?n=0.00001500&k=a%26b%3D%22%7Bid%7D%5C");
  CHECK(json_request.headers == runtime::HttpFields{{"A", R"(Bearer a&b="{id}\)"}, {"N", "1500"}});
  CHECK(json_request.body == R"({"k":"a&b=\"{id}\\","bc":0.00001500})");
  CHECK(filled_in("{url: 'http://a', headers: {content-type: 'application/x-www-form-urlencoded; "
                  "charset=utf-8'}, body: {'to[a]': '{address}', n: '{amount_sat|number}', "
                  "note: 'a+b c', rbf: true}}")
            .body == "n=1500&note=a%2Bb%20c&rbf=true&to%5Ba%5D=bc");
  CHECK(filled_in(R"({url: 'http://a', body: {query: 'mutation { pay(to: "{address}") { id } }'}})")
            .body == R"({"query":"mutation { pay(to: \"bc\") { id } }"})");
}

TEST_CASE("a request that would not be sent as meant cannot start, but its old runs can be read") {
  const std::string url = "{url: 'http://a/{address}";
  for (const std::string& request :
       {url + "/{amount-btc}'}", url + "#{id}'}", url + "/{id'}", url + "', body: {a: '{{id}}'}}",
        url + "', body: {a: '{ id }'}}", url + "', body: {a: 'x${id}'}}",
        url + "', body: {a: '{order.id}'}}", url + "', body: {'{adress}': 1}}",
        url + "', body: {'{amount_sat|number}': 1}}", url + "', body: {a: '{env: NAME}'}}",
        url + "', body: {password: {env: NAME}}}", url + "', headers: {A: \"b\\nC: d\"}}",
        url + "', headers: {'A b': c}}", url + "', headers: {Content-Length: '1'}}",
        url + "', headers: {Content-Type: multipart/form-data}, body: {a: b}}",
        url + "', headers: {Content-Type: application/x-www-form-urlencoded}, body: {a: [b]}}"}) {
    CAPTURE(request);
    const auto experiment = experiment_with(request);
    REQUIRE(experiment.ok());
    const Status checked = chaos::experiment::check_requests(*experiment);
    REQUIRE_FALSE(checked.ok());
    CHECK(checked.error().message.starts_with("e.yaml:11: "));
  }
  for (const char* more : {"      status: {url: 'http://a/{id}', paid: {/id: '{id}'}}",
                           R"(    leader: {url: 'http://a/', headers: {A: "b\nC: d"}})",
                           "  stop: [{http: 'http://a/{id}', for_ms: 0}]"})
    CHECK_FALSE(
        chaos::experiment::check_requests(experiment_with(kPlainRequest, more).value()).ok());
  const auto node = experiment_with(kPlainRequest, "", "rpc: 'http://n/wallet/{name}', cookie: c");
  CHECK_FALSE(chaos::experiment::check_requests(node.value()).ok());
}

TEST_CASE("the payer reports an error under HTTP 200 as unknown, without the file's secrets") {
  const runtime::test::TemporaryFolder folder;
  const std::string cookie = (folder / "cookie").string();
  std::ofstream(cookie) << "user:NodeSesame";
  ::setenv("PAYMENT_TEST_SECRET", "Bearer HeaderSesame", 1);
  const ScriptedServer server(always(200, R"({"error":"tried HeaderSesame and NodeSesame"})"));
  Client client(experiment_with(
      "{url: '" + server.url() + "/{id}/{address}', headers: {A: {env: PAYMENT_TEST_SECRET}}}",
      "      status: {url: '" + server.url() + "/{id}/{address}/{amount_btc}', paid: {/a: 1}}",
      "rpc: 'http://n', cookie: " + cookie));
  const auto paid = client.pay();
  const auto state = client.wait([&](const auto& done) { client.payer->query(0, "1", "", done); });
  for (const auto& answer : {paid, state}) {
    REQUIRE(answer.ok());
    CHECK(answer->outcome == chaos::workload::ReplyOutcome::Unknown);
    CHECK(answer->state.empty());
    CHECK(answer->problem.find("tried") == std::string::npos);
    CHECK(chaos::unmasked(answer->problem) == "tried *** and ***");
  }
  CHECK(client.payer->accepted().empty());
  CHECK(server.requests().at(1).starts_with("GET /1/bc/0.00001500 "));
}

TEST_CASE("an order is declined if each request was refused, or if its status said failed") {
  const auto is_declined = [](int first, int second, const std::string& state) {
    const ScriptedServer server([=](std::size_t number) {
      const int status = number == 0 ? first : number == 1 ? second : 200;
      return reply_and_close(status, state);
    });
    const std::string url = "url: '" + server.url() + "/{id}/{address}'";
    Client client(experiment_with("{" + url + "}", "      refused: [400]\n      status: {" + url +
                                                       ", paid: {/a: 1}, failed: {/a: 2}}"));
    for (int request = 0; request < 2; ++request) REQUIRE(client.pay().ok());
    REQUIRE(client.wait([&](const auto& done) { client.payer->query(0, "1", "", done); }).ok());
    return client.payer->is_declined(client.payer->asked().at(0));
  };
  CHECK(is_declined(400, 400, "{}"));
  CHECK_FALSE(is_declined(503, 400, "{}"));
  CHECK_FALSE(is_declined(200, 200, R"({"a":1})"));
  CHECK(is_declined(200, 200, R"({"a":2})"));
}

TEST_CASE("an order is forgotten if its status was paid and ends as not found") {
  const auto is_forgotten = [](const std::vector<int>& statuses) {
    const ScriptedServer server([=](std::size_t number) {
      const int status = number == 0 ? 200 : statuses.at(number - 1);
      const char* body = status == 200 ? R"({"a":1})" : "{}";
      return reply_and_close(status, body);
    });
    const std::string url = "url: '" + server.url() + "/{id}/{address}'";
    Client client(experiment_with("{" + url + "}", "      status: {" + url + ", paid: {/a: 1}}"));
    REQUIRE(client.pay().ok());
    for (std::size_t asked = 0; asked < statuses.size(); ++asked)
      REQUIRE(client.wait([&](const auto& done) { client.payer->query(0, "1", "", done); }).ok());
    return client.payer->forgotten().contains("1");
  };
  CHECK(is_forgotten({200, 404}));
  CHECK_FALSE(is_forgotten({404}));
  CHECK_FALSE(is_forgotten({200, 503}));
  CHECK_FALSE(is_forgotten({200, 404, 200}));
}

TEST_CASE("a payment without {id} that may have left is not sent again") {
  const ScriptedServer server([](std::size_t) { return ScriptedServer::Reply{"", true}; });
  Client client(experiment_with("{url: '" + server.url() + "/{address}'}"));
  CHECK(client.payer->may_retry("1"));
  CHECK_FALSE(chaos::CurlClient::not_sent(client.pay().error()));
  CHECK_FALSE(client.payer->may_retry("1"));
  CHECK(chaos::CurlClient::not_sent(client.pay().error()));
  CHECK(server.requests().size() == 1);
}

TEST_CASE("the node's cookie is read as editors and bitcoind write it") {
  const runtime::test::TemporaryFolder folder;
  const ScriptedServer server(always(200, R"({"result":7,"error":null,"id":1})"));
  ChainPlan chain;
  chain.rpc = server.url() + "/wallet/hot";
  chain.cookie = (folder / "cookie").string();
  runtime::EventLoop loop;
  const auto ask = [&](const std::string& content) {
    std::ofstream(folder / "cookie") << content;
    return NodeRpc(loop, chain).ask("getblockcount", json::array());
  };
  for (const char* content : {"u:p", "u:p\n", "u:p\r\n", "\xef\xbb\xbfu:p\r\n\r\n", "u:p\nmore"}) {
    CHECK(ask(content).value() == 7);
    CHECK(server.requests().back().starts_with("POST /wallet/hot "));
    CHECK(server.requests().back().find("Authorization: Basic dTpw\r\n") != std::string::npos);
  }
  CHECK(ask("rpcpassword=Sesame").error().message.ends_with("begin with a line user:password"));
  CHECK(ask(std::string("\xff\xfeu\0:\0p\0", 8)).value() == 7);
  CHECK(server.requests().back().find("Authorization: Basic dTpw\r\n") != std::string::npos);
  CHECK(ask(std::string("u\0:\0p\0", 6)).error().message.ends_with("as UTF-8 text"));
  chain.cookie = "u:Sesame";
  CHECK(ask("").error().message.ends_with("write a path, not the secret itself"));
}

TEST_CASE("no error of the node or of a proxy before it is taken for a result") {
  const runtime::test::TemporaryFolder folder;
  std::ofstream(folder / "cookie") << "u:Sesame";
  const auto error = [&](int status, const std::string& body) {
    const ScriptedServer server(always(status, body));
    runtime::EventLoop loop;
    ChainPlan chain;
    chain.rpc = server.url();
    chain.cookie = (folder / "cookie").string();
    const auto result = NodeRpc(loop, chain).ask("m", json::array());
    return result ? "a result" : chaos::unmasked(result.error().message);
  };
  CHECK(error(200, R"({"jsonrpc":"2.0","error":{"code":-8,"message":"No"},"id":1})") ==
        "m: No (-8)");
  CHECK(error(500, R"({"result":null,"error":"not Sesame","id":1})") == "m: not ***");
  CHECK(error(200, R"({"ok":false})") == R"(m: HTTP 200: no JSON-RPC result: {"ok":false})");
  CHECK(error(502, R"({"message":"down"})") == "m: HTTP 502: no JSON-RPC result: down");
  CHECK(error(401, "") == "m: HTTP 401: the password is wrong");
  std::ofstream(folder / "cookie") << "u:Sesame \n";
  CHECK(error(401, "").ends_with("begins or ends with a space"));
}
