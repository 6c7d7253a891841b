// What Victims (victims.h) may offer besides its core. An implementation derives publicly from
// those that it has, and a caller asks for one with Victims::as().
//
// Invariants: those of victims.h. A function that injects a fault returns 0, or -errno where
// nothing was done. A fault whose capability is missing is recorded as not injected.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "chaos/targets/recovery.h"
#include "chaos/targets/victim.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::targets {

// For the targets `leader` and `follower`.
class FindsLeader {
 public:
  virtual ~FindsLeader() = default;
  // Asks the system which victim leads now. Blocks for at most a second or two.
  [[nodiscard]] virtual Result<Victim> leader() = 0;
  // Asks while the loop goes on. Within `then`, leader() has that answer at once.
  virtual void with_leader(const std::function<void()>& then) { then(); }
};

// It can kill a victim and drop the writes that were not synced.
class CutsPower {
 public:
  virtual ~CutsPower() = default;
  [[nodiscard]] virtual int cut_power(const Victim& victim) = 0;
  // Whether a power loss now would keep data that was not on its disk at that time. If so, it may
  // act to make that less likely at the next point.
  [[nodiscard]] virtual bool has_outrun_power_loss(const Victim&, Instant /*since*/) {
    return false;
  }
  // For so long, no sync of a victim that can lose power returns.
  virtual void stall_syncs(const Victim&, Duration) {}
};

// It can ask an orchestrator to evict or delete a victim.
class RemovesPods {
 public:
  virtual ~RemovesPods() = default;
  [[nodiscard]] virtual int remove_pod(const Victim& victim, PodRemoval how) = 0;
  // Why remove_pod() has to wait, such as a disruption budget; empty if it need not.
  [[nodiscard]] virtual std::string removal_obstacle(const Victim&, PodRemoval) { return ""; }
};

// It can start a victim with another command.
class SwitchesBuilds {
 public:
  virtual ~SwitchesBuilds() = default;
  // Its next start has this command; an empty one means that of the file again.
  [[nodiscard]] virtual Status switch_build(const Victim& victim,
                                            const std::vector<std::string>& command) = 0;
  // `known` gets "KIND VALUE" of each program or image that it runs now, from the loop.
  using Identified = std::function<void(std::vector<std::string>)>;
  virtual void identify(const Victim& victim, const Identified& known) = 0;
};

// It can give a victim's containers another image. An empty image means the one that the run found.
class SwitchesImages {
 public:
  virtual ~SwitchesImages() = default;
  [[nodiscard]] virtual bool lacks_image(const Victim& victim, const std::string& image) const = 0;
  // Like a signal to one container. The others follow in turn, and serves() comes after the last.
  [[nodiscard]] virtual int replace_image(const Victim& victim, const std::string& image) = 0;
  // The digests of the images that it runs now.
  [[nodiscard]] virtual std::set<std::string> images(const Victim& victim) const = 0;
};

// It can wipe a victim's data, or roll it back.
class TakesRecords {
 public:
  virtual ~TakesRecords() = default;
  // Saves the state to which take_records(RolledBack) returns. The victim may run meanwhile.
  [[nodiscard]] virtual Status keep_records(const Victim& victim) = 0;
  // Changes the data of a victim that has ended, before it is brought back.
  [[nodiscard]] virtual Status take_records(const Victim& victim, RecoverHow how,
                                            std::uint32_t fault_id) = 0;
};

// It can leave a running victim short of processor time or of disk space.
class Starves {
 public:
  virtual ~Starves() = default;
  // It runs for `percent` of the time, until the second call or a signal to it. That call returns
  // for how long it was seen to be stopped.
  [[nodiscard]] virtual Status slow_down(const Victim& victim, std::uint32_t percent) = 0;
  [[nodiscard]] virtual Result<Duration> end_slowing(const Victim& victim) = 0;
  // Returns the bytes that were written before a write failed for lack of space.
  [[nodiscard]] virtual Result<std::uint64_t> fill_disk(const Victim& victim) = 0;
  [[nodiscard]] virtual Status free_disk(const Victim& victim) = 0;
};

// It must know of faults that end no victim: those of the chain, a client or the network. Without
// this, such a fault is always allowed.
class TracksWorkloadFaults {
 public:
  virtual ~TracksWorkloadFaults() = default;
  // The fault lasts from the first call to the second.
  [[nodiscard]] virtual int begin_workload_fault() = 0;
  virtual void end_workload_fault() = 0;
};

}  // namespace roulette::chaos::targets
