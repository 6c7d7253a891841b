// The words by which the audit log names acts. A word once released keeps its meaning.
#pragma once

#include <string_view>

namespace roulette::chaos::evidence::govern::acts {

inline constexpr std::string_view kCreated = "founded";  // the first entry, with the people
inline constexpr std::string_view kPlanned = "planned";
inline constexpr std::string_view kApproved = "approved";
inline constexpr std::string_view kOrdered =
    "ordered";                                   // one run, which signs with a key of its own
inline constexpr std::string_view kRan = "ran";  // written before anything starts
inline constexpr std::string_view kStopped = "stopped";  // before its end, with why
inline constexpr std::string_view kEnded = "ended";
inline constexpr std::string_view kJudged = "judged";          // an ended run's verdict and digest
inline constexpr std::string_view kCheckpoint = "checkpoint";  // by a person who runs nothing
inline constexpr std::string_view kRefused = "refused";
inline constexpr std::string_view kLeverEngaged = "lever-engaged";
inline constexpr std::string_view kLeverFound = "lever-found";  // by a file that no entry explains
inline constexpr std::string_view kLeverReleased = "lever-released";
inline constexpr std::string_view kProvisioned = "provisioned";
inline constexpr std::string_view kTokensChanged = "tokens-changed";
inline constexpr std::string_view kPeopleProposed = "people-proposed";
inline constexpr std::string_view kPeopleAgreed = "people-agreed";  // in force once enough have

}  // namespace roulette::chaos::evidence::govern::acts
