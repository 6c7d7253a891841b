// Payments as operations: their generator, and what their clients share.
//
// Invariant: every order pays a fresh address, so the chain alone shows how often it was paid.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/workload/workload.h"
#include "common/bitcoin/script.h"

namespace roulette::chaos::workload {

inline constexpr WorkloadLabels kPaymentLabels{
    "waiting until every accepted payment is settled", "not every accepted payment settled in time",
    "the quorum is gone for good: what was signed settles, the rest stays"};

struct PayerOrder {
  std::string key;  // the client's own: whoever asks again asks for the same payment
  std::string account;
  std::string address;
  std::int64_t amount_sat = 0;
};

[[nodiscard]] PayerOrder order_of(const Operation& operation);
// The history has a `txid` in every answer.
[[nodiscard]] Answer payment_answer(int status, const std::string& txid = "");

class PaymentGenerator final : public Generator {
 public:
  // `accounts`: whom payments can be charged to; at least one. `address_type`: one that has an
  // address; without it, P2wpkh, P2wsh and P2tr are mixed.
  PaymentGenerator(const experiment::WorkloadPlan& plan, std::uint64_t seed,
                   std::vector<std::string> accounts,
                   std::optional<bitcoin::ScriptType> address_type = std::nullopt);
  [[nodiscard]] RecordFields next(std::uint64_t number, experiment::Prng& prng) override;
  [[nodiscard]] RecordFields repeated(std::uint64_t number, const RecordFields& payload) override;
  [[nodiscard]] RecordFields conflicting(const RecordFields& payload) override;
  [[nodiscard]] std::vector<std::string> marks(const RecordFields& payload) const override;
  [[nodiscard]] std::span<const std::string_view> states() const override;

 private:
  [[nodiscard]] std::string fresh_address(std::uint64_t number) const;

  experiment::WorkloadPlan plan_;
  std::uint64_t seed_;
  std::vector<std::string> accounts_;
  std::optional<bitcoin::ScriptType> address_type_;
  std::uint64_t conflicts_ = 0;
};

}  // namespace roulette::chaos::workload
