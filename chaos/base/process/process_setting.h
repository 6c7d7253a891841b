// The account, working folder and environment of a running process, so that it can be started again
// as it was.
//
// Invariant: a command that runs with our privileges gets nothing from the process, whose user may
// have fewer. The environment stays in memory, because it holds secrets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/spawner.h"

namespace roulette::chaos::inline base {

struct ProcessSetting {
  UnixAccount account;
  std::string folder = {};  // empty: it cannot be reached from here
  // Nothing if the process has overwritten it with its title, as PostgreSQL and nginx do.
  std::optional<std::vector<std::string>> environment = {};
  bool has_own_root = false;  // it runs in a container or a chroot
};

// Nothing once it has ended.
[[nodiscard]] std::optional<ProcessSetting> setting_of(const HeldProcess& process);

// How a command is started so that it brings back a process with some setting.
struct StartSetting {
  std::optional<UnixAccount> account = {};  // nothing: ours
  std::string folder = {};                  // empty: ours
  std::vector<std::string> environment = own_environment();
};

// A command that chooses the user itself, such as `systemctl` or `runuser`, needs our privileges
// and gets our setting. One with a path relative to our folder, also in its script, runs there.
[[nodiscard]] StartSetting start_setting(const ProcessSetting& was,
                                         const std::vector<std::string>& command);

// Preflight if that account could not execute the command's program. Does not execute it.
[[nodiscard]] Status check_may_execute(const StartSetting& setting,
                                       const std::vector<std::string>& command);

}  // namespace roulette::chaos::inline base
