// `system:` read and looked through: see system_plan.h.
#include "chaos/plan/system_plan.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <nlohmann/json.hpp>

namespace roulette::chaos {
namespace {

using nlohmann::json;
using Found = std::optional<PlanDefect>;

constexpr std::array<std::string_view, 6> kPlaceholders = {
    "{id}",         "{address}",           "{amount_btc}",
    "{amount_sat}", "{amount_btc|number}", "{amount_sat|number}"};

template <class T>
void read(const json& object, const char* key, T& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

template <class T>
void read(const json& object, const char* key, std::optional<T>& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

RequestTemplate read_request(const json& object) {
  RequestTemplate out;
  read(object, "method", out.method);
  read(object, "url", out.url);
  const json headers = object.value("headers", json::object());
  for (const auto& [name, value] : headers.items()) {
    HeaderValue header;
    if (value.is_string())
      header.value = value.get<std::string>();
    else if (value.contains("env"))
      header = {HeaderValue::From::Environment, value.at("env").get<std::string>()};
    else if (value.contains("basic"))
      header = {HeaderValue::From::UserAndPassword, value.at("basic").get<std::string>()};
    else
      header = {HeaderValue::From::File, value.at("file").get<std::string>()};
    out.headers.emplace_back(name, header);
  }
  if (object.contains("body")) out.body = object.at("body").dump();
  return out;
}

std::map<std::string, std::string> read_states(const json& object, const char* key) {
  std::map<std::string, std::string> out;
  const json states = object.value(key, json::object());
  for (const auto& [pointer, value] : states.items()) out[pointer] = value.dump();
  return out;
}

std::string server_part(const std::string& url) {
  return url.substr(0, url.find('/', url.find("//") + 2));
}

PaymentPlan read_payment(const json& object) {
  PaymentPlan out;
  out.request = read_request(object.at("request"));
  read(object, "accepted", out.accepted);
  read(object, "refused", out.refused);
  read(object, "paid_within_s", out.paid_within_s);
  read(object, "fee_from_amount_sat", out.fee_from_amount_sat);
  if (const auto found = object.find("status"); found != object.end()) {
    out.status.emplace();
    out.status->request = read_request(*found);
    out.status->request.method = "GET";
    // Who asks for payments there is who may ask for their state.
    if (!found->contains("headers") &&
        server_part(out.status->request.url) == server_part(out.request.url))
      out.status->request.headers = out.request.headers;
    out.status->paid = read_states(*found, "paid");
    out.status->failed = read_states(*found, "failed");
  }
  return out;
}

// ---- what is wrong ----

bool is_word(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '|';
  });
}

// "{adress}" would be sent as it stands, and every payment fail for a reason hard to see.
Found placeholder_defect(const std::string& text, const std::string& at) {
  for (std::size_t from = 0; (from = text.find('{', from)) != std::string::npos; ++from) {
    const std::size_t end = text.find('}', from);
    if (end == std::string::npos ||
        !is_word(std::string_view(text).substr(from + 1, end - from - 1)))
      continue;
    const std::string found = text.substr(from, end - from + 1);
    if (std::find(kPlaceholders.begin(), kPlaceholders.end(), found) == kPlaceholders.end())
      return PlanDefect{at, found +
                                " means nothing here; there are {id}, {address}, {amount_btc} "
                                "and {amount_sat}, and {amount_sat|number} for a JSON number"};
  }
  return std::nullopt;
}

Found text_defect(const json& value, const std::string& at) {
  if (value.is_string()) {
    const std::string text = value.get<std::string>();
    const bool alone = text.starts_with('{') && text.find('}') == text.size() - 1;
    if (text.find("|number}") != std::string::npos && !alone)
      return PlanDefect{at, "'" + text + "': a number stands alone, without text around it"};
    return placeholder_defect(text, at);
  }
  if (!value.is_structured()) return std::nullopt;
  for (const auto& [key, inner] : value.items()) {
    // YAML takes {address} without quotes for a map.
    const std::string meant = "{" + key + "}";
    if (inner.is_null() &&
        std::find(kPlaceholders.begin(), kPlaceholders.end(), meant) != kPlaceholders.end())
      return PlanDefect{at, "write \"" + meant + "\" in quotes"};
    if (Found defect = text_defect(inner, at + "/" + key)) return defect;
  }
  return std::nullopt;
}

Found request_defect(const RequestTemplate& request, const std::string& at) {
  if (request.url.starts_with("https://"))
    return PlanDefect{at + "/url",
                      "services behind TLS are not spoken to: give the address "
                      "where it answers plain HTTP"};
  if (Found defect = placeholder_defect(request.url, at + "/url")) return defect;
  for (const auto& [name, value] : request.headers) {
    if (value.from != HeaderValue::From::Text) continue;
    if (Found defect = placeholder_defect(value.value, at + "/headers/" + name)) return defect;
  }
  return request.body.empty() ? std::nullopt : text_defect(json::parse(request.body), at + "/body");
}

Found states_defect(const std::map<std::string, std::string>& states, const std::string& at) {
  for (const auto& [pointer, value] : states) {
    try {
      (void)json::json_pointer(pointer);
    } catch (const json::exception&) {
      return PlanDefect{at, "'" + pointer +
                                "' is no JSON pointer: write /state for the field "
                                "'state' of the answer"};
    }
  }
  return std::nullopt;
}

Found payment_defect(const PaymentPlan& plan) {
  if (Found defect = request_defect(plan.request, "/payment/request")) return defect;
  const auto& request = plan.request;
  if (request.body.find("{address}") == std::string::npos &&
      request.url.find("{address}") == std::string::npos)
    return PlanDefect{"/payment/request", "it names no {address}: nobody could be paid"};
  for (const int status : plan.accepted) {
    if (plan.refused.contains(status))
      return PlanDefect{"/payment/refused",
                        "HTTP " + std::to_string(status) + " is both accepted and refused"};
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

bool RequestTemplate::names_payment() const {
  const auto has = [](const std::string& text) { return text.find("{id}") != std::string::npos; };
  return has(url) || has(body) || std::any_of(headers.begin(), headers.end(), [&](const auto& h) {
           return h.second.from == HeaderValue::From::Text && has(h.second.value);
         });
}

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
  read(chain, "mine_every_ms", out.chain.mine_every_ms);
  read(chain, "confirmations", out.chain.confirmations);
  for (const auto& [name, part] : object.at("parts").items())
    out.parts.push_back(read_part(name, part));
  const json taps = object.value("taps", json::object());
  for (const auto& [name, tap] : taps.items())
    out.taps.push_back({name, tap.at("listen"), tap.at("to")});
  out.payment = read_payment(object.at("payment"));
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
  return payment_defect(plan.payment);
}

}  // namespace roulette::chaos
