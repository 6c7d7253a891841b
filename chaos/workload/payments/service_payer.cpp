// See service_payer.h.
#include "chaos/workload/payments/service_payer.h"

#include <algorithm>
#include <utility>

#include "chaos/record/flat_fields.h"
#include "chaos/record/payment_lines.h"
#include "chaos/workload/payments/customers/customer_plan.h"
#include "chaos/workload/payments/payment_answer.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kStatesAtOnce = 8;
constexpr std::size_t kBitcoinDecimals = 8;

Order ordered_by(const Operation& operation, bool is_listed) {
  if (!is_listed) {
    const workload::PayerOrder wanted = order_of(operation);
    return {wanted.key, wanted.address, wanted.amount_sat, wanted.account};
  }
  const auto payload = record::unflatten<record::ListedPayload>(operation.payload);
  return {operation.key, std::string(payload.address), Amount::parse(payload.amount).value(),
          std::string(payload.account)};
}

bool is_not_found(const Reply& reply) {
  return reply.status == 404 || reply.status == 410;
}

Answer answer_of(const Reply& reply) {
  Answer out = payment_answer(reply.status);
  out.id = reply.handle;
  out.problem = reply.problem;
  return out;
}

}  // namespace

ServicePayer::ServicePayer(runtime::EventLoop& loop, PaymentPlan plan,
                           std::unique_ptr<ServiceClient> service)
    : loop_(loop),
      plan_(std::move(plan)),
      service_(std::move(service)),
      endpoints_(experiment::endpoint_names(plan_)) {}

Result<std::unique_ptr<ServicePayer>> ServicePayer::create(runtime::EventLoop& loop,
                                                           const PaymentPlan& plan,
                                                           const std::string& driver_log) {
  RequestTemplate node;
  if (!plan.node_cookie.empty())
    node.headers = {{"Authorization", {HeaderValue::From::Cookie, plan.node_cookie}}};
  Result<std::unique_ptr<ServiceClient>> service = open_client(loop, plan, {driver_log, {node}});
  if (!service) return service.error();
  return std::unique_ptr<ServicePayer>(new ServicePayer(loop, plan, std::move(service).value()));
}

ServiceCall ServicePayer::call_for(const Order& order) const {
  ServiceCall out{order.id, {{"address", order.address}}};
  if (listed_decimals_) {
    out.values["amount"] = order.amount.text();
    out.values["amount_decimal"] = order.amount.with_decimals(decimals());
  } else {
    out.values["amount_sat"] = order.amount.small().value();
    out.values["amount_btc"] = order.amount.with_decimals(decimals());
  }
  if (plan_.customers) out.values[kCustomerPlaceholder] = order.customer;
  return out;
}

std::size_t ServicePayer::decimals() const {
  return listed_decimals_.value_or(kBitcoinDecimals);
}

void ServicePayer::submit(std::size_t endpoint, const Operation& operation, Answered done) {
  const Order order = ordered_by(operation, listed_decimals_.has_value());
  if (listed_.emplace(order.id, asked_.size()).second) {
    asked_.push_back(order);
    requested_.push_back(loop_.now());
    if (on_new_order_) on_new_order_(order);
  }
  ServiceCall call = call_for(order);
  call.own_connection = operation.own_connection;
  service_->submit(
      endpoint, call, [this, order, done = std::move(done)](const Result<Reply>& reply) {
        if (reply || !reply.error().not_sent) {
          bool& only_refused = only_refused_.try_emplace(order.id, true).first->second;
          only_refused = only_refused && reply && reply->outcome == workload::ReplyOutcome::Refused;
        }
        if (!reply) return done(reply.error());
        if (reply->outcome == workload::ReplyOutcome::Accepted && taken_.insert(order.id).second) {
          accepted_.push_back(order);
          if (on_accepted_) on_accepted_(order, reply->handle);
        }
        Answer answer = answer_of(*reply);
        answer.outcome = reply->outcome;
        done(answer);
      });
}

bool ServicePayer::is_declined(const Order& order) const {
  const auto found = only_refused_.find(order.id);
  return failed_.contains(order.id) || (found != only_refused_.end() && found->second);
}

void ServicePayer::ask_state(std::size_t endpoint, const Order& order, Answered done) {
  service_->ask_status(endpoint, call_for(order),
                       [this, id = order.id, was_accepted = is_accepted(order),
                        done = std::move(done)](const Result<Reply>& reply) {
                         if (!reply) return done(reply.error());
                         Answer answer = answer_of(*reply);
                         std::optional<PaymentStatus> reported;
                         if (plan_.status) reported = read_status(*plan_.status, *reply);
                         if (reported) {
                           answer.state = payment_status_name(*reported);
                           answer.problem.clear();
                           forgotten_.erase(id);
                           if (unknown_.erase(id) > 0) status_lags_ = true;
                         } else if (is_not_found(*reply)) {
                           if (paid_.contains(id)) forgotten_.insert(id);
                           if (was_accepted) unknown_.insert(id);
                         }
                         const PaymentStatus status = reported.value_or(PaymentStatus::Open);
                         if (status == PaymentStatus::Paid) {
                           answer.outcome = workload::ReplyOutcome::Accepted;
                           paid_.insert(id);
                         }
                         if (status == PaymentStatus::Failed) {
                           answer.outcome = workload::ReplyOutcome::Refused;
                           failed_.insert(id);
                         }
                         done(answer);
                       });
}

void ServicePayer::query(std::size_t endpoint, const std::string& key, const std::string& /*id*/,
                         Answered done) {
  if (!plan_.status) return not_sent_.report("the file has no `status` to ask", std::move(done));
  // The status request can name the address and the amount, too.
  const auto found = listed_.find(key);
  if (found == listed_.end())
    return not_sent_.report("no payment with this id was requested", std::move(done));
  ask_state(endpoint, asked_[found->second], std::move(done));
}

struct ServicePayer::Round {
  std::vector<Order> orders;
  std::function<void(const StatusAnswer&)> reported;
  std::function<void()> done;
  std::size_t urls = 1, next = 0, open = 0;
};

void ServicePayer::ask_in_round(const std::shared_ptr<Round>& round, const Order& order,
                                std::size_t endpoint, std::size_t tries_left) {
  ask_state(endpoint, order, [this, round, order, endpoint, tries_left](const auto& answer) {
    const bool has_state = answer && !answer->state.empty();
    if (!has_state && tries_left > 0)
      return ask_in_round(round, order, (endpoint + 1) % round->urls, tries_left - 1);
    if (has_state) status_endpoint_ = endpoint;
    no_state_[order.id] = answer ? answer->problem : answer.error().message;
    for (const PaymentStatus reported : kPaymentStatuses) {
      if (has_state && answer->state == payment_status_name(reported))
        round->reported({order.id, reported, loop_.now().us});
    }
    --round->open;
    go_on(round);
  });
}

std::string ServicePayer::why_no_state(const std::string& id) const {
  const auto found = no_state_.find(id);
  return found == no_state_.end() ? "" : found->second;
}

void ServicePayer::go_on(const std::shared_ptr<Round>& round) {
  while (round->open < kStatesAtOnce && round->next < round->orders.size()) {
    ++round->open;
    ask_in_round(round, round->orders[round->next++], status_endpoint_, round->urls - 1);
  }
  if (round->open == 0 && round->done) std::exchange(round->done, nullptr)();
}

void ServicePayer::ask_states(std::vector<Order> orders,
                              std::function<void(const StatusAnswer&)> reported,
                              std::function<void()> done) {
  if (!plan_.status) return loop_.post(std::move(done));
  const std::size_t urls = std::max<std::size_t>(plan_.status->request.urls.size(), 1);
  go_on(std::make_shared<Round>(
      Round{std::move(orders), std::move(reported), std::move(done), urls}));
}

}  // namespace roulette::chaos::workload::payments
