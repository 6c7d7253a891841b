// From the clock and /proc: see cpu.h.
#include "chaos/bench/cpu.h"

#include <unistd.h>

#include "chaos/process/proc_files.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::bench {

double own_cpu_us() { return static_cast<double>(runtime::clock_us(CLOCK_PROCESS_CPUTIME_ID)); }

std::optional<double> cpu_us_of(pid_t pid) {
  const std::optional<system::ProcStat> stat = system::proc_stat(pid);
  if (!stat) return std::nullopt;
  return static_cast<double>(stat->user_ticks + stat->system_ticks) * 1e6 /
         static_cast<double>(sysconf(_SC_CLK_TCK));
}

}  // namespace roulette::chaos::bench
