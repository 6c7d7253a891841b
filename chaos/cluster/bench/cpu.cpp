// From the clock and /proc: see cpu.h.
#include "chaos/cluster/bench/cpu.h"

#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::cluster::bench {

double own_cpu_us() { return static_cast<double>(runtime::clock_us(CLOCK_PROCESS_CPUTIME_ID)); }

std::optional<double> cpu_us_of(pid_t pid) {
  const std::optional<ProcStat> stat = proc_stat(pid);
  if (!stat) return std::nullopt;
  return static_cast<double>(stat->user_ticks + stat->system_ticks) * 1e6 /
         static_cast<double>(sysconf(_SC_CLK_TCK));
}

}  // namespace roulette::chaos::cluster::bench
