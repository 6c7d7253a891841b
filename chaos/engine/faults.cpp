// Faults under way: see faults.h.
#include "chaos/engine/faults.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "chaos/engine/fault_record.h"
#include "chaos/experiment/fault_rules.h"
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
constexpr Duration kLongestGap = seconds(1);
// Messages of an unknown sender that a fault lets pass. Then it is injected: it proves nothing, but
// it may still bring out a double payment.
constexpr std::uint32_t kMaxUnknownSenders = 30;
// The load waits so long for a first success, besides its own duration.
constexpr Duration kLongestPostponement = seconds(30);
// The other half of fault::kLatestAfterPoint is for the injection itself.
constexpr Duration kLatestDecision{fault::kLatestAfterPoint.us / 2};
constexpr char kNoFirstSuccess[] = "it waited for a first operation to succeed, and none did";

enum class Phase : std::uint8_t { Waiting, Armed, Over };  // over: injected, or given up

struct Instance : TrackedFault {
  std::size_t position = 0;
  Phase phase = Phase::Waiting;
  std::uint32_t deferrals = 0, unknown_senders = 0;
  std::unique_ptr<runtime::Timer> timer;
  std::optional<std::uint64_t> successes_before;  // of a probe: when all was up again
  std::string awaited;                            // the point of `after`, until it is passed
  std::string refusal;                            // why the engine itself last let a hit pass
  std::string spared;                             // see FaultEngine::spared()

  [[nodiscard]] std::size_t fired() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        injections, [](const auto& one) { return one->facts.send_result == 0; }));
  }
  // Its occurrence has come, and it waits for another pass.
  void decline() { let_pass = std::max<std::uint64_t>(let_pass.value_or(0) + 1, plan.occurrence); }
  [[nodiscard]] bool is_over() const {
    return phase == Phase::Over &&
           std::ranges::all_of(injections, [](const auto& one) { return one->over; });
  }
};

bool has_victim(const experiment::FaultInstance& plan, const targets::Victim& victim) {
  return std::count(plan.victims.begin(), plan.victims.end(), victim) > 0;
}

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

}  // namespace

struct FaultEngine::State {
  runtime::EventLoop& loop;
  runtime::EventLog& log;
  targets::Victims& victims;
  targets::Points& points;
  const experiment::Experiment& experiment;
  std::deque<Instance> instances = {};  // timers keep references
  // By position in `instances`: those that were injected and may not be over. A long run has
  // thousands of faults, and few at a time.
  std::set<std::size_t> active = {};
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
  const experiment::MemberLimit member_limit = experiment::member_limit(experiment);
  const targets::Senders* senders =
      dynamic_cast<const targets::Senders*>(&points);  // none: points are no messages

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
    if (waits_for_turn(instance) || waits_for_rollout(instance))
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
    if (!aim(instance, std::nullopt)) return defer(instance);
    if (must_spare_victim(instance)) return take_back(instance);
    awaits_gap(instance.plan) ? look_for_gap(instance, loop.now() + kLongestGap)
                              : inject_all(instance);
  }

  void defer(Instance& instance) {
    if (++instance.deferrals < kMaxDeferrals) schedule(instance, loop.now() + kDeferral);
  }

  // It keeps its victims meanwhile, because the question of who leads can outlast the gap.
  void look_for_gap(Instance& instance, Instant until) {
    instance.why_not = "it waited for the requests in flight when the load ended";
    instance.timer = std::make_unique<runtime::Timer>(loop, [this, &instance, until] {
      if (loop.now() < until && awaits_gap(instance.plan)) return look_for_gap(instance, until);
      may_hit_victims(instance, std::nullopt) ? inject_all(instance) : defer(instance);
    });
    instance.timer->arm(loop.now() + kGapLook);
  }

  // Otherwise a wait could undo an overlap with it that the file has planned.
  [[nodiscard]] bool leaves_time_for_gap(const Instance& other) const {
    if (other.is_over()) return true;
    const fault::Fault& kind = other.plan.fault;
    if (kind->network != fault::NetworkAction::Delay) return false;
    const Instant sent{other.injections.front()->facts.sent_us};
    return loop.now() + kLongestGap < sent + milliseconds(kind.parameters.at(fault::kForMs));
  }

  [[nodiscard]] bool awaits_gap(const experiment::FaultInstance& plan) const {
    const auto is_down = [this](const targets::Victim& one) {
      return experiment::is_quorum_member(*experiment.system, one.name) && !is_available(one);
    };
    const auto leaves_time = [this](std::size_t position) {
      return leaves_time_for_gap(instances[position]);
    };
    return may_change_lead(plan) && std::ranges::all_of(active, leaves_time) &&
           std::ranges::none_of(victims.all(), is_down) && targets.operations->delays_fault();
  }

  // A cut of a tap may take a member down too.
  [[nodiscard]] bool may_change_lead(const experiment::FaultInstance& plan) const {
    if (!experiment.system || targets.operations == nullptr || plan.fault->takes_nothing_down())
      return false;
    if (plan.fault->network) return plan.fault->effect != fault::FaultEffect::Slows;
    return std::ranges::any_of(plan.victims, [this](const targets::Victim& victim) {
      return experiment::is_quorum_member(*experiment.system, victim.name);
    });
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
    instance.timer.reset();
    instance.phase = Phase::Over;
  }

  // A probe needs a known number of members, so it runs alone, at its place in the schedule.
  bool waits_for_turn(Instance& instance) const {
    if (!has_probes) return false;
    for (const Instance& earlier : instances) {
      if (&earlier == &instance) break;
      if (earlier.is_over() || (earlier.probe.empty() && instance.probe.empty())) continue;
      instance.why_not = "fault " + std::to_string(earlier.plan.id) +
                         " was not over when the load ended, and a probe never overlaps another "
                         "fault: raise duration_s";
      return true;
    }
    if (instance.probe.empty()) return false;
    for (const targets::Victim& one : victims.all()) {
      if (is_available(one)) continue;
      instance.why_not = "a probe needs every part up, and " + one.name + " was down";
      return true;
    }
    // A probe restarts members, which could end and so hide an outage that an earlier fault caused.
    return !instance.in_sequence && &instance != &instances.front() && awaits_success(instance);
  }

  // See FaultTraits::one_by_one. A sequence keeps all its faults apart in this way.
  bool waits_for_rollout(Instance& instance) const {
    if (!instance.plan.fault->one_by_one || instance.in_sequence) return false;
    for (std::size_t i = instance.position; i-- > 0;) {
      if (!instances[i].plan.fault->one_by_one) continue;
      instance.why_not = "fault " + std::to_string(instances[i].plan.id) +
                         " was not over when the load ended: raise duration_s";
      return !instances[i].is_over() || awaits_success(instance);
    }
    return false;
  }

  bool awaits_success(Instance& instance) const {
    if (!instance.successes_before) instance.successes_before = successes;
    instance.why_not = "no operation succeeded after the fault before it";
    return instance.successes_before == successes;
  }

  // Finds a target that only the run can know, and checks the blast radius. If the fault cannot be
  // injected now, `why_not` has the reason. `by`: who has reached the point.
  bool aim(Instance& instance, const std::optional<targets::Victim>& by) {
    const std::string& late = instance.late_target;
    if (!late.empty()) {
      const Result<targets::Victim> found = late == experiment::kLeader ? current_leader()
                                            : late == experiment::kFollower
                                                ? follower(*rule_of(instance))
                                                : party_to_message(late);
      if (!found) instance.why_not = found.error().message;
      if (!found) return false;
      const experiment::FaultRule* rule = rule_of(instance);
      if (rule != nullptr && !rule->target.parts.empty() &&
          std::ranges::count(rule->target.parts, found->name) == 0) {
        instance.why_not = "its target was " + found->name + ", which `among` does not list";
        return false;
      }
      instance.plan.victims = {*found};
    }
    if (!may_hit_victims(instance, by)) return false;
    if (const experiment::FaultRule* rule = rule_of(instance); rule != nullptr && !late.empty()) {
      instance.plan.recover.after_ms =  // as if the file had named the part
          experiment::recovery_delay_ms(experiment, *rule, instance.plan.victims.front().name);
    }
    return true;
  }

  // If not, `why_not` has the reason, and a target that was found late is open again.
  bool may_hit_victims(Instance& instance, const std::optional<targets::Victim>& by) {
    const std::string& late = instance.late_target;
    if (!within_budget(instance, by) || !within_member_limit(instance)) {
      instance.why_not = by ? "the blast radius was used up whenever the point was passed"
                            : "the blast radius was used up whenever it was due";
      if (!late.empty()) instance.plan.victims = {{late, late}};
      return false;
    }
    if (const auto removal = instance.plan.fault->removal) {
      auto* pods = victims.as<targets::RemovesPods>();
      for (const targets::Victim& victim : instance.plan.victims) {
        instance.why_not = pods == nullptr ? "" : pods->removal_obstacle(victim, *removal);
        if (instance.why_not.empty()) continue;
        if (!late.empty()) instance.plan.victims = {{late, late}};
        return false;
      }
    }
    return true;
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

  [[nodiscard]] Result<targets::Victim> current_leader() const {
    if (auto* finder = victims.as<targets::FindsLeader>()) return finder->leader();
    return Error{ErrorKind::Refused, "this system has no leader"};
  }

  // The first part of `among` that does not lead. The file lists at least two.
  [[nodiscard]] Result<targets::Victim> follower(const experiment::FaultRule& rule) const {
    const Result<targets::Victim> leader = current_leader();
    if (!leader) return leader.error();
    const std::vector<std::string>& parts = rule.target.parts;
    const std::string& part = parts.at(parts.front() == leader->name ? 1 : 0);
    return targets::Victim{part, part};
  }

  [[nodiscard]] Result<targets::Victim> party_to_message(const std::string& which) const {
    const targets::Sender sender = senders == nullptr ? targets::Sender{} : senders->sender(which);
    const std::string& part = which == experiment::kSender ? sender.part : sender.receiver;
    if (!part.empty()) return targets::Victim{part, part};
    if (which == experiment::kReceiver)
      return Error{ErrorKind::Refused,
                   "the last message at its point went to no single part: `target: receiver` needs "
                   "a tap directly in front of one of the parts"};
    return Error{ErrorKind::Refused,
                 "the last message at its point came from " + sender.described +
                     ": `target: sender` needs a sender that can be traced to one part"};
  }

  [[nodiscard]] bool within_member_limit(const Instance& instance) const {
    std::uint32_t down = 0, hit = 0;
    for (const std::string& name : member_limit.members) {
      const targets::Victim member{name, name};
      if (has_victim(instance.plan, member))
        ++hit;
      else if (!is_available(member))
        ++down;
    }
    return hit == 0 || instance.plan.fault->network == fault::NetworkAction::Delay ||
           hit + down <= (instance.probe.empty() ? member_limit.faults : member_limit.most);
  }

  void arm(Instance& instance, std::uint64_t passes) {
    instance.let_pass = instance.let_pass.value_or(0);
    const experiment::FaultInstance& plan = instance.plan;
    const std::string& victim =
        instance.late_target.empty() ? plan.victims.front().name : instance.late_target;
    points.arm(*plan.trigger_process,
               {plan.id, plan.point, passes, victim, plan.fault->watches_writes,
                own_since_us(instance), plan.fault->tap_errors});
  }

  // In a sequence, the operations from before a fault's turn are those of other cells.
  [[nodiscard]] std::int64_t own_since_us(const Instance& instance) const {
    const experiment::FaultRule* rule = rule_of(instance);
    const auto* point =
        rule == nullptr ? nullptr : std::get_if<experiment::PointTrigger>(&rule->trigger);
    if (point == nullptr || !point->own) return 0;
    return instance.due && !rule->during_recovery ? instance.due->us : 1;
  }

  // Those of the group that are down, paused or standing still, plus those this fault would take.
  bool within_budget(const Instance& instance,
                     const std::optional<targets::Victim>& held_at_point) const {
    if (instance.plan.over_budget) return true;
    std::map<std::string, std::uint32_t> down;  // by group
    for (const targets::Victim& one : victims.all()) {
      const bool is_victim = has_victim(instance.plan, one);
      const bool serving = is_available(one) || (one == held_at_point && !is_under_fault(one)) ||
                           (is_victim && is_starting(instance, one));
      if (is_victim && !serving)
        return false;  // it is down already: killing it again proves nothing
      if (is_victim || !serving) ++down[one.group];
    }
    return instance.plan.fault->network == fault::NetworkAction::Delay ||
           std::ranges::all_of(instance.plan.victims, [&](const targets::Victim& one) {
             return down[one.group] <= experiment::most_down(experiment, one.group);
           });
  }

  // It serves, and no fault has cut it off or is going to take it down again.
  [[nodiscard]] bool is_available(const targets::Victim& victim) const {
    return victims.serving(victim) &&
           !any_open(victim, [](const fault::Fault& fault, const TrackedInjection&) {
             return fault->effect == fault::FaultEffect::Cuts || fault->intermittent;
           });
  }

  // A fault during recovery may hit a victim that runs again and is not ready yet.
  [[nodiscard]] bool is_starting(const Instance& instance, const targets::Victim& victim) const {
    const auto still_down = [](const fault::Fault&, const TrackedInjection& one) {
      return !one.facts.reaped_us || !one.facts.restarted_us;
    };
    return is_second_fault(instance) && !any_open(victim, still_down) &&
           victims.pid(victim).has_value();
  }

  // See FaultTraits::precedes_restart.
  [[nodiscard]] bool is_kept_down(const Instance& crash) const {
    if (crash.position + 1 == instances.size()) return false;
    const Instance& next = instances[crash.position + 1];
    return next.plan.fault->precedes_restart && !next.is_over();
  }

  // An earlier fault is still taking effect, so an exit could not be attributed to either.
  bool is_under_fault(const targets::Victim& victim) const {
    return any_open(victim, [](const fault::Fault& fault, const TrackedInjection& injection) {
      return !fault->applies_to(fault::FaultTarget::Token) && !injection.facts.reaped_us;
    });
  }

  // Asks for each injection at the victim that is not over, until `ask` says yes.
  bool any_open(const targets::Victim& victim,
                const std::function<bool(const fault::Fault&, TrackedInjection&)>& ask) const {
    for (const std::size_t position : std::vector(active.begin(), active.end())) {
      const Instance& instance = instances[position];
      for (const auto& injection : instance.injections) {
        if (injection->victim == victim && !injection->over && ask(instance.plan.fault, *injection))
          return true;
      }
    }
    return false;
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
    if (instance != nullptr && !instance->awaited.empty()) {
      pass_anchor(*instance, hit);
    } else if (instance != nullptr && takes_hit(*instance, by, hit)) {
      if (!must_spare_victim(*instance)) return inject_at(*instance, by, hit);
      take_back(*instance);
    } else if (instance != nullptr) {
      instance->decline();
      if (!lacks_first_fault(*instance)) instance->refusal = instance->why_not;
      if (++instance->deferrals < kMaxDeferrals) arm(*instance, 1);
    }
    points.release(by, hit);
  }

  // The anchor is still held, so nothing that follows from it can pass the point uncounted.
  void pass_anchor(Instance& instance, const targets::Hit& hit) {
    instance.why_not = "the point was not passed often enough after " + instance.awaited;
    instance.awaited.clear();
    instance.anchor = hit.at;
    arm(instance, instance.plan.occurrence);
  }

  // Whether a fault now would still meet what was there when the point was reached.
  bool is_in_time(Instance& instance, const targets::Hit& hit) {
    if (!hit.reached || instance.plan.fault->takes_nothing_down()) return true;
    if (loop.now() - *hit.reached > kLatestDecision) {
      instance.why_not =
          "the run was ready only " + lateness_text(hit, loop.now()) + ": use a less busy machine";
      return false;
    }
    const targets::Victim& victim = instance.plan.victims.front();
    auto* supply = victims.as<targets::CutsPower>();
    if (!instance.plan.fault->watches_writes || supply == nullptr ||
        !supply->has_outrun_power_loss(victim, *hit.reached))
      return true;
    instance.why_not = victim.name + " had synced since its point before the run could hold it";
    return false;
  }

  // Whether it is meant for an activity that has not begun, or is over. The load may pass its
  // point.
  bool misses_activity(Instance& instance) const {
    std::size_t i = instance.position;
    while (is_second_fault(instances[i])) --i;
    const Instance& first = instances[i];
    if (i == instance.position || !first.plan.fault->is_activity) return false;
    if (!first.injections.empty() && first.injections.front()->has_begun && !first.is_over())
      return false;
    instance.why_not = "the point was passed only outside the " + first.plan.fault->noun;
    return true;
  }

  // It was armed early, and the fault before it then failed. The sequence is about to give it up.
  [[nodiscard]] bool lacks_first_fault(const Instance& instance) const {
    return is_second_fault(instance) && instances[instance.position - 1].fired() == 0;
  }

  // If not, the fault waits for the next pass, and `why_not` has the reason. For a missing first
  // fault it is left as it was: the sequence states that reason.
  bool takes_hit(Instance& instance, const targets::Victim& by, const targets::Hit& hit) {
    if (lacks_first_fault(instance)) return false;
    if (misses_activity(instance) || !aim(instance, by) || !is_in_time(instance, hit)) return false;
    if (senders == nullptr) return true;
    const std::string& victim = instance.plan.victims.front().name;
    targets::Sender sender = senders->sender(victim);
    const experiment::FaultRule* rule = rule_of(instance);
    const bool intended = instance.late_target == experiment::kReceiver ||
                          instance.late_target == experiment::kLeader ||
                          (rule != nullptr && rule->other_instance);
    if (misses_sender(sender) && intended)
      sender.relation = targets::SenderRelation::OtherInstanceIntended;
    if (misses_sender(sender)) {
      instance.why_not = why_sender_is_missed(sender, victim);
      if (sender.relation == targets::SenderRelation::OtherInstance ||
          ++instance.unknown_senders <= kMaxUnknownSenders)
        return false;
    }
    instance.sender = std::move(sender);
    return true;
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
    note(instance, by, "hit");
    const fault::FaultEffect effect = instance.plan.fault->effect;
    if (effect == fault::FaultEffect::Message) points.take(by, hit);
    if (experiment::parse_tap_point(hit.point) && has_victim(instance.plan, by))
      arm_second_fault(instance);
    inject_all(instance);
    if (effect == fault::FaultEffect::Message) return;  // the fault decides what becomes of it
    if (const TrackedInjection& first = *instance.injections.front(); came_late(instance, first))
      instance.why_not = "it was sent " + lateness_text(hit, Instant{first.facts.sent_us});
    if (instance.sender && misses_sender(*instance.sender) && instance.why_not.empty())
      instance.why_not = why_sender_is_missed(*instance.sender, instance.plan.victims.front().name);
    if (has_victim(instance.plan, by) && effect == fault::FaultEffect::Kills)
      return;  // never released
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

  void inject_all(Instance& instance) {
    const experiment::FaultInstance& plan = instance.plan;
    instance.phase = Phase::Over;
    instance.why_not.clear();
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
    for (const auto& one : instance.injections) plan.fault->inject(*one);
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

  // Null for a fault outside the schedule.
  [[nodiscard]] const experiment::FaultRule* rule_of(const Instance& instance) const {
    const std::size_t rule = instance.plan.rule;
    return rule < experiment.faults.size() ? &experiment.faults[rule] : nullptr;
  }

  [[nodiscard]] bool is_second_fault(const Instance& instance) const {
    const experiment::FaultRule* rule = rule_of(instance);
    return instance.position > 0 && rule != nullptr && rule->during_recovery;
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
    : state_(new State{loop, log, victims, points, experiment}) {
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
  for (Instance& instance : state_->instances) state_->cancel(instance);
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

bool FaultEngine::probes() const {
  return std::ranges::any_of(state_->active, [this](std::size_t position) {
    const Instance& one = state_->instances[position];
    return !one.probe.empty() && !one.is_over();
  });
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
