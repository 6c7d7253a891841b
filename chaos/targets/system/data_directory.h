// Decides whether a disk fault may change a part's data directory (docs/guides/faults.md).
//
// Invariant: it only reads. A directory is accepted only if the file marks it as disposable, it
// holds nothing that is known to matter beyond the part, nothing in it leads outside, and no other
// process uses it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::targets {

inline constexpr std::uint64_t kMaxDataFiles = 50'000;  // folders and links count too

// Absolute, without symbolic links or a final slash. The path need not exist.
[[nodiscard]] std::filesystem::path resolved_path(const std::filesystem::path& path);
// Whether it is `folder` or lies below it. Both are resolved paths.
[[nodiscard]] bool is_within(const std::filesystem::path& path,
                             const std::filesystem::path& folder);

// Both checks below, for a part that does not run. `run_dir` may be empty.
[[nodiscard]] Status check_data_directory(const experiment::SystemPlan& system,
                                          const experiment::PartPlan& part,
                                          const std::string& run_dir);
// Where it is and what it holds. One that does not exist yet is accepted. Calls `meanwhile` often.
[[nodiscard]] Status check_data_place(const experiment::SystemPlan& system,
                                      const experiment::PartPlan& part, const std::string& run_dir,
                                      const std::function<void()>& meanwhile);
// "process 12 (/usr/bin/postgres) uses it", or empty. `dir`: a resolved path.
[[nodiscard]] std::string other_user_of(const std::filesystem::path& dir);
// That no other process uses it. Slow on a busy machine, so it may be called on any thread.
[[nodiscard]] Status check_data_unused(const experiment::PartPlan& part);

}  // namespace roulette::chaos::targets
