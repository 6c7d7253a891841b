// One fault on one victim, from its injection until the victim is back: what a kind of fault works
// with. The engine (chaos/engine/faults.h) provides time and the log, so this module needs neither.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/fault/fault_facts.h"
#include "chaos/fault/workload_targets.h"
#include "chaos/targets/points.h"
#include "chaos/targets/recovery.h"
#include "chaos/targets/victims.h"

namespace roulette::chaos::experiment {
struct SystemPlan;
}  // namespace roulette::chaos::experiment

namespace roulette::chaos::fault {

class FaultKind;

class Injection {
 public:
  Injection(targets::Victims& all_victims, targets::Points& all_points)
      : victims(all_victims), points(all_points) {}
  virtual ~Injection() = default;

  [[nodiscard]] virtual Instant now() const = 0;
  virtual void after(Duration delay, std::function<void()> action) = 0;
  // As after(), but a run that ends first calls `undo` then. Only one can be pending.
  virtual void undo_after(Duration delay, std::function<void()> undo) = 0;
  // After `recover.after_ms`. For a fault that does not end its victim, as undo_after().
  virtual void when_recovery_is_due(std::function<void()> action) = 0;
  virtual void log(const std::string& moment) = 0;
  // Logs the event if `status` is an error.
  virtual void report(const char* event, const Status& status) = 0;
  // Why the fault did not happen, or cannot be proven.
  virtual void doubt(std::string why) = 0;
  // Those of the run's other faults so far.
  [[nodiscard]] virtual std::vector<Injection*> others() const { return {}; }

  // Records the time and result (0 or -errno) of the injection. One that failed is over.
  void sent(int result);
  void failed(int result);
  void record_end(const targets::End& end);
  // Records that a victim which is kept down has had no process until now, if that is proven.
  void record_absence();
  void take_records();  // where `recover` says so
  void restart();
  // The victim works again, and the injection is over.
  void recovered(const std::string& moment);

  // ---- for a fault of the workload or of a client (workload_targets.h) ----
  // The fault begins now: calls sent(), and holds blocks as for any fault. False: no fault is
  // allowed yet or the run is ending, and the injection is over.
  [[nodiscard]] bool take_effect();
  // After take_effect(): the fault is over, and the time that the system is watched for begins.
  void finish();
  // Instead of both: it could not be injected.
  void give_up(std::string why);
  // For a fault that records its steps itself: see targets::TracksWorkloadFaults.
  [[nodiscard]] int begin_workload_fault();
  void end_workload_fault();

  WorkloadTargets targets;
  targets::Victims& victims;
  targets::Points& points;
  const experiment::SystemPlan* system = nullptr;  // null: the built-in cluster
  const FaultKind* kind = nullptr;
  std::uint32_t fault_id = 0;
  targets::Victim victim;
  std::vector<Injection*> together;  // of all victims of this fault, including this one
  std::vector<std::string> peers;    // Fault::peers
  std::optional<targets::Hit> hit;
  targets::Recover recover;
  FaultFacts facts;
  // Of an activity (FaultTraits::is_activity): ends its present step. False: none is in progress.
  std::function<bool()> interrupt;
  bool has_begun = false;  // of an activity: its first step
  bool records_taken = false;
  bool run_is_ending = false;
  bool over = false;  // nothing more will happen to it
};

}  // namespace roulette::chaos::fault
