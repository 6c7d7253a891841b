// What a workload registers, under its key, to be run on a user's own system.
//
// Invariant: only `make` is required. Nothing here decides a verdict.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/system/system_check.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::engine {

struct WorkloadRunner {
  // Creates the workload's record files and gives the system its FaultObserver. Starts nothing.
  Result<std::unique_ptr<workload::Workload>> (*make)(const workload::WorkloadContext&) = nullptr;

  // ---- a dry run ----
  // A line each. Without any, it checks that the plan's client could connect.
  std::vector<targets::WorkloadCheck> checks = {};
  // It also starts the parts and carries out Workload::first_operation(), which must be harmless.
  bool tries_first_operation = false;

  // ---- alarms (run_alarms.h) ----
  // Without a Workload::history_check(), Outcomes::violation raises an alarm of this kind.
  std::string violation_alarm = "violation";
};

// Of the system's workload. Implemented in subjects.cpp.
[[nodiscard]] const WorkloadRunner& runner_of(const experiment::SystemPlan& system);

}  // namespace roulette::chaos::engine
