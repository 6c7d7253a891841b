// The facts that the payment claims read: a row for each order, and one for each transaction of the
// service. The claims are in *_claims.cpp, one function each (chaos/judge/claim_rule.h).
//
// Invariant: a violation in half a record would be a guess. So with any defect, `orders` and
// `spends` are empty, and `doubts` says why.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/registry.h"
#include "chaos/judge/claim.h"
#include "chaos/workload/payments/judge/payment_clock.h"
#include "chaos/workload/payments/judge/payment_records.h"

namespace roulette::chaos::workload::payments {

// A transfer to an order's address.
struct Arrival {
  const ChainTransaction* tx = nullptr;
  std::uint32_t index = 0;

  [[nodiscard]] const ListedTransfer& transfer() const { return tx->transfers[index]; }
};

// Each order ends in exactly one of these.
enum class OrderState : std::uint8_t {
  Paid,       // once, and in time as far as the file sets a deadline
  MaybeLate,  // paid once, and the records do not show whether in time
  Late,
  Refused,
  Failed,   // by its status
  NotSent,  // no request reached the service
  Open,
  Wrong,  // a violation says how
};

struct OrderFacts {
  const Order* order = nullptr;

  // What the service said. Each time is the earliest.
  std::uint64_t attempts = 0, refusals = 0;
  std::optional<std::int64_t> first_tried_us = {};  // also of a request that could not be sent
  std::optional<std::int64_t> first_sent_us = {}, accepted_us = {}, refused_us = {};
  std::optional<std::int64_t> reported_paid_us = {}, reported_failed_us = {};
  std::optional<PaymentStatus> last_status = {};
  std::int64_t last_status_us = 0;
  std::string last_error = {};

  // What the chain and its node showed.
  std::vector<Arrival> payments = {}, other_assets = {};
  Amount paid = {};                                // the sum of `payments`
  std::int64_t depth = 0;                          // of the newest one, in blocks
  std::optional<Sighting> seen = {};               // when the node first had the payment
  std::optional<std::int64_t> taken_back_us = {};  // when a fault last took it from the node

  OrderState state = OrderState::Open;
  // From its first request until its payment, refusal or failure was seen. Nothing without a
  // request, or if the run made the service decline it.
  std::optional<judge::Interval> pending = {};

  [[nodiscard]] bool only_refused() const { return attempts > 0 && refusals == attempts; }
  [[nodiscard]] bool has_final_status() const {
    return last_status && last_status != PaymentStatus::Open;
  }
  // Since when somebody relies on the payment. The run asks again at its end, and that answer must
  // not start the deadline anew.
  [[nodiscard]] std::optional<std::int64_t> owed_since_us() const;
};

// A transaction that pays an order, spends from the wallet, or spends what may be its change.
struct Spend {
  const ChainTransaction* tx = nullptr;
  bool pays_order = false, pays_any_order = false;  // the second: also one of an earlier run
  bool from_wallet = false;
  bool pays_from_outside = false;  // it pays an order from other coins than the wallet's
  bool pays_fee = false;           // its fee is certainly the service's
  bool in_baseline = false;        // it precedes the first fault
  std::optional<Amount> fee = {};
  std::vector<std::uint32_t> others = {};  // its transfers of no known purpose
};

struct PaymentFacts {
  // Both must outlive it.
  PaymentFacts(const Payments& recorded, const Terms& of_file);
  PaymentFacts(const PaymentFacts&) = delete;
  PaymentFacts& operator=(const PaymentFacts&) = delete;
  PaymentFacts(PaymentFacts&&) = delete;
  PaymentFacts& operator=(PaymentFacts&&) = delete;
  ~PaymentFacts() = default;

  const Payments& payments;
  const Terms& terms;
  const PaymentClock clock;
  const MinedTransactions mined;
  std::vector<OrderFacts> orders;            // in the order of Payments::orders
  std::vector<Spend> spends;                 // in the order of the chain
  std::vector<judge::Finding> doubts;        // what leaves the invariants about orders open
  std::set<std::int64_t> paid_requested_us;  // when each confirmed order was first sent
  std::uint64_t confirmed = 0, confirmed_after_faults = 0;
  std::int64_t last_return_us = 0;  // of any part
  bool has_worked = false;          // faults wait for a payment, even if one of them takes it back
};

// ---- order_claims.cpp ----
void register_order_claims(experiment::Registry& registry);
// By the same rules as those claims. `doubts` gets what leaves this order open.
[[nodiscard]] OrderState state_of(const PaymentFacts& facts, const OrderFacts& order,
                                  std::vector<judge::Finding>& doubts);

// ---- spends.cpp ----
[[nodiscard]] std::vector<Spend> spends_of(const Payments& payments, const MinedTransactions& mined,
                                           WalletUse wallet);

// ---- coin_claims.cpp ----
void register_coin_claims(experiment::Registry& registry);
// What later runs of a series are compared with. Nothing if the blocks pay no order.
[[nodiscard]] std::optional<UsualCoins> usual_coins(const Payments& payments);

// ---- nonce_claims.cpp, service_claims.cpp ----
void register_nonce_claims(experiment::Registry& registry);
void register_service_claims(experiment::Registry& registry);

}  // namespace roulette::chaos::workload::payments
