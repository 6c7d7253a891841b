// An experiment's faults as a staircase: the same load, with slightly harder faults on each step,
// up to those of the file itself.
//
// Invariant: no step has more frequent faults, more victims at once or more severe faults than the
// file, which is the approved budget. Each step is a complete experiment, checked like any file. A
// step is harder than the one before in one thing only: rate, then victims, then severity.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::engine::escalation {

// The ladder: who may be asked to stop may be killed next, and then kept from coming back.
enum class Level : std::uint8_t { Term, Kill, Loss };
[[nodiscard]] const char* level_name(Level level);  // "SIGTERM", "SIGKILL", "loss"

struct Disturbance {
  Level level = Level::Term;
  std::uint32_t injections = 1;  // in the whole disturbed phase
  std::uint32_t victims = 1;     // at once
};
[[nodiscard]] std::string describe(
    const Disturbance& disturbance);  // "SIGKILL, 4 times, 2 at once"

struct Staircase {
  std::string group;  // of the victims: "signer", or a part's name
  std::vector<Disturbance> steps;
};
// Usage, with the line, where the file's faults are not timed ones on one role or part.
[[nodiscard]] Result<Staircase> staircase_of(const experiment::Experiment& experiment);
// The file with that disturbance in place of its own.
[[nodiscard]] Result<experiment::Experiment> disturbed(const experiment::Experiment& experiment,
                                                       const Disturbance& disturbance);
// Of faults as a file has them, in JSON (TestPlan::faults): the gravest.
[[nodiscard]] std::optional<Level> level_of(const std::string& faults);

}  // namespace roulette::chaos::engine::escalation
