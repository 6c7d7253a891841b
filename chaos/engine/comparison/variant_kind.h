// What the built-in system registers, under SubjectPlan::key(), so that `roulette compare` can make
// variants of one file. A user's systems are compared file by file instead (system_variants.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/engine/comparison/compare.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/subject_flags.h"

namespace roulette::chaos::engine {

// Of one variant on this machine.
struct VariantSetup {
  Status can_run;
  std::string caveat;  // see VariantFigures
};

struct VariantKind {
  std::string operations, completion;  // see Comparison
  // `file` was parsed from `text`, and has the flags' seed and duration. `chosen`: the names of
  // --schemes; empty for all.
  Result<ComparePlan> (*plan)(const experiment::Experiment& file, const std::string& text,
                              const std::vector<std::string>& chosen) = nullptr;
  // One for each variant. An error: none of them can run.
  Result<std::vector<VariantSetup>> (*find_setups)(const ComparePlan&, const FlagValues&) = nullptr;
  // In place of the figures from the verdict's details.
  void (*measure)(const judge::RunRecords&, std::uint32_t late_ms, RunFigures& out) = nullptr;
};

// Null if the experiment's system has no variants.
[[nodiscard]] const VariantKind* variant_kind_of(const experiment::Experiment& experiment);

}  // namespace roulette::chaos::engine
