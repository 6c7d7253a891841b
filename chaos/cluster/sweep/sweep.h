// Many seeds through the simulator, spread over processes, and what they add up to.
//
// Invariant: a sweep passes only if its schedules ran and its faults fired. It prints its result
// and returns an exit code. What one seed means is in chaos/cluster/sim.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/base/process/fan_out.h"
#include "chaos/base/text/exit_code.h"
#include "chaos/cluster/sim/schedule.h"

namespace roulette::chaos::cluster {

struct SweepOptions {
  std::optional<std::uint64_t> schedules;
  std::optional<double> minutes;
  std::uint64_t seed = 1;  // the first one
  unsigned jobs = 0;       // 0: one per usable core
  std::string scheme = "frost";
  bool json = false;

  [[nodiscard]] unsigned processes() const { return jobs == 0 ? usable_cores() : jobs; }
  // With only a time limit, the limit decides.
  [[nodiscard]] std::uint64_t wanted() const {
    return schedules.value_or(minutes ? UINT64_MAX / 2 : 1000);
  }
  [[nodiscard]] bool out_of_time(double elapsed_s) const {
    return minutes && elapsed_s > *minutes * 60;
  }
};

struct ScheduleSweepOptions : SweepOptions {
  bool check_determinism = false, no_shrink = false;
  std::string out_dir = "sim-failures";  // for shrunk schedules
};
[[nodiscard]] int sweep_schedules(const ScheduleSweepOptions& options);
[[nodiscard]] int sweep_ceremonies(const SweepOptions& options);

// The value of --scheme; Usage if the simulator does not have it.
[[nodiscard]] Result<sim::SimScheme> simulated_scheme(const std::string& name);
[[nodiscard]] std::string hex64(std::uint64_t number);

[[nodiscard]] inline const char* verdict_word(int code) {
  return code == kExitPass ? "pass" : code == kExitFail ? "fail" : "inconclusive";
}

}  // namespace roulette::chaos::cluster
