// The daemon that works in a folder, found by its lock, stopped in order and awaited when its
// supervisor starts it again.
//
// Invariant: only who holds the lock of that very folder is signalled, through its pidfd.
#pragma once

#include <filesystem>
#include <optional>

#include <sys/types.h>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

// Who holds `<folder>/lock` (common/runtime/folder_lock.h); nobody, or nobody that we may see.
[[nodiscard]] std::optional<pid_t> process_of_folder(const std::filesystem::path& folder);

// SIGTERM to who works there, until it is gone. Of a cluster that runs: who is not there is on its
// way, and may have read an older configuration, so it is awaited first. Preflight: nobody comes,
// or it does not end.
[[nodiscard]] Status end_next(const std::filesystem::path& folder);

// Until somebody works there and answers at `http` of `config`. Preflight: nobody does.
[[nodiscard]] Status await_answer(const std::filesystem::path& folder,
                                  const std::filesystem::path& config);

}  // namespace roulette::chaos::cluster
