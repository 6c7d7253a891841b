// When the machine itself stood still or was starved: a thread that sleeps, notices when it wakes
// late, and reads the pressure of the machine (machine_pressure.h).
//
// Invariant: a pause is reported when this process was not run for so long. It waits for no disk,
// no lock that others hold and no socket, so a slow tool or cluster does not count as a pause.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>
#include <vector>

#include "chaos/record/event_lines.h"
#include "common/base/time.h"

namespace roulette::chaos::engine {

using record::MachinePause;

class MachineWatch {
 public:
  MachineWatch();
  ~MachineWatch();
  MachineWatch(const MachineWatch&) = delete;
  MachineWatch& operator=(const MachineWatch&) = delete;

  // Those since the last call.
  [[nodiscard]] std::vector<MachinePause> take();
  // The stalls by pressure since the last call.
  [[nodiscard]] std::vector<record::OwnDelay> take_stalls();
  // Of all pauses so far.
  [[nodiscard]] Duration paused();
  // Of all pauses and stalls so far.
  [[nodiscard]] Duration stalled();

 private:
  void watch();
  std::mutex mutex_;
  std::condition_variable changed_;
  bool over_ = false;
  std::vector<MachinePause> pauses_;
  Duration paused_{};
  record::OwnDelayLog stalls_;
  std::thread thread_;  // last: it uses the others
};

}  // namespace roulette::chaos::engine
