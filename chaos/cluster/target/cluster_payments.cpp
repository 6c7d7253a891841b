// See cluster_payments.h.
#include "chaos/cluster/target/cluster_payments.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "chaos/cluster/target/cluster_subject.h"

namespace roulette::chaos::cluster {
namespace {

// Every withdrawal may take two coins, and change comes back only with the next block.
std::uint64_t coins_for(const experiment::WorkloadPlan& workload) {
  const double closed = workload.clients * 1000.0 / std::max(20U, workload.think_ms + 20);
  const double expected = (closed + workload.rate_per_s) * workload.duration_s;
  return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(expected * 1.3) + 200, 400, 5'000);
}

class ClusterPayments final : public workload::Workload {
 public:
  ClusterPayments(ClusterSession& session, experiment::Experiment experiment,
                  const ClientTimes& times)
      : session_(session), experiment_(std::move(experiment)), times_(times) {}

  Status start(const targets::Say& /*say*/) override {
    payer_.emplace(session_.loop, *session_.cluster, times_.answer_limit);
    generator_.emplace(experiment_.workload, seed(), session_.cluster->accounts());
    return {};
  }
  void begin() override {
    session_.cluster->start_mining(cluster_plan(experiment_).block_interval_ms);
  }
  workload::Generator& generator() override { return *generator_; }
  workload::Client& client() override { return *payer_; }
  std::uint64_t seed() const override { return experiment_.seed; }
  Duration longest_retry() const override { return times_.longest_retry; }
  workload::WorkloadLabels labels() const override { return workload::kPaymentLabels; }
  void ask_complete(std::function<void(Result<bool>)> done) override {
    session_.cluster->ask_settled(std::move(done));
  }
  Duration completion_without_quorum() const override {
    return milliseconds(cluster_plan(experiment_).block_interval_ms) * (kSettleDepth + 2);
  }

 private:
  ClusterSession& session_;
  experiment::Experiment experiment_;
  ClientTimes times_;
  std::optional<ApiPayer> payer_;
  std::optional<workload::PaymentGenerator> generator_;
};

}  // namespace

std::unique_ptr<workload::Workload> cluster_payments(ClusterSession& session,
                                                     const experiment::Experiment& experiment,
                                                     const ClientTimes& times) {
  return std::make_unique<ClusterPayments>(session, experiment, times);
}

Result<workload::UnderTest> make_payment_cluster(engine::RunFolder& folder,
                                                 const experiment::Experiment& experiment,
                                                 const Binaries& binaries, bool keep) {
  auto subject =
      ClusterSubject::create(folder, experiment, binaries, coins_for(experiment.workload), keep);
  if (!subject) return subject.error();
  std::unique_ptr<workload::Workload> workload =
      cluster_payments((*subject)->session(), experiment);
  return workload::UnderTest{std::move(subject).value(), std::move(workload)};
}

}  // namespace roulette::chaos::cluster
