// Payment requests from a template: what is sent, where secrets come from, and which templates are
// refused.
#include <cstdlib>
#include <fstream>
#include <functional>

#include <catch2/catch.hpp>

#include "chaos/base/http/filled_request.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::base;
using chaos::base::HeaderValue;
using roulette::json;

namespace {

const RequestValues kOrder{{"id", "0f1e"},
                           {"address", "bcrt1qaddress"},
                           {"amount_sat", "123456789"},
                           {"amount_btc", "1.23456789"}};

// `system:` as a file has it.
json file() {
  return json::parse(R"({
    "chain": {"rpc": "http://127.0.0.1:18443", "cookie": "/srv/.cookie", "confirmations": 2},
    "parts": {"payout": {"pid_file": "/run/payout.pid", "executable": "/usr/bin/payout",
                         "start": ["payout"], "ready": {"tcp": "127.0.0.1:8080"},
                         "returns_within_ms": 5000}},
    "taps": {"node-rpc": {"listen": "127.0.0.1:18500", "to": "127.0.0.1:18443"}},
    "payment": {"request": {"url": "http://127.0.0.1:8080/payouts/{id}?to={address}",
                            "headers": {"Idempotency-Key": "key-{id}"},
                            "body": {"to": "{address}", "btc": "{amount_btc}",
                                     "exact": "{amount_btc|number}", "n": "{amount_sat|number}"}},
                "accepted": [200, 202], "refused": [409],
                "status": {"url": "http://127.0.0.1:8080/payouts/{id}",
                           "paid": {"/state": "done", "/depth": 1}, "failed": {"/state": "failed"}},
                "paid_within_s": 30}})");
}

std::string defect(const std::function<void(json&)>& change) {
  json changed = file();
  change(changed);
  const auto found = chaos::experiment::defect_of(chaos::experiment::read_system(changed));
  return found ? found->pointer + ": " + found->what : "";
}

}  // namespace

TEST_CASE("a payment request is the file's template with this payment in it") {
  const chaos::experiment::SystemPlan system = chaos::experiment::read_system(file());
  CHECK_FALSE(chaos::experiment::defect_of(system).has_value());
  const auto& plan = chaos::workload::payments::payout_plan(system);
  const auto filled = render(plan.payment.request, kOrder);
  REQUIRE(filled.ok());
  const CurlRequest* const call = &filled->request;
  CHECK(call->method == "POST");
  CHECK(call->url == "http://127.0.0.1:8080/payouts/0f1e?to=bcrt1qaddress");
  CHECK(call->headers == runtime::HttpFields{{"Idempotency-Key", "key-0f1e"}});
  CHECK(call->body ==
        R"({"btc":"1.23456789","exact":1.23456789,"n":123456789,"to":"bcrt1qaddress"})");
  CHECK(plan.payment.can_duplicate());
  CHECK(render(plan.payment.status->request, kOrder)->request.url ==
        "http://127.0.0.1:8080/payouts/0f1e");
  CHECK(render(plan.payment.status->request, kOrder)->request.method == "GET");
}

TEST_CASE("secrets are read from the environment and from files when a request is made") {
  runtime::test::TemporaryFolder folder;
  const std::string path = (folder / "token").string();
  RequestTemplate request = chaos::experiment::read_system(file()).workload->client_plan().request;
  request.headers = {{"Authorization", {HeaderValue::From::Environment, "SYSTEM_TEST_TOKEN"}},
                     {"X-Token", {HeaderValue::From::File, path}}};
  ::unsetenv("SYSTEM_TEST_TOKEN");
  CHECK(render(request, kOrder).error().message ==
        "header Authorization: the environment has no variable SYSTEM_TEST_TOKEN, or it is empty");
  ::setenv("SYSTEM_TEST_TOKEN", "Bearer one", 1);
  CHECK_FALSE(render(request, kOrder).ok());
  std::ofstream(path) << "two\n";
  const auto call = render(request, kOrder);
  REQUIRE(call.ok());
  CHECK(call->request.headers ==
        runtime::HttpFields{{"Authorization", "Bearer one"}, {"X-Token", "two"}});
  request.headers[1].second.from = HeaderValue::From::UserAndPassword;
  std::ofstream(path) << "Aladdin:open sesame\n";  // RFC 7617
  CHECK(render(request, kOrder)->request.headers[1].second == "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
  std::ofstream(path) << "u:p \r\n \r\n";  // the password ends with a space
  CHECK(render(request, kOrder)->request.headers[1].second == "Basic dTpwIA==");
  std::ofstream(path) << "two\nInjected: header\n";
  const auto refused = render(request, kOrder);
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message.find("more than one line") != std::string::npos);
  CHECK(refused.error().message.find("Injected") == std::string::npos);
}

TEST_CASE("a system that cannot work as it is written is refused with what to write instead") {
  const auto request = [](json& f) -> json& { return f["payment"]["request"]; };
  CHECK(defect([&](json& f) { request(f)["url"] = "ftp://127.0.0.1:1/"; }) ==
        "/payment/request/url: a URL begins with http:// or https://");
  CHECK(defect([&](json& f) {
          request(f)["body"]["to"] = "{adress}";
        }).starts_with("/payment/request/body/to: {adress} means nothing here; there are {id}"));
  CHECK(defect([&](json& f) {
          request(f)["body"]["n"] = "{amount_sat|number} sat";
        }).find("must be alone in its quotes") != std::string::npos);
  CHECK(defect([&](json& f) {
          request(f)["url"] = "http://127.0.0.1:8080/";
          request(f)["body"].erase("to");
        }).starts_with("/payment/request: the request has no {address}"));
  CHECK(defect([](json& f) { f["payment"]["refused"] = {200}; }) ==
        "/payment/refused: HTTP 200 is both accepted and refused");
  CHECK(defect([](json& f) {
          f["payment"]["status"]["paid"] = {{"state", 1}};
        }).find("'state' is not a JSON pointer: write /state") != std::string::npos);
  CHECK(defect([](json& f) {
          f["payment"]["status"]["url"] = "http://127.0.0.1:1/x";
        }).starts_with("/payment/status: the URL does not identify the order"));
  CHECK(defect([](json& f) { f["parts"]["payout"]["command"] = {"payout"}; }) ==
        "/parts/payout: a part has exactly one of pid_file, systemd, container and command, "
        "or service, or pods");
  CHECK(defect([](json& f) {
          f["parts"]["payout"].erase("executable");
        }).starts_with("/parts/payout: a pid_file needs the executable"));
  CHECK(defect([](json& f) { f["taps"]["payout"] = f["taps"]["node-rpc"]; }) ==
        "/taps/payout: a part has this name, too: rename the tap");
  CHECK(defect([](json& f) {
          f["taps"]["node-rpc"]["to"] = "127.0.0.1:18500";
        }).starts_with("/taps/node-rpc: it would talk to itself"));
}

TEST_CASE("a point of a tap names tap, method and moment") {
  const auto point =
      chaos::experiment::parse_tap_point("node-rpc.sendrawtransaction.answer.before");
  REQUIRE(point.has_value());
  CHECK(point->tap == "node-rpc");
  CHECK(point->method == "sendrawtransaction");
  CHECK(point->answer);
  CHECK_FALSE(chaos::experiment::parse_tap_point("a.b.request.before")->answer);
  for (const char* wrong : {"", "a.b.answer", "a.b.answer.after", ".b.answer.before",
                            "a..answer.before", "a.answer.before", "b.before"})
    CHECK_FALSE(chaos::experiment::parse_tap_point(wrong).has_value());
}
