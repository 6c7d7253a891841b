// The lever (emergency stop): files in the governance folder. While one exists, no run starts and
// a running one stops.
//
// Invariant: engaging needs no key, no running process, no intact log and no particular reason;
// `touch lever` does it. What cannot be inspected counts as engaged. Deleting `lever` releases
// nothing, because the latch file and the log keep the stop: only another person's entry releases
// it (governance_state.h).
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/evidence/govern/audit_log.h"

namespace roulette::chaos::evidence::govern {

inline constexpr char kLeverFile[] = "lever";
// A copy of it, for a stop that nobody could sign into the log yet. `rm lever*` does not match it.
inline constexpr char kLatchFile[] = "stop-latch";
inline constexpr std::size_t kLongestReason = 2000;  // bytes

// Any bytes as one line of UTF-8 that is not empty. A longer one than kLongestReason ends in "...".
[[nodiscard]] std::string reason_line(std::string_view text);

// The reason in the files, or why it counts as engaged; nothing otherwise. Does not read the log,
// so it can be called several times a second.
[[nodiscard]] std::optional<std::string> lever_says(const std::filesystem::path& folder);
// "engaged by vera: REASON" or "engaged: REASON", by the files and the log; nothing if released.
[[nodiscard]] std::optional<std::string> describe_lever(const std::filesystem::path& folder,
                                                        const GovernanceState& state);

struct EngagedNow {
  bool was_engaged = false;  // before, by somebody
  Status logged;             // why no entry of the log says who it was; it is engaged all the same
};
// First the files, then the log. Preflight only when no file can be created in the folder.
// `actor.key` may be null: then nobody is known to have done it.
[[nodiscard]] Result<EngagedNow> engage_lever(const Actor& actor, const std::string& reason);
// The entry, then the files. Preflight, with why, when the rules do not allow it.
[[nodiscard]] Status release_lever(const Actor& actor, const std::string& reason);

// The files alone, after an entry has released it.
[[nodiscard]] Status remove_lever(const std::filesystem::path& folder);

// Logs a stop that only the files record. Succeeds without an entry if there is no such stop.
[[nodiscard]] Status note_found_lever(const Actor& actor);

// Until this process ends, a `lever` file is latched as soon as it is created, even if it is
// deleted at once or the process is busy. An error means that only polling will see it.
[[nodiscard]] Status latch_lever_from_now_on(const std::filesystem::path& folder);

}  // namespace roulette::chaos::evidence::govern
