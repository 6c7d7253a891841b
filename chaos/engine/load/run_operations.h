// The operations of a run as its faults see them (chaos/fault/operation_control.h).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/engine/load/load.h"
#include "chaos/fault/operation_control.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::engine {

class RunOperations final : public fault::OperationControl {
 public:
  RunOperations(workload::Workload& workload, Load& load) : workload_(workload), load_(load) {}

  [[nodiscard]] std::vector<std::string> waiting(Instant requested_by) const override {
    return workload_.waiting(requested_by);
  }
  [[nodiscard]] bool is_carried_out(const std::string& key) const override {
    return workload_.is_carried_out(key);
  }
  [[nodiscard]] bool request(std::function<void(const std::string& key)> sent) override {
    if (load_.stopped() || !workload_.admit_extra()) return false;
    load_.request_copies({.count = 1, .sent = std::move(sent), .answered = [] {}});
    return true;
  }
  [[nodiscard]] bool has_succeeded_since(Instant requested) override {
    const std::optional<Instant> newest = workload_.outcomes().newest_success;
    return newest && *newest >= requested;
  }
  [[nodiscard]] bool delays_fault() override { return workload_.delays_fault(); }
  void expect_fault(bool is_probe) override { workload_.expect_fault(is_probe); }

 private:
  workload::Workload& workload_;
  Load& load_;
};

}  // namespace roulette::chaos::engine
