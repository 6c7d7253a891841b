// See payment_plan.h.
#include "chaos/workload/payments/payment_plan.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string_view>

#include "chaos/base/text/words.h"
#include "chaos/experiment/read_key.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/chain_faults.h"
#include "chaos/workload/payments/customers/customer_plan.h"
#include "chaos/workload/payments/driver/driver_keys.h"
#include "chaos/workload/payments/schema.json.h"

namespace roulette::chaos::workload::payments {
namespace {

using Found = std::optional<PlanDefect>;

constexpr std::string_view kShortPaymentLoad =
    R"({"clients": 2, "rate_per_s": 0, "undisturbed_s": 5, "think_ms": 300})";

ChainPlan read_chain_plan(const json& object) {
  ChainPlan out;
  experiment::read_key(object, "rpc", out.rpc);
  experiment::read_key(object, "cookie", out.cookie);
  out.tls = read_tls(object);
  experiment::read_key(object, "mine_every_ms", out.mine_every_ms);
  experiment::read_key(object, "confirmations", out.confirmations);
  experiment::read_key(object, "hold_blocks_s", out.hold_blocks_s);
  const json fund = object.value("fund", json(false));
  out.funds_wallets = fund == true;
  if (fund.is_array()) fund.get_to(out.funded_addresses);
  if (fund.is_object()) out.funded_source = read_value_source(fund);
  if (object.contains("driver")) out.driver = read_chain_driver(object.at("driver"));
  return out;
}

WalletPlan read_wallet_plan(const json& object) {
  WalletPlan out;
  experiment::read_key(object, "name", out.name);
  experiment::read_key(object, "descriptors", out.descriptors);
  experiment::read_key(object, "addresses", out.addresses);
  experiment::read_key(object, "shared", out.shared);
  experiment::read_key(object, "destinations", out.destinations);
  experiment::read_key(object, "range", out.range);
  return out;
}

// A key is a word of its own in a descriptor. BIP 32 and WIF fix how a private one begins.
bool has_private_key(std::string descriptor) {
  std::ranges::replace_if(descriptor, std::not_fn(is_alphanumeric), ' ');
  return std::ranges::any_of(split_at(descriptor, ' '), [](const std::string& word) {
    const bool is_wif = (word.size() == 51 || word.size() == 52) &&
                        std::string_view("59KLc").find(word.front()) != std::string_view::npos;
    return is_wif || word.starts_with("xprv") || word.starts_with("tprv");
  });
}

Found wallet_defect(const WalletPlan& wallet) {
  if (!wallet.addresses.empty() && wallet.shared)
    return PlanDefect{"/payment/wallet", "give only one of `addresses` and `shared`"};
  if ((wallet.name ? 1 : 0) + (wallet.descriptors.empty() ? 0 : 1) + (wallet.shared ? 1 : 0) > 1)
    return PlanDefect{"/payment/wallet", "give only one of `name`, `descriptors` and `shared`"};
  if (std::ranges::none_of(wallet.descriptors, has_private_key) &&
      std::ranges::none_of(wallet.destinations, has_private_key))
    return std::nullopt;
  return PlanDefect{"/payment/wallet",
                    "a descriptor has a private key, which every reader of the run's records would "
                    "see: use the public form that `listdescriptors` prints"};
}

std::shared_ptr<experiment::SystemWorkload> read_payout(const json& system) {
  auto out = std::make_shared<PayoutPlan>();
  out->chain = read_chain_plan(system.at("chain"));
  if (system.at("chain").contains("node"))
    out->chain.rpc = out->chain.node.emplace(read_own_node(system)).direct_rpc();
  out->payment = read_payment(system.at("payment"), out->chain.driver.has_value());
  if (system.at("payment").contains("quorum"))
    out->quorum = experiment::read_quorum(system.at("payment").at("quorum"));
  out->payment.node_cookie = out->chain.cookie;
  return out;
}

Found chain_keys_defect(const json& extension) {
  const json& system = extension.at("system");
  if (!system.contains("chain"))
    return PlanDefect{"/system",
                      "`chain` is missing: payments are judged from a regtest node's blocks. Name "
                      "yours with `rpc` and `cookie`, or add `node` to have the run start one"};
  if (Found defect = driver_keys_defect(extension)) return defect;
  Found defect = system.at("chain").contains("node") ? own_node_defect(system) : Found{};
  if (defect) defect->pointer.insert(0, "/system");
  return defect;
}

Found bitcoin_keys_defect(const json& extension, const experiment::SystemWorkload& other) {
  if (extension.at("system").contains("chain"))
    return PlanDefect{"/system/chain",
                      "a " + other.key + " experiment uses no Bitcoin node: remove `chain`"};
  for (const std::string amount : {"min_amount_sat", "max_amount_sat"}) {
    if (extension.at("workload").contains(amount))
      return PlanDefect{"/workload/" + amount,
                        "a " + other.kind.operation + " has no amount: remove this key"};
  }
  return std::nullopt;
}

}  // namespace

experiment::WorkloadKind payment_kind() {
  return {.service = "payout service",
          .operation = "payment",
          .schema = embedded::kPaymentSchema,
          .read = read_payout,
          .keys_defect = chain_keys_defect,
          .foreign_keys_defect = bitcoin_keys_defect,
          .named_in_terms = false,
          .short_form = {.load = kShortPaymentLoad,
                         .complete = complete_short_chain,
                         .completed_keys = {"chain"}}};
}

WalletUse WalletPlan::use() const {
  if (shared) return WalletUse::Shared;
  return name || !descriptors.empty() || !addresses.empty() ? WalletUse::Named : WalletUse::Unnamed;
}

bool PayoutPlan::is_witness(const experiment::PartPlan& part) const {
  return (!part.ready.empty() &&
          experiment::same_address(experiment::address_of_url(chain.rpc), part.ready)) ||
         ("/" + part.target.program).ends_with("/bitcoind");
}

std::map<std::string, std::string> PayoutPlan::own_targets() const {
  std::map<std::string, std::string> out{
      {kChainVictim, (chain.driver ? "development node at " : "regtest node at ") + chain.rpc}};
  if (payment.customers) out[kCustomersVictim] = "new customers of the service";
  return out;
}

void PayoutPlan::add_own_parts(experiment::SystemPlan& system) const {
  if (chain.node) add_own_node(*chain.node, system);
}

Found PayoutPlan::plan_defect(const experiment::SystemPlan& system) const {
  if (Found defect = quorum ? quorum_defect(*quorum, system, "/payment/quorum") : Found{})
    return defect;
  if (const std::optional<ValueSource>& source = chain.funded_source) {
    if (source->request.url.empty())
      return PlanDefect{"/chain/fund", "add `url`, at which the service shows its address"};
    if (Found defect = request_defect(source->request, "/chain/fund")) return defect;
  }
  const std::string node =
      address_defect(chain.rpc, chain.tls, "put user:password in the file that `cookie` names");
  if (!node.empty()) return PlanDefect{"/chain/rpc", node};
  return payment_defect(payment);
}

Found PayoutPlan::load_defect(const experiment::WorkloadPlan& load) const {
  if (load.min_amount_sat > 2 * fee_from_amount_sat()) return std::nullopt;
  return PlanDefect{"/min_amount_sat",
                    "it must be more than twice fee_from_amount_sat, or one payment cannot be "
                    "distinguished from two"};
}

Found PayoutPlan::requests_defect() const {
  if (Found defect = SystemWorkload::requests_defect()) return defect;
  if (Found defect = payment.customers ? customers_sending_defect(*payment.customers) : Found{})
    return defect;
  if (const std::optional<ValueSource>& source = chain.funded_source) {
    if (Found defect = sending_defect(source->request, "/chain/fund")) return defect;
  }
  RequestTemplate to_node = read_request(json::object());
  to_node.url = chain.rpc;
  return sending_defect(to_node, "/chain/rpc");
}

std::string PayoutPlan::own_terms(const experiment::SystemPlan& /*system*/) const {
  json out{{"accepted", payment.accepted},
           {"refused", payment.refused},
           {"confirmations", chain.confirmations},
           {"fee_from_amount_sat", fee_from_amount_sat()},
           {"paid_within_us", nullptr},
           {"status", payment.status.has_value()}};
  if (chain.hold_blocks_s != kDefaultHoldBlocksS)  // older records lack the key
    out["hold_blocks_s"] = chain.hold_blocks_s;
  if (payment.paid_within_s)
    out["paid_within_us"] = std::int64_t{*payment.paid_within_s} * 1'000'000;
  if (payment.success_percent) out["success_percent"] = *payment.success_percent;
  if (chain.driver) {
    out["chain_driver"]["fee_from_amount"] = payment.fee_from_amount.text();
    if (payment.max_fee) out["chain_driver"]["max_fee"] = payment.max_fee->text();
  } else if (payment.max_fee) {
    out["max_fee_sat"] = payment.max_fee->small().value_or(0);
  }
  if (payment.wallet.use() != WalletUse::Unnamed)
    out["wallet"] = payment.wallet.shared ? "shared" : "named";
  if (quorum) {
    out["quorum"] = {{"members", quorum->parts},
                     {"threshold", quorum->threshold},
                     {"outage_ms", quorum->outage_ms},
                     {"nonce_field", quorum->nonce_field}};
  }
  if (payment.customers) out["customers"] = customer_terms(*payment.customers);
  return out.dump();
}

experiment::ExploreTerms PayoutPlan::explore_terms(const experiment::Experiment& explored) const {
  experiment::ExploreTerms out;
  out.kinds = chain_scope();
  if (payment.customers && payment.customers->can_create) out.kinds.push_back({kOverdrawFault});
  out.most_down_ms = 1000 * payment.paid_within_s.value_or(0);
  // The manual asks for a hold that is longer than any lease, so it is the best guess.
  if (chain.hold_blocks_s > 0) out.pause_ms = chain.hold_blocks_s * 1000;
  if (chain.driver) return with_chain_driver(std::move(out));
  out.max_amount_sat = static_cast<std::uint64_t>(explored.workload.max_amount_sat);
  return out;
}

PaymentPlan read_payment(const json& object, bool has_chain_driver) {
  Placeholders placeholders = has_chain_driver
                                  ? Placeholders{{"id", "address", "amount", "amount_decimal"},
                                                 {"amount", "amount_decimal"}}
                                  : Placeholders{{"id", "address", "amount_btc", "amount_sat"},
                                                 {"amount_sat", "amount_btc"}};
  PaymentPlan out;
  if (object.contains("customers")) {
    out.customers = std::make_shared<CustomerPlan>(read_customer_plan(object));
    placeholders.names.emplace_back(kCustomerPlaceholder);
    placeholders.numbers.emplace_back(kCustomerPlaceholder);
  }
  static_cast<experiment::ClientPlan&>(out) =
      experiment::read_client_plan(object, {"pay", placeholders, false});
  experiment::read_key(object, "paid_within_s", out.paid_within_s);
  experiment::read_key(object, "wait_for_open_s", out.wait_for_open_s);
  out.fee_from_amount = object.value("fee_from_amount_sat", std::int64_t{0});
  experiment::read_key(object, "success_percent", out.success_percent);
  if (object.contains("max_fee_sat")) out.max_fee = object.at("max_fee_sat").get<std::int64_t>();
  if (has_chain_driver) read_driver_amounts(object, out);
  if (object.contains("wallet")) out.wallet = read_wallet_plan(object.at("wallet"));
  using enum bitcoin::ScriptType;
  for (const bitcoin::ScriptType type : {P2pkh, P2sh, P2wpkh, P2wsh, P2tr}) {
    if (object.value("address_type", "") == bitcoin::script_type_name(type))
      out.address_type = type;
  }
  return out;
}

std::optional<PlanDefect> payment_defect(const PaymentPlan& plan) {
  if (auto defect = experiment::client_defect(plan, "/payment")) return defect;
  if (Found defect = wallet_defect(plan.wallet)) return defect;
  if (Found defect = plan.customers ? customers_defect(*plan.customers, plan) : Found{})
    return defect;
  bool has_address = plan.driver.has_value();
  for (std::size_t i = 0; i < plan.steps(); ++i)
    has_address = has_address || has_placeholder(plan.step(i).url + plan.step(i).body, "address");
  if (has_address) return std::nullopt;
  return PlanDefect{"/payment/request",
                    "the request has no {address}: put it in the URL or the body, where the "
                    "service expects the recipient"};
}

}  // namespace roulette::chaos::workload::payments
