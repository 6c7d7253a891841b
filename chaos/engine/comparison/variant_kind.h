// What the built-in system registers, under SubjectPlan::key(), so that `roulette compare` can make
// variants of one file. A user's systems are compared file by file instead (system_variants.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/engine/comparison/compare.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/subject_flags.h"
#include "common/json/json.h"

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
  // An error: no variant of that file can run.
  Result<VariantSetup> (*find_setup)(const experiment::Experiment& file,
                                     const experiment::Experiment& variant,
                                     const FlagValues&) = nullptr;
  // Changes the keys of a file that do not suit the benchmark, and returns the target of its kills.
  json (*fit_benchmark)(json& extension) = nullptr;
  // In place of the figures from the verdict's details.
  void (*measure)(const judge::RunRecords&, std::uint32_t late_ms, RunFigures& out) = nullptr;
};

// Null if the experiment's system has no variants.
[[nodiscard]] const VariantKind* variant_kind_of(const experiment::Experiment& experiment);

}  // namespace roulette::chaos::engine
