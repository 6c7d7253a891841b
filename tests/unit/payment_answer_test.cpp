// What a service's response means, and its error text without secrets.
#include "chaos/workload/payments/payment_answer.h"
#include "chaos/workload/client/response_error.h"

#include <catch2/catch.hpp>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/payer.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/base/utf8.h"
#include "common/bitcoin/order_address.h"
#include "common/json/json.h"

using namespace roulette;
using namespace roulette::chaos::workload::payments;
using roulette::json;

namespace {

// `more`: keys of `payment` that differ from the simplest one.
chaos::experiment::SystemPlan plan_with(const std::string& more) {
  json file = json::parse(R"({"chain": {"rpc": "http://node", "cookie": "c"}, "parts": {},
    "payment": {"request": {"url": "http://pay/{id}/{address}"}, "accepted": [200, 202]}})");
  file["payment"].merge_patch(json::parse("{" + more + "}"));
  return chaos::experiment::read_system(file);
}

chaos::workload::ReplyOutcome outcome(const std::string& more, int status,
                                      const std::string& body) {
  const chaos::experiment::SystemPlan plan = plan_with(more);
  REQUIRE_FALSE(chaos::experiment::defect_of(plan).has_value());
  return chaos::workload::response_meaning(payout_plan(plan).payment, 0,
                                           {.status = status, .body = body},
                                           json::parse(body, nullptr, false));
}

std::string text_of(const std::string& body, const std::vector<std::string>& secrets = {}) {
  return chaos::unmasked(chaos::workload::error_text({.status = 500, .body = body}, secrets));
}

}  // namespace

TEST_CASE("an answer that is neither accepted nor refused says nothing") {
  const std::string refused = R"("refused": [409])";
  CHECK(outcome(refused, 202, "") == chaos::workload::ReplyOutcome::Accepted);
  CHECK(outcome(refused, 409, "") == chaos::workload::ReplyOutcome::Refused);
  for (const int status : {201, 301, 400, 401, 500, 503})
    CHECK(outcome(refused, status, "") == chaos::workload::ReplyOutcome::Unknown);
}

TEST_CASE("an error under an accepted HTTP status is neither a promise nor a refusal") {
  for (const char* body :
       {R"({"jsonrpc":"2.0","error":{"code":-6,"message":"Insufficient funds"},"id":1})",
        R"({"jsonrpc":"2.0","error":{"code":0,"message":""},"id":1})",
        R"({"result":null,"error":"no funds","id":1})",
        R"([{"result":true,"error":null,"id":1},{"result":null,"error":{"code":-6},"id":2}])",
        R"({"error":"no funds"})",
        R"({"Error":true})",
        R"({"error":["EFunding:Invalid"]})",
        R"({"success":false})",
        R"({"success":0})",
        R"({"ok":false})",
        R"({"errorCode":17})",
        R"({"data":{"pay":null},"errors":[{"message":"no funds"}]})",
        R"({"status":"error"})",
        R"({"status":"FAILED"})",
        R"({"state":"rejected"})",
        R"({"code":500,"msg":"x"})",
        R"({"code":-2010})",
        "\xef\xbb\xbf{\"ok\":false}",
        R"({"error":"cut o)",
        "Error: no funds"}) {
    CAPTURE(body);
    CHECK(outcome("", 200, body) == chaos::workload::ReplyOutcome::Unknown);
  }
}

TEST_CASE("a success that has fields for errors is accepted") {
  for (const char* body :
       {"", "OK", "\"ab12\"", "[]", "7", R"({"result":"ab12","error":null,"id":1})",
        R"({"jsonrpc":"2.0","result":"ab12","id":1})", R"({"error":[],"result":{"refid":"a"}})",
        R"({"error":"","errors":{},"errorCode":0,"success":true})", R"({"error":false})",
        R"({"error":{"code":0,"message":"OK"}})", R"({"code":200,"status":"pending"})",
        R"({"status":1,"paid":false})", R"({"id":"a","history":[{"error":"timeout"}]})"}) {
    CAPTURE(body);
    CHECK(outcome("", 200, body) == chaos::workload::ReplyOutcome::Accepted);
  }
  CHECK(outcome(R"("accepted": [409])", 409, R"({"error":"exists"})") ==
        chaos::workload::ReplyOutcome::Accepted);
  CHECK(outcome(R"("status": {"url": "http://pay/{id}", "paid": {"/state": "done"},
                              "failed": {"/state": "failed"}})",
                200, R"({"state":"failed"})") == chaos::workload::ReplyOutcome::Accepted);
}

TEST_CASE("a JSON-RPC call is accepted only with a result") {
  const std::string call = R"("request": {"body": {"jsonrpc": "2.0", "id": "{id}"}})";
  CHECK(outcome(call, 200, R"({"result":null})") == chaos::workload::ReplyOutcome::Accepted);
  CHECK(outcome(call, 200, "<html>Sign in</html>") == chaos::workload::ReplyOutcome::Unknown);
  CHECK(outcome(R"("accepted": [500])", 500, R"({"result":null,"error":{"code":-6},"id":1})") ==
        chaos::workload::ReplyOutcome::Unknown);
}

TEST_CASE("accepted and refused can test the body") {
  const std::string rules = R"(
    "accepted": [{"status": 200, "has": ["/result"]}, {"status": 200, "body": {"/error/code": 9}}],
    "refused": [400, {"status": 200, "body": {"/error/code": -6}}])";
  CHECK(outcome(rules, 200, R"({"result":"ab"})") == chaos::workload::ReplyOutcome::Accepted);
  CHECK(outcome(rules, 200, R"({"error":{"code":9}})") == chaos::workload::ReplyOutcome::Accepted);
  CHECK(outcome(rules, 200, R"({"result":null,"error":{"code":-6}})") ==
        chaos::workload::ReplyOutcome::Refused);
  CHECK(outcome(rules, 400, "") == chaos::workload::ReplyOutcome::Refused);
  for (const char* body : {R"({"error":{"code":-4}})", R"({"error":{"code":"-6"}})", "{}", "",
                           R"({"result":"ab","error":{"code":-6}})"})
    CHECK(outcome(rules, 200, body) == chaos::workload::ReplyOutcome::Unknown);
  CHECK(outcome(rules, 201, R"({"result":"ab"})") == chaos::workload::ReplyOutcome::Unknown);
  const json terms = json::parse(chaos::experiment::terms_json(plan_with(rules)));
  CHECK(terms.at("accepted").dump() + terms.at("refused").dump() == "[200][200,400]");
}

TEST_CASE("a test of the body that cannot work is refused") {
  const auto defect = [](const std::string& more) {
    return chaos::experiment::defect_of(plan_with(more)).value_or(chaos::PlanDefect{}).what;
  };
  CHECK(defect(R"("accepted": [{"body": {"/ok": true}}])").starts_with("each entry needs an HTTP"));
  CHECK(defect(R"("accepted": [4294967496])").starts_with("each entry needs an HTTP"));
  CHECK(defect(R"("refused": [{"status": 200, "has": ["error"]}])").starts_with("'error' is no"));
  CHECK(defect(R"("refused": [{"status": 200}])") == "HTTP 200 is both accepted and refused");
}

TEST_CASE("a service's own state is read by its JSON pointers, all of which must hold") {
  const chaos::experiment::SystemPlan system = plan_with(R"("status": {"url": "http://pay/{id}",
    "paid": {"/state": "done", "/depth": 1}, "failed": {"/state": "failed"}})");
  const PaymentPlan& plan = payout_plan(system).payment;
  const auto reported = [&](int code, const std::string& body) {
    chaos::workload::Reply reply;
    reply.outcome = code == 200 ? chaos::workload::ReplyOutcome::Accepted
                                : chaos::workload::ReplyOutcome::Unknown;
    reply.result = json::parse(body, nullptr, false);
    reply.is_json = !reply.result.is_discarded();
    return read_status(plan.status.value_or(chaos::experiment::StatusTemplate{}), reply);
  };
  CHECK(reported(200, R"({"state":"done","depth":1})") == PaymentStatus::Paid);
  CHECK(reported(200, R"({"state":"done","depth":0})") == PaymentStatus::Open);
  CHECK(reported(200, R"({"state":"done"})") == PaymentStatus::Open);
  CHECK(reported(200, R"({"state":"retrying","error":"timeout"})") == PaymentStatus::Open);
  CHECK(reported(200, R"({"state":"failed","error":"no funds"})") == PaymentStatus::Failed);
  CHECK_FALSE(reported(200, R"({"error":"the database is down"})").has_value());
  CHECK_FALSE(reported(404, R"({"state":"failed"})").has_value());
  CHECK_FALSE(reported(200, "done").has_value());
}

TEST_CASE("a response is read by its text") {
  using enum chaos::workload::ReplyOutcome;
  const std::string rules = R"("accepted": [{"status": 200, "text": "OK"}],
    "refused": [{"status": 200, "contains": "no funds"}])";
  CHECK(outcome(rules, 200, " OK\r\n") == Accepted);
  CHECK(outcome(rules, 200, "NOT OK") == Unknown);
  CHECK(outcome(rules, 200, R"({"message": "sorry, no funds left"})") == Refused);
}

TEST_CASE("a state is read from a text, unless that fits both states") {
  const chaos::experiment::SystemPlan system = plan_with(R"("status": {"url": "http://pay/{id}",
    "paid": {"contains": "sent"}, "failed": {"contains": "failed"}})");
  const auto reported = [&](const std::string& text) {
    chaos::workload::Reply reply;
    reply.outcome = chaos::workload::ReplyOutcome::Accepted;
    reply.result = reply.text = text;
    reply.is_json = false;
    const PaymentPlan& plan = payout_plan(system).payment;
    return read_status(plan.status.value_or(chaos::experiment::StatusTemplate{}), reply);
  };
  CHECK(reported("sent at noon") == PaymentStatus::Paid);
  CHECK(reported("failed") == PaymentStatus::Failed);
  CHECK(reported("queued") == PaymentStatus::Open);
  CHECK_FALSE(reported("failed, not sent").has_value());
}

TEST_CASE("orders pay only to the type of address that the file names") {
  for (const auto& [name, type] : {std::pair{"p2pkh", bitcoin::ScriptType::P2pkh},
                                   std::pair{"p2sh", bitcoin::ScriptType::P2sh},
                                   std::pair{"p2wpkh", bitcoin::ScriptType::P2wpkh},
                                   std::pair{"p2wsh", bitcoin::ScriptType::P2wsh},
                                   std::pair{"p2tr", bitcoin::ScriptType::P2tr}}) {
    const auto system = plan_with(R"("address_type": ")" + std::string(name) + "\"");
    chaos::workload::PaymentGenerator orders({}, 1, {"a"},
                                             payout_plan(system).payment.address_type);
    chaos::experiment::Prng prng(1);
    for (std::uint64_t number = 0; number < 12; ++number) {
      const std::string to = chaos::workload::order_of({"", orders.next(number, prng)}).address;
      CHECK(bitcoin::classify(bitcoin::order_script(to).value()) == type);
    }
  }
}

TEST_CASE("an order's base58 address is of regtest, and has its checksum") {
  for (const auto& [address, script] :
       {std::pair{"mipcBbFg9gMiCh81Kj8tqqdgoZub1ZJRfn",
                  "76a914243f1394f44554f4ce3fd68649c19adc483ce92488ac"},
        std::pair{"2MzQwSSnBHWHqSAqtTVQ6v47XtaisrJa1Vc",
                  "a9144e9f39ca4688ff102128ea4ccda34105324305b087"}}) {
    CHECK(to_hex(bitcoin::order_script(address).value()) == script);
    CHECK(bitcoin::order_address(from_hex(script).value()).value() == address);
  }
  for (const char* address :
       {"mipcBbFg9gMiCh81Kj8tqqdgoZub1ZJRfo", "1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2", "m", ""})
    CHECK_FALSE(bitcoin::order_script(address).ok());
}

TEST_CASE("the error text is the service's own message") {
  CHECK(text_of(R"({"error":{"code":-6,"message":"Insufficient funds"},"id":1})") ==
        "Insufficient funds (-6)");
  CHECK(text_of(R"({"errors":[{"message":"a"},{"message":"b"}]})") == "a: b");
  CHECK(text_of(R"({"ok":false})") == R"({"ok":false})");
  CHECK(text_of("<html><h1>502 Bad\r\nGateway</h1></html>") == "502 Bad Gateway");
  CHECK(text_of("") == "the response has no text");
  const runtime::HttpResponse moved{.status = 308, .headers = {{"location", "/b/?sig=1"}}};
  CHECK(chaos::unmasked(chaos::workload::error_text(moved, {})) ==
        "a redirect, which is not followed, to /b/");
}

TEST_CASE("the error text is one short line of UTF-8, whatever the service sends") {
  CHECK(text_of("a\x1b[2J\n\xc2\x9b\xe2\x80\xae z\xff") == "a [2J z?");
  std::string umlauts;
  for (int i = 0; i < 500; ++i) umlauts += "\xc3\xa4";
  const std::string nested = std::string(100'000, '[') + std::string(100'000, ']');
  for (const std::string& body : {umlauts, "x" + umlauts, nested}) {
    const std::string text = text_of(body);
    CHECK(text.size() <= chaos::kMaxQuotedBytes);
    CHECK(text.ends_with("..."));
    CHECK(first_not_utf8(text) == text.size());
  }
  CHECK(outcome("", 200, nested) == chaos::workload::ReplyOutcome::Accepted);
}

TEST_CASE("the error text is a mask, and its text has none of the request's secrets") {
  CHECK_THAT(chaos::workload::error_text({.status = 500, .body = R"({"error":"share 12"})"}, {}),
             Catch::Matches(R"(\*\*\*[0-9a-f]{12})"));
  CHECK(text_of(std::string(194, '-') + "Sesame99Sesame99", {"Sesame99Sesame99"}) ==
        std::string(194, '-') + "***");
  CHECK(text_of(R"({"error":"\u0053esame99 is wrong"})", {"Sesame99"}) == "*** is wrong");
  CHECK(text_of("p is the wrong password", {"p"}) == "*** is the wrong password");
  CHECK(text_of("Bearer token is missing") == "Bearer token is missing");
}
