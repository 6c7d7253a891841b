// The orders of a run whose chain a driver reads.
//
// Invariant: every order pays a fresh address, and every digit of its amount is drawn.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/workload/payments/payment_plan.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::workload::payments {

class ListedOrders final : public Generator {
 public:
  ListedOrders(const PaymentPlan& plan, std::function<std::string()> fresh_address)
      : least_(plan.min_amount), most_(plan.max_amount), fresh_address_(std::move(fresh_address)) {}

  [[nodiscard]] RecordFields next(std::uint64_t number, experiment::Prng& prng) override;
  [[nodiscard]] RecordFields repeated(std::uint64_t number, const RecordFields& payload) override;
  [[nodiscard]] RecordFields conflicting(const RecordFields& payload) override {
    return repeated(0, payload);
  }
  [[nodiscard]] std::vector<std::string> marks(const RecordFields& payload) const override;

 private:
  [[nodiscard]] RecordFields order_for(std::string_view amount) const;

  Amount least_, most_;
  std::function<std::string()> fresh_address_;
};

}  // namespace roulette::chaos::workload::payments
