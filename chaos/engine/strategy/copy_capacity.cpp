// See copy_capacity.h. The files are those of proc_stat(5), proc_meminfo(5) and cgroups(7).
#include "chaos/engine/strategy/copy_capacity.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include <sched.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::engine {
namespace {

constexpr std::uint32_t kCopiesOnBusyMachine = 3;  // a run mostly waits
constexpr double kFullShare = 0.9;                 // a run that stalls is wasted
constexpr double kRecentS = 3;
constexpr double kRememberedS = 60;  // a run is idle while a part is absent, and busy after that
constexpr double kGuessedShare = 0.1, kWeightOfGuessS = 5;  // of one run
constexpr double kSpareMiB = 1024;

// The number after the first word of a line.
double number_after(const std::string& word, const char* file) {
  for (const std::string& line : proc_lines(file)) {
    if (line.starts_with(word)) return std::strtod(line.c_str() + word.size(), nullptr);
  }
  return 0;
}

}  // namespace

MachineUse machine_use() {
  MachineUse out{runtime::monotonic_s(), 0, number_after("MemAvailable:", "/proc/meminfo") / 1024};
  cpu_set_t allowed;
  CPU_ZERO(&allowed);
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  const double processors = std::max(CPU_COUNT(&allowed), 1);
  double quota_us = 0, period_us = 0, most_bytes = 0;
  if (std::ifstream("/sys/fs/cgroup/memory.max") >> most_bytes) {
    const double used_bytes = number_after("anon ", "/sys/fs/cgroup/memory.stat");
    out.available_mib = std::min(out.available_mib, (most_bytes - used_bytes) / (1 << 20));
  }
  if (std::ifstream("/sys/fs/cgroup/cpu.max") >> quota_us >> period_us &&
      quota_us < processors * period_us) {
    out.busy_s = number_after("usage_usec", "/sys/fs/cgroup/cpu.stat") / 1e6 * period_us / quota_us;
    return out;
  }
  // A tickless kernel measures the idle time, and only samples the other times.
  double idle_ticks = 0;
  for (const std::string& line : proc_lines("/proc/stat")) {
    if (!line.starts_with("cpu") || line.starts_with("cpu ")) continue;
    std::istringstream fields(line.substr(3));
    std::size_t number = 0;
    double user = 0, nice = 0, system = 0, idle = 0, waiting = 0;
    if (fields >> number >> user >> nice >> system >> idle >> waiting &&
        CPU_ISSET(number, &allowed))
      idle_ticks += idle + waiting;
  }
  out.busy_s = out.time_s - idle_ticks / static_cast<double>(::sysconf(_SC_CLK_TCK)) / processors;
  return out;
}

CopyCapacity::CopyCapacity(std::uint32_t most, const MachineUse& idle)
    : most_(most),
      idle_mib_(idle.available_mib),
      last_(idle),
      busy_s_(kGuessedShare * kWeightOfGuessS),
      runs_s_(kWeightOfGuessS) {}

void CopyCapacity::note(const MachineUse& use, std::uint32_t runs, bool is_starting) {
  const double span_s = use.time_s - last_.time_s;
  if (span_s <= 0) return;
  const double share = std::clamp((use.busy_s - last_.busy_s) / span_s, 0.0, 1.0);
  last_ = use;
  recent_share_ = std::lerp(share, recent_share_, std::exp(-span_s / kRecentS));
  if (runs == 0) return;
  run_mib_ = (idle_mib_ - use.available_mib) / runs;
  if (is_starting) return;
  const double kept = std::exp(-span_s / kRememberedS);
  busy_s_ = busy_s_ * kept + share * span_s;
  runs_s_ = runs_s_ * kept + runs * span_s;
}

std::uint32_t CopyCapacity::expected() const {
  const double by_processors = kFullShare * runs_s_ / std::max(busy_s_, 1e-9);
  const double by_memory = (idle_mib_ - kSpareMiB) / std::max(run_mib_, 1.0);
  const double fit = std::max<double>(std::min(by_processors, by_memory), kCopiesOnBusyMachine);
  return static_cast<std::uint32_t>(std::min<double>(fit, most_));
}

bool CopyCapacity::allows_more_than(std::uint32_t runs) const {
  return runs < expected() && (runs < kCopiesOnBusyMachine || recent_share_ < kFullShare);
}

void CopyCapacity::reduce(std::uint32_t runs) {
  const std::uint32_t too_many = std::min(most_, std::max(runs, kCopiesOnBusyMachine));
  most_ = std::max(too_many * 3 / 4, 1U);
}

}  // namespace roulette::chaos::engine
