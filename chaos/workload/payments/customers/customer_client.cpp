// See customer_client.h.
#include "chaos/workload/payments/customers/customer_client.h"

#include <optional>
#include <utility>
#include <variant>

#include "chaos/workload/client/driver_calls.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_json.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::int64_t kExactInDouble = 1'000'000'000'000'000;  // a double keeps 15 digits

// The value is not quoted in an error: a wrong pointer may lead to a secret.
Result<Balance> balance_at(const json& body, const std::string& pointer, std::size_t decimals) {
  const json* const value = value_at(body, pointer);
  if (value == nullptr || (!value->is_string() && !value->is_number()))
    return Error{ErrorKind::Corrupt, "the response has no number or string at '" + pointer + "'"};
  const std::optional<Balance> out =
      Balance::parse(value->is_string() ? value->text() : value->dump(), decimals);
  if (!out)
    return Error{ErrorKind::Corrupt, "'" + pointer + "' is not a number with at most " +
                                         std::to_string(decimals) + " decimals: check `decimals`"};
  if (value->is_string() || value->is_number_integer() || out->credit + out->debt < kExactInDouble)
    return *out;
  return Error{ErrorKind::Corrupt, "'" + pointer +
                                       "' is a floating-point number of more than 15 digits, which "
                                       "is not exact: it must be a string or an integer"};
}

std::string why_not_accepted(const Result<Reply>& reply) {
  if (!reply) return reply.error().message;
  return (reply->status == 0 ? "" : "HTTP " + std::to_string(reply->status) + ": ") +
         reply->problem;
}

}  // namespace

BalanceReading balance_in(const json& body, const CustomerPlan& plan) {
  const Result<Balance> balance = balance_at(body, plan.amount_at, plan.decimals);
  if (!balance) return {.problem = balance.error().message};
  if (!plan.held_at) return {.balance = *balance};
  const Result<Balance> held = balance_at(body, *plan.held_at, plan.decimals);
  if (!held) return {.problem = held.error().message};
  return {.balance = *balance, .held = *held};
}

Status CustomerClient::open(runtime::EventLoop& loop) {
  for (const auto& [client, plan] :
       {std::pair{&balances_, &plan_.balance}, std::pair{&creations_, &plan_.create}}) {
    if (!plan->has_value()) continue;
    Result<std::unique_ptr<ServiceClient>> opened = open_client(loop, plan->value());
    if (!opened) return opened.error().with_context("customers");
    *client = std::move(opened).value();
  }
  return {};
}

void CustomerClient::send(ServiceClient* http, const char* operation, const ServiceCall& call,
                          ServiceClient::Replied done) {
  if (http != nullptr) return http->submit(calls_++, call, std::move(done));
  json arguments;
  arguments["id"] = call.key;
  for (const auto& [name, value] : call.values) arguments[name] = std::get<std::string>(value);
  dynamic_cast<DriverCalls&>(payments_).invoke(operation, std::move(arguments), std::move(done));
}

void CustomerClient::read(const std::string& id, const std::string& customer,
                          std::function<void(BalanceReading, bool)> done) {
  send(balances_.get(), "balance", {id, {{kCustomerPlaceholder, customer}}},
       [this, done = std::move(done)](const Result<Reply>& reply) {
         if (reply && reply->outcome == ReplyOutcome::Accepted)
           return done(balance_in(reply->result, plan_), false);
         done({.problem = why_not_accepted(reply)},
              reply && (reply->status == 404 || reply->status == 410 ||
                        reply->outcome == ReplyOutcome::Refused));
       });
}

void CustomerClient::create(const std::string& name, const Amount& funds,
                            std::function<void(Result<std::string>)> done) {
  send(creations_.get(), "create_customer",
       {name, {{"funds", funds.text()}, {"funds_decimal", funds.with_decimals(decimals_)}}},
       [this, name, done = std::move(done)](const Result<Reply>& reply) {
         if (!reply || reply->outcome != ReplyOutcome::Accepted)
           return done(Error{ErrorKind::Network, why_not_accepted(reply)});
         const auto saved = reply->saved.find(kCustomerPlaceholder);
         std::string id = saved == reply->saved.end() ? name : saved->second;
         if (const json* const given = creations_ ? nullptr : value_at(reply->result, "/customer"))
           id = id_text(*given).value_or("");
         if (is_customer_id(id)) return done(id);
         done(Error{ErrorKind::Corrupt,
                    "its id is not 1 to 128 letters, digits or :._@+-, or is '.' or '..'"});
       });
}

}  // namespace roulette::chaos::workload::payments
