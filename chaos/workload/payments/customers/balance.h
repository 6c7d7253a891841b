// A customer's balance as a service states it, and what a payment may take from it.
//
// Invariant: nothing is rounded unseen. A text that is not a whole number of the chain's smallest
// unit is not a balance.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/workload/payments/judge/amount.h"

namespace roulette::chaos::workload::payments {

struct Balance {
  Amount credit = {}, debt = {};  // one of them is 0

  // "-1.50" or "15e-1" with two decimals is 150 units. Nothing for any other kind of text.
  [[nodiscard]] static std::optional<Balance> parse(std::string_view text,
                                                    std::size_t decimals = 0);
  [[nodiscard]] std::string text() const;
  friend bool operator==(const Balance&, const Balance&) = default;
};

struct Charge {
  Amount least = {}, most = {};
};

// What a paid order costs its customer beyond its amount: the sum of both parts.
struct CustomerFee {
  Charge fixed;
  std::uint32_t basis_points = 0;  // of the amount; the service may round either way

  [[nodiscard]] Charge charge_for(const Amount& amount) const;  // with the amount itself
};

[[nodiscard]] Amount multiplied(const Amount& amount, std::uint32_t factor);

}  // namespace roulette::chaos::workload::payments
