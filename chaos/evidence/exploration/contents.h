// The files of an exploration's bundle, and what its statement says.
//
// Invariant: the maker and the verifier both take them from here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "chaos/evidence/statement.h"
#include "chaos/explore/record/exploration.h"

namespace roulette::chaos::evidence {

inline constexpr char kExploredFile[] = "experiment.yaml";
// Of all files together that are not the bundle of a run.
inline constexpr std::uint64_t kMostOuterBytes = std::uint64_t{256} << 20;

[[nodiscard]] bool has_verdict(const explore::RunEntry& run);

// By name: junit.xml, report.html and the reproduction files.
[[nodiscard]] Result<std::map<std::string, std::string>> exploration_views(
    const explore::Exploration& exploration, const experiment::Experiment& explored);

// The tests are the cells: held ones passed, and those that were violated or not repeated failed.
[[nodiscard]] TestResults cell_results(const explore::Exploration& exploration);

}  // namespace roulette::chaos::evidence
