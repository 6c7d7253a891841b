// See interruption.h.
#include "chaos/record/interruption.h"

#include <array>
#include <cstddef>

namespace roulette::chaos::record {
namespace {

constexpr std::array kStopperNames{"rule", "workload", "signal", "lever", "approval", "machine"};

}  // namespace

const char* stopper_name(Stopper stopper) {
  return kStopperNames.at(static_cast<std::size_t>(stopper));
}

std::optional<Stopper> stopper_named(std::string_view name) {
  for (std::size_t i = 0; i < kStopperNames.size(); ++i) {
    if (name == kStopperNames.at(i)) return static_cast<Stopper>(i);
  }
  return std::nullopt;
}

bool is_operators_stop(Stopper stopper) {
  return stopper == Stopper::Signal || stopper == Stopper::Lever || stopper == Stopper::Approval;
}

Stopper stopper_in_older_journal(std::string_view interruption) {
  if (interruption == "interrupted by a signal") return Stopper::Signal;
  if (interruption.starts_with("the lever was engaged: ")) return Stopper::Lever;
  if (interruption == "the plan has expired" ||
      interruption == "the approved minutes of the exploration are used up")
    return Stopper::Approval;
  return Stopper::Rule;
}

}  // namespace roulette::chaos::record
