// Whether the machine lacks processors, memory or disk bandwidth: from the length of its run queue
// (proc_loadavg(5)) and its pressure stall information (Linux, Documentation/accounting/psi.rst).
//
// Invariant: it reports only periods of which at least half was lost. A file that cannot be read
// shows no pressure. Has no clock: the caller passes the time.
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "chaos/record/own_delay.h"
#include "common/base/time.h"

namespace roulette::chaos::engine {

struct PressureSources {
  std::filesystem::path load_average;
  std::int64_t cores = 1;
  std::array<std::filesystem::path, 3> pressure;  // of the processors, the memory and the disks
};

// ROULETTE_OWN_CORES=1: the user says that the machine's other work takes no core from the run.
[[nodiscard]] bool claims_own_cores();

// The pressure is that of the tool's control group, if it has any: a quota can starve a container
// on an idle host. With claims_own_cores() the machine's run queue is no source.
[[nodiscard]] PressureSources own_pressure_sources();

class MachinePressure {
 public:
  MachinePressure(PressureSources sources, Instant now);
  // To be called several times in each period. Returns the stalls of one that has just ended.
  [[nodiscard]] std::vector<record::OwnDelay> sample(Instant now);

 private:
  using Totals = std::array<std::optional<std::int64_t>, 3>;
  [[nodiscard]] Totals read_totals() const;

  PressureSources sources_;
  Instant began_, sampled_;
  Totals totals_ = read_totals();  // when the period began
  Duration queued_{};              // of the period, a thread would have waited for a processor
};

}  // namespace roulette::chaos::engine
