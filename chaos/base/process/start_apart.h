// Starts a program that outlives us: a part of the user's system, or a tap.
//
// Invariant: it is in a session of its own, so neither Ctrl-C nor our end is its end; it reads
// nothing, and what it says is appended to `log`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/process_setting.h"
#include "chaos/base/process/spawner.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base {

// A number that all descendants of a program inherit, also those that daemonize.
enum class Lineage : std::uint64_t { None = 0 };
[[nodiscard]] Lineage new_lineage();

// `words[0]` is looked up on PATH. Preflight when it cannot be started. With a `death_signal`
// (spawner.h), it does not outlive us.
[[nodiscard]] Result<pid_t> start_apart(std::vector<std::string> words, const std::string& log,
                                        Lineage lineage = Lineage::None, int death_signal = 0,
                                        const StartSetting& setting = {});

// The same; with `calls`, these system calls of it are intercepted.
[[nodiscard]] Result<Spawned> start_watched(std::vector<std::string> words, const std::string& log,
                                            Lineage lineage,
                                            const std::optional<power::WatchedCalls>& calls,
                                            int death_signal, const StartSetting& setting = {});

// The processes of a lineage whose parent is not of it: the program and what has detached from it.
[[nodiscard]] std::vector<HeldProcess> roots_of(Lineage lineage);

}  // namespace roulette::chaos::inline base
