// The implementations of ServiceClient. Others call open_client().
#pragma once

#include <memory>
#include <string>

#include "chaos/workload/client/service_client.h"

namespace roulette::chaos::workload {

// Of plans that check_client() accepted.
[[nodiscard]] std::unique_ptr<ServiceClient> open_http_steps(runtime::EventLoop& loop,
                                                             const experiment::ClientPlan& plan,
                                                             ClientOptions options);
[[nodiscard]] Result<std::unique_ptr<ServiceClient>> open_driver(runtime::EventLoop& loop,
                                                                 const experiment::ClientPlan& plan,
                                                                 const ClientOptions& options);

}  // namespace roulette::chaos::workload
