// What restarts a local process by a policy of its own: systemd, or a container engine. Several
// kinds of target ask them: a pid file may name a process in either, and a unit may run a
// container.
//
// Invariant: a process is held (held_process.h) before it is compared with what its restarter says
// of it, so a pid that was used again is not taken for it. A restarter never ends a process: that
// would be a stop by hand, not a crash.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "chaos/base/process/software.h"
#include "chaos/targets/system/part_control.h"
#include "chaos/targets/system/process/kill_hazard.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {

// A run's taps have to hear of it within kTapLease.
inline constexpr Duration kRestarterTimeout = seconds(1);

struct Kept {
  std::optional<HeldProcess> process;  // none: it does not run now
  std::string start;                   // names this start; another one after each
  bool coming = false;                 // its restarter is about to start it
  bool ours_to_start = false;          // after its end nobody else does
  std::string terms;                   // how it is kept: "payout.service, Restart=always, ..."
  std::string why_down;                // of one that does not run: why, and what to write instead
  Hazards hazards;                     // of a kill, as its restarter is configured
  bool removed_by_kill = false;        // of a container
  bool isolated = false;               // the command lines of its processes add no hazard
  Software images;                     // of a container
  std::string policy;                  // of a container: "restart policy always"
};

class Restarter {
 public:
  virtual ~Restarter() = default;
  // May be called on another thread, while only start_by_hand() is called on the loop.
  [[nodiscard]] virtual Result<Kept> look() = 0;
  // Asks for a start, also of one that was given up; does not wait for it.
  [[nodiscard]] virtual Status start() = 0;
  [[nodiscard]] virtual std::string start_by_hand() const = 0;  // the command
  // See Logged.
  [[nodiscard]] virtual std::string log_end() const = 0;
};

inline constexpr std::size_t kLogEndLines = 5;
// The text of an engine's response that interleaves standard output and error in frames.
[[nodiscard]] std::string without_stream_frames(const std::string& body);

inline constexpr char kDefaultEngine[] = "/var/run/docker.sock";
// The path of the engine's socket, by the key `engine` of a part.
[[nodiscard]] std::string engine_socket(const json& part);

[[nodiscard]] std::unique_ptr<Restarter> systemd_unit(const std::string& unit);
[[nodiscard]] std::unique_ptr<Restarter> engine_container(const std::string& name,
                                                          const std::string& engine);
[[nodiscard]] std::unique_ptr<PartControl> restarted_control(const PartContext& context,
                                                             std::unique_ptr<Restarter> restarter);

}  // namespace roulette::chaos::targets
