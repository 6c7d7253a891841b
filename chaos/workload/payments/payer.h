// Payments as operations: their generator, and the base of the clients that send them.
//
// Invariant: every order pays a fresh address, so the chain alone shows how often it was paid.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos {

inline constexpr WorkloadLabels kPaymentLabels{
    "waiting until every accepted withdrawal is settled",
    "not every accepted withdrawal settled within the heal bound",
    "the quorum is gone for good: what was signed settles, the rest stays"};

struct Order {
  std::string key;  // the client's own: whoever asks again asks for the same payment
  std::string account;
  std::string address;
  std::int64_t amount_sat = 0;
};

struct PaymentAnswer {
  Told told = Told::Unknown;
  int status = 0;               // HTTP
  std::string id, state, txid;  // as far as it says
  std::string problem;          // why not, in its own words
};

class Payer : public Client {
 public:
  using Done = std::function<void(const Result<PaymentAnswer>&)>;
  // Whom payments can be charged to; at least one.
  [[nodiscard]] virtual const std::vector<std::string>& accounts() const = 0;
  virtual void pay(std::size_t endpoint, const Order& order, Done done) = 0;
  virtual void state(std::size_t endpoint, const std::string& key, const std::string& id,
                     Done done) = 0;

  void submit(std::size_t endpoint, const Operation& operation, Answered done) final;
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) final;
};

class PaymentGenerator final : public Generator {
 public:
  PaymentGenerator(const WorkloadPlan& plan, std::uint64_t seed, std::vector<std::string> accounts);
  [[nodiscard]] RecordFields next(std::uint64_t number, Prng& prng) override;
  [[nodiscard]] RecordFields repeated(std::uint64_t number, const RecordFields& payload) override;
  [[nodiscard]] RecordFields conflicting(const RecordFields& payload) override;
  [[nodiscard]] std::span<const std::string_view> states() const override;

 private:
  [[nodiscard]] std::string fresh_address(std::uint64_t number) const;

  WorkloadPlan plan_;
  std::uint64_t seed_;
  std::vector<std::string> accounts_;
  std::uint64_t conflicts_ = 0;
};

}  // namespace roulette::chaos
