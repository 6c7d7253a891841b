// Somebody else's payout service as the clients of a run see it: one endpoint, over HTTP.
//
// Invariant: one call sends at most one request; a payment that the request does not name by its id
// is asked for once, for the service could not know it again and would rightly pay twice. Every
// answer but an acceptance or a state has the service's error text, without secrets, as `problem`.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/system/records.h"
#include "chaos/judge/system/who_was_paid.h"
#include "chaos/workload/payments/payer.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

class HttpPayer final : public chaos::Payer {
 public:
  // Preflight where its host has no address or a secret cannot be read.
  [[nodiscard]] static Result<std::unique_ptr<HttpPayer>> create(runtime::EventLoop& loop,
                                                                 const chaos::PaymentPlan& plan);
  ~HttpPayer() override;

  [[nodiscard]] const std::vector<std::string>& endpoints() const override;
  [[nodiscard]] const std::vector<std::string>& accounts() const override;
  void pay(std::size_t endpoint, const chaos::Order& order, Done done) override;
  void state(std::size_t endpoint, const std::string& key, const std::string& id,
             Done done) override;

  // What was asked for, and what of it was accepted, each once.
  [[nodiscard]] const std::vector<Order>& asked() const;
  [[nodiscard]] const std::vector<Order>& accepted() const;
  // Asks for the state of these payments, few at a time; `told` gets each answer that says
  // something, `done` the end.
  void ask_states(std::vector<Order> orders, std::function<void(const StatusAnswer&)> told,
                  std::function<void()> done);

 private:
  struct State;
  explicit HttpPayer(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace roulette::system
