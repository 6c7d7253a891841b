// See payment_plan.h.
#include "chaos/experiment/payment_plan.h"

#include "chaos/experiment/read_key.h"
#include "chaos/experiment/web_address.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;
using Found = std::optional<PlanDefect>;

std::map<std::string, std::string> read_states(const json& object, const char* key) {
  std::map<std::string, std::string> out;
  const json states = object.value(key, json::object());
  for (const auto& [pointer, value] : states.items()) out[pointer] = value.dump();
  return out;
}

bool same_server(const std::string& url, const std::string& other) {
  const Result<WebAddress> first = parse_web_address(url), second = parse_web_address(other);
  return first && second && first->same_server(*second);
}

void read_answer_rules(const json& object, bool accepts, PaymentPlan& out) {
  for (const json& entry : object.value(accepts ? "accepted" : "refused", json::array())) {
    AnswerRule rule;
    rule.accepts = accepts;
    const json status = entry.is_object() ? entry.value("status", json(0)) : entry;
    rule.status = status >= 100 && status <= 599 ? status.get<int>() : 0;
    if (entry.is_object()) {
      rule.body = read_states(entry, "body");
      read_key(entry, "has", rule.has);
    }
    (accepts ? out.accepted : out.refused).insert(rule.status);
    out.answer_rules.push_back(std::move(rule));
  }
}

Found pointer_defect(const std::string& pointer, const std::string& at) {
  try {
    (void)json::json_pointer(pointer);
  } catch (const json::exception&) {
    return PlanDefect{at, "'" + pointer +
                              "' is no JSON pointer: write /state for the field "
                              "'state' of the answer"};
  }
  return std::nullopt;
}

Found states_defect(const std::map<std::string, std::string>& states, const std::string& at) {
  for (const auto& [pointer, value] : states) {
    if (Found defect = pointer_defect(pointer, at)) return defect;
  }
  return std::nullopt;
}

Found answer_rule_defect(const AnswerRule& rule, const std::vector<AnswerRule>& all) {
  const std::string at = rule.accepts ? "/payment/accepted" : "/payment/refused";
  if (rule.status == 0)
    return PlanDefect{at,
                      "each entry needs an HTTP status from 100 to 599: write 200, or "
                      "{status: 200, body: {/ok: true}}"};
  for (const AnswerRule& other : all) {
    if (other.accepts && !rule.accepts && other.status == rule.status && other.body == rule.body &&
        other.has == rule.has)
      return PlanDefect{at,
                        "HTTP " + std::to_string(rule.status) + " is both accepted and refused"};
  }
  for (const std::string& pointer : rule.has) {
    if (Found defect = pointer_defect(pointer, at)) return defect;
  }
  return states_defect(rule.body, at);
}

}  // namespace

PaymentPlan read_payment(const json& object) {
  PaymentPlan out;
  out.request = read_request(object.at("request"));
  read_answer_rules(object, true, out);
  read_answer_rules(object, false, out);
  read_key(object, "paid_within_s", out.paid_within_s);
  read_key(object, "wait_for_open_s", out.wait_for_open_s);
  read_key(object, "fee_from_amount_sat", out.fee_from_amount_sat);
  if (const auto found = object.find("status"); found != object.end()) {
    out.status.emplace();
    out.status->request = read_request(*found);
    out.status->request.method = "GET";
    // Who asks for payments there is who may ask for their state.
    if (same_server(out.status->request.url, out.request.url)) {
      if (!found->contains("headers")) out.status->request.headers = out.request.headers;
      if (!found->contains("tls")) out.status->request.tls = out.request.tls;
    }
    out.status->paid = read_states(*found, "paid");
    out.status->failed = read_states(*found, "failed");
  }
  return out;
}

std::optional<PlanDefect> payment_defect(const PaymentPlan& plan) {
  if (Found defect = request_defect(plan.request, "/payment/request")) return defect;
  const auto& request = plan.request;
  if (request.body.find("{address}") == std::string::npos &&
      request.url.find("{address}") == std::string::npos)
    return PlanDefect{"/payment/request", "it names no {address}: nobody could be paid"};
  for (const AnswerRule& rule : plan.answer_rules) {
    if (Found defect = answer_rule_defect(rule, plan.answer_rules)) return defect;
  }
  if (!plan.status) return std::nullopt;
  if (Found defect = request_defect(plan.status->request, "/payment/status")) return defect;
  if (!plan.status->request.names_payment())
    return PlanDefect{"/payment/status", "it names no {id}: whose status would that be?"};
  if (plan.status->paid == plan.status->failed)
    return PlanDefect{"/payment/status", "paid and failed look the same"};
  if (Found defect = states_defect(plan.status->paid, "/payment/status/paid")) return defect;
  return states_defect(plan.status->failed, "/payment/status/failed");
}

}  // namespace roulette::chaos
