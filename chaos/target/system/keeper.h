// Who keeps a part's process: systemd, or a container's engine. They start it, and bring it back or
// do not.
//
// Invariant: a process is held (held_process.h) before it is compared with what its keeper says of
// it, so no number that was used again is taken for it. Nothing here ends anybody: a kill through
// the keeper would be a stop by hand, and no crash.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "chaos/experiment/system_plan.h"
#include "chaos/process/held_process.h"
#include "chaos/target/system/kill_hazard.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::system {

// A run's taps have to hear of it within kTapLease.
inline constexpr Duration kKeeperPatience = seconds(1);

struct Kept {
  std::optional<HeldProcess> process;  // none: it does not run now
  std::string start;                   // names this start; another one after each
  bool coming = false;                 // its keeper is about to start it
  bool ours_to_start = false;          // after its end nobody else does
  std::string terms;                   // how it is kept: "payout.service, Restart=always, ..."
  std::string why_down;                // of one that does not run: why, and what to write instead
  Hazards hazards;                     // of a kill, as its keeper is configured
};

class Keeper {
 public:
  virtual ~Keeper() = default;
  [[nodiscard]] virtual Result<Kept> look() = 0;
  // Asks for a start, also of one that was given up; does not wait for it.
  [[nodiscard]] virtual Status start() = 0;
  [[nodiscard]] virtual std::string start_by_hand() const = 0;  // the command
};

// None for a part that is found by a pid file, or that the run starts.
[[nodiscard]] std::unique_ptr<Keeper> keeper_of(const chaos::PartPlan& part);
[[nodiscard]] std::unique_ptr<Keeper> unit_keeper(const std::string& unit);
[[nodiscard]] std::unique_ptr<Keeper> container_keeper(const std::string& name,
                                                       const std::string& engine);

}  // namespace roulette::system
