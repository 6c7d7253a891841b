// See payment_answer.h. A body can be nested without limit, so it is never copied or printed.
#include "chaos/workload/payments/payment_answer.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "chaos/workload/response_error.h"

namespace roulette::system {
namespace {

using nlohmann::json;

bool says(const json& value, Words words) {
  return value.is_string() && is_one_of(value.get_ref<const std::string&>(), words);
}

bool is_no(const json& value) {
  return value == false || value == 0 || says(value, {"false", "0"});
}

bool is_nothing(const json& value) {
  return value.empty() || is_no(value) || says(value, {"", "none", "null", "ok", "success"});
}

// Not null, false, 0, "", [] or {"code": 0, "message": "OK"}.
bool is_an_error(const json& value) {
  if (value.is_structured()) return !std::all_of(value.begin(), value.end(), is_nothing);
  return !is_nothing(value);
}

bool is_error_member(const std::string& key, const json& value) {
  if (is_one_of(key, {"error", "errors", "err", "errorcode", "errcode", "errno", "errormessage",
                      "errormsg", "errmsg", "exception", "fault"}))
    return is_an_error(value);
  if (is_one_of(key, {"success", "ok", "succeeded", "successful", "issuccess"}))
    return is_no(value);
  if (is_one_of(key, {"status", "result", "accepted"}) && value == false) return true;
  if (!is_one_of(key, {"status", "statuscode", "code", "result", "type"})) return false;
  if (!value.is_number()) return says(value, {"error", "fail", "failure", "nok", "notok"});
  const auto number = value.get<double>();  // an HTTP status, or a negative code
  return !is_one_of(key, {"result", "type"}) && (number < 0 || (number >= 400 && number <= 599));
}

bool is_failed_state(const std::string& key, const json& value) {
  return is_one_of(key, {"status", "state", "result"}) &&
         says(value, {"failed", "error", "rejected", "refused", "declined", "denied"});
}

// Version 2.0 names itself; 1.0 always has all three members.
bool is_rpc_error(const json& body) {
  const bool rpc = body.contains("jsonrpc") || (body.contains("result") && body.contains("id"));
  return rpc && body.contains("error") &&
         (body.at("error").contains("code") || is_an_error(body.at("error")));
}

// Of the body itself or, if it is a batch, of any of its responses.
template <class Test>
bool any_response(const json& body, Test test) {
  return body.is_array() ? std::any_of(body.begin(), body.end(), test) : test(body);
}

bool has_member(const json& body, bool (*test)(const std::string&, const json&)) {
  return any_response(body, [&](const json& response) {
    if (!response.is_object()) return false;
    for (const auto& [key, value] : response.items()) {
      if (test(key, value)) return true;
    }
    return false;
  });
}

bool reports_error(const json& body) {
  return any_response(body, is_rpc_error) || has_member(body, is_error_member);
}

const json* value_at(const json& body, const std::string& pointer) {
  const json::json_pointer place(pointer);
  return !body.is_discarded() && body.contains(place) ? &body.at(place) : nullptr;
}

bool is_present(const json& body, const std::string& pointer) {
  const json* const value = value_at(body, pointer);
  return value != nullptr && !value->is_null();
}

bool all_equal(const json& body, const std::map<std::string, std::string>& values) {
  return std::ranges::all_of(values, [&](const auto& wanted) {
    const json* const value = value_at(body, wanted.first);
    return value != nullptr && *value == json::parse(wanted.second);
  });
}

bool is_in_state(const json& body, const std::map<std::string, std::string>& state) {
  return !state.empty() && all_equal(body, state);
}

bool matches(const chaos::AnswerRule& rule, const json& body) {
  return all_equal(body, rule.body) && std::ranges::all_of(rule.has, [&](const auto& pointer) {
           return is_present(body, pointer);
         });
}

// Whether the body contradicts an HTTP status that `accepted` lists without a test.
bool contradicts_status(const chaos::PaymentPlan& plan, const runtime::HttpResponse& response,
                        const json& body) {
  if (any_response(body, is_rpc_error)) return true;
  // A listed 409 means "exists already", and its body says so as an error.
  if (response.status / 100 != 2) return false;
  const json request = json::parse(plan.request.body, nullptr, false);
  const auto is_call = [](const json& one) {
    return one.contains("jsonrpc") && one.contains("id");
  };
  const auto has_result = [](const json& one) { return one.contains("result"); };
  if (any_response(request, is_call) && !any_response(body, has_result)) return true;
  if (body.is_discarded() || body.is_string()) {  // JSON that is cut off, or "Error: no funds"
    const std::size_t begin = response.body.find_first_not_of(" \t\r\n\"");
    return begin != std::string::npos &&
           (response.body[begin] == '{' || is_one_of(response.body.substr(begin, 5), {"error"}));
  }
  // A failure that `status` recognises is recorded from there.
  const bool known_failure = plan.status && is_in_state(body, plan.status->failed);
  return reports_error(body) || (!known_failure && has_member(body, is_failed_state));
}

}  // namespace

Outcome read_answer(const chaos::PaymentPlan& plan, const runtime::HttpResponse& response) {
  const json body = json::parse(response.body, nullptr, false);
  const auto applies = [&](bool accepts, bool tests_body) {
    return std::ranges::any_of(plan.answer_rules, [&](const chaos::AnswerRule& rule) {
      return rule.accepts == accepts && rule.tests_body() == tests_body &&
             rule.status == response.status && matches(rule, body);
    });
  };
  const bool accepted = applies(true, true), refused = applies(false, true);
  if (accepted && refused) return Outcome::Unanswered;
  if (accepted) return Outcome::Accepted;
  if (refused || applies(false, false)) return Outcome::Refused;
  return applies(true, false) && !contradicts_status(plan, response, body) ? Outcome::Accepted
                                                                           : Outcome::Unanswered;
}

std::optional<Told> read_status(const chaos::StatusTemplate& status,
                                const runtime::HttpResponse& response) {
  if (response.status / 100 != 2) return std::nullopt;
  const json body = json::parse(response.body, nullptr, false);
  if (body.is_discarded()) return std::nullopt;
  if (is_in_state(body, status.paid)) return Told::Paid;
  if (is_in_state(body, status.failed)) return Told::Failed;
  // {"state": "retrying", "error": "timeout"} is an open order, and it may still be paid.
  const bool has_state = std::ranges::any_of(
      status.paid, [&](const auto& wanted) { return is_present(body, wanted.first); });
  return has_state || !reports_error(body) ? std::optional(Told::Open) : std::nullopt;
}

}  // namespace roulette::system
