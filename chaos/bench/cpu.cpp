// From the clock and /proc: see cpu.h.
#include "chaos/bench/cpu.h"

#include <fstream>
#include <sstream>
#include <string>

#include <unistd.h>

#include "common/runtime/clock.h"

namespace roulette::chaos::bench {

double own_cpu_us() { return static_cast<double>(runtime::clock_us(CLOCK_PROCESS_CPUTIME_ID)); }

// utime + stime of /proc/PID/stat, behind the name, which may hold anything but ends with ')'.
std::optional<double> cpu_us_of(pid_t pid) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/stat");
  std::string line;
  if (!std::getline(file, line) || line.rfind(')') == std::string::npos) return std::nullopt;
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  std::string skipped;
  for (int i = 3; i < 14; ++i) fields >> skipped;
  double user = 0, system = 0;
  if (!(fields >> user >> system)) return std::nullopt;
  return (user + system) * 1e6 / static_cast<double>(sysconf(_SC_CLK_TCK));
}

}  // namespace roulette::chaos::bench
