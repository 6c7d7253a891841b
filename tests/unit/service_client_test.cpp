// Requests of several steps, and drivers: what is sent again, and what a faulty driver can cause.
#include "chaos/workload/client/service_client.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <fstream>

#include <sys/wait.h>
#include <catch2/catch.hpp>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/masks.h"
#include "chaos/workload/client/limits.h"
#include "chaos/workload/payments/payment_plan.h"
#include "tests/unit/runtime_fixture.h"
#include "tests/unit/scripted_server.h"

using namespace roulette;
using Catch::Contains;
using Catch::StartsWith;
using roulette::json;
using runtime::test::ScriptedServer;

namespace {

// `keys`: those of `payment`, with SERVER for the server's URL.
chaos::workload::payments::PaymentPlan payment_with(std::string keys,
                                                    const std::string& server = "http://a") {
  for (std::size_t at = 0; (at = keys.find("SERVER")) != std::string::npos;)
    keys.replace(at, 6, server);
  return chaos::workload::payments::read_payment(json::parse("{" + keys + "}"));
}

// Create without {id}, then these steps.
std::string create_then(const std::string& steps, const std::string& more = "") {
  return R"("request": {"url": "SERVER/new/{address}", "save": {"job": "/id"}, "then": [)" + steps +
         "]}" + more;
}

constexpr const char* kApprove = R"({"url": "/jobs/{job}/approve"})";
constexpr const char* kGreeting = R"(echo '{"protocol":"roulette-driver","version":1}'; )";

// Status 0 closes the connection without a response.
ScriptedServer::Script responses(const std::vector<std::pair<int, std::string>>& all) {
  return [all](std::size_t number) {
    const auto& [status, body] = all.at(std::min(number, all.size() - 1));
    if (status == 0) return ScriptedServer::Reply{"", true};
    std::string bytes = ScriptedServer::response(status, body);
    return ScriptedServer::Reply{bytes.insert(bytes.find('\n') + 1, "Connection: close\r\n"), true};
  };
}

std::vector<std::string> request_lines(const ScriptedServer& server) {
  std::vector<std::string> out = server.requests();
  for (std::string& request : out) request.erase(request.find(" HTTP/"));
  return out;
}

chaos::workload::payments::PaymentPlan driver_plan(const std::string& script,
                                                   int timeout_ms = 60'000) {
  const json driver{
      {"command", {"sh", "-c", script}}, {"timeout_ms", timeout_ms}, {"status", true}};
  return chaos::workload::payments::read_payment({{"driver", driver}});
}

// Outcomes are texts: "accepted HANDLE", "refused PROBLEM", "unknown PROBLEM", or the error.
struct Caller {
  explicit Caller(const chaos::experiment::ClientPlan& plan) {
    const auto defect = chaos::experiment::client_defect(plan, "");
    REQUIRE((defect ? defect->what : "").empty());
    client = chaos::workload::open_client(loop, plan).value();
  }

  chaos::workload::ServiceClient::Replied note() {
    return [this](const Result<chaos::workload::Reply>& reply) {
      if (!reply) {
        CHECK(reply.error().not_sent == reply.error().message.starts_with("not sent: "));
        return outcomes.push_back(chaos::unmasked(reply.error().message));
      }
      if (reply->outcome == chaos::workload::ReplyOutcome::Accepted)
        return outcomes.push_back("accepted " + chaos::unmasked(reply->handle));
      const bool refused = reply->outcome == chaos::workload::ReplyOutcome::Refused;
      outcomes.push_back((refused ? "refused " : "unknown ") + chaos::unmasked(reply->problem));
    };
  }
  void wait_until(const std::function<bool()>& done) {
    REQUIRE(loop.run_until(done, seconds(120)));
  }
  std::string next() {
    const std::size_t before = outcomes.size();
    wait_until([&] { return outcomes.size() > before; });
    return outcomes.at(before);
  }
  void begin(const std::string& key, std::size_t endpoint = 0) {
    client->submit(endpoint, {key, {{"address", "bc"}, {"amount_sat", 7}}}, note());
  }
  std::string pay(const std::string& key = "k", std::size_t endpoint = 0) {
    begin(key, endpoint);
    return next();
  }
  std::string status() {
    client->ask_status(0, {"k", {}}, note());
    return next();
  }

  runtime::EventLoop loop;
  std::unique_ptr<chaos::workload::ServiceClient> client;
  std::vector<std::string> outcomes;
};

using Lines = std::vector<std::string>;

bool ends_soon(pid_t pid) {
  runtime::EventLoop loop;
  const auto ended = [pid] {
    const auto stat = chaos::proc_stat(pid);
    return !stat || stat->state == 'Z';
  };
  for (int i = 0; i < 3000 && !ended(); ++i)
    (void)loop.run_until([] { return false; }, milliseconds(10));
  return ended();
}

}  // namespace

TEST_CASE("a retry continues at the step that got no answer, at any URL, and status has the id") {
  const ScriptedServer first(responses({{201, R"({"id":"a/b c"})"}, {0, ""}, {200, "{}"}}));
  const ScriptedServer second(responses({{200, "{}"}}));
  Caller caller(
      payment_with(R"("request": {"urls": ["SERVER/new/{address}", ")" + second.url() +
                       R"(/new/{address}"], "save": {"job": "/id"}, "then": [)" + kApprove +
                       R"(]}, "status": {"url": "/jobs/{job}", "paid": {"/state": "done"}})",
                   first.url()));
  CHECK_THAT(caller.status(), StartsWith("not sent: no response has given {job}"));
  CHECK_THAT(caller.pay(), StartsWith("step 2: "));
  CHECK(caller.pay("k", 1) == "accepted a/b c");
  CHECK(caller.status() == "accepted ");
  CHECK(request_lines(first) ==
        Lines{"POST /new/bc", "POST /jobs/a%2Fb%20c/approve", "GET /jobs/a%2Fb%20c"});
  CHECK(request_lines(second) == Lines{"POST /jobs/a%2Fb%20c/approve"});
  CHECK_THAT(caller.pay(), StartsWith("not sent: "));
}

TEST_CASE("a redirect is followed, with the credentials, only to a listed server") {
  const ScriptedServer leader(responses({{200, "{}"}}));
  const int status = GENERATE(307, 303);  // after a 303, the server may have acted on the POST
  const bool is_listed = GENERATE(true, false);
  const std::string listed = is_listed ? leader.url() : "http://127.0.0.1:1";
  const std::string outcome = is_listed && status == 307 ? "accepted " : "unknown ";
  const std::string redirect = "HTTP/1.1 " + std::to_string(status) +
                               " X\r\nLocation: " + leader.url() +
                               "/there\r\nContent-Length: 0\r\n\r\n";
  const ScriptedServer standby([&](std::size_t) { return ScriptedServer::Reply{redirect, true}; });
  Caller caller(payment_with(R"("request": {"url": "SERVER/", "body": {"to": "{address}"},
    "headers": {"X-Token": "sesame"}, "redirects": [")" +
                                 listed + "\"]}",
                             standby.url()));
  CHECK_THAT(caller.pay(), StartsWith(outcome));
  CHECK(leader.requests().size() == (outcome == "accepted " ? 1U : 0U));
  for (const std::string& request : leader.requests())
    CHECK_THAT(request, StartsWith("POST /there ") && Contains("X-Token: sesame"));
}

TEST_CASE("a request whose redirect leads nowhere has been sent") {
  const std::string redirect = "HTTP/1.1 307 X\r\nLocation: /again\r\nContent-Length: 0\r\n\r\n";
  const ScriptedServer server([&](std::size_t number) {
    return number == 0 ? ScriptedServer::Reply{redirect, false} : ScriptedServer::Reply{"", true};
  });
  Caller caller(payment_with(R"("request": {"url": "SERVER/{address}", "redirects": ["SERVER"]})",
                             server.url()));
  CHECK_THAT(caller.pay(), StartsWith("after a redirect: "));
  CHECK_FALSE(caller.client->may_retry("k"));
}

TEST_CASE("a status query by POST names the order, and cannot repeat it") {
  const ScriptedServer server(responses({{200, "{}"}}));
  const auto with_body = [&](const std::string& body) {
    return payment_with(R"("request": {"url": "SERVER/{address}", "headers": {"Once": "{id}"}},
      "status": {"url": "/state", "paid": {"/state": "done"}, "body": )" +
                            body + "}",
                        server.url());
  };
  Caller caller(with_body(R"({"order": "{id}"})"));
  CHECK(caller.status() == "accepted ");
  CHECK_THAT(server.requests().at(0), StartsWith("POST /state ") && !Contains("Once:"));
  for (const char* body : {R"({"order": "{id}", "to": "{address}"})", R"({"all": true})"}) {
    const auto defect = chaos::experiment::client_defect(with_body(body), "");
    CHECK((defect ? defect->pointer : "") == "/status");
  }
}

TEST_CASE("a step that the service could not recognise is sent once") {
  for (const char* step :
       {R"({"url": "/pay", "body": {"quote": "{job}"}})", R"({"url": "/{job}/pay/{amount_sat}"})",
        R"({"method": "GET", "url": "/pay/{address}"})", R"({"url": "/pay?quote={job}"})",
        R"({"url": "/jobs/{job}/approve", "idempotent": false})"}) {
    CAPTURE(step);
    const ScriptedServer server(responses({{200, R"({"id":7})"}, {0, ""}}));
    Caller caller(payment_with(create_then(step), server.url()));
    caller.begin("k");
    caller.begin("k");  // while the first attempt is open
    caller.wait_until([&] { return caller.outcomes.size() == 2; });
    CHECK_THAT(caller.outcomes[0], StartsWith("not sent: "));
    CHECK_THAT(caller.outcomes[1], StartsWith("step 2: "));
    CHECK_THAT(caller.pay(), StartsWith("not sent: "));
    CHECK(server.requests().size() == 2);
  }
  CHECK_FALSE(payment_with(R"("request": {"url": "SERVER/{address}", "idempotent": true})")
                  .can_duplicate());
}

TEST_CASE("an order that was created is neither unsent nor refused by a status alone") {
  const std::string refused = R"(, "refused": [409, {"status": 200, "body": {"/state": "no"}}])";
  const ScriptedServer server(
      responses({{200, R"({"id":7})"}, {409, "late"}, {200, R"({"state":"no"})"}, {409, "taken"}}));
  Caller caller(payment_with(create_then(kApprove, refused), server.url()));
  CHECK(caller.pay() == "unknown step 2: late");
  CHECK_THAT(caller.pay(), StartsWith("refused step 2: "));
  CHECK(caller.pay("other") == "refused step 1: taken");

  const runtime::test::TemporaryFolder folder;
  const ScriptedServer creates(responses({{200, R"({"id":7})"}}));
  const json absent{{"url", "/jobs/{job}"}, {"unix_socket", (folder / "absent").string()}};
  Caller cut_off(payment_with(create_then(absent.dump()), creates.url()));
  CHECK_THAT(cut_off.pay(), StartsWith("step 2: "));
  CHECK_THAT(cut_off.pay(), StartsWith("not sent: "));
}

TEST_CASE("an order that an earlier poll has placed is not refused by a status alone") {
  const ScriptedServer server(
      responses({{200, "{}"}, {202, "{}"}, {409, "busy"}, {200, "{}"}, {409, "no"}}));
  Caller caller(payment_with(R"("request": {"url": "SERVER/login", "then": [{"method": "PUT",
      "url": "/{id}/{address}", "until": {"/state": "done"}, "every_ms": 1}]}, "refused": [409])",
                             server.url()));
  CHECK(caller.pay() == "unknown step 2: busy");
  CHECK(caller.pay("other") == "refused step 2: no");
}

TEST_CASE("of the values to save, only the first one in a path is recorded") {
  const std::string body = R"({"id":"p7","code":"Sesame99"})";
  const ScriptedServer server(responses({{500, body}, {200, body}}));
  Caller caller(payment_with(R"("request": {"url": "SERVER/{id}/{address}",
      "save": {"code": "/code", "job": "/id"}, "then": [{"url": "/{job}/confirm/{code}"}]})",
                             server.url()));
  CHECK_THAT(caller.pay(), Contains("p7") && !Contains("Sesame99"));
  CHECK(caller.pay() == "accepted p7");
}

TEST_CASE("a saved value cannot change the request that it goes into") {
  const std::string step =
      R"({"url": "/{job}", "headers": {"A": "{job}"}, "body": {"n": "{job|number}"}})";
  for (const std::string& body :
       Lines{R"({"id":"a\r\nB: c"})", R"({"id":".."})", R"({"id":""})", R"({"id":{}})", "{}", "<p>",
             R"({"id":1e30})", R"({"id":"1,\"to\":2"})", std::string(100'000, '['),
             json{{"id", std::string(chaos::workload::kMaxSavedBytes + 1, '1')}}.dump()}) {
    CAPTURE(body.substr(0, 40));
    const ScriptedServer server(responses({{200, body}}));
    const std::string outcome = Caller(payment_with(create_then(step), server.url())).pay();
    CHECK_THAT(outcome, StartsWith("unknown step 1: `save`") || Contains("is not a number"));
    CHECK(server.requests().size() == 1);
  }
  const ScriptedServer server(responses({{200, R"({"id":"\"{env:HOME}"})"}}));
  Caller caller(payment_with(create_then(R"({"url": "/", "body": ["{job}"]})"), server.url()));
  CHECK(caller.pay() == "accepted ");
  CHECK_THAT(server.requests().at(1), Catch::EndsWith(R"(["\"{env:HOME}"])"));
}

TEST_CASE("an id is saved with all its digits, however its language writes it") {
  const std::string big = "340282366920938463463374607431768211455";
  for (const auto& [pointer, body, id] : std::vector<std::array<std::string, 3>>{
           {"/id", R"({"note":"\" 99999999999999999999","id":)" + big + "}", big},
           {"/id", R"({"id":18446744073709551615})", "18446744073709551615"},
           {"/id", R"({"id":7.0})", "7"},
           {"", "0b-7\r\n", "0b-7"},
           {"", "1e5", "1e5"},
           {"", R"("a")", "a"}}) {
    const ScriptedServer server(responses({{200, body}, {200, "{}"}}));
    Caller caller(payment_with(R"("request": {"url": "SERVER/{address}", "save": {"job": ")" +
                                   pointer + R"("}, "then": [{"url": "/{job}"}]})",
                               server.url()));
    CHECK(caller.pay() == "accepted " + id);
    CHECK(request_lines(server).back() == "POST /" + id);
  }
}

TEST_CASE("a saved path keeps its slashes only if the file says so, and an error tells how") {
  const ScriptedServer server(responses({{200, R"({"id":"p/1/op:a b"})"}, {404, "no"}}));
  CHECK_THAT(Caller(payment_with(create_then(kApprove), server.url())).pay(),
             Contains("%2F") && Contains("{job|path}"));
  const std::string step = create_then(R"({"url": "/v1/{job|path}"})");
  const ScriptedServer kept(responses({{200, R"({"id":"/p/1/op:a b?"})"}}));
  CHECK_THAT(Caller(payment_with(step, kept.url())).pay(), StartsWith("accepted"));
  CHECK(request_lines(kept).back() == "POST /v1/p/1/op:a%20b%3F");
  const ScriptedServer climbing(responses({{200, R"({"id":"p/../../admin"})"}}));
  CHECK_THAT(Caller(payment_with(step, climbing.url())).pay(), Contains("dot segment"));
  CHECK(climbing.requests().size() == 1);
}

TEST_CASE("a link from a header is followed on the request's own server") {
  const ScriptedServer other(responses({{200, "{}"}}));
  const std::string location = R"({"header": "location"})";
  for (const auto& [source, header, url, path] : std::vector<std::array<std::string, 4>>{
           {location, "Location: /jobs/a%2Fb?v=1#top", "{job}", "/jobs/a%2Fb?v=1"},
           {location, "Location: /jobs/7?v=1", "{job}/state?w=2", "/jobs/7/state?w=2&v=1"},
           {location, "Location: ../jobs/7{?fields}", "{job}", "/v1/jobs/7"},
           {location, "Location: " + other.url() + "/jobs/7", "{job}", "/jobs/7"},
           {R"({"link": "Monitor"})", R"(Link: </a,b>; rel=self, </c>; rel="next monitor")",
            "{job}", "/c"},
           {R"({"cookie": "job"})", "Set-Cookie: jobs=1\r\nSet-Cookie: job=7; Path=/", "/{job}",
            "/7"},
           {location, "Location: mailto:a@b", "{job}", ""},
           {location, "Location: /a\r\nLocation: /b", "{job}", ""},
           {location, "Other: /a", "{job}", ""}}) {
    CAPTURE(header);
    const std::string response =
        "HTTP/1.1 202 X\r\nConnection: close\r\n" + header + "\r\nContent-Length: 0\r\n\r\n";
    const ScriptedServer server([&](std::size_t) { return ScriptedServer::Reply{response, true}; });
    Caller caller(payment_with(R"("request": {"url": "SERVER/v1/new/{address}", "save": {"job": )" +
                                   source + R"(}, "then": [{"method": "GET", "url": ")" + url +
                                   R"("}]})",
                               server.url()));
    CHECK_THAT(caller.pay(), StartsWith(path.empty() ? "unknown step 1: `save`" : "accepted"));
    CHECK(request_lines(server).back() == (path.empty() ? "POST /v1/new/bc" : "GET " + path));
  }
  CHECK(other.requests().empty());
  CHECK_FALSE(payment_with(create_then(R"({"url": "{job}"})")).can_repeat(1));
}

TEST_CASE("a later step gets neither the idempotency key nor credentials for another server") {
  const ScriptedServer server(responses({{200, R"({"id":"Sesame99"})"}}));
  const ScriptedServer other(responses({{500, "bad Sesame99"}}));
  Caller caller(payment_with(
      R"("request": {"url": "SERVER/{address}", "headers": {"Key": "{id}", "Who": "me"},
         "save": {"ticket": "/id"}, "then": [{"url": "/two"}, {"url": ")" +
          other.url() + R"(", "body": ["{ticket}"]}]})",
      server.url()));
  CHECK(caller.pay() == "unknown step 3: bad ***");
  CHECK_THAT(server.requests().at(1), Contains("Who: me") && !Contains("Key:"));
  CHECK_THAT(other.requests().at(0), !Contains("Who:"));
}

TEST_CASE("a step is polled until its test holds or its time is up") {
  const std::string poll = R"({"url": "/{job}", "until": {"/state": "done"}, "every_ms": 1)";
  const ScriptedServer server(
      responses({{202, R"({"id":7})"}, {202, "{}"}, {200, "{}"}, {200, R"({"state":"done"})"}}));
  const std::string accepted = R"(, "accepted": [202])";
  CHECK(Caller(payment_with(create_then(poll + "}", accepted), server.url())).pay() ==
        "accepted 7");
  CHECK(request_lines(server) == Lines{"POST /new/bc", "GET /7", "GET /7", "GET /7"});
  const ScriptedServer never(responses({{200, R"({"id":7})"}}));
  Caller caller(payment_with(create_then(poll + R"(, "timeout_ms": 50})"), never.url()));
  CHECK_THAT(caller.pay(), Contains("step 2: ") && Contains("within"));
}

TEST_CASE("an entry of `unknown` overrides an accepted or refused status") {
  const ScriptedServer server(
      responses({{400, R"({"code":"busy"})"}, {202, "later"}, {400, "no"}}));
  Caller caller(payment_with(R"("request": {"url": "SERVER/{id}/{address}"}, "refused": [400],
      "unknown": [202, {"status": 400, "body": {"/code": "busy"}}])",
                             server.url()));
  CHECK_THAT(caller.pay(), StartsWith("unknown "));
  CHECK(caller.pay() == "unknown later");
  CHECK(caller.pay() == "refused no");
}

TEST_CASE("a request or driver that cannot work is refused at its place") {
  const std::string driver = R"("driver": {"command": ["d"]})";
  for (const auto& [keys, place] : std::vector<std::pair<std::string, std::string>>{
           {"", ""},
           {create_then(kApprove, ", " + driver), ""},
           {driver + R"(, "accepted": [200])", "/accepted"},
           {driver + R"(, "status": {"paid": {"/a": 1}})", "/status"},
           {R"("request": {"body": ["{address}"]})", "/request"},
           {R"("request": {"urls": ["SERVER/{address}", "ftp://b"]})", "/request/urls/1"},
           {R"("request": {"urls": ["SERVER/{id}/{address}", "SERVER/{address}"]})",
            "/request/urls"},
           {R"("request": {"url": "SERVER/{address}", "save": {"id": "/id"}})", "/request/save"},
           {R"("request": {"url": "SERVER/{address}/{job}", "save": {"job": "/id"}})",
            "/request/url"},
           {R"("request": {"url": "SERVER/{address}", "signature": "/s"})", "/request/signature"},
           {create_then(R"({"url": "/{job}", "every_ms": 9})"), "/request/then/0/every_ms"},
           {create_then(R"({"url": "http://{job}/"})"), "/request/then/0/url"},
           {create_then(R"({"urls": ["SERVER", "SERVER"]})"), "/request/then/0/urls"},
           {create_then(R"({"method": "POST", "url": "/pay", "until": {"/a": 1}})"),
            "/request/then/0/until"},
           {create_then(kApprove, R"(, "status": {"url": "/all", "paid": {"/a": 1}})"), "/status"},
           {create_then(kApprove, R"(, "accepted": [200], "unknown": [200])"), "/unknown"}}) {
    CAPTURE(keys);
    CHECK(chaos::workload::payments::payment_defect(payment_with(keys))
              .value_or(chaos::PlanDefect{})
              .pointer == "/payment" + place);
  }
}

TEST_CASE("keys that only a payment honours are refused for signing") {
  for (const auto& [keys, place] : std::vector<std::pair<std::string, std::string>>{
           {R"({"driver": {"command": ["d"], "status": true}})", "/driver/status"},
           {R"({"driver": {"command": ["d"], "idempotent": false}})", "/driver/idempotent"},
           {R"({"request": {"url": "http://a", "then": [{"url": "/", "idempotent": false}]}})",
            "/request/then/0/idempotent"}}) {
    const auto plan = chaos::experiment::read_client_plan(json::parse(keys), {"sign", {}, true});
    CHECK(chaos::experiment::client_defect(plan, "").value_or(chaos::PlanDefect{}).pointer ==
          place);
  }
}

TEST_CASE("a driver answers in any order, gets its handle back, and is not asked twice") {
  ::setenv("DRIVER_TEST_TOKEN", "Sesame99", 1);
  Caller caller(driver_plan(std::string(kGreeting) + R"(read a; read b
      echo '{"id":2,"outcome":"refused","error":"bad '$DRIVER_TEST_TOKEN'"}'
      echo '{"id":1,"outcome":"ok","handle":"h1"}'
      read c; case $c in *'"handle":"h1"'*'"op":"status"'*)
        echo '{"id":3,"outcome":"ok","result":{"state":"paid"}}';; *) exit 1;; esac; read d)"));
  caller.begin("k");
  caller.begin("other");
  caller.wait_until([&] { return caller.outcomes.size() == 2; });
  CHECK(caller.outcomes == Lines{"refused bad ***", "accepted h1"});
  CHECK(caller.status() == "accepted ");
  CHECK_THAT(caller.pay(), StartsWith("not sent: "));
  CHECK(caller.client->problem().empty());
}

TEST_CASE("a driver may write its ids as numbers or as strings") {
  Caller caller(driver_plan(std::string(kGreeting) + R"(read a
      echo '{"id":"1","outcome":"ok","handle":17}'
      read b; case $b in *'"handle":17,'*)
        echo '{"id":2.0,"outcome":"ok","result":{"state":"paid"}}';; *) exit 1;; esac; read c)"));
  CHECK(caller.pay() == "accepted 17");
  CHECK(caller.status() == "accepted ");
  CHECK(caller.client->problem().empty());
}

TEST_CASE("a driver that dies, floods or breaks the protocol gives no answer and a problem") {
  const std::string ok = R"('{"id":1,"outcome":"ok"}')";
  for (const auto& [script, problem] : std::vector<std::pair<std::string, std::string>>{
           {"echo Sesame >&2; exit 3", "exited with status 3"},
           {"sleep 600 & kill -9 $$", "was killed by signal 9"},
           {"exec >&-", "closed its standard output"},
           {"echo Sesame", "is not a JSON object"},
           {"yes ''", "is not a JSON object"},
           {"cat /dev/zero", "wrote a line of more than"},
           {"cat /dev/zero >&2", "to its standard error"},
           {"yes " + ok, "answers request 1 again"},
           {R"(echo '{"id":3,"outcome":"ok"}')", "does not have the `id` of a request"},
           {R"(echo '{"id":2,"outcome":"fine"}')", "has an `outcome` other than"},
           {R"(echo '{"id":2,"outcome":"ok","handle":[]}')", "has a `handle` that"}}) {
    CAPTURE(script);
    Caller caller(driver_plan(kGreeting + ("read a; read b; " + script) + "; sleep 600"));
    caller.begin("a");
    caller.begin("b");
    caller.wait_until([&] { return caller.client->broken(); });
    CHECK_THAT(caller.client->problem(), Contains(problem) && !Contains("Sesame"));
    REQUIRE(caller.outcomes.size() == 2);
    CHECK(caller.outcomes.back() == caller.client->problem());
    CHECK_THAT(caller.pay("c"), StartsWith("not sent: "));
  }
}

TEST_CASE("a driver that hangs is a problem until it answers again") {
  Caller caller(
      driver_plan(std::string(kGreeting) + R"(read a; read b; echo '{"id":1,"outcome":"ok"}'
      echo '{"id":2,"outcome":"unknown"}'; read c)",
                  1));
  CHECK(caller.pay("a") == "no answer from the driver within 1 ms");
  CHECK_THAT(caller.client->problem(), StartsWith("the driver stopped answering"));
  caller.begin("b");
  caller.wait_until(
      [&] { return caller.outcomes.size() == 2 && caller.client->problem().empty(); });
  CHECK_THAT(caller.outcomes.back(), !StartsWith("accepted"));
}

TEST_CASE("a signature that a driver returns too late to be checked is a problem") {
  Caller caller(driver_plan(std::string(kGreeting) + R"(read a; read b
      echo '{"id":1,"outcome":"ok","result":{"signature":"ab"}}'; read c)",
                            1));
  CHECK(caller.pay("a") == "no answer from the driver within 1 ms");
  caller.begin("b");
  caller.wait_until([&] { return caller.client->problem().ends_with("driver's timeout_ms"); });
}

TEST_CASE("a driver that stops reading takes bounded memory and time") {
  Caller caller(driver_plan(std::string(kGreeting) + "sleep 600", 1));
  for (std::size_t i = 0; i <= chaos::workload::kMaxOpenCalls; ++i)
    caller.begin(std::string(600, 'k') + std::to_string(i));
  caller.wait_until([&] { return caller.outcomes.size() > chaos::workload::kMaxOpenCalls; });
  CHECK(caller.client->problem() == "the driver stopped reading its standard input");
  CHECK(std::ranges::count(caller.outcomes, "not sent: 2048 requests are waiting for the driver") ==
        1);
}

TEST_CASE("a driver that does not greet keeps the run from starting") {
  runtime::EventLoop loop;
  const auto error = [&](const std::string& script) {
    return chaos::unmasked(chaos::workload::open_client(loop, driver_plan(script)).error().message);
  };
  CHECK_THAT(error("echo no module, password=$0 >&2; exit 1"),
             Catch::EndsWith("no module, password=***"));
  CHECK_THAT(error(R"(echo '{"protocol":"roulette-driver","version":2}'; sleep 600)"),
             Contains("is not the greeting"));
  CHECK_FALSE(
      chaos::workload::check_client(payment_with(R"("driver": {"command": ["./absent"]})")).ok());
}

TEST_CASE("a driver's children end with the client, also when the tool is killed") {
  const runtime::test::TemporaryFolder folder;
  const std::string file = (folder / "pid").string();
  const auto plan = driver_plan("sleep 600 & echo $! >" + file + "; " + kGreeting + "wait");
  const auto grandchild = [&] {
    pid_t pid = 0;
    REQUIRE(static_cast<bool>(std::ifstream(file) >> pid));
    return pid;
  };
  { const Caller caller(plan); }
  CHECK(ends_soon(grandchild()));
  std::filesystem::remove(file);
  const pid_t tool = ::fork();
  REQUIRE(tool >= 0);
  if (tool == 0) {
    runtime::EventLoop loop;
    const auto client = chaos::workload::open_client(loop, plan);
    ::kill(::getpid(), SIGKILL);
  }
  ::waitpid(tool, nullptr, 0);
  CHECK(ends_soon(grandchild()));
}
