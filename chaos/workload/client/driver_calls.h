// A driver with operations of its own, such as a chain driver. The protocol and its limits are
// those of every driver (docs/guides/requests.md).
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "chaos/workload/client/service_client.h"

namespace roulette::chaos::workload {

class DriverCalls : public ServiceClient {
 public:
  virtual void invoke(const std::string& operation, json arguments, Replied done) = 0;
  [[nodiscard]] virtual pid_t pid() const = 0;
};

// Fails as open_client() does. `log`: a file for its standard error; empty: none.
[[nodiscard]] Result<std::unique_ptr<DriverCalls>> open_driver_calls(
    runtime::EventLoop& loop, const experiment::DriverPlan& plan, const std::string& log);

}  // namespace roulette::chaos::workload
