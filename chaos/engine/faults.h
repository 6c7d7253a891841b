// Carries a schedule out: arms points, injects faults, collects the proof of each, and recovers the
// victims.
//
// Invariants: a fault is injected only within the blast radius, unless its rule declares that it
// exceeds it. A fault counts as fired only with the proof of its kind (rule fault-proof). Every
// scheduled instance ends as exactly one line per victim in faults.ndjson, with the reason if it
// never fired. Only Victims knows what a victim is, and only a fault's kind knows what it does.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/experiment/schedule.h"
#include "chaos/fault/workload_targets.h"
#include "chaos/targets/points.h"
#include "chaos/targets/victims.h"
#include "common/runtime/event_log.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::engine {

inline constexpr std::uint32_t kRecoverOnRequest = UINT32_MAX;

class FaultEngine final : public targets::VictimWatcher, public targets::PointWatcher {
 public:
  // Both must tell it what they see: it is their watcher.
  FaultEngine(runtime::EventLoop& loop, runtime::EventLog& log, targets::Victims& victims,
              targets::Points& points, const experiment::Experiment& experiment,
              const experiment::Schedule& schedule);
  ~FaultEngine();

  // Before begin(). They must stay valid while the loop runs.
  void reach(const fault::WorkloadTargets& targets);
  // The load began: everything scheduled is relative to `began`.
  void begin(Instant began);
  // How long the schedule has waited, because a fault was due before the first success. The load
  // lasts that much longer.
  [[nodiscard]] Duration postponed() const;

  [[nodiscard]] bool explains(const targets::Victim& victim,
                              const targets::End& end) const override;
  void ended(const targets::Victim& victim, const targets::End& end) override;
  void winds_down(const targets::Victim& victim) override;
  void paused(const targets::Victim& victim) override;
  void went_on(const targets::Victim& victim) override;
  void serves(const targets::Victim& victim) override;
  void stays_away(const targets::Victim& victim, const std::string& why) override;
  void hit(const targets::Victim& by, const targets::Hit& hit) override;
  void passed(const targets::Victim& by, std::uint32_t arm_id) override;
  void declined(std::uint32_t arm_id, const std::string& why) override;

  // Injects one more instance now, outside the schedule and whatever the blast radius: at the hit
  // of a point that the caller armed (the process that passed it is released here, or dies), or
  // untimed.
  // `recover.after_ms == kRecoverOnRequest` keeps the victims away until recover_now().
  void inject(const experiment::FaultInstance& plan, const std::optional<targets::Hit>& hit);
  void recover_now();
  [[nodiscard]] std::vector<experiment::FaultInstance> unscheduled()
      const;  // by inject(), in order
  // The fault was injected into every victim of this instance, with the proof of its kind.
  [[nodiscard]] bool proven(std::uint32_t fault_id) const;

  // ---- for a sequence (fault_sequence.h), whose faults begin() leaves waiting ----
  // Starting: it was handed to the workload, and has not taken effect yet.
  enum class Stage : std::uint8_t { Pending, Starting, Injected, Recovered, GivenUp };
  [[nodiscard]] Stage stage(std::size_t index) const;  // in the schedule
  [[nodiscard]] const std::vector<targets::Victim>& victims(
      std::size_t index) const;  // once it is injected
  // Arms it, or injects it as soon as the blast radius allows.
  void make_due(std::size_t index);
  // A fault that finds its victim late may restart only these parts. Empty: any. At another victim
  // it is taken back, as if it had never been due. A second fault is then also given up.
  void confine_restarts(std::set<std::string> parts);
  // The victim for which this fault was taken back. Empty if there is none, or it is due again.
  [[nodiscard]] const std::string& spared(std::size_t index) const;
  // Of one that is pending.
  void give_up(std::size_t index, const std::string& why);
  // An operation has succeeded that was first requested after this fault was over.
  void note_success_after(std::size_t index);
  [[nodiscard]] Instant last_injection() const;
  // `injected` must not call the engine.
  void on_injection(std::function<void()> injected);

  // Disarms and cancels what has not fired. Recoveries under way go on.
  void end();
  // After end(): a fault that still waits for its moment, such as one of the chain, never begins.
  void withdraw_waiting();
  // After end(): resumes what is paused, restores tokens and releases delayed messages now. Killed
  // victims and the network are left to Subject::finish(), and the chain to the workload.
  void undo_all();
  // How many operations have succeeded so far. A probe waits for one more after an earlier fault.
  void count_successes(std::uint64_t total);
  // How many turns of probes have begun; 0 once all are over.
  [[nodiscard]] std::size_t begun_probes() const;
  // No victim is on its way back.
  [[nodiscard]] bool settled() const;
  [[nodiscard]] std::size_t fired() const;
  // The lines of faults.ndjson, header included. Complete once settled().
  [[nodiscard]] std::vector<std::string> records() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::engine
