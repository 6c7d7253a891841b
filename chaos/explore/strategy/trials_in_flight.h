// The trials of an exploration that have been started and not recorded, and how the copies of the
// system, the open cells and the approved minutes are shared among them.
//
// Invariants: a copy has one trial at a time. The shares of the approved minutes never add up to
// more than is left.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "chaos/explore/run_costs.h"

namespace roulette::chaos::explore {

class TrialsInFlight {
 public:
  // Without `copies`, there is one trial at a time, on the original.
  explicit TrialsInFlight(std::optional<std::uint32_t> copies);

  [[nodiscard]] std::span<const Trial> all() const { return trials_; }
  // The one that was used last, so that a failed run is repeated on the same data.
  [[nodiscard]] std::optional<std::uint32_t> free_copy() const;
  // How long the cells of the next trial should take at most, so that each copy has some.
  [[nodiscard]] double share_of_cells_s(const Exploration& exploration,
                                        const RunCosts& costs) const;
  // What they may use of the approved minutes, beyond what the audit log has taken for them.
  [[nodiscard]] double reserved_s() const;

  struct Approved {
    double left_s = 0;      // without reserved_s()
    double duration_s = 0;  // of its file
    double ample_s = 0;     // with which it is hardly ever stopped
  };
  // Returns its share of the approved minutes; nothing on the original, which has all of them.
  [[nodiscard]] std::optional<std::uint32_t> add(const Trial& trial, const Approved& approved);
  // `copy`: 0 for the original.
  [[nodiscard]] Trial remove(std::uint32_t copy);

 private:
  std::uint32_t copies_;
  std::vector<std::uint32_t> free_;  // the next one last
  std::vector<Trial> trials_;
  std::map<std::uint32_t, double> reserved_s_;  // by copy
};

}  // namespace roulette::chaos::explore
