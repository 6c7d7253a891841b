// See driver_keys.h.
#include "chaos/workload/payments/driver/driver_keys.h"

#include <algorithm>
#include <utility>

#include "chaos/experiment/read_key.h"

namespace roulette::chaos::workload::payments {
namespace {

// Each with its remedy.
constexpr std::pair<const char*, const char*> kBitcoinOnlyKeys[] = {
    {"/system/chain/cookie", "remove it"},
    {"/system/chain/tls", "remove it"},
    {"/system/chain/fund", "start your node with a funded account"},
    {"/system/chain/node", "list your node under `parts`"},
    {"/system/payment/address_type", "remove it"},
    {"/system/payment/fee_from_amount_sat", "write `fee_from_amount`"},
    {"/system/payment/max_fee_sat", "write `max_fee`"},
    {"/system/payment/wallet/name", "write `addresses`"},
    {"/system/payment/wallet/descriptors", "write `addresses`"},
    {"/system/payment/wallet/range", "remove it"},
    {"/workload/min_amount_sat", "write `min_amount` under `payment`"},
    {"/workload/max_amount_sat", "write `max_amount` under `payment`"}};

constexpr std::pair<const char*, const char*> kDriverOnlyKeys[] = {
    {"/system/payment/min_amount", "write `min_amount_sat` under `workload`"},
    {"/system/payment/max_amount", "write `max_amount_sat` under `workload`"},
    {"/system/payment/fee_from_amount", "write `fee_from_amount_sat`"},
    {"/system/payment/max_fee", "write `max_fee_sat`"},
    {"/system/payment/wallet/addresses", "write `name` or `descriptors`"}};

std::optional<PlanDefect> driver_amounts_defect(const json& payment) {
  if (!payment.contains("min_amount") || !payment.contains("max_amount"))
    return PlanDefect{"/system/payment",
                      "with a chain driver, write `min_amount` and `max_amount` in the chain's "
                      "smallest unit and in quotes, such as \"1000000000000000000\""};
  PaymentPlan plan;
  read_driver_amounts(payment, plan);
  if (plan.min_amount > plan.max_amount)
    return PlanDefect{"/system/payment/min_amount", "min_amount is more than max_amount"};
  if (plan.min_amount > plan.fee_from_amount + plan.fee_from_amount) return std::nullopt;
  return PlanDefect{"/system/payment/min_amount",
                    "it must be above 0 and more than twice fee_from_amount, or one payment cannot "
                    "be distinguished from two"};
}

}  // namespace

std::optional<PlanDefect> driver_keys_defect(const json& extension) {
  const auto has = [&](const char* key) { return extension.contains(json::json_pointer(key)); };
  if (!has("/system/chain/driver")) {
    for (const auto& [key, remedy] : kDriverOnlyKeys) {
      if (has(key)) return PlanDefect{key, std::string("this key needs `chain.driver`: ") + remedy};
    }
    if (has("/system/chain/cookie")) return std::nullopt;
    return PlanDefect{"/system/chain", "missing key 'cookie'"};
  }
  for (const auto& [key, remedy] : kBitcoinOnlyKeys) {
    if (has(key))
      return PlanDefect{key, std::string("this key is not for a chain with a driver: ") + remedy};
  }
  return driver_amounts_defect(extension.at("system").at("payment"));
}

experiment::DriverPlan read_chain_driver(const json& object) {
  experiment::DriverPlan out;
  experiment::read_key(object, "command", out.command);
  experiment::read_key(object, "timeout_ms", out.timeout_ms);
  experiment::read_key(object, "start_within_s", out.start_within_s);
  return out;
}

void read_driver_amounts(const json& payment, PaymentPlan& out) {
  const auto amount = [&](const char* key) { return Amount::parse(payment.value(key, "")); };
  out.min_amount = amount("min_amount").value_or(0);
  out.max_amount = amount("max_amount").value_or(0);
  out.fee_from_amount = amount("fee_from_amount").value_or(0);
  out.max_fee = amount("max_fee");
}

// A driver cannot give a node its blocks back, so a node that is killed would end each run.
experiment::ExploreTerms with_chain_driver(experiment::ExploreTerms terms) {
  std::erase_if(terms.kinds, [](const experiment::ScopeKind& kind) { return kind.name == "lag"; });
  terms.kinds.push_back({"reject-broadcast", experiment::ExploreUse::Never});
  terms.spares_witness = true;
  return terms;
}

}  // namespace roulette::chaos::workload::payments
