// The remedies that findings of several tables share (wording.h).
#pragma once

#include <string_view>

namespace roulette::chaos::judge {

inline constexpr std::string_view kMoreLoad =
    "Use a longer load (`duration_s`, --duration) or a higher `rate_per_s`.";
inline constexpr std::string_view kOtherExperiment =
    "The records do not belong to this experiment file and seed. Run the experiment again.";
inline constexpr std::string_view kIncomplete =
    "The run folder is incomplete. Restore the missing file, or run the experiment again.";
inline constexpr std::string_view kAltered =
    "The run folder was changed or damaged. Restore the original, or run the experiment again.";

}  // namespace roulette::chaos::judge
