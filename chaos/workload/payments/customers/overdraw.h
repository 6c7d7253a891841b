// The fault `overdraw`: new customers, each of whom can pay for one order, ask for two at once.
//
// Invariant: its orders are in the history like any other, and its record only names them, pair by
// pair. Whether both were paid is for balance_rules.h to say.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/prng.h"
#include "chaos/fault/injection.h"
#include "chaos/workload/payments/customers/customers.h"

namespace roulette::chaos::explore {
struct ExploredKind;
}  // namespace roulette::chaos::explore

namespace roulette::chaos::workload::payments {

class Overdrafts {
 public:
  struct View {
    const CustomerFee& fee;
    Customers& customers;
    Generator& orders;  // which charges nobody
    Client& client;
    ExtraOperations& extra;
    std::function<bool()> has_addresses, is_saturated;
    std::function<bool()> has_load_ended;
  };
  Overdrafts(View view, std::uint64_t seed) : view_(std::move(view)), prng_(seed) {}

  // Carries the fault out to its end (chaos/fault/workload_targets.h).
  void inject(fault::Injection& run);
  // The keys of the two orders of each customer.
  [[nodiscard]] const std::vector<std::pair<std::string, std::string>>& pairs() const {
    return pairs_;
  }

 private:
  struct Race;
  void prepare(const std::shared_ptr<Race>& race);
  void advance(const std::shared_ptr<Race>& race);
  std::string send(const std::shared_ptr<Race>& race, Operation operation, std::size_t endpoint);

  View view_;
  experiment::Prng prng_;
  std::uint64_t orders_ = 0;
  std::vector<std::pair<std::string, std::string>> pairs_;
};

// What the workload's fault::WorkloadControl also is.
class OverdraftControl {
 public:
  [[nodiscard]] virtual Overdrafts* overdrafts() = 0;  // null without customers

 protected:
  ~OverdraftControl() = default;
};

[[nodiscard]] explore::ExploredKind overdraw_cells();

}  // namespace roulette::chaos::workload::payments
