// See customer_plan.h.
#include "chaos/workload/payments/customers/customer_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/read_key.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kLongestCustomerId = 128;
constexpr char kCustomersKey[] = "/payment/customers";

// The headers that say nothing of an order, such as credentials.
json headers_for_customers(const json& request, const Placeholders& known) {
  const Placeholders of_order{
      {"id", "address", "amount", "amount_decimal", "amount_sat", "amount_btc"}};
  json out = json::object();
  const json headers = request.value("headers", json::object());
  for (const auto& [name, value] : headers.items()) {
    const std::string text = value.is_string() ? value.text() : "";
    const bool lacks_customer = has_placeholder(text, kCustomerPlaceholder) &&
                                std::ranges::count(known.names, kCustomerPlaceholder) == 0;
    if (!of_order.occur_in(text) && !lacks_customer) out[name] = value;
  }
  return out;
}

// A URL that is only a path is on each server of the payment's request, and gets its credentials.
json on_servers_of(const json& payment, json request, const Placeholders& known) {
  const std::string path = request.value("url", "");
  if (!path.starts_with('/') || request.contains("urls") || !payment.contains("request"))
    return request;
  const json& first = payment.at("request");
  std::vector<std::string> urls = first.value("urls", std::vector{first.value("url", "")});
  for (std::string& url : urls) {
    const Result<WebAddress> server = parse_web_address(url);
    url.resize(server ? url.size() - server->rest.size() : 0);
    url += path;
  }
  request.erase("url");
  request["urls"] = urls;
  for (const char* key : {"tls", "unix_socket", "http2", "redirects", "timeout_ms"}) {
    if (first.contains(key) && !request.contains(key)) request[key] = first.at(key);
  }
  if (!request.contains("headers")) request["headers"] = headers_for_customers(first, known);
  return request;
}

std::optional<experiment::ClientPlan> read_customer_request(const json& payment, const json& owner,
                                                            experiment::OperationKind kind) {
  if (!owner.contains("request")) return std::nullopt;
  json request = on_servers_of(payment, owner.at("request"), kind.placeholders);
  if (kind.harmless_to_repeat && !request.contains("method") && !request.contains("body"))
    request["method"] = "GET";
  json object;
  object["request"] = std::move(request);
  return experiment::read_client_plan(object, std::move(kind));
}

std::optional<PlanDefect> transport_defect(const CustomerPlan& plan, bool has_driver) {
  const std::string at = kCustomersKey;
  if (has_driver && (plan.balance || plan.create))
    return PlanDefect{at + (plan.balance ? "/balance" : "/create") + "/request",
                      "the payment's driver answers for customers too: remove `request`"};
  if (!has_driver && !plan.balance)
    return PlanDefect{at,
                      "write how a balance is read: `balance: {request: {url: "
                      "\"/customers/{customer}\"}, amount: /balance}`"};
  if (!has_driver && plan.can_create && !plan.create)
    return PlanDefect{at + "/create", "write the `request` that creates and funds a customer"};
  if (auto defect = plan.balance ? client_defect(*plan.balance, at + "/balance") : std::nullopt)
    return defect;
  return plan.create ? client_defect(*plan.create, at + "/create") : std::nullopt;
}

// The credentials may name the only customer.
std::optional<PlanDefect> customer_placeholder_defect(const CustomerPlan& plan,
                                                      const experiment::ClientPlan& payment) {
  const std::string at = kCustomersKey;
  if (plan.create && !plan.create->uses("funds") && !plan.create->uses("funds_decimal"))
    return PlanDefect{at + "/create/request",
                      "the request has no {funds} or {funds_decimal}: put one where the service "
                      "expects the customer's deposit"};
  if (plan.ids.size() == 1 && !plan.can_create) return std::nullopt;
  const char* const what = "the request has no {customer}: put it where the service expects the id";
  if (!payment.uses(kCustomerPlaceholder)) return PlanDefect{"/payment/request", what};
  if (plan.balance && !plan.balance->uses(kCustomerPlaceholder))
    return PlanDefect{at + "/balance/request", what};
  return std::nullopt;
}

bool is_json_pointer(const std::string& text) {
  try {
    (void)json::json_pointer(text);
    return true;
  } catch (const json::exception&) {
    return false;
  }
}

}  // namespace

// In a URL, "." and ".." would name another resource (RFC 3986 section 5.2.4).
bool is_customer_id(std::string_view text) {
  return text.size() <= kLongestCustomerId && is_word_of(text, ":._@+-") && text != "." &&
         text != "..";
}

CustomerPlan read_customer_plan(const json& payment) {
  const json& object = payment.at("customers");
  const json create = object.value("create", json::object());
  const json balance = object.value("balance", json::object());
  const json fee = object.value("fee", json::object());
  CustomerPlan out;
  experiment::read_key(object, "ids", out.ids);
  experiment::read_key(object, "settles_within_s", out.settles_within_s);
  out.can_create = object.contains("create");
  experiment::read_key(create, "count", out.count);
  out.funds = Amount::parse(create.value("funds", ""));
  out.create = read_customer_request(
      payment, create,
      {"create a customer", {{"id", "funds", "funds_decimal"}, {"funds", "funds_decimal"}}, false});
  out.balance = read_customer_request(
      payment, balance,
      {"read a balance", {{"id", kCustomerPlaceholder}, {kCustomerPlaceholder}}, true});
  experiment::read_key(balance, "amount", out.amount_at);
  experiment::read_key(balance, "held", out.held_at);
  experiment::read_key(balance, "available", out.is_available);
  out.decimals = balance.value("decimals", std::uint32_t{0});
  out.fee.fixed.least = Amount::parse(fee.value("fixed", "")).value_or(0);
  out.fee.fixed.most = out.fee.fixed.least + Amount::parse(fee.value("up_to", "")).value_or(0);
  experiment::read_key(fee, "basis_points", out.fee.basis_points);
  return out;
}

std::optional<PlanDefect> customers_defect(const CustomerPlan& plan,
                                           const experiment::ClientPlan& payment) {
  const std::string at = kCustomersKey;
  if (plan.ids.empty() && !plan.can_create)
    return PlanDefect{at,
                      "list funded customers under `ids`, or write how to `create` one; with a "
                      "driver, `create: {}` is enough"};
  if (std::set(plan.ids.begin(), plan.ids.end()).size() != plan.ids.size())
    return PlanDefect{at + "/ids", "a customer is listed twice: remove one"};
  if (const auto id = std::ranges::find_if_not(plan.ids, is_customer_id); id != plan.ids.end())
    return PlanDefect{at + "/ids", "'" + *id +
                                       "' is not a valid customer id, because in a URL it names "
                                       "another path: use another customer"};
  if (!is_json_pointer(plan.amount_at) || !is_json_pointer(plan.held_at.value_or("")))
    return PlanDefect{at + "/balance",
                      "`amount` and `held` are JSON pointers: write /balance for the field "
                      "'balance' of the response"};
  if (auto defect = transport_defect(plan, payment.driver.has_value())) return defect;
  return customer_placeholder_defect(plan, payment);
}

std::optional<PlanDefect> customers_sending_defect(const CustomerPlan& plan) {
  const std::string at = kCustomersKey;
  if (plan.balance) {
    if (auto defect = client_sending_defect(*plan.balance, at + "/balance")) return defect;
  }
  return plan.create ? client_sending_defect(*plan.create, at + "/create") : std::nullopt;
}

json customer_terms(const CustomerPlan& plan) {
  return {{"least_fee", plan.fee.fixed.least.text()},
          {"most_fee", plan.fee.fixed.most.text()},
          {"basis_points", plan.fee.basis_points},
          {"settles_within_us", std::int64_t{plan.settles_within_s} * 1'000'000}};
}

}  // namespace roulette::chaos::workload::payments
