// What a workload can register to compare a canary's segment with earlier ones.
//
// Invariant: every entry sees every segment that has a verdict, so it must do nothing for a run
// without its workload's records.
#pragma once

#include <cstdint>
#include <filesystem>

#include "chaos/record/line_check.h"
#include "common/base/result.h"

namespace roulette::chaos::evidence::canary {

struct SegmentCheck {
  // `root`: the canary's folder. `run`: the folder of this segment's run.
  Status (*compare)(const std::filesystem::path& root, std::uint64_t segment,
                    const std::filesystem::path& run, bool passed, const record::Raise&) = nullptr;
};

}  // namespace roulette::chaos::evidence::canary
