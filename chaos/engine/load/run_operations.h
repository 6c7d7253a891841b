// The operations of a run as its faults see them (chaos/fault/operation_control.h).
#pragma once

#include <string>
#include <vector>

#include "chaos/fault/operation_control.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::engine {

class RunOperations final : public fault::OperationControl {
 public:
  explicit RunOperations(workload::Workload& workload) : workload_(workload) {}

  [[nodiscard]] std::vector<std::string> waiting(Instant requested_by) const override {
    return workload_.waiting(requested_by);
  }
  [[nodiscard]] bool is_carried_out(const std::string& key) const override {
    return workload_.is_carried_out(key);
  }

 private:
  workload::Workload& workload_;
};

}  // namespace roulette::chaos::engine
