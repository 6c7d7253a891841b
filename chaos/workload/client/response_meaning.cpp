// See response_meaning.h. A body can be nested without limit, so it is never copied or printed.
#include "chaos/workload/client/response_meaning.h"

#include <algorithm>

#include "chaos/workload/client/response_error.h"
#include "common/json/json.h"

namespace roulette::chaos::workload {
namespace {

using List = experiment::AnswerRule::List;

bool says(const json& value, Words words) {
  return value.is_string() && is_one_of(value.text(), words);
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

std::string_view without_white_space(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

bool matches(const experiment::AnswerRule& rule, const json& body, std::string_view text) {
  return (rule.body.empty() || all_hold(rule.body, body, text)) &&
         std::ranges::all_of(rule.has,
                             [&](const auto& pointer) { return is_present(body, pointer); });
}

bool lacks_rpc_result(const RequestTemplate& request, const json& body) {
  if (request.body.find("\"jsonrpc\"") == std::string::npos) return false;
  const auto is_call = [](const json& one) {
    return one.contains("jsonrpc") && one.contains("id");
  };
  const auto has_result = [](const json& one) { return one.contains("result"); };
  return any_response(json::parse(request.body, nullptr, false), is_call) &&
         !any_response(body, has_result);
}

// Whether the body contradicts an HTTP status that is accepted without a test.
bool contradicts_status(const experiment::ClientPlan& plan, const RequestTemplate& request,
                        const runtime::HttpResponse& response, const json& body) {
  if (any_response(body, is_rpc_error)) return true;
  // A listed 409 means "exists already", and its body says so as an error.
  if (response.status / 100 != 2) return false;
  if (lacks_rpc_result(request, body)) return true;
  if (body.is_discarded() || body.is_string()) {  // JSON that is cut off, or "Error: no funds"
    const std::size_t begin = response.body.find_first_not_of(" \t\r\n\"");
    return begin != std::string::npos &&
           (response.body[begin] == '{' || is_one_of(response.body.substr(begin, 5), {"error"}));
  }
  // A failure that `status` recognises is recorded from there.
  const bool known_failure = plan.status && all_hold(plan.status->failed, body, response.body);
  return reports_error(body) || (!known_failure && has_member(body, is_failed_state));
}

// Whether one of the first `steps` steps has given the service something of the operation.
bool is_under_way(const experiment::ClientPlan& plan, std::size_t steps) {
  for (std::size_t i = 0; i < steps; ++i) {
    if (plan.describes_operation(i)) return true;
  }
  return false;
}

}  // namespace

const json* value_at(const json& body, const std::string& pointer) {
  try {
    const json::json_pointer place(pointer);
    return !body.is_discarded() && body.contains(place) ? &body.at(place) : nullptr;
  } catch (const json::exception&) {  // an array where the pointer has no valid index
    return nullptr;
  }
}

bool is_present(const json& body, const std::string& pointer) {
  const json* const value = value_at(body, pointer);
  return value != nullptr && !value->is_null();
}

bool all_hold(const experiment::JsonTests& tests, const json& body, std::string_view text) {
  return !tests.empty() && std::ranges::all_of(tests, [&](const auto& test) {
    const json wanted = json::parse(test.second);
    if (test.first == experiment::kContainsTest)
      return text.find(wanted.text()) != std::string_view::npos;
    if (test.first == experiment::kTextTest) return without_white_space(text) == wanted.text();
    const json* const value = value_at(body, test.first);
    return value != nullptr && *value == wanted;
  });
}

bool reports_error(const json& body) {
  return any_response(body, is_rpc_error) || has_member(body, is_error_member);
}

ReplyOutcome response_meaning(const experiment::ClientPlan& plan, std::size_t step,
                              const runtime::HttpResponse& response, const json& body,
                              bool polled) {
  const auto listed = [&](List list, bool tests_body) {
    return std::ranges::any_of(plan.answer_rules, [&](const experiment::AnswerRule& rule) {
      return rule.list == list && rule.tests_body() == tests_body &&
             rule.status == response.status && matches(rule, body, response.body);
    });
  };
  const bool accepted = listed(List::Accepted, true), refused = listed(List::Refused, true);
  if (listed(List::Unknown, true) || (accepted && refused)) return ReplyOutcome::Unknown;
  if (accepted) return ReplyOutcome::Accepted;
  if (refused) return ReplyOutcome::Refused;
  if (listed(List::Unknown, false)) return ReplyOutcome::Unknown;
  if (listed(List::Refused, false)) {
    // A 404 or 409 for a later step or poll does not show that the earlier ones had no effect.
    const bool under_way = is_under_way(plan, polled ? step + 1 : step);
    return plan.operation.harmless_to_repeat || !under_way ? ReplyOutcome::Refused
                                                           : ReplyOutcome::Unknown;
  }
  const experiment::RequestStep& request = plan.step(step);
  const bool success = response.status / 100 == 2;
  if (success && all_hold(request.until, body, response.body)) return ReplyOutcome::Accepted;
  const bool any_success =
      plan.accepted.empty() || step + 1 < plan.steps() || !request.until.empty();
  if (!listed(List::Accepted, false) && !(success && any_success)) return ReplyOutcome::Unknown;
  return contradicts_status(plan, request, response, body) ? ReplyOutcome::Unknown
                                                           : ReplyOutcome::Accepted;
}

}  // namespace roulette::chaos::workload
