// `system:` read and looked through: see system_plan.h.
#include "chaos/experiment/system_plan.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "chaos/experiment/web_address.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;
using Found = std::optional<PlanDefect>;

template <class T>
void read(const json& object, const char* key, T& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

template <class T>
void read(const json& object, const char* key, std::optional<T>& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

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
      read(entry, "has", rule.has);
    }
    (accepts ? out.accepted : out.refused).insert(rule.status);
    out.answer_rules.push_back(std::move(rule));
  }
}

PaymentPlan read_payment(const json& object) {
  PaymentPlan out;
  out.request = read_request(object.at("request"));
  read_answer_rules(object, true, out);
  read_answer_rules(object, false, out);
  read(object, "paid_within_s", out.paid_within_s);
  read(object, "wait_for_open_s", out.wait_for_open_s);
  read(object, "fee_from_amount_sat", out.fee_from_amount_sat);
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

// ---- what is wrong ----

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

Found payment_defect(const PaymentPlan& plan) {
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

}  // namespace

std::optional<TapPoint> parse_tap_point(std::string_view text) {
  constexpr std::string_view kRequest = ".request.before", kAnswer = ".answer.before";
  TapPoint out;
  out.answer = text.ends_with(kAnswer);
  if (!out.answer && !text.ends_with(kRequest)) return std::nullopt;
  text.remove_suffix(out.answer ? kAnswer.size() : kRequest.size());
  const std::size_t dot = text.find('.');
  if (dot == 0 || dot == std::string_view::npos || dot + 1 == text.size()) return std::nullopt;
  out.tap = std::string(text.substr(0, dot));
  out.method = std::string(text.substr(dot + 1));
  return out;
}

SystemPlan read_system(const json& object) {
  SystemPlan out;
  const json& chain = object.at("chain");
  read(chain, "rpc", out.chain.rpc);
  read(chain, "cookie", out.chain.cookie);
  out.chain.tls = read_tls(chain);
  read(chain, "mine_every_ms", out.chain.mine_every_ms);
  read(chain, "confirmations", out.chain.confirmations);
  read(chain, "hold_blocks_s", out.chain.hold_blocks_s);
  for (const auto& [name, part] : object.at("parts").items())
    out.parts.push_back(read_part(name, part));
  const json taps = object.value("taps", json::object());
  for (const auto& [name, tap] : taps.items())
    out.taps.push_back({name, tap.at("listen"), tap.at("to")});
  out.payment = read_payment(object.at("payment"));
  out.payment.node_cookie = out.chain.cookie;
  return out;
}

std::string terms_json(const SystemPlan& plan) {
  const PaymentPlan& payment = plan.payment;
  json out{{"accepted", payment.accepted},
           {"refused", payment.refused},
           {"confirmations", plan.chain.confirmations},
           {"fee_from_amount_sat", payment.fee_from_amount_sat},
           {"paid_within_us", nullptr},
           {"status", payment.status.has_value()},
           {"returns_within_us", json::object()}};
  if (plan.other_instance) out["other_instance"] = true;
  if (plan.chain.hold_blocks_s != kDefaultHoldBlocksS)  // older records lack the key
    out["hold_blocks_s"] = plan.chain.hold_blocks_s;
  if (payment.paid_within_s)
    out["paid_within_us"] = std::int64_t{*payment.paid_within_s} * 1'000'000;
  for (const PartPlan& part : plan.parts) {
    if (part.returns_within_ms)
      out["returns_within_us"][part.name] = std::int64_t{*part.returns_within_ms} * 1000;
    if (part.proves_readiness()) out["proven_ready"].push_back(part.name);
  }
  return out.dump();
}

std::optional<PlanDefect> defect_of(const SystemPlan& plan) {
  std::set<std::string> names;
  for (const PartPlan& part : plan.parts) {
    names.insert(part.name);
    if (Found defect = part_defect(part, "/parts/" + part.name)) return defect;
  }
  for (const TapPlan& tap : plan.taps) {
    if (!names.insert(tap.name).second)
      return PlanDefect{"/taps/" + tap.name, "a part has this name, too"};
    if (tap.listen == tap.to)
      return PlanDefect{"/taps/" + tap.name,
                        "it would talk to itself: listen on another port, and "
                        "point your program at that one"};
  }
  const std::string node = address_defect(plan.chain.rpc, plan.chain.tls,
                                          "put user:password in the file that `cookie` names");
  if (!node.empty()) return PlanDefect{"/chain/rpc", node};
  return payment_defect(plan.payment);
}

}  // namespace roulette::chaos
