// The parts of a user's system as the victims of faults.
//
// Invariants: no fault is injected before faults are allowed. The end of a run restores every part
// that the run did not start, and stops only the parts that it started.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/base/power/sync_gate.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/record/record_writer.h"
#include "chaos/targets/subject.h"
#include "chaos/targets/system/carry/carrier.h"
#include "chaos/targets/system/fault_observer.h"
#include "chaos/targets/system/off_loop.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/part_disk.h"
#include "chaos/targets/system/part_throttle.h"
#include "chaos/targets/system/session_log.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::targets {

inline constexpr Duration kSystemStartLimit = seconds(60);
inline constexpr pid_t kRemotePid = -1;
inline constexpr Duration kPartEndLimit = seconds(30);

// What the parts and the taps share during a run.
struct SystemState {
  runtime::EventLoop& loop;
  experiment::SystemPlan plan;
  std::string run_dir;
  FaultObserver* observer = nullptr;  // these three are set before the start
  VictimWatcher* ends = nullptr;
  PointWatcher* hits = nullptr;
  bool faults_allowed = false;
  std::string troubles = {};  // in order; any of them keeps the run from passing
  std::optional<record::RecordWriter> part_records = {};  // from the first of them on
  record::OwnDelayLog holds = {};
  Health health = {};

  void trouble(const std::string& what) { troubles += (troubles.empty() ? "" : "; ") + what; }
  void check(const Status& status) {
    if (!status) trouble(status.error().message);
  }
  // See Health::loss. The first one is the reason for which the run stops.
  void lose(const std::string& what) {
    if (health.loss.empty()) health.loss = what;
    trouble(what);
  }
  // A held system call, a change to a part's data, or a death.
  void record(record::PartLine line);
  Places places{loop, plan, [this](const std::string& what) { trouble(what); },
                [this](const std::string& what) { lose(what); }};
  std::unique_ptr<Carrier> carrier = {};  // with `via`; it uses the links of `places`
  OffLoop off_loop{loop};
  SessionLog sessions{plan};
  // Where a part or a tap that the run starts writes its output.
  [[nodiscard]] std::string log_of(const std::string& name) const {
    return run_dir + "/work/" + name + ".log";
  }
};

// A part or a tap, as the fault engine names it.
[[nodiscard]] inline Victim victim_named(const std::string& name) {
  return {name, name};
}

class TapPoints;

class PartVictims final : public Victims,
                          public FindsLeader,
                          public CutsPower,
                          public RemovesPods,
                          public SwitchesBuilds,
                          public SwitchesImages,
                          public TakesRecords,
                          public Starves,
                          public TracksWorkloadFaults {
 public:
  // What a fault has ordered, until the part is seen to be gone or paused.
  enum class Transition : std::uint8_t { None, Stopping, Dying, Pausing };

  struct Member {
    Member(runtime::EventLoop& loop, const experiment::PartPlan& plan, const std::string& log,
           Places* places)
        : part(loop, plan, log, places) {}
    // Held messages and calls wait for it. A part that is stopping may need one of them to stop.
    [[nodiscard]] bool is_halting() const {
      return transition == Transition::Dying || transition == Transition::Pausing;
    }
    Part part;
    bool up = false, is_witness = false;
    Transition transition = Transition::None;
    pid_t paused = 0;                        // or about to be; kRemotePid for a remote part
    bool faulted = false;                    // and not back since
    bool awaited = false;                    // on_back() will be called
    bool started = false;                    // by the run, in place of its supervisor
    bool left_down = false;                  // by `recover: {how: none}`
    bool without_power = false;              // until its end is reported
    std::unique_ptr<PartDisk> disk;          // if a fault may change its data
    std::unique_ptr<PartThrottle> throttle;  // while it is slowed
    bool was_restarted = false, was_paused = false, has_lost_data = false;  // by this run
    bool may_be_paused = false;  // its last resumption has failed
    bool has_survivors = false;  // the end of the run could not stop it
    bool was_revived = false;    // once is enough to see what its death has caused
    // For part_deaths.cpp:
    std::optional<Incarnation> seen;     // the one that is expected to run
    std::optional<HeldProcess> process;  // its process, if that is on this machine
    std::optional<Instant> down_since, unknown_since;
    std::string death;                    // its latest
    bool dead = false, given_up = false;  // by itself, until it is back; it will not come back
  };

  // `taps` is not used before start().
  PartVictims(SystemState& system, TapPoints& taps);

  [[nodiscard]] std::vector<Victim> all() const override;
  [[nodiscard]] std::optional<pid_t> pid(const Victim& victim) const override;
  [[nodiscard]] bool serving(const Victim& victim) const override;
  [[nodiscard]] bool admits_faults() const override { return system_.faults_allowed; }
  [[nodiscard]] Result<Victim> leader() override;
  void with_leader(const std::function<void()>& then) override;
  [[nodiscard]] int signal(const Victim& victim, int number) override;
  [[nodiscard]] std::optional<Duration> grace_period(const Victim& victim) const override;
  [[nodiscard]] int kill_and_keep_down(const Victim& victim) override;
  [[nodiscard]] bool is_still_down(const Victim& victim) override;
  [[nodiscard]] Status bring_back(const Victim& victim) override;
  [[nodiscard]] std::optional<Instant> down_until(const Victim& victim,
                                                  Instant since) const override;
  [[nodiscard]] Status resume(const Victim& victim) override;
  void leave_down(const Victim& victim) override;
  [[nodiscard]] int cut_power(const Victim& victim) override;
  [[nodiscard]] bool has_outrun_power_loss(const Victim& victim, Instant since) override;
  void stall_syncs(const Victim& victim, Duration length) override;
  [[nodiscard]] int remove_pod(const Victim& victim, PodRemoval how) override;
  [[nodiscard]] std::string removal_obstacle(const Victim& victim, PodRemoval how) override;
  [[nodiscard]] int begin_workload_fault() override;
  void end_workload_fault() override;
  [[nodiscard]] Status switch_build(const Victim& victim,
                                    const std::vector<std::string>& command) override;
  [[nodiscard]] bool lacks_image(const Victim& victim, const std::string& image) const override;
  [[nodiscard]] int replace_image(const Victim& victim, const std::string& image) override;
  [[nodiscard]] std::set<std::string> images(const Victim& victim) const override;
  void identify(const Victim& victim, const Identified& known) override;
  [[nodiscard]] std::string log_path(const std::string& name) const override {
    return system_.log_of(name);
  }
  // start() has made the copies: the victim of a fault may be known only when it is injected.
  [[nodiscard]] Status keep_records(const Victim& /*victim*/) override { return {}; }
  [[nodiscard]] Status take_records(const Victim& victim, RecoverHow how,
                                    std::uint32_t fault_id) override;
  [[nodiscard]] Status slow_down(const Victim& victim, std::uint32_t percent) override;
  [[nodiscard]] Result<Duration> end_slowing(const Victim& victim) override;
  [[nodiscard]] Result<std::uint64_t> fill_disk(const Victim& victim) override;
  [[nodiscard]] Status free_disk(const Victim& victim) override;

  [[nodiscard]] std::vector<Part*> parts();
  // Once start_checks() has found nothing.
  [[nodiscard]] Status start(const Say& say, const std::function<bool()>& cancelled);
  // Restarts the parts that would otherwise lose a connection to their new taps. Runs the loop.
  [[nodiscard]] Status reconnect(const Say& say, const std::function<bool()>& cancelled);
  [[nodiscard]] const std::map<std::string, Member>& members() const { return members_; }
  // It is up or, in a sequence, on its way back: a second fault may wait for its recovery code.
  [[nodiscard]] bool runs(const std::string& name) const;
  [[nodiscard]] Duration return_limit() const;
  // Whether a part is down that is expected back, or a fault of the chain or of a client lasts.
  [[nodiscard]] bool is_recovering() const;
  // `changed` is called when a part has gone down or come up, or a fault has taken effect.
  void on_change(std::function<void()> changed) { changed_ = std::move(changed); }
  // A point of this fault was reached. If it is a power loss, no sync of a possible victim ends
  // until the result is destroyed.
  using HeldSyncs = std::vector<power::SyncGate::Hold>;
  [[nodiscard]] HeldSyncs hold_syncs(const Arm& fault);
  // Adds the time for which stall_syncs() has kept syncs waiting to the run's holds.
  void note_stalled_syncs();
  // A tap will resume this process if the run dies, so it may be paused now.
  void on_guarded(pid_t pid);
  // Resumes or starts every part that is expected back. Runs the loop.
  void restore_all();
  // Reports each part that should serve and does not. Runs the loop.
  void check_all_serve();
  // Stops the parts that the run started, and restores others that were left down or with another
  // image. Runs the loop.
  void end_all();

  // ---- parts that die by themselves (part_deaths.cpp), after start()
  // Updates SystemState::health. It does nothing before all parts have served.
  void look_for_deaths();
  // Starts each dead part once, unless it is the witness or the workload measures its outage.
  void revive();
  // Whether the workload's witness may not answer any more.
  [[nodiscard]] bool may_lack_witness() const;

  // After end_all(), while the places are open: adds what was done to the parts, and their state.
  void account(Cleanup& out);

 private:
  static void expect(Member& member, const Incarnation& now);
  void follow(const std::string& name, Member& member);
  void follow_reach(const std::string& name, Member& member);
  void note_death(const std::string& text, bool is_fatal);
  void give_up(Member& member);
  void account_for_running(const std::string& name, Member& member, Cleanup& out);
  void start_dead(const std::string& name);
  [[nodiscard]] static Duration return_limit_of(const Part& running);
  [[nodiscard]] bool await_part(const Member& member, const std::function<bool()>& done,
                                Duration limit);
  void await_back(const Member& member);
  [[nodiscard]] static power::SyncGate* gate_at_points(const Member& member);
  void restore(const std::string& name);
  void restore_image(Member& member);
  // `send` ends the part, and calls its argument when it is gone.
  int end_part(const std::string& name, Transition transition,
               const std::function<Status(Part&, const Part::Done&)>& send);
  int pause(const std::string& name);
  void on_paused(const std::string& name, const Status& paused);
  void on_gone(const std::string& name, const Status& gone);
  Status wait_for(const std::string& name, bool start);
  [[nodiscard]] bool passes_last_probe(Member& member);
  void on_back(const std::string& name, const Status& back);

  SystemState& system_;
  TapPoints& taps_;
  std::map<std::string, Member> members_;
  std::set<power::SyncGate*> stalled_;  // by stall_syncs(), at some time
  std::function<void()> changed_ = [] {};
  bool has_started_ = false;                         // all parts have served
  Instant next_slow_look_;                           // at parts that are down, which may block
  std::uint32_t workload_faults_ = 0;                // in progress
  std::optional<Result<std::string>> found_leader_;  // within the `then` of with_leader()
};

}  // namespace roulette::chaos::targets
