// One kind of target: how a part is identified, signalled, seen to end and restored.
//
// Invariants: a keeper signals only the incarnation that it has just identified, and reports an end
// only with proof of it. Nothing here needs a local process. No call but end() runs the loop, and
// none blocks for longer than a tap's lease. Waiting and readiness probes are in part.h.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/software.h"
#include "chaos/experiment/part_plan.h"
#include "chaos/fault/network_control.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/system/places.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {

class CallWatch;

// A part from one start to its end.
struct Incarnation {
  std::string id;           // opaque; never used again for another incarnation
  std::string description;  // "process 4711 of user 0, /usr/bin/payout"
  // Where the keeper counts starts: a new `id` without a new `start` is not a restart.
  std::optional<std::string> start = std::nullopt;
  // Only on this machine. Sender tracing and pauses need it.
  std::optional<ProcessFacts> process = std::nullopt;
};

using PendingSoftware = std::vector<std::future<Software>>;

class Keeper {
 public:
  virtual ~Keeper() = default;

  // ---- identify ----
  // The incarnation that runs now, or why there is none.
  [[nodiscard]] virtual Result<Incarnation> find() = 0;
  // Who restarts it, and how often; empty where that is the run. As of the last find().
  [[nodiscard]] virtual std::string terms() const { return ""; }
  // The files and images that it runs now. Never waits; the answers may need the loop.
  [[nodiscard]] virtual PendingSoftware software() { return {}; }
  // Why launch() would fail or be harmful.
  [[nodiscard]] virtual Status check_start() const { return {}; }
  // Refused, with the remedy, where one of the plan's signals would do harm.
  [[nodiscard]] virtual Status check_signals() = 0;

  // What the user should know before a run, such as a probe that turns a pause into a kill.
  [[nodiscard]] virtual std::vector<std::string> warnings() { return {}; }
  // Its own condition for serving, such as a pod's readiness. Never waits.
  [[nodiscard]] virtual Status ready(const Incarnation& /*now*/) { return {}; }
  // ready() includes the plan's probes, because they have to run on another host.
  [[nodiscard]] virtual bool runs_probes() const { return false; }

  // ---- a part on another host or in pods ----
  // Where it runs now. Never waits. The first is the one that a fault would hit.
  [[nodiscard]] virtual std::vector<Location> locations() { return {}; }
  // Faults hit the location of this name, until an empty name lets the keeper choose again.
  virtual void aim_at(const std::string& /*location*/) {}
  // While this is on, its own choice is a pod whose node `lose-node` may cut off.
  virtual void prefer_disposable_nodes(bool /*on*/) {}
  // A network fault has begun at this pod, which may belong to another part.
  virtual void note_network_fault(const fault::NetworkFault& /*fault*/,
                                  const std::string& /*pod_uid*/, const std::string& /*node*/) {}
  // False while an earlier fault still affects it, although no fault of its own is open.
  [[nodiscard]] virtual bool is_steady() { return true; }

  // ---- signal, and observe the effect ----
  // SIGKILL or SIGTERM; returns who got it. A second one goes to what has survived the first.
  [[nodiscard]] virtual Result<Incarnation> signal(int number) = 0;
  // What got the signal and is not proven to have ended: "process 4711". Empty is the proof.
  [[nodiscard]] virtual std::string survivors() = 0;
  // Like signal(), through the Kubernetes API.
  [[nodiscard]] virtual Result<Incarnation> remove(PodRemoval /*how*/) {
    return Error{ErrorKind::Refused, "it has no pods"};
  }
  [[nodiscard]] virtual std::string removal_obstacle(PodRemoval /*how*/) { return ""; }
  // How long survivors() may name something.
  [[nodiscard]] virtual Duration death_limit() const { return seconds(30); }
  // Once survivors() is empty: see chaos::End::proof.
  [[nodiscard]] virtual std::map<std::string, std::string> proof() const { return {}; }
  // A keeper of a remote part has an agent resume it if the tool dies.
  [[nodiscard]] virtual Status pause() { return Error{ErrorKind::Refused, "it cannot be paused"}; }
  [[nodiscard]] virtual bool is_paused() const { return false; }
  [[nodiscard]] virtual Status resume() { return {}; }

  // ---- restore ----
  // Starts it if only the run does that. Does not wait.
  [[nodiscard]] virtual Status launch() { return {}; }
  // The wait for its return begins. `force`: start it, whoever else ought to.
  virtual void expect_return(bool /*force*/) {}
  // After each find() of that wait. An error ends it; Refused: its restart policy leaves it down.
  [[nodiscard]] virtual Status follow_return(bool /*found*/, Instant /*now*/) { return {}; }
  [[nodiscard]] virtual Duration find_interval() const { return milliseconds(20); }
  virtual void returned() {}
  // What launch() started has exited, so waiting is pointless.
  [[nodiscard]] virtual bool has_exited() const { return false; }
  // Appended to the reason why it does not serve: "; its log ends: ...".
  [[nodiscard]] virtual std::string launch_report() const { return ""; }
  [[nodiscard]] virtual std::string start_by_hand() const = 0;  // a command; may be empty

  // ---- a part that exists only for the run ----
  [[nodiscard]] virtual bool belongs_to_run() const { return false; }
  // Null unless a fault needs its system calls to be intercepted.
  [[nodiscard]] virtual CallWatch* call_watch() { return nullptr; }
  [[nodiscard]] virtual Status end(runtime::EventLoop& /*loop*/, Duration /*limit*/) { return {}; }
};

// The one place where a kind of target is registered. `log` takes the output of what is started.
// A remote part needs `places`.
[[nodiscard]] std::unique_ptr<Keeper> keeper_of(const experiment::PartPlan& part,
                                                const std::string& log, Places* places = nullptr);

}  // namespace roulette::chaos::targets
