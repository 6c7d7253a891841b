// How many runs the machine can carry at once.
//
// Invariant: all work on the allowed processors counts as that of the runs, because containers are
// not children of this process. Other work therefore lowers the number, as it should.
#pragma once

#include <cstdint>

namespace roulette::chaos::engine {

inline constexpr std::uint32_t kMostSystemCopies = 32;

// Totals since any moment, and the memory as it is now.
struct MachineUse {
  double time_s = 0;
  double busy_s = 0;  // for which all allowed processors together would have had to work
  double available_mib = 0;
};
// From /proc/stat. If the control group has a quota (cpu.max), from its share of that instead.
[[nodiscard]] MachineUse machine_use();

class CopyCapacity {
 public:
  CopyCapacity(std::uint32_t most, const MachineUse& idle);

  // `runs` have been in progress since the last call. `is_starting`: one of them has not begun its
  // load, so this use says little about what a run will need.
  void note(const MachineUse& use, std::uint32_t runs, bool is_starting = false);
  // When the machine is full.
  [[nodiscard]] std::uint32_t expected() const;
  [[nodiscard]] bool allows_more_than(std::uint32_t runs) const;
  // So many at once have met a stall.
  void reduce(std::uint32_t runs);

 private:
  std::uint32_t most_;
  const double idle_mib_;
  MachineUse last_;
  double recent_share_ = 0;  // of the processors, in the last seconds
  double busy_s_, runs_s_;   // older times count less
  double run_mib_ = 0;
};

}  // namespace roulette::chaos::engine
