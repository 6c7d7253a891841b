// The payment workload on a user's own system: its API is asked for payments, and a regtest chain
// shows who was paid.
//
// Invariant: faults are allowed only once a payment is in a block of the judged chain, because the
// file's chain may not be the one that the service uses.
#pragma once

#include <string>

#include "chaos/experiment/experiment.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/workload/workload.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::payments {

// Creates the record files in `run_dir`; starts nothing.
[[nodiscard]] Result<UnderTest> make_payment_system(runtime::EventLoop& loop,
                                                    const experiment::Experiment& experiment,
                                                    const std::string& run_dir);
// check_system() with the payment API and the chain.
[[nodiscard]] Status describe_payment_system(const experiment::SystemPlan& plan,
                                             const targets::Say& say);

}  // namespace roulette::chaos::workload::payments
