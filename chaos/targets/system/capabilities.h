// What a part's control (part_control.h) may offer besides its core. A control derives from those
// that it has, and a caller asks for one with PartControl::as().
//
// Invariant: a fault that needs a capability is refused with its file, unless the part's kind
// declares that capability (experiment::PartTarget).
#pragma once

#include <future>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/process/software.h"
#include "chaos/fault/network_control.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/system/part_control.h"
#include "chaos/targets/system/places.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {

class CallWatch;     // call_watch.h
class NetworkMap;    // network/network_map.h
struct FaultLayout;  // network/network_map.h
struct SystemState;  // part_victims.h

// ---- before the run ----

// It has checks of its own, for the start of a run and for a dry run.
class Checkable {
 public:
  virtual ~Checkable() = default;
  // Why it cannot be used, or why its start would fail or be harmful.
  [[nodiscard]] virtual Status check_start() const = 0;
  // What the user should know before a run, such as a probe that turns a pause into a kill.
  [[nodiscard]] virtual std::vector<std::string> warnings() { return {}; }
};

using PendingSoftware = std::vector<std::future<Software>>;

// Without this, the part is listed as not identified.
class Identifiable {
 public:
  virtual ~Identifiable() = default;
  // The files and images that it runs now. Never waits; the answers may need the loop.
  [[nodiscard]] virtual PendingSoftware software() = 0;
};

// It has a condition of its own for serving, such as a pod's readiness.
class ReportsReadiness {
 public:
  virtual ~ReportsReadiness() = default;
  // Never waits. With PartTarget::runs_probes it includes the plan's probes.
  [[nodiscard]] virtual Status ready(const Incarnation& now) = 0;
  // False while an earlier fault still affects it, although no fault of its own is open.
  [[nodiscard]] virtual bool is_steady() { return true; }
};

// Its connections may be older than the taps beside it, and it can be restarted before the load.
class Reconnectable {
 public:
  virtual ~Reconnectable() = default;
  // Whether a restart has begun. find() then fails until it is over.
  [[nodiscard]] virtual Result<bool> begin_reconnecting() = 0;
};

// ---- faults ----

// The control of a remote part has an agent resume it if the tool dies.
class Pausable {
 public:
  virtual ~Pausable() = default;
  [[nodiscard]] virtual Status pause() = 0;
  [[nodiscard]] virtual bool is_paused() const = 0;
  [[nodiscard]] virtual Status resume() = 0;
};

// Others restart it, but not between this kill and Restartable::expect_return(). An agent lets
// them again if the tool dies.
class KeepsDown {
 public:
  virtual ~KeepsDown() = default;
  // Like PartControl::signal() with SIGKILL.
  [[nodiscard]] virtual Result<Incarnation> kill_and_keep_down() = 0;
  // Whether its agents confirm that none of its instances has run since. Blocks.
  [[nodiscard]] virtual bool is_still_down() = 0;
};

// An agent reaches the volumes of its only container.
class HasVolumes {
 public:
  virtual ~HasVolumes() = default;
  // The agent's reply to this step of DataVolumes::carry_out().
  [[nodiscard]] virtual Result<json> ask_volumes(const std::string& step) = 0;
};

// Its orchestrator can be asked to stop and replace it.
class Removable {
 public:
  virtual ~Removable() = default;
  // Like PartControl::signal().
  [[nodiscard]] virtual Result<Incarnation> remove(PodRemoval how) = 0;
  // Why remove() has to wait; empty if it need not.
  [[nodiscard]] virtual std::string removal_obstacle(PodRemoval how) = 0;
};

// It can be started as another build.
class Upgradable {
 public:
  virtual ~Upgradable() = default;
  // From its next start on. An empty command means that of the plan again.
  [[nodiscard]] virtual Status switch_build(const std::vector<std::string>& command) = 0;
  [[nodiscard]] virtual bool is_upgraded() const = 0;
};

// Its containers can be replaced by ones of another image: that of PartNeeds::image, or, for an
// empty text, the one that the run found.
class ReplacesImages {
 public:
  virtual ~ReplacesImages() = default;
  // Whether one of them is yet to be given this image.
  [[nodiscard]] virtual bool lacks_image(const std::string& image) const = 0;
  // Like PartControl::signal(), for one of those, even if it is down. It comes back with the image.
  [[nodiscard]] virtual Result<Incarnation> replace_image(const std::string& image) = 0;
  // The digests of those that run, as their engine or kubelet reports them.
  [[nodiscard]] virtual std::set<std::string> images() const = 0;
  // The command that brings the old image back; empty if it is back.
  [[nodiscard]] virtual std::string restore_by_hand() const = 0;
};

// For power loss, and for kill points at system calls.
class Interceptable {
 public:
  virtual ~Interceptable() = default;
  // Null unless the plan needs its system calls to be intercepted.
  [[nodiscard]] virtual CallWatch* call_watch() = 0;
};

// It runs where an agent can add network rules and taps.
class Located {
 public:
  virtual ~Located() = default;
  // Where it runs now. Never waits. The first is the one that a fault would hit.
  [[nodiscard]] virtual std::vector<Location> locations() = 0;
};

// It has several instances, and chooses those that a fault hits.
class ChoosesVictims {
 public:
  virtual ~ChoosesVictims() = default;
  // Faults hit the location of this name, until an empty name lets the control choose again.
  virtual void aim_at(const std::string& location) = 0;
  // A network fault has begun at this pod, which may belong to another part.
  virtual void note_network_fault(const fault::NetworkFault& fault, const std::string& pod_uid,
                                  const std::string& node) = 0;
};

// It runs on nodes that `lose-node` can cut off.
class OnNodes {
 public:
  virtual ~OnNodes() = default;
  // The rules for a fault whose first victim is this part, unless a node must not be lost. `down`:
  // the parts that other faults keep from serving. Blocks.
  [[nodiscard]] virtual Result<FaultLayout> lay_out_node_loss(SystemState& system,
                                                              const NetworkMap& map,
                                                              const fault::NetworkFault& fault,
                                                              std::set<std::string> down) = 0;
  // While this is on, its own choice is an instance whose node may be cut off.
  virtual void prefer_disposable_nodes(bool on) = 0;
};

// ---- when it dies by itself ----

// It has a log besides what the error of find() quotes.
class Logged {
 public:
  virtual ~Logged() = default;
  // The last lines, through quoted_output(); empty if there are none. Blocks for about a second.
  [[nodiscard]] virtual std::string log_end() = 0;
};

// It sees the ends of its instances itself, and each one keeps the run from passing. Without this,
// the run looks with find().
class ReportsDeaths {
 public:
  virtual ~ReportsDeaths() = default;
  // Since the last call, each with the end of its log: "pod a exited with status 1; its log ...".
  [[nodiscard]] virtual std::vector<std::string> take_deaths() = 0;
};

// "; its log ends: ...", or nothing.
[[nodiscard]] inline std::string with_log_end(const std::string& lines) {
  return lines.empty() ? "" : "; its log ends: " + lines;
}

// ---- after a fault ----

// The run starts it with a command.
class Launchable {
 public:
  virtual ~Launchable() = default;
  // Does not wait.
  [[nodiscard]] virtual Status launch() = 0;
  // What launch() started has exited, so waiting is pointless.
  [[nodiscard]] virtual bool has_exited() const = 0;
  // Appended to the reason why it does not serve: "; its log ends: ...".
  [[nodiscard]] virtual std::string launch_report() const = 0;
};

inline constexpr Duration kUsualFindInterval = milliseconds(20);

// It knows how it comes back. Without this, the run only looks until it finds a new incarnation.
class Restartable {
 public:
  virtual ~Restartable() = default;
  [[nodiscard]] virtual std::string start_by_hand() const = 0;  // a command; may be empty
  // Who restarts it, and how often; empty where that is the run. As of the last find().
  [[nodiscard]] virtual std::string terms() const { return ""; }
  // The wait for its return begins. `force`: start it, whoever else ought to.
  virtual void expect_return(bool /*force*/) {}
  // After each find() of that wait. An error ends it; Refused: its restart policy leaves it down.
  [[nodiscard]] virtual Status follow_return(bool /*found*/, Instant /*now*/) { return {}; }
  [[nodiscard]] virtual Duration find_interval() const { return kUsualFindInterval; }
  // The longest for which others may put off its restart because of earlier faults.
  [[nodiscard]] virtual Duration longest_back_off() const { return {}; }
  virtual void returned() {}
  // After find() has failed: nothing will start it unless the run does.
  [[nodiscard]] virtual bool is_left_down() { return false; }
  // How it differs from what the run found, after the run has restarted it. Each may be empty.
  struct Changes {
    std::string account = {};  // "runs as user 0 and group 0 instead of ..."
    std::string folder = {};
  };
  [[nodiscard]] virtual Changes changes() { return {}; }
};

// It has something to stop at the end of the run.
class Stoppable {
 public:
  virtual ~Stoppable() = default;
  // May run the loop, for about `limit`.
  [[nodiscard]] virtual Status end(runtime::EventLoop& loop, Duration limit) = 0;
};

}  // namespace roulette::chaos::targets
