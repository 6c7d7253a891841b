// The payment workload on the built-in cluster: withdrawals over its API, and steady mining.
#pragma once

#include <memory>

#include "chaos/cluster/target/api_payer.h"
#include "chaos/cluster/target/session.h"

namespace roulette::chaos::cluster {

struct ClientTimes {
  Duration answer_limit = kRequestDeadline, longest_retry = workload::kLongestRetry;
};

// `session` is prepared, and outlives the workload.
[[nodiscard]] std::unique_ptr<workload::Workload> cluster_payments(
    ClusterSession& session, const experiment::Experiment& experiment,
    const ClientTimes& times = {});
// The experiment's cluster, funded for its load, with that workload. Starts nothing.
[[nodiscard]] Result<workload::UnderTest> make_payment_cluster(
    engine::RunFolder& folder, const experiment::Experiment& experiment, const Binaries& binaries,
    bool keep);

}  // namespace roulette::chaos::cluster
