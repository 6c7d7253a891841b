// A user's payout service as the load sees it: orders go in, and answers and states come out.
//
// Invariant: one submit() is one attempt of the service's client (chaos/workload/client), which
// decides whether an order may be sent again. Every answer but an acceptance or a state has the
// service's error text, without secrets, as `problem`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/workload/client/service_client.h"
#include "chaos/workload/payer.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

class ServicePayer final : public Client {
 public:
  // Fails as open_client() does.
  [[nodiscard]] static Result<std::unique_ptr<ServicePayer>> create(
      runtime::EventLoop& loop, const PaymentPlan& plan, const std::string& driver_log = {});

  [[nodiscard]] const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override;
  [[nodiscard]] bool may_retry(const std::string& key) const override {
    return service_->may_retry(key);
  }
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

  // Before the first order, if a chain driver makes them: the decimals of its asset.
  void pay_listed(std::size_t decimals) { listed_decimals_ = decimals; }
  [[nodiscard]] std::size_t decimals() const;
  // `take` gets each order before its first request.
  void on_new_order(std::function<void(const Order&)> take) { on_new_order_ = std::move(take); }
  // `take` gets each order when it is first accepted, with the service's id for it.
  void on_accepted(std::function<void(const Order&, const std::string&)> take) {
    on_accepted_ = std::move(take);
  }
  // What was asked for, and what of it was accepted, each once.
  [[nodiscard]] const std::vector<Order>& asked() const { return asked_; }
  [[nodiscard]] const std::vector<Order>& accepted() const { return accepted_; }
  // Of an order in asked().
  [[nodiscard]] Instant first_requested(const Order& order) const {
    return requested_.at(listed_.at(order.id));
  }
  [[nodiscard]] bool is_accepted(const Order& order) const { return taken_.contains(order.id); }
  // Every request that left was refused, or a status has said that it failed.
  [[nodiscard]] bool is_declined(const Order& order) const;
  // The ids that a status has reported as paid, and that have had HTTP 404 or 410 since their last
  // state.
  [[nodiscard]] const std::set<std::string>& forgotten() const { return forgotten_; }
  // It was accepted, and has had HTTP 404 or 410 since its last state. That means nothing, and this
  // is false, once a status has found an order that it did not know before.
  [[nodiscard]] bool is_disowned(const Order& order) const {
    return !status_lags_ && unknown_.contains(order.id);
  }
  // Asks for the state of these payments, a few at a time, and at each status URL until one
  // reports it. `reported` gets each state, and `done` the end.
  void ask_states(std::vector<Order> orders, std::function<void(const StatusAnswer&)> reported,
                  std::function<void()> done);

  // Why the latest ask_states() got no state for this order; empty if it got one.
  [[nodiscard]] std::string why_no_state(const std::string& id) const;
  [[nodiscard]] ServiceClient& service() const { return *service_; }

 private:
  struct Round;
  ServicePayer(runtime::EventLoop& loop, PaymentPlan plan, std::unique_ptr<ServiceClient> service);
  [[nodiscard]] ServiceCall call_for(const Order& order) const;
  void ask_state(std::size_t endpoint, const Order& order, Answered done);
  void ask_in_round(const std::shared_ptr<Round>& round, const Order& order, std::size_t endpoint,
                    std::size_t tries_left);
  void go_on(const std::shared_ptr<Round>& round);

  runtime::EventLoop& loop_;
  PaymentPlan plan_;
  std::unique_ptr<ServiceClient> service_;  // its callbacks end with it
  std::vector<std::string> endpoints_;
  std::optional<std::size_t> listed_decimals_;
  std::function<void(const Order&)> on_new_order_;
  std::function<void(const Order&, const std::string&)> on_accepted_;
  std::vector<Order> asked_, accepted_;
  std::vector<Instant> requested_;                   // of each of `asked_`
  std::map<std::string, std::size_t> listed_;        // id -> its place in `asked_`
  std::set<std::string> taken_;                      // the ids of `accepted_`
  std::map<std::string, bool> only_refused_;         // by id, once a request has left
  std::set<std::string> failed_, paid_, forgotten_;  // by a status
  std::map<std::string, std::string> no_state_;      // id -> why
  std::size_t status_endpoint_ = 0;                  // the last one that reported a state
  std::set<std::string> unknown_;                    // see is_disowned()
  bool status_lags_ = false;
  NotSent not_sent_{loop_};
};

}  // namespace roulette::chaos::workload::payments
