// Moved to chaos/workload/load.h.
#pragma once

#include "chaos/workload/load.h"
#include "chaos/workload/payments/payer.h"

namespace roulette::chaos {

using WithdrawalSeen = OperationSeen;

class PayerWorkload final : public Workload {
 public:
  PayerWorkload(const WorkloadPlan& plan, std::uint64_t seed, Payer& payer, Duration retry)
      : generator_(plan, seed, payer.accounts()), payer_(payer), seed_(seed), retry_(retry) {}
  Status start(const Say&) override { return {}; }
  Generator& generator() override { return generator_; }
  Client& client() override { return payer_; }
  std::uint64_t seed() const override { return seed_; }
  Duration longest_retry() const override { return retry_; }
  WorkloadLabels labels() const override { return kPaymentLabels; }
  void ask_complete(std::function<void(Result<bool>)> done) override { done(false); }

 private:
  PaymentGenerator generator_;
  Payer& payer_;
  std::uint64_t seed_;
  Duration retry_;
};

template <class P>
Result<std::unique_ptr<Load>> Load::create(runtime::EventLoop& loop, const WorkloadPlan& plan,
                                           std::uint64_t seed, P& payer, const std::string& path,
                                           Duration retry) {
  auto workload = std::make_unique<PayerWorkload>(plan, seed, payer, retry);
  auto load = create(loop, plan, *workload, path);
  if (load) (*load)->owned_ = std::move(workload);
  return load;
}

}  // namespace roulette::chaos
