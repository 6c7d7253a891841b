// See machine_pressure.h.
#include "chaos/engine/folder/machine_pressure.h"

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "common/base/whole_number.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::engine {
namespace {

using record::OwnDelay;

constexpr Duration kPressurePeriod = milliseconds(250);
constexpr std::array kResources{OwnDelay::kCpu, OwnDelay::kMemory, OwnDelay::kIo};

// "0.20 0.18 0.12 1/80 11206": the number before the slash.
std::int64_t runnable_threads(const std::filesystem::path& load_average) {
  std::ifstream in(load_average);
  std::string average;
  std::int64_t runnable = 0;
  return in >> average >> average >> average >> runnable ? runnable : 0;
}

// "full avg10=0.00 avg60=0.00 avg300=0.00 total=4597572": for how long no task could work, in µs.
std::optional<std::int64_t> fully_stalled_us(const std::filesystem::path& pressure) {
  for (const std::string& line : proc_lines(pressure)) {
    if (!line.starts_with("full ")) continue;
    if (const auto total = read_whole_number<std::int64_t>(line.substr(line.rfind('=') + 1)))
      return *total;
  }
  return std::nullopt;
}

}  // namespace

bool claims_own_cores() {
  return runtime::environment_value("ROULETTE_OWN_CORES") == "1";
}

PressureSources own_pressure_sources() {
  constexpr std::string_view kUnified = "0::";
  std::string group;
  for (const std::string& line : proc_lines("/proc/self/cgroup")) {
    if (line.starts_with(kUnified)) group = line.substr(kUnified.size());
  }
  PressureSources out{"/proc/loadavg", std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)), {}};
  if (claims_own_cores()) out.load_average.clear();
  for (std::size_t i = 0; i < kResources.size(); ++i) {
    const std::string resource(kResources.at(i));
    const std::filesystem::path own =
        std::filesystem::path("/sys/fs/cgroup" + group) / (resource + ".pressure");
    out.pressure.at(i) =
        fully_stalled_us(own) ? own : std::filesystem::path("/proc/pressure") / resource;
  }
  return out;
}

MachinePressure::MachinePressure(PressureSources sources, Instant now)
    : sources_(std::move(sources)), began_(now), sampled_(now) {}

MachinePressure::Totals MachinePressure::read_totals() const {
  Totals out;
  std::ranges::transform(sources_.pressure, out.begin(), fully_stalled_us);
  return out;
}

std::vector<OwnDelay> MachinePressure::sample(Instant now) {
  const Duration step = now - std::exchange(sampled_, now);
  const std::int64_t runnable = runnable_threads(sources_.load_average);
  if (runnable > sources_.cores)
    queued_ = queued_ + microseconds(step.us * (runnable - sources_.cores) / runnable);
  if (now - began_ < kPressurePeriod) return {};

  const Instant from = std::exchange(began_, now);
  const Totals before = std::exchange(totals_, read_totals());
  const Duration queued = std::exchange(queued_, {});
  std::vector<OwnDelay> out;
  for (std::size_t i = 0; i < kResources.size(); ++i) {
    const std::optional<std::int64_t> first = before.at(i), last = totals_.at(i);
    std::int64_t lost_us = first && last ? *last - *first : 0;
    if (kResources.at(i) == OwnDelay::kCpu) lost_us = std::max(lost_us, queued.us);
    lost_us = std::min(lost_us, (now - from).us);
    if (2 * lost_us >= (now - from).us)
      out.push_back({std::string(kResources.at(i)), from.us, now.us, lost_us});
  }
  return out;
}

}  // namespace roulette::chaos::engine
