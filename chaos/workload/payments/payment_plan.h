// `system.payment` and `system.chain` of an experiment file: how a service is asked for a payment
// and for its state, and the node whose blocks show who was paid.
//
// Invariant: the templates of a plan without a defect can be filled for every payment.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/workload/client/value_source_plan.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/own_node.h"
#include "common/bitcoin/script.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {

struct CustomerPlan;

inline constexpr std::uint32_t kDefaultHoldBlocksS = 10;

struct ChainPlan {
  std::string rpc;     // "http://127.0.0.1:18443"
  std::string cookie;  // path of a file that holds "user:password"; read for every call
  TlsFiles tls;
  std::uint32_t mine_every_ms = 500;
  std::uint32_t confirmations = 1;
  std::uint32_t hold_blocks_s = kDefaultHoldBlocksS;  // after recovery from a fault; 0: no holds
  std::optional<OwnNodePlan> node = {};               // `rpc` is then its direct_rpc()
  bool funds_wallets = false;                         // see funding.h
  std::vector<std::string> funded_addresses = {};
  std::optional<ValueSource> funded_source = {};      // of one more address
  std::optional<experiment::DriverPlan> driver = {};  // it reads the chain, which is not Bitcoin's
};

// At most one of `name`, `descriptors`, `addresses` and `shared` is set.
struct WalletPlan {
  std::optional<std::string> name;  // of a wallet of the node
  std::vector<std::string> descriptors;
  std::vector<std::string> addresses;  // with a chain driver
  bool shared = false;
  std::vector<std::string> destinations;  // addresses or descriptors that it may also pay
  std::uint32_t range = 10'000;           // addresses of each ranged descriptor

  [[nodiscard]] WalletUse use() const;
};

struct PaymentPlan : experiment::ClientPlan {
  std::string node_cookie;  // of ChainPlan: the service's errors can quote it
  std::optional<std::uint32_t> paid_within_s;
  std::uint32_t wait_for_open_s = 120;  // after the load, for orders that are still open
  Amount fee_from_amount;               // most that the service may keep back
  std::optional<std::uint32_t> success_percent;
  std::optional<Amount> max_fee;
  Amount min_amount, max_amount;  // of an order, with a chain driver
  WalletPlan wallet;
  std::optional<bitcoin::ScriptType> address_type;
  std::shared_ptr<const CustomerPlan> customers;  // null: no balance is checked
};

struct PayoutPlan final : experiment::SystemWorkload {
  ChainPlan chain;
  PaymentPlan payment;
  std::optional<experiment::QuorumPlan> quorum;  // of the signer behind the service

  // 0 with a chain driver.
  [[nodiscard]] std::int64_t fee_from_amount_sat() const {
    return chain.driver ? 0 : payment.fee_from_amount.small().value_or(0);
  }

  const experiment::ClientPlan& client_plan() const override { return payment; }
  const experiment::QuorumPlan* quorum_plan() const override { return quorum ? &*quorum : nullptr; }
  std::string witness_url() const override { return chain.rpc; }
  std::string terms_url() const override {
    return chain.funded_source ? chain.funded_source->request.url : "";
  }
  bool is_witness(const experiment::PartPlan& part) const override;
  std::map<std::string, std::string> own_targets() const override;
  void add_own_parts(experiment::SystemPlan& system) const override;
  std::optional<PlanDefect> plan_defect(const experiment::SystemPlan& system) const override;
  std::optional<PlanDefect> load_defect(const experiment::WorkloadPlan& load) const override;
  std::optional<PlanDefect> requests_defect() const override;
  std::string own_terms(const experiment::SystemPlan& system) const override;
  experiment::ExploreTerms explore_terms(const experiment::Experiment& explored) const override;
};

// Of a system with `payment`.
[[nodiscard]] inline const PayoutPlan& payout_plan(const experiment::SystemPlan& system) {
  return experiment::workload_plan<PayoutPlan>(system);
}

[[nodiscard]] experiment::WorkloadKind payment_kind();

// Of an object that the schema accepted.
[[nodiscard]] PaymentPlan read_payment(const json& object, bool has_chain_driver = false);
// The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> payment_defect(const PaymentPlan& plan);

}  // namespace roulette::chaos::workload::payments
