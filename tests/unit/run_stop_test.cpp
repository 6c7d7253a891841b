// The user's own figures as reasons to stop, and the list that is executed before a run.
#include <catch2/catch.hpp>

#include <fstream>

#include "chaos/base/text/masks.h"
#include "chaos/engine/kpi_watch.h"
#include "chaos/engine/preflight.h"
#include "chaos/experiment/experiment.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"
#include "tests/unit/runtime_fixture.h"
#include "tests/unit/scripted_server.h"
#include "tests/unit/system_run.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::experiment;

namespace {

constexpr Duration kStopTimeout = seconds(20);

// The experiment with one more key of its extension.
Result<Experiment> with(const std::string& more) {
  return parse_experiment(roulette::test::system_experiment() + "    " + more + "\n",
                          "payout.yaml");
}

void check_refused(const std::string& more, const std::string& why) {
  const auto read = with(more);
  REQUIRE_FALSE(read.ok());
  INFO(read.error().message);
  CHECK(read.error().kind == ErrorKind::Usage);
  CHECK(read.error().message.find(why) != std::string::npos);
}

KpiRule program(const std::string& script, Bound bound = Bound::Above) {
  KpiRule rule;
  rule.bound = bound;
  rule.command = {"/bin/sh", "-c", script};
  return rule;
}

// Another thread asks, which wakes no loop.
KpiReading read_kpi(const KpiRule& rule) {
  runtime::EventLoop loop;
  KpiWatch watch({rule});
  const Instant until = loop.now() + kStopTimeout;
  while (!watch.latest(0).asked && loop.now() < until)
    (void)loop.run_until([] { return false; }, milliseconds(5));
  REQUIRE(watch.latest(0).asked);
  return watch.latest(0);
}

}  // namespace

TEST_CASE("a stop rule names one figure and which way is worse") {
  CHECK(with("stop: [{prometheus: 'http://127.0.0.1:9090', query: up, below: 1, for_ms: 0}]").ok());
  CHECK(with("stop: [{http: 'http://127.0.0.1:8080/healthz', for_ms: 2000}]").ok());
  CHECK(with("stop: [{command: [./open-payments], above: 100, for_ms: 2000}]").ok());
  CHECK(with("stop: [{metric: p99_ms, above: 100, for_ms: 2000}]").ok());
  check_refused("stop: [{above: 1, for_ms: 0}]", "exactly one of");
  check_refused("stop: [{metric: p99_ms, command: [a], above: 1, for_ms: 0}]", "exactly one of");
  check_refused("stop: [{metric: p99_ms, for_ms: 0}]", "no other bound");
  check_refused("stop: [{command: [a], above: 1, below: 1, for_ms: 0}]", "one bound");
  check_refused("stop: [{prometheus: 'http://127.0.0.1:9090', above: 1, for_ms: 0}]", "query");
  CHECK(with("stop: [{http: 'https://localhost/', tls: {ca: ca.pem}, for_ms: 0}]").ok());
  check_refused("stop: [{http: 'localhost:80', for_ms: 0}]", "http://");
  check_refused("stop: [{http: 'http://u:p@localhost/', for_ms: 0}]", "{basic: FILE}");
  check_refused("stop: [{http: 'http://localhost/', no_data: 0, for_ms: 0}]", "`prometheus`");
  check_refused("stop: [{command: [a], tls: {ca: ca.pem}, for_ms: 0}]", "`tls` apply only");
  check_refused("stop: [{http: 'http://127.0.0.1/', above: 1, for_ms: 0}]", "no bound");
}

TEST_CASE("Prometheus' answer is one number, or none") {
  const auto vector = [](const std::string& series) {
    return prometheus_value(R"({"status":"success","data":{"resultType":"vector","result":[)" +
                            series + "]}}");
  };
  const std::string one = R"({"metric":{},"value":[1766544000.1,"0.25"]})";
  CHECK(vector(one).value() == 0.25);
  CHECK_FALSE(vector("").ok());
  CHECK_FALSE(vector(one + "," + one).ok());
  CHECK_FALSE(vector(R"({"metric":{},"value":[1,"NaN"]})").ok());
  CHECK(prometheus_value(R"({"data":{"resultType":"scalar","result":[1,"7"]}})").value() == 7);
  CHECK_FALSE(prometheus_value("<html>").ok());
}

TEST_CASE("Prometheus' reason is shown, and no_data stands for NaN and for no series only") {
  using runtime::test::ScriptedServer;
  const auto ask = [](int status, const std::string& body, const std::string& more) {
    const ScriptedServer server([&](std::size_t) {
      return ScriptedServer::Reply{ScriptedServer::response(status, body), true};
    });
    const auto experiment = with("stop: [{prometheus: '" + server.url() +
                                 "/prom/?tenant=a', query: 'a{id}/b', above: 1, for_ms: 0, "
                                 "headers: {X-Scope: ours}" +
                                 more + "}]");
    REQUIRE(experiment.ok());
    const KpiReading reading = read_kpi(run_rules(*experiment)->kpis.at(0));
    const std::string request = server.requests().at(0);
    CHECK(request.starts_with("GET /prom/api/v1/query?query=a%7Bid%7D%2Fb&tenant=a HTTP/1.1"));
    CHECK(request.find("X-Scope: ours") != std::string::npos);
    return reading;
  };
  const std::string error = R"({"status":"error","errorType":"bad_data","error":"no function"})";
  CHECK(chaos::unmasked(ask(400, error, ", no_data: 0").why) == "answered 400: no function");
  CHECK(chaos::unmasked(ask(200, error, ", no_data: 0").why) == "answered 200: no function");
  for (const std::string series : {"", R"({"metric":{},"value":[1,"NaN"]})"}) {
    const std::string body = R"({"data":{"resultType":"vector","result":[)" + series + "]}}";
    CHECK(ask(200, body, "").why.find("add `no_data: NUMBER`") != std::string::npos);
    CHECK(ask(200, body, ", no_data: 0.5").value == 0.5);
  }
}

TEST_CASE("a program's figure is its last word, and who fails has none") {
  CHECK(read_kpi(program("echo open payments: 12")).value == 12.0);
  CHECK_FALSE(read_kpi(program("echo 12; exit 3")).value);
  CHECK_FALSE(read_kpi(program("echo many")).value);
  CHECK(read_kpi(program("true", Bound::None)).value);
  CHECK_FALSE(read_kpi(program("false", Bound::None)).value);
}

TEST_CASE("an address is well while it answers 2xx") {
  runtime::EventLoop loop;
  int status = 200;
  runtime::HttpServer server(
      loop, runtime::HttpServer::Options{.handler = [&](const runtime::HttpRequest& request,
                                                        const runtime::HttpResponder& respond) {
        respond({.status = request.path == "/healthz" ? status : 404, .body = "{}"});
      }});
  const auto port = server.listen("127.0.0.1", 0);
  REQUIRE(port.ok());
  KpiRule rule;
  rule.for_ms = 50;
  rule.http = "http://127.0.0.1:" + std::to_string(*port) + "/healthz";
  KpiWatch watch({rule});
  CHECK(loop.run_until([&] { return watch.latest(0).value.has_value(); }, kStopTimeout));
  CHECK(watch.all_there().ok());
  status = 503;
  CHECK(loop.run_until([&] { return !watch.latest(0).value.has_value(); }, kStopTimeout));
  CHECK(chaos::unmasked(watch.latest(0).why) == "answered 503: {}");
  // And that stops a run, once it has lasted.
  const auto at = [](std::int64_t ms) { return Instant{} + milliseconds(ms); };
  CHECK_FALSE(watch.broken(at(0)));
  CHECK_FALSE(watch.broken(at(49)));
  CHECK(watch.broken(at(50)).value_or("").find("answered 503") != std::string::npos);
}

TEST_CASE("what must be in order before a run is looked at, and all that is not is told") {
  const runtime::test::TemporaryFolder folder;
  const auto result_of_list = [&](const std::string& list) {
    const auto experiment = with("preflight: " + list);
    INFO((experiment ? "" : experiment.error().message));
    REQUIRE(experiment.ok());
    std::size_t lines = 0;
    const Status found = preflight(*experiment, run_rules(*experiment)->preflight,
                                   folder.path().string(), [&](const std::string&) { ++lines; });
    CHECK(lines == run_rules(*experiment)->preflight.size());
    return found ? "" : found.error().message;
  };
  const std::string mark = (folder / "restored").string();
  CHECK(result_of_list("[{check: a backup restores, command: [touch, " + mark +
                       "]}, {check: disk, "
                       "least_mb: 1}]")
            .empty());
  CHECK(std::filesystem::exists(mark));
  const std::string wrong = result_of_list(
      "[{check: disk, least_mb: 1000000000}, {check: targets}, {check: a backup restores, "
      "command: [sh, -c, 'echo no such table; exit 1']}]");
  CHECK(wrong.find("are required") != std::string::npos);
  CHECK(wrong.find("part payout") != std::string::npos);
  CHECK(chaos::unmasked(wrong).find("no such table") != std::string::npos);
  check_refused("preflight: [{check: a backup restores}]", "needs a `command`");
  check_refused("preflight: [{check: disk, command: [df]}]", "another name");
}
