// Asks a user's service for a customer's balance, or to create a customer: over HTTP, or through
// the driver of the payments.
//
// Invariant: each call is one attempt, and its callback runs once, from the loop. Attempts take
// turns at the service's URLs.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "chaos/workload/client/service_client.h"
#include "chaos/workload/payments/customers/customer_lines.h"
#include "chaos/workload/payments/customers/customer_plan.h"

namespace roulette::chaos::workload::payments {

class CustomerClient {
 public:
  // `payments` outlives the client. `decimals`: those of the chain's asset.
  CustomerClient(const CustomerPlan& plan, ServiceClient& payments, std::size_t decimals)
      : plan_(plan), payments_(payments), decimals_(decimals) {}
  // Fails as open_client() does.
  [[nodiscard]] Status open(runtime::EventLoop& loop);

  // `id` is new, or the service could repeat an earlier answer.
  // `is_unknown`: the service says that it has no such customer.
  void read(const std::string& id, const std::string& customer,
            std::function<void(BalanceReading, bool is_unknown)> done);
  // `name` is new. `done` gets the customer's id, which is that name unless the service gives one.
  void create(const std::string& name, const Amount& funds,
              std::function<void(Result<std::string>)> done);

 private:
  void send(ServiceClient* http, const char* operation, const ServiceCall& call,
            ServiceClient::Replied done);

  const CustomerPlan& plan_;
  ServiceClient& payments_;
  std::size_t decimals_, calls_ = 0;
  std::unique_ptr<ServiceClient> balances_, creations_;  // null with a driver
};

// Of an accepted reply's body.
[[nodiscard]] BalanceReading balance_in(const json& body, const CustomerPlan& plan);

}  // namespace roulette::chaos::workload::payments
