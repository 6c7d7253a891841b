// See trials_in_flight.h.
#include "chaos/explore/strategy/trials_in_flight.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "chaos/explore/search.h"
#include "common/base/assert.h"

namespace roulette::chaos::explore {
namespace {

constexpr double kUnevenShare = 1.25;  // cells cannot be cut, and a remainder would need a run

}  // namespace

TrialsInFlight::TrialsInFlight(std::optional<std::uint32_t> copies) : copies_(copies.value_or(0)) {
  for (std::uint32_t copy = copies_; copy > 0; --copy) free_.push_back(copy);
}

std::optional<std::uint32_t> TrialsInFlight::free_copy() const {
  return free_.empty() ? std::nullopt : std::optional(free_.back());
}

// Towards the end, a run is not made shorter than its own start and end.
double TrialsInFlight::share_of_cells_s(const Exploration& exploration,
                                        const RunCosts& costs) const {
  if (copies_ < 2) return HUGE_VAL;
  std::set<std::size_t> busy;
  for (const Trial& trial : trials_) busy.insert(trial.cells.begin(), trial.cells.end());
  double open_s = 0, waiting_s = 0;
  for (std::size_t i = 0; i < exploration.cells.size(); ++i) {
    const double cell_s = is_open(exploration.cells[i]) ? costs.cell_s(exploration.cells[i]) : 0;
    open_s += cell_s;
    waiting_s += busy.contains(i) ? 0 : cell_s;
  }
  const double for_each_free_s = waiting_s / static_cast<double>(free_.size());
  return kUnevenShare * std::max(open_s / copies_, std::min(for_each_free_s, costs.overhead_s()));
}

double TrialsInFlight::reserved_s() const {
  double out = 0;
  for (const auto& [copy, time_s] : reserved_s_) out += time_s;
  return out;
}

std::optional<std::uint32_t> TrialsInFlight::add(const Trial& trial, const Approved& approved) {
  trials_.push_back(trial);
  if (!trial.copy) return std::nullopt;
  std::erase(free_, *trial.copy);
  const double share_s =
      std::floor(std::min(approved.left_s, std::max(approved.left_s / copies_, approved.ample_s)));
  reserved_s_[*trial.copy] = std::max(0.0, share_s - approved.duration_s);
  return static_cast<std::uint32_t>(share_s);
}

Trial TrialsInFlight::remove(std::uint32_t copy) {
  const auto found = std::ranges::find_if(
      trials_, [copy](const Trial& trial) { return trial.copy.value_or(0) == copy; });
  ROULETTE_ASSERT(found != trials_.end());
  Trial out = std::move(*found);
  trials_.erase(found);
  reserved_s_.erase(copy);
  if (out.copy) free_.push_back(copy);
  return out;
}

}  // namespace roulette::chaos::explore
