// What the parts and the taps of a user's system share during a run.
#pragma once

#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/target/points.h"
#include "chaos/target/system/fault_observer.h"
#include "chaos/target/victims.h"
#include "common/runtime/event_loop.h"

namespace roulette::system {

struct SystemState {
  runtime::EventLoop& loop;
  chaos::SystemPlan plan;
  std::string run_dir;
  FaultObserver* observer = nullptr;  // these three are set before the start
  chaos::VictimWatcher* ends = nullptr;
  chaos::PointWatcher* hits = nullptr;
  bool faults_allowed = false;
  std::string troubles = {};  // in order; any of them keeps the run from passing

  void trouble(const std::string& what) { troubles += (troubles.empty() ? "" : "; ") + what; }
  void check(const Status& status) {
    if (!status) trouble(status.error().message);
  }
  // Where a part or a tap that the run starts writes its output.
  [[nodiscard]] std::string log_of(const std::string& name) const {
    return run_dir + "/work/" + name + ".log";
  }
};

// A part or a tap, as the fault engine names it.
[[nodiscard]] inline chaos::Victim victim_named(const std::string& name) {
  return {name, name};
}

}  // namespace roulette::system
