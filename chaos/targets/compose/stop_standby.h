// Stops a test project if this process dies, also by SIGKILL.
//
// Invariant: whoever takes over the project can wait until that has happened.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/process/standby.h"

namespace roulette::chaos::targets::compose {

// `folder` is the project's, and the caller has its lock. `command` stops the project.
[[nodiscard]] Result<std::unique_ptr<Standby>> start_stop_standby(
    const std::filesystem::path& folder, std::vector<std::string> command);
// Waits for the standby of a process that has died.
void await_stop_standby(const std::filesystem::path& folder);

}  // namespace roulette::chaos::targets::compose
