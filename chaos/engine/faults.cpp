// Faults under way: see faults.h.
#include "chaos/engine/faults.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "chaos/engine/fault_aim.h"
#include "chaos/engine/fault_turn.h"
#include "chaos/experiment/fault_rules.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/operation_control.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/run_files.h"
#include "chaos/targets/victim_capabilities.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

constexpr std::uint32_t kMaxDeferrals = 2000;  // passes let through because the budget was used up
constexpr Duration kDeferral = milliseconds(100);    // timed faults try again then
constexpr Duration kRestartLook = milliseconds(10);  // while the next fault keeps a victim down
constexpr Duration kGapLook = milliseconds(2);       // while the workload delays a fault
// Messages of an unknown sender that a fault lets pass. Then it is injected: it proves nothing, but
// it may still bring out a double payment.
constexpr std::uint32_t kMaxUnknownSenders = 30;
// The load waits so long for a first success, besides its own duration.
constexpr Duration kLongestPostponement = seconds(30);
// The other half of fault::kLatestAfterPoint is for the injection itself.
constexpr Duration kLatestDecision{fault::kLatestAfterPoint.us / 2};
constexpr char kNoFirstSuccess[] = "it waited for a first operation to succeed, and none did";

void undo_once(TrackedInjection& injection) {
  if (const auto undo = std::exchange(injection.undo, nullptr)) undo();
}

std::string lateness_text(const targets::Hit& hit, Instant at) {
  return std::to_string((at - hit.reached.value_or(at)).us / 1000) + " ms after its point";
}

std::string why_sender_is_missed(const targets::Sender& sender, const std::string& victim) {
  const std::string message = "the last message at its point, from " + sender.described + ", ";
  if (sender.relation == targets::SenderRelation::OtherInstance)
    return message + "belonged to another instance of the program that " + victim +
           " runs: write `target: sender`, or `other_instance: true` if that is intended";
  return message + "may have had nothing to do with " + victim +
         ": list every process of your service under `parts`, also those on other machines, and "
         "give each instance a tap of its own, or write `other_instance: true`";
}

// Notes the obstacle for the fault's record.
bool is_blocked(Instance& instance, const Obstacle& obstacle) {
  if (obstacle) instance.why_not = *obstacle;
  return obstacle.has_value();
}

}  // namespace

struct FaultEngine::State : FaultInstances {
  runtime::EventLoop& loop;
  runtime::EventLog& log;
  targets::Points& points;
  std::vector<std::function<void()>> on_request = {};
  std::vector<experiment::FaultInstance> unscheduled = {};
  fault::WorkloadTargets targets = {};
  std::function<void()> injected = [] {};
  std::set<std::string> restartable = {};  // empty: every part
  bool ended = false, has_probes = false;
  std::size_t retired_fired = 0;  // by the faults that have left `active`
  std::uint64_t successes = 0;
  Instant began{};
  std::optional<Instant> postponed_since = {};  // while the schedule waits for a first success
  Duration postponed{};                         // after that
  runtime::Timer first_success{loop, [this] { await_first_success(); }};
  const targets::Senders* senders =
      dynamic_cast<const targets::Senders*>(&points);  // none: points are no messages
  const FaultAim aiming{*this, senders};

  class LoggedInjection final : public TrackedInjection {
   public:
    LoggedInjection(State& state, Instance& instance)
        : TrackedInjection(state.victims, state.points), state_(state), instance_(instance) {}
    [[nodiscard]] Instant now() const override { return state_.loop.now(); }
    void after(Duration delay, std::function<void()> action) override {
      timers_.push_back(std::make_unique<runtime::Timer>(state_.loop, std::move(action)));
      timers_.back()->arm(now() + delay);
    }
    void undo_after(Duration delay, std::function<void()> action) override {
      undo = std::move(action);
      after(run_is_ending ? Duration{} : delay, [this] { undo_once(*this); });
    }
    void when_recovery_is_due(std::function<void()> action) override {
      if (instance_.stages && !instance_.stages->is_over())
        return instance_.stages->afterwards([this, action] { when_recovery_is_due(action); });
      if (recover.after_ms == kRecoverOnRequest)
        return state_.on_request.push_back(std::move(action));
      const Duration delay = milliseconds(recover.after_ms);
      if (instance_.plan.fault->ends_victim()) return restart_after(delay, action);
      undo_after(delay, std::move(action));
    }
    void log(const std::string& moment) override { state_.note(instance_, victim, moment); }
    void report(const char* event, const Status& status) override {
      state_.report(event, victim, status);
    }
    void doubt(std::string why) override { instance_.why_not = std::move(why); }
    [[nodiscard]] std::vector<Injection*> others() const override {
      std::vector<Injection*> out;
      for (const Instance& other : state_.instances) {
        if (&other == &instance_) continue;
        for (const auto& one : other.injections) out.push_back(one.get());
      }
      return out;
    }

   private:
    void restart_after(Duration delay, const std::function<void()>& action) {
      after(delay, [this, action] {
        if (run_is_ending || !state_.is_kept_down(instance_)) return action();
        restart_after(kRestartLook, action);
      });
    }

    State& state_;
    Instance& instance_;
    std::vector<std::unique_ptr<runtime::Timer>> timers_;
  };

  // ---- arming ----

  // What a victim is put back to is kept now: later it would be newer than the fault says.
  void keep_old_records() {
    std::set<targets::Victim> kept;
    for (const Instance& instance : instances) {
      if (instance.plan.recover.how != targets::RecoverHow::RolledBack) continue;
      for (const targets::Victim& victim : instance.plan.victims) {
        if (kept.insert(victim).second)
          report("keep_records_failed", victim, keep_records_of(victim));
      }
    }
  }

  [[nodiscard]] Status keep_records_of(const targets::Victim& victim) {
    if (auto* data = victims.as<targets::TakesRecords>()) return data->keep_records(victim);
    return Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to keep"};
  }

  void schedule(Instance& instance, Instant at) {
    instance.timer = std::make_unique<runtime::Timer>(loop, [this, &instance] { due(instance); });
    instance.timer->arm(at);
  }

  void schedule_waiting() {
    for (Instance& instance : instances) {
      if (instance.in_sequence || instance.phase != Phase::Waiting) continue;
      instance.why_not = kWasNotDue;
      schedule(instance, began + postponed + milliseconds(instance.plan.at_ms.value_or(0)));
    }
  }

  // The later faults wait too, so that all keep their order and their distances.
  void postpone(Instance& early) {
    early.why_not = kNoFirstSuccess;
    if (early.in_sequence) return schedule(early, loop.now() + kDeferral);
    for (Instance& instance : instances) {
      if (instance.phase != Phase::Waiting) continue;
      instance.why_not = kNoFirstSuccess;
      instance.timer->cancel();
    }
    postponed_since = loop.now();
    first_success.arm(loop.now() + kDeferral);
  }

  void await_first_success() {
    if (ended || !postponed_since) return;
    if (!victims.admits_faults()) return first_success.arm(loop.now() + kDeferral);
    postponed = loop.now() - *postponed_since;
    postponed_since.reset();
    schedule_waiting();
  }

  void make_due(Instance& instance) {
    if (instance.due || instance.phase == Phase::Over) return;
    instance.due = loop.now();
    instance.spared.clear();
    due(instance);
  }

  void due(Instance& instance) {
    if (ended || instance.phase != Phase::Waiting) return;
    if (instance.timed() && !victims.admits_faults()) return postpone(instance);
    if ((has_probes && is_blocked(instance, probe_obstacle(*this, instance, successes))) ||
        is_blocked(instance, rollout_obstacle(*this, instance, successes)))
      return schedule(instance, loop.now() + kDeferral);
    const std::string& late = instance.late_target;
    if (instance.timed() && (late == experiment::kLeader || late == experiment::kFollower)) {
      if (auto* finder = victims.as<targets::FindsLeader>())
        return finder->with_leader([this, &instance] { inject_or_defer(instance); });
    }
    if (instance.timed()) return inject_or_defer(instance);
    instance.phase = Phase::Armed;
    instance.why_not = "the point was not passed often enough before the load ended";
    if (instance.in_sequence) instance.why_not = "the point was not passed often enough";
    if (const experiment::FaultRule* rule = rule_of(instance)) {
      if (const auto* point = std::get_if<experiment::PointTrigger>(&rule->trigger))
        instance.awaited = point->after;
    }
    const fault::Fault& kind = instance.plan.fault;
    for (const targets::Victim& victim : possible_victims(instance))
      kind->armed(kind.parameters, victims, victim);
    if (instance.awaited.empty()) return arm(instance, instance.plan.occurrence);
    instance.why_not = instance.awaited + ", the point of `after`, was not passed";
    points.arm(armed_at(instance), {instance.plan.id, instance.awaited, 1});
  }

  [[nodiscard]] std::vector<targets::Victim> possible_victims(const Instance& instance) const {
    if (instance.late_target.empty()) return instance.plan.victims;
    std::vector<targets::Victim> out = victims.all();
    if (const experiment::FaultRule* rule = rule_of(instance);
        rule != nullptr && !rule->target.parts.empty()) {
      std::erase_if(out, [rule](const targets::Victim& one) {
        return std::ranges::count(rule->target.parts, one.name) == 0;
      });
    }
    return out;
  }

  void inject_or_defer(Instance& instance) {
    if (instance.phase != Phase::Waiting) return;  // it was given up meanwhile
    if (is_blocked(instance, aiming.aim(instance, std::nullopt))) return defer(instance);
    if (must_spare_victim(instance)) return take_back(instance);
    awaits_gap(*this, instance.plan, targets, loop.now())
        ? look_for_gap(instance, loop.now() + kLongestGap)
        : inject_all(instance);
  }

  void defer(Instance& instance) {
    if (++instance.deferrals < kMaxDeferrals) schedule(instance, loop.now() + kDeferral);
  }

  // It keeps its victims meanwhile, because the question of who leads can outlast the gap.
  void look_for_gap(Instance& instance, Instant until) {
    instance.why_not = "it waited for the requests in flight when the load ended";
    instance.timer = std::make_unique<runtime::Timer>(loop, [this, &instance, until] {
      if (loop.now() < until && awaits_gap(*this, instance.plan, targets, loop.now()))
        return look_for_gap(instance, until);
      if (is_blocked(instance, aiming.check_victims(instance, std::nullopt)))
        return defer(instance);
      inject_all(instance);
    });
    instance.timer->arm(loop.now() + kGapLook);
  }

  // Who passes the point that the fault waits for now.
  static targets::Victim armed_at(const Instance& instance) {
    const std::string tap = instance.awaited.substr(0, instance.awaited.find('.'));
    return tap.empty() ? *instance.plan.trigger_process : targets::Victim{tap, tap};
  }

  void cancel(Instance& instance) {
    if (instance.phase == Phase::Armed) {
      const targets::Victim by = armed_at(instance);
      points.disarm(by, instance.plan.id);
      if (!victims.admits_faults()) instance.why_not = kNoFirstSuccess;
      if (const std::uint64_t passes = instance.let_pass.value_or(0); passes > 0) {
        const bool at_tap = experiment::parse_tap_point(instance.plan.point).has_value();
        instance.why_not += "; it let " + counted(passes, at_tap ? "message" : "step") + " pass";
      }
      const std::string unseen = senders != nullptr ? senders->blind_spots(by.name) : "";
      if (!unseen.empty()) instance.why_not += "; " + unseen;
    }
    if (instance.stages) instance.stages->give_up();
    instance.timer.reset();
    instance.phase = Phase::Over;
  }

  [[nodiscard]] bool must_spare_victim(const Instance& instance) const {
    return !instance.late_target.empty() && instance.plan.fault->ends_victim() &&
           !restartable.empty() && !restartable.contains(instance.plan.victims.front().name);
  }

  // The fault must not just wait for the next pass: with `occurrence` or `after`, that pass may be
  // another step of an operation.
  void take_back(Instance& instance) const {
    instance.spared = instance.plan.victims.front().name;
    instance.why_not = "its target was " + instance.spared +
                       ", whose restart could have hidden the harm of an earlier fault";
    instance.plan.victims = {{instance.late_target, instance.late_target}};
    instance.phase = is_second_fault(instance) ? Phase::Over : Phase::Waiting;
    instance.due = instance.anchor = std::nullopt;
    instance.let_pass.reset();
    instance.sender.reset();
    instance.refusal.clear();
    instance.deferrals = instance.unknown_senders = 0;
  }

  // `only_tap`: the taps of the other members are still armed, and keep their counts.
  void arm(Instance& instance, std::uint64_t passes, const std::string& only_tap = "") {
    instance.let_pass = instance.let_pass.value_or(0);
    const experiment::FaultInstance& plan = instance.plan;
    const std::string& victim =
        instance.late_target.empty() ? plan.victims.front().name : instance.late_target;
    const auto arm_at = [&](const targets::Victim& by, const std::string& point,
                            const std::string& whom) {
      points.arm(by, {plan.id, point, passes, whom, plan.fault->watches_writes,
                      own_since_us(instance), plan.fault->tap_errors});
    };
    const auto members = experiment::member_points(experiment, plan.rule);
    if (members.empty()) arm_at(*plan.trigger_process, plan.point, victim);
    for (const auto& [member, tap, point] : members) {
      if (only_tap.empty() || only_tap == tap) arm_at({tap, tap}, point, member);
    }
  }

  // In a sequence, the operations from before a fault's turn are those of other cells.
  [[nodiscard]] std::int64_t own_since_us(const Instance& instance) const {
    const experiment::FaultRule* rule = rule_of(instance);
    const auto* point =
        rule == nullptr ? nullptr : std::get_if<experiment::PointTrigger>(&rule->trigger);
    if (point == nullptr || !point->own) return 0;
    return instance.due && !rule->during_recovery ? instance.due->us : 1;
  }

  // See FaultTraits::precedes_restart.
  [[nodiscard]] bool is_kept_down(const Instance& crash) const {
    if (crash.position + 1 == instances.size()) return false;
    const Instance& next = instances[crash.position + 1];
    return next.plan.fault->precedes_restart && !next.is_over();
  }

  void each_open(const targets::Victim& victim,
                 const std::function<void(const fault::Fault&, TrackedInjection&)>& act) const {
    any_open(victim, [&](const fault::Fault& fault, TrackedInjection& injection) {
      act(fault, injection);
      return false;
    });
  }

  void on_hit(const targets::Victim& by, const targets::Hit& hit) {
    Instance* instance = armed_by_id(hit.arm_id);
    if (instance == nullptr) {
      for (const std::size_t position : active) {
        if (instances[position].stages) instances[position].stages->on_hit(hit);
      }
      return points.release(by, hit);
    }
    if (!instance->awaited.empty()) {
      pass_anchor(*instance, hit);
    } else if (lacks_first_fault(*instance)) {
      await_next_pass(*instance, by);  // the sequence states the reason
    } else if (const Obstacle obstacle = hit_obstacle(*instance, by, hit)) {
      instance->why_not = instance->refusal = *obstacle;
      await_next_pass(*instance, by);
    } else {
      const bool at_any_member = instance->plan.trigger_process->name == experiment::kAnyMember;
      if (at_any_member) points.disarm(by, hit.arm_id);  // at the taps of the other members
      if (!must_spare_victim(*instance)) return inject_at(*instance, by, hit);
      take_back(*instance);
    }
    points.release(by, hit);
  }

  void await_next_pass(Instance& instance, const targets::Victim& by) {
    instance.decline();
    if (++instance.deferrals < kMaxDeferrals) arm(instance, 1, by.name);
  }

  // The anchor is still held, so nothing that follows from it can pass the point uncounted.
  void pass_anchor(Instance& instance, const targets::Hit& hit) {
    instance.why_not = "the point was not passed often enough after " + instance.awaited;
    instance.awaited.clear();
    instance.anchor = hit.at;
    arm(instance, instance.plan.occurrence);
  }

  // A fault must still meet what was there when the point was reached.
  Obstacle lateness(const Instance& instance, const targets::Hit& hit) {
    if (!hit.reached || instance.plan.fault->takes_nothing_down()) return std::nullopt;
    if (loop.now() - *hit.reached > kLatestDecision)
      return "the run was ready only " + lateness_text(hit, loop.now()) +
             ": use a less busy machine";
    const targets::Victim& victim = instance.plan.victims.front();
    auto* supply = victims.as<targets::CutsPower>();
    if (!instance.plan.fault->watches_writes || supply == nullptr ||
        !supply->has_outrun_power_loss(victim, *hit.reached))
      return std::nullopt;
    return victim.name + " had synced since its point before the run could hold it";
  }

  // The load may pass the point of a fault before its activity has begun, or after it.
  [[nodiscard]] Obstacle missed_activity(const Instance& instance) const {
    std::size_t i = instance.position;
    while (is_second_fault(instances[i])) --i;
    const Instance& first = instances[i];
    if (i == instance.position || !first.plan.fault->is_activity) return std::nullopt;
    if (!first.injections.empty() && first.injections.front()->has_begun && !first.is_over())
      return std::nullopt;
    return "the point was passed only outside the " + first.plan.fault->noun;
  }

  // It was armed early, and the fault before it then failed. The sequence is about to give it up.
  [[nodiscard]] bool lacks_first_fault(const Instance& instance) const {
    return is_second_fault(instance) && instances[instance.position - 1].fired() == 0;
  }

  Obstacle hit_obstacle(Instance& instance, const targets::Victim& by, const targets::Hit& hit) {
    if (Obstacle obstacle = missed_activity(instance)) return obstacle;
    if (Obstacle obstacle = aiming.aim(instance, by)) return obstacle;
    if (Obstacle obstacle = lateness(instance, hit)) return obstacle;
    if (senders == nullptr) return std::nullopt;
    const std::string& victim = instance.plan.victims.front().name;
    targets::Sender sender = senders->sender(victim);
    const experiment::FaultRule* rule = rule_of(instance);
    const bool intended = instance.late_target == experiment::kReceiver ||
                          instance.late_target == experiment::kLeader ||
                          (rule != nullptr && rule->other_instance);
    if (misses_sender(sender) && intended)
      sender.relation = targets::SenderRelation::OtherInstanceIntended;
    if (misses_sender(sender) && (sender.relation == targets::SenderRelation::OtherInstance ||
                                  ++instance.unknown_senders <= kMaxUnknownSenders))
      return why_sender_is_missed(sender, victim);
    instance.sender = std::move(sender);
    return std::nullopt;
  }

  // A client reacts to a fault of a tap at once, for example with a rollback. The sequence would
  // arm that point only in the loop's next turn, and its tap would often hear of it too late.
  void arm_second_fault(const Instance& first) {
    if (first.position + 1 == instances.size()) return;
    Instance& second = instances[first.position + 1];
    if (is_second_fault(second) && !second.timed()) make_due(second);
  }

  void inject_at(Instance& instance, const targets::Victim& by, const targets::Hit& hit) {
    instance.hit = hit;
    if (instance.plan.trigger_process->name == experiment::kAnyMember) {
      instance.plan.trigger_process = by;
      instance.plan.point = hit.point;
    }
    note(instance, by, "hit");
    const fault::FaultEffect effect = instance.plan.fault->effect;
    if (effect == fault::FaultEffect::Message) points.take(by, hit);
    if (experiment::parse_tap_point(hit.point) && instance.has_victim(by))
      arm_second_fault(instance);
    std::string doubt;
    if (effect != fault::FaultEffect::Message && instance.sender && misses_sender(*instance.sender))
      doubt = why_sender_is_missed(*instance.sender, instance.plan.victims.front().name);
    inject_all(instance, doubt);
    if (effect == fault::FaultEffect::Message) return;  // the fault decides what becomes of it
    if (const TrackedInjection& first = *instance.injections.front(); came_late(instance, first))
      instance.why_not = "it was sent " + lateness_text(hit, Instant{first.facts.sent_us});
    if (instance.has_victim(by) && effect == fault::FaultEffect::Kills) return;  // never released
    // A victim elsewhere is dead, or stopped, before who passed the point moves on: its signal came
    // first, and SIGKILL and SIGSTOP take effect before the victim runs another instruction of its
    // own.
    points.release(by, hit);
  }

  void retire_finished() {
    std::erase_if(active, [this](std::size_t position) {
      const Instance& instance = instances[position];
      if (instance.is_over()) retired_fired += instance.fired();
      return instance.is_over();
    });
  }

  // `doubt`: why the fault may prove nothing. Its injection may state another reason.
  void inject_all(Instance& instance, const std::string& doubt = "") {
    const experiment::FaultInstance& plan = instance.plan;
    instance.phase = Phase::Over;
    instance.why_not = doubt;
    retire_finished();
    active.insert(instance.position);
    for (const targets::Victim& victim : plan.victims) {
      TrackedInjection& one =
          *instance.injections.emplace_back(std::make_unique<LoggedInjection>(*this, instance));
      one.system = experiment.system.get();
      one.kind = plan.fault.operator->();
      one.fault_id = plan.id;
      one.victim = victim;
      one.hit = instance.hit;
      one.recover = plan.recover;
      one.facts.parameters = plan.fault.parameters;
      one.targets = targets;
      one.peers = plan.fault.peers;
      if (!plan.fault->takes_nothing_down() && !plan.fault->network) one.pid = victims.pid(victim);
    }
    for (const auto& one : instance.injections) {
      for (const auto& other : instance.injections) one->together.push_back(other.get());
    }
    TrackedInjection* last = nullptr;
    if (const auto* rule = rule_of(instance);
        rule && experiment::goes_below_threshold(*rule) &&
        instance.injections.front()->targets.operations != nullptr) {
      last = instance.injections.front().get();
      instance.stages =
          std::make_unique<ProbeStages>(loop, *last, milliseconds(plan.recover.after_ms));
    }
    for (const auto& one : instance.injections) {
      const experiment::FaultRule* rule = rule_of(instance);
      if (auto* operations = one->targets.operations)
        operations->expect_fault(rule != nullptr && !rule->probe.empty());
      if (one.get() != last) plan.fault->inject(*one);
    }
    injected();
  }

  // ---- records ----

  void report(const char* event, const targets::Victim& victim, const Status& status) {
    if (status) return;
    runtime::EventFields fields;
    fields.add("name", victim.name).add("error", status.error().message);
    log.write(event, fields);
  }

  void note(const Instance& instance, const targets::Victim& victim, const std::string& moment) {
    record::write_event(
        log, record::FaultEvent::kEvent,
        record::FaultEvent{instance.plan.id, victim.name, instance.plan.point, moment});
  }

  Instance& add(const experiment::FaultInstance& plan) {
    Instance& instance = instances.emplace_back();
    instance.position = instances.size() - 1;
    instance.plan = plan;
    return instance;
  }

  Instance* by_id(std::uint32_t id) {
    // A schedule numbers its faults from 1.
    if (id - 1 < instances.size() && instances[id - 1].plan.id == id) return &instances[id - 1];
    const auto found = std::find_if(instances.begin(), instances.end(),
                                    [&](const Instance& i) { return i.plan.id == id; });
    return found == instances.end() ? nullptr : &*found;
  }

  Instance* armed_by_id(std::uint32_t id) {
    Instance* instance = by_id(id);
    return instance != nullptr && instance->phase == Phase::Armed ? instance : nullptr;
  }

  [[nodiscard]] const char* trigger_kind(const Instance& instance) const {
    if (rule_of(instance) == nullptr) return instance.timed() ? "at_ms" : "point";
    const experiment::Trigger& trigger = rule_of(instance)->trigger;
    if (std::holds_alternative<experiment::PointTrigger>(trigger)) return "point";
    if (std::holds_alternative<experiment::AtTrigger>(trigger)) return "at_ms";
    if (std::holds_alternative<experiment::EveryTrigger>(trigger)) return "every_ms";
    return "roulette";
  }
};

FaultEngine::FaultEngine(runtime::EventLoop& loop, runtime::EventLog& log,
                         targets::Victims& victims, targets::Points& points,
                         const experiment::Experiment& experiment,
                         const experiment::Schedule& schedule)
    : state_(new State{{experiment, victims}, loop, log, points}) {
  for (const experiment::FaultInstance& plan : schedule.instances) {
    Instance& instance = state_->add(plan);
    instance.in_sequence = experiment.sequence.has_value();
    if (experiment::is_found_late(plan.victims.front().name))
      instance.late_target = plan.victims.front().name;
    if (const experiment::FaultRule* rule = state_->rule_of(instance)) instance.probe = rule->probe;
    if (!instance.probe.empty()) state_->has_probes = true;
  }
}

FaultEngine::~FaultEngine() = default;

void FaultEngine::reach(const fault::WorkloadTargets& targets) {
  state_->targets = targets;
}

void FaultEngine::begin(Instant began) {
  state_->keep_old_records();
  state_->began = began;
  state_->schedule_waiting();
}

Duration FaultEngine::postponed() const {
  if (!state_->postponed_since) return state_->postponed;
  return std::min(state_->loop.now() - *state_->postponed_since, kLongestPostponement);
}

FaultEngine::Stage FaultEngine::stage(std::size_t index) const {
  const Instance& instance = state_->instances.at(index);
  if (instance.phase != Phase::Over) return Stage::Pending;
  const auto has_fired = [](const auto& one) { return one->facts.send_result == 0; };
  if (std::ranges::none_of(instance.injections, has_fired))
    return instance.is_over() ? Stage::GivenUp : Stage::Starting;
  return instance.is_over() ? Stage::Recovered : Stage::Injected;
}

const std::vector<targets::Victim>& FaultEngine::victims(std::size_t index) const {
  return state_->instances.at(index).plan.victims;
}

void FaultEngine::make_due(std::size_t index) {
  state_->make_due(state_->instances.at(index));
}

void FaultEngine::confine_restarts(std::set<std::string> parts) {
  state_->restartable = std::move(parts);
}

const std::string& FaultEngine::spared(std::size_t index) const {
  return state_->instances.at(index).spared;
}

void FaultEngine::give_up(std::size_t index, const std::string& why) {
  Instance& instance = state_->instances.at(index);
  instance.why_not = instance.due ? why + ": " + instance.why_not : why;
  state_->cancel(instance);
}

void FaultEngine::note_success_after(std::size_t index) {
  if (stage(index) == Stage::Recovered) state_->instances[index].passed = state_->loop.now();
}

Instant FaultEngine::last_injection() const {
  Instant last{};
  for (const Instance& instance : state_->instances) {
    for (const auto& one : instance.injections) last = std::max(last, Instant{one->facts.sent_us});
  }
  return last;
}

void FaultEngine::on_injection(std::function<void()> injected) {
  state_->injected = std::move(injected);
}

bool FaultEngine::explains(const targets::Victim& victim, const targets::End& end) const {
  return state_->any_open(victim, [&](const fault::Fault& fault, const TrackedInjection& one) {
    return !one.facts.reaped_us && fault->explains(one, end);
  });
}
void FaultEngine::ended(const targets::Victim& victim, const targets::End& end) {
  state_->any_open(victim, [&](const fault::Fault& fault, TrackedInjection& one) {
    return !one.facts.reaped_us && fault->ended(one, end);
  });
}
void FaultEngine::winds_down(const targets::Victim& victim) {
  state_->each_open(victim, [](const fault::Fault&, TrackedInjection& one) {
    if (!one.facts.reaped_us) one.facts.shutdown_started = true;
  });
}
void FaultEngine::paused(const targets::Victim& victim) {
  state_->each_open(
      victim, [](const fault::Fault& fault, TrackedInjection& one) { fault->paused(one, true); });
}
void FaultEngine::went_on(const targets::Victim& victim) {
  state_->each_open(
      victim, [](const fault::Fault& fault, TrackedInjection& one) { fault->paused(one, false); });
}
void FaultEngine::serves(const targets::Victim& victim) {
  state_->each_open(victim, [](const fault::Fault& fault, TrackedInjection& one) {
    if (!one.facts.ready_us) fault->serves(one);
  });
}
// It is not on its way back any more, and down for good.
void FaultEngine::stays_away(const targets::Victim& victim, const std::string& why) {
  state_->each_open(victim, [&](const fault::Fault&, TrackedInjection& one) {
    if (!one.facts.restarted_us) return;
    one.over = true;
    one.stays_away = why;
    one.log(why.empty() ? "quarantined" : "stays_away");
  });
}
void FaultEngine::hit(const targets::Victim& by, const targets::Hit& hit) {
  state_->on_hit(by, hit);
}
void FaultEngine::passed(const targets::Victim& /*by*/, std::uint32_t arm_id) {
  Instance* instance = state_->armed_by_id(arm_id);
  if (instance != nullptr && instance->let_pass) ++*instance->let_pass;
}
void FaultEngine::declined(std::uint32_t arm_id, const std::string& why) {
  Instance* instance = state_->armed_by_id(arm_id);
  if (instance == nullptr) return;
  // The target's reason may be a matter of timing, while the engine's holds for every pass.
  instance->why_not = instance->refusal.empty() ? why : why + "; earlier, " + instance->refusal;
  if (instance->awaited.empty()) instance->decline();
}

void FaultEngine::inject(const experiment::FaultInstance& plan,
                         const std::optional<targets::Hit>& hit) {
  Instance& instance = state_->add(plan);
  state_->unscheduled.push_back(plan);
  if (hit)
    state_->inject_at(instance, *plan.trigger_process, *hit);
  else
    state_->inject_all(instance);
}

std::vector<experiment::FaultInstance> FaultEngine::unscheduled() const {
  return state_->unscheduled;
}

void FaultEngine::recover_now() {
  const auto actions = std::exchange(state_->on_request, {});
  for (const auto& action : actions) action();
}

bool FaultEngine::proven(std::uint32_t fault_id) const {
  const Instance* instance = state_->by_id(fault_id);
  return instance != nullptr && !instance->injections.empty() &&
         std::all_of(instance->injections.begin(), instance->injections.end(),
                     [&](const auto& one) { return engine::proven(*instance, *one); });
}

void FaultEngine::end() {
  state_->ended = true;
  for (Instance& instance : state_->instances) {
    state_->cancel(instance);
    for (const auto& one : instance.injections) one->record_absence();
  }
}

void FaultEngine::withdraw_waiting() {
  for (const std::size_t position : state_->active) {
    for (const auto& one : state_->instances[position].injections) {
      if (one->facts.send_result != 0) one->run_is_ending = true;
    }
  }
}

void FaultEngine::undo_all() {
  for (const std::size_t position : state_->active) {
    for (const auto& one : state_->instances[position].injections) {
      one->run_is_ending = true;
      undo_once(*one);
    }
  }
}

void FaultEngine::count_successes(std::uint64_t total) {
  state_->successes = total;
}

std::size_t FaultEngine::begun_probes() const {
  if (!state_->has_probes) return 0;
  const auto& all = state_->instances;
  const auto is_probe = [](const Instance& one) { return !one.probe.empty(); };
  if (std::ranges::all_of(all, [&](const auto& one) { return !is_probe(one) || one.is_over(); }))
    return 0;
  return static_cast<std::size_t>(std::ranges::count_if(
      all, [&](const Instance& one) { return is_probe(one) && !one.injections.empty(); }));
}

bool FaultEngine::settled() const {
  // From the end, where the pending faults are.
  return std::all_of(state_->instances.rbegin(), state_->instances.rend(),
                     std::mem_fn(&Instance::is_over));
}

std::size_t FaultEngine::fired() const {
  std::size_t n = state_->retired_fired;
  for (const std::size_t position : state_->active) n += state_->instances[position].fired();
  return n;
}

std::vector<std::string> FaultEngine::records() const {
  std::vector<std::string> lines{record::header_line(record::kFaultsRecord)};
  for (const Instance& instance : state_->instances) {
    for (std::string& line : record_lines(instance, state_->trigger_kind(instance)))
      lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace roulette::chaos::engine
