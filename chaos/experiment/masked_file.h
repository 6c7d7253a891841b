// The experiment file as the records have it. This is the one place that decides what evidence
// reveals of the file.
//
// Evidence needs the program of a command, the server of a URL, the names of headers and of a
// body's members, and the placeholders. The rest of those values becomes lasting masks (masks.h),
// and comments are removed.
//
// Invariant: a masked file gives the same verdict as its original, and differs whenever the
// original's values do. A mask is never run.
#pragma once

#include <string>

#include "common/base/result.h"

namespace roulette::chaos::experiment {

// Relative to the folder of a run or an exploration.
inline constexpr char kOriginalFile[] = "secrets/experiment.yaml";
inline constexpr char kMaskKeyFile[] = "secrets/mask.key";

// Of Experiment::text.
[[nodiscard]] std::string masked_file(const std::string& text);
// read_input_file() for a file that is to be run. Of a stored experiment.yaml, its original.
[[nodiscard]] Result<std::string> read_experiment_file(const std::string& path);

}  // namespace roulette::chaos::experiment
