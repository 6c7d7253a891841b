// See listed_orders.h.
#include "chaos/workload/payments/driver/listed_orders.h"

#include "chaos/record/flat_fields.h"
#include "chaos/record/payment_lines.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::workload::payments {

RecordFields ListedOrders::order_for(std::string_view amount) const {
  const std::string address = fresh_address_();
  return record::flatten(record::ListedPayload{record::kServiceEndpoint, address, amount});
}

RecordFields ListedOrders::next(std::uint64_t /*number*/, experiment::Prng& prng) {
  std::string digits = "1";
  while (digits.size() < kMostAmountDigits) digits += std::to_string(prng.below(10));
  return order_for((least_ + Amount::parse(digits).value() % (most_ - least_ + 1)).text());
}

RecordFields ListedOrders::repeated(std::uint64_t /*number*/, const RecordFields& payload) {
  return order_for(record::unflatten<record::ListedPayload>(payload).amount);
}

// An encoded transaction has the digits of a hexadecimal address without their prefix.
std::vector<std::string> ListedOrders::marks(const RecordFields& payload) const {
  const std::string_view address = record::unflatten<record::ListedPayload>(payload).address;
  return {std::string(address.substr(address.starts_with("0x") ? 2 : 0))};
}

}  // namespace roulette::chaos::workload::payments
