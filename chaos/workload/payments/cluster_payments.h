// The payment workload on the built-in cluster: withdrawals over its API, and steady mining.
#pragma once

#include <memory>

#include "chaos/target/cluster/session.h"
#include "chaos/workload/payments/api_payer.h"

namespace roulette::chaos {

struct ClientTimes {
  Duration answer_limit = kRequestDeadline, longest_retry = kLongestRetry;
};

// `session` is prepared, and outlives the workload.
[[nodiscard]] std::unique_ptr<Workload> cluster_payments(Session& session,
                                                         const Experiment& experiment,
                                                         const ClientTimes& times = {});
// The experiment's cluster, funded for its load, with that workload. Starts nothing.
[[nodiscard]] Result<UnderTest> make_payment_cluster(RunFolder& folder,
                                                     const Experiment& experiment,
                                                     const Binaries& binaries, bool keep);

}  // namespace roulette::chaos
