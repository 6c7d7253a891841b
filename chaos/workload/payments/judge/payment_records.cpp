// See payment_records.h.
#include "chaos/workload/payments/judge/payment_records.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/bitcoin/order_address.h"

namespace roulette::chaos::workload::payments {

Result<Bytes> RecordedChain::script_of(const std::string& address) const {
  if (!listing) return bitcoin::order_script(address);
  if (is_listed_name(address)) return listed_script(address);
  return Error{ErrorKind::Corrupt, "not a valid address of a chain driver"};
}

Result<std::string> RecordedChain::spelling_of(const std::string& address) const {
  const Result<Bytes> script = script_of(address);
  if (!script) return script.error();
  return listing ? Result<std::string>(address) : bitcoin::order_address(*script);
}

std::string RecordedChain::in_words(const Amount& amount) const {
  return amount.text() + " " + (listing ? listing->driver.chain.unit : "sat");
}

void RecordedChain::add_amount(judge::Finding& finding, const char* sat_name, const char* name,
                               const Amount& amount) const {
  if (const std::optional<std::int64_t> sat = amount.small(); sat && !listing) {
    finding.arguments[sat_name] = *sat;
    return;
  }
  finding.arguments[name] = amount.text();
  finding.arguments["unit"] = listing ? listing->driver.chain.unit : "sat";
}

std::int64_t held_between(const std::vector<MiningHold>& holds, std::int64_t from_us,
                          std::int64_t until_us) {
  std::int64_t sum = 0;
  for (const MiningHold& hold : holds) {
    sum += std::max<std::int64_t>(
        0, std::min(hold.until_us, until_us) - std::max(hold.from_us, from_us));
  }
  return sum;
}

std::optional<std::int64_t> first_fault_us(const Payments& payments) {
  std::optional<std::int64_t> out;
  for (const JudgedFault& fault : payments.faults) {
    if (fault.fired) out = std::min(out.value_or(fault.at_us), fault.at_us);
  }
  return out;
}

const char* payment_status_name(PaymentStatus status) {
  constexpr std::array kNames{"paid", "failed", "open"};
  return kNames.at(static_cast<std::size_t>(status));
}

void count_doubt(std::vector<judge::Finding>& doubts, judge::Finding doubt) {
  const auto known = std::ranges::find(doubts, doubt.code, &judge::Finding::code);
  if (known == doubts.end()) return doubts.push_back(std::move(doubt));
  ++std::get<std::int64_t>(known->arguments.at("count"));
}

}  // namespace roulette::chaos::workload::payments
