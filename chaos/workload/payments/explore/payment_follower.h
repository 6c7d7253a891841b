// Follows a payment of the observing run until it is in a block and the service has recorded that.
#pragma once

#include <memory>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/follower.h"

namespace roulette::chaos::workload::payments {

// `watches_mempool`: it asks the node when the transaction appears. The arguments must outlive it.
[[nodiscard]] std::unique_ptr<explore::Follower> payment_follower(
    explore::ObservingRun& run, runtime::EventLoop& loop, const experiment::SystemPlan& plan,
    bool watches_mempool);

}  // namespace roulette::chaos::workload::payments
