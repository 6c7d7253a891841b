// The taps that stand on this machine: processes of their own, which outlive the runs that use
// them.
//
// Invariant: a tap is known by its address and its network namespace. Its control socket is in a
// folder that only its user can read. Ending a tap cuts off its clients, so only its user does.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::tap {

// Said of a tap that was left running during an upgrade.
inline constexpr const char* kOutdatedTap =
    "was started by an older version: stop it with `roulette tap stop` and start it again";

// The control socket of the tap that listens there. Makes the folder.
[[nodiscard]] Result<std::string> tap_control(const std::string& listen);

// A connection to a tap's control socket. Preflight where nobody answers.
[[nodiscard]] Result<runtime::Descriptor> connect_tap(const std::string& control);

// One command on a connection of its own, and the one line that answers it. Blocks.
[[nodiscard]] Result<json> ask_tap(const std::string& control, const json& question);

struct RunningTap {
  std::string listen, to;
  std::int64_t pid = 0, links = 0;
  bool held = false;  // by a run
  bool outdated = false;
};
[[nodiscard]] std::vector<RunningTap> running_taps();

// The tap that listens there and leads on to `to`: as it stands (false), or started as a process of
// `program`, whose words go to `log` (true). Refused where one stands there that leads elsewhere.
[[nodiscard]] Result<bool> ensure_tap(const std::string& program, const std::string& listen,
                                      const std::string& to, const std::string& log,
                                      bool ends_with_us);

// What ensure_tap() would find, as a line for people, or why it would fail. Changes nothing.
[[nodiscard]] Result<std::string> describe_tap(const std::string& listen, const std::string& to);

// Ends it and waits until it is gone.
[[nodiscard]] Status stop_tap(const std::string& listen);

}  // namespace roulette::chaos::tap
