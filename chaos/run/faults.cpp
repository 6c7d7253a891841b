// Faults under way: see faults.h.
#include "chaos/run/faults.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <functional>
#include <set>
#include <utility>

#include "chaos/experiment/sender_rules.h"
#include "chaos/run/fault_record.h"
#include "common/wire/limits.h"

namespace roulette::chaos {
namespace {

constexpr std::uint32_t kMaxDeferrals = 2000;  // passes let through because the budget was used up
constexpr Duration kDeferral = milliseconds(100);  // timed faults try again then
// Messages of an unknown sender that a fault lets pass. Then it is injected: it proves nothing, but
// it may still bring out a double payment.
constexpr std::uint32_t kMaxUnknownSenders = 30;
constexpr Duration kTermGrace = limits::kDrain + seconds(2);
constexpr Duration kHangSlack = milliseconds(kTokenHangSlackMs);

enum class Phase : std::uint8_t { Waiting, Armed, Striking, Over };

struct Instance : StruckFault {
  Phase phase = Phase::Waiting;
  std::uint32_t deferrals = 0, unknown_senders = 0;
  SenderRule sender_rule;
  std::unique_ptr<runtime::Timer> timer;
  std::vector<std::unique_ptr<runtime::Timer>> strike_timers;
};

bool strikes(const FaultInstance& plan, const Victim& victim) {
  return std::count(plan.victims.begin(), plan.victims.end(), victim) > 0;
}

std::string why_sender_is_missed(const Sender& sender, const std::string& victim) {
  const std::string message = "the last message at its point, from " + sender.described + ", ";
  if (sender.relation == SenderRelation::OtherInstance)
    return message + "belonged to another instance of the program that " + victim +
           " runs: write `target: sender`, or `other_instance: true` if that is intended";
  return message + "may have had nothing to do with " + victim +
         ": list every process of your service under `parts` and give each instance a tap of its "
         "own, or write `other_instance: true`";
}

// Nobody who is struck so runs another instruction of its own.
bool ends_at_once(Signal signal) {
  return signal == Signal::Kill || signal == Signal::PowerLoss;
}

}  // namespace

struct FaultEngine::State {
  runtime::EventLoop& loop;
  runtime::EventLog& log;
  Victims& victims;
  Points& points;
  const Experiment& experiment;
  std::deque<Instance> instances = {};  // timers keep references
  std::vector<std::function<void()>> when_told = {};
  std::vector<FaultInstance> unscheduled = {};
  bool ended = false;
  const Senders* senders = dynamic_cast<const Senders*>(&points);  // none: points are no messages

  // ---- arming ----

  // What a victim is put back to is kept now: later it would be newer than the fault says.
  void keep_old_records() {
    std::set<Victim> kept;
    for (const Instance& instance : instances) {
      if (instance.plan.recover.how != RecoverHow::RolledBack) continue;
      for (const Victim& victim : instance.plan.victims) {
        if (kept.insert(victim).second)
          report("keep_records_failed", victim, victims.keep_records(victim));
      }
    }
  }

  void schedule(Instance& instance, Instant at) {
    instance.timer = std::make_unique<runtime::Timer>(loop, [this, &instance] { due(instance); });
    instance.timer->arm(at);
  }

  void due(Instance& instance) {
    if (ended || instance.phase != Phase::Waiting) return;
    if (instance.timed()) {
      if (!within_budget(instance, std::nullopt)) return defer_timed(instance);
      return strike_all(instance);
    }
    instance.phase = Phase::Armed;
    instance.why_not = "the point was not passed often enough before the load ended";
    arm(instance, instance.plan.occurrence);
  }

  void arm(const Instance& instance, std::uint64_t passes) {
    points.arm(*instance.plan.trigger_process, {instance.plan.id, instance.plan.point, passes});
  }

  // Those of the group that are down, paused or standing still, plus those this fault would take.
  bool within_budget(const Instance& instance, const std::optional<Victim>& standing_still) const {
    if (instance.plan.over_budget) return true;
    const std::string& group = instance.plan.victims.front().group;
    std::uint32_t down = 0;
    for (const Victim& one : victims.all()) {
      if (one.group != group) continue;
      const bool struck = strikes(instance.plan, one);
      const bool serving = victims.serving(one) || (one == standing_still && !being_struck(one));
      if (struck && !serving) return false;  // it is down already: killing it again proves nothing
      if (struck || !serving) ++down;
    }
    return down <= most_down(experiment, group);
  }

  // A blow of an earlier fault is under way: whose its end is could not be told.
  bool being_struck(const Victim& victim) const {
    for (const Instance& instance : instances) {
      if (of_token(instance.plan.signal)) continue;
      for (const Strike& strike : instance.strikes) {
        if (strike.victim == victim && !strike.over && !strike.end) return true;
      }
    }
    return false;
  }

  void defer_timed(Instance& instance) {
    instance.why_not = "the blast radius was used up whenever it was due";
    if (++instance.deferrals < kMaxDeferrals) schedule(instance, loop.now() + kDeferral);
  }

  void on_hit(const Victim& by, const Hit& hit) {
    Instance* instance = by_id(hit.arm_id);
    if (instance != nullptr && instance->phase == Phase::Armed && !ended) {
      if (takes_hit(*instance, by)) return strike_at(*instance, by, hit);
      if (++instance->deferrals < kMaxDeferrals) arm(*instance, 1);
    }
    points.release(by, hit);
  }

  // If not, `why_not` has the reason, and the fault waits for the next pass.
  bool takes_hit(Instance& instance, const Victim& by) {
    if (instance.targets_sender && !aim_at_sender(instance)) return false;
    if (!within_budget(instance, by)) {
      instance.why_not = "the blast radius was used up whenever the point was passed";
      if (instance.targets_sender) instance.plan.victims = {{kSender, kSender}};
      return false;
    }
    if (senders == nullptr) return true;
    const std::string& victim = instance.plan.victims.front().name;
    Sender sender = senders->sender(victim);
    if (misses_sender(sender) && instance.sender_rule.other_instance)
      sender.relation = SenderRelation::OtherInstanceIntended;
    if (misses_sender(sender)) {
      instance.why_not = why_sender_is_missed(sender, victim);
      if (sender.relation == SenderRelation::OtherInstance ||
          ++instance.unknown_senders <= kMaxUnknownSenders)
        return false;
    }
    instance.sender = std::move(sender);
    if (instance.targets_sender) use_default_delay(instance);
    return true;
  }

  bool aim_at_sender(Instance& instance) const {
    const Sender sender = senders == nullptr ? Sender{} : senders->sender(kSender);
    if (sender.part.empty()) {
      instance.why_not = "the last message at its point came from " + sender.described +
                         ": `target: sender` needs a sender that can be traced to one part";
      return false;
    }
    instance.plan.victims = {{sender.part, sender.part}};
    return true;
  }

  // As if the file had named the part.
  void use_default_delay(Instance& instance) const {
    FaultInstance& plan = instance.plan;
    if (!experiment.system || instance.sender_rule.has_delay || plan.signal == Signal::Pause)
      return;
    for (const PartPlan& part : experiment.system->parts) {
      if (part.name == plan.victims.front().name && is_restarted_by_others(part))
        plan.recover.after_ms = 0;
    }
  }

  void strike_at(Instance& instance, const Victim& by, const Hit& hit) {
    instance.hit = hit;
    note(instance, by, "hit");
    if (loses_message(instance.plan.signal)) return lose(instance, by, hit);
    strike_all(instance);
    if (instance.sender && misses_sender(*instance.sender) && instance.why_not.empty())
      instance.why_not = why_sender_is_missed(*instance.sender, instance.plan.victims.front().name);
    if (strikes(instance.plan, by) && ends_at_once(instance.plan.signal)) return;  // never released
    // A victim elsewhere is dead, or stopped, before who passed the point moves on: its blow came
    // first, and SIGKILL and SIGSTOP take effect before the victim runs another instruction of its
    // own.
    points.release(by, hit);
  }

  // Nobody is struck: ended() tells that the message is gone, and the next one passes.
  void lose(Instance& instance, const Victim& by, const Hit& hit) {
    instance.phase = Phase::Striking;
    instance.why_not.clear();
    Strike& strike = instance.strikes.emplace_back();
    strike.victim = by;
    note_sent(instance, strike);
    const Status lost = points.lose(by, hit);
    if (lost) return;
    strike.send_result = -EOPNOTSUPP;
    instance.why_not = lost.error().message;
    points.release(by, hit);
    strike_over(instance, instance.strikes.size() - 1);
  }

  // ---- striking ----

  void strike_all(Instance& instance) {
    instance.phase = Phase::Striking;
    instance.why_not.clear();
    for (const Victim& victim : instance.plan.victims) {
      Strike& strike = instance.strikes.emplace_back();
      strike.victim = victim;
      strike.pid = victims.pid(victim);
    }
    for (std::size_t i = 0; i < instance.strikes.size(); ++i) {
      Strike& strike = instance.strikes[i];
      const bool lasts = of_token(instance.plan.signal);
      // Before it strikes, the tool writes down that the victim is down: on a busy disk that takes
      // long. A signal leaves behind that line; a token's calls may meet their fault before it.
      if (lasts) note_sent(instance, strike);
      strike.send_result = victims.strike(strike.victim, instance.plan.signal);
      if (!lasts) note_sent(instance, strike);
      if (lasts && strike.send_result == 0)
        recover_later(instance, [this, &instance, i] { lift(instance, i); });
      if (strike.send_result != 0) {
        instance.why_not =
            strike.send_result == -EAGAIN
                ? "it was due before a first payment was in a block"
                : "the signal could not be sent: " + std::to_string(strike.send_result);
        strike.over = true;
      }
    }
    if (instance.plan.signal == Signal::Term)
      after(instance, kTermGrace, [this, &instance] { escalate(instance); });
    finish_if_over(instance);
  }

  void note_sent(const Instance& instance, Strike& strike) {
    strike.sent = loop.now();
    note(instance, strike.victim, "sent");
  }

  void escalate(Instance& instance) {
    for (Strike& strike : instance.strikes) {
      if (strike.over || strike.end) continue;
      strike.escalated = true;
      // One that ended just now has its proof from how it did.
      [[maybe_unused]] const int sent = victims.strike(strike.victim, Signal::Kill);
    }
  }

  void after(Instance& instance, Duration delay, std::function<void()> action) {
    instance.strike_timers.push_back(std::make_unique<runtime::Timer>(loop, std::move(action)));
    instance.strike_timers.back()->arm(loop.now() + delay);
  }

  void strike_over(Instance& instance, std::size_t index) {
    instance.strikes[index].over = true;
    finish_if_over(instance);
  }

  void finish_if_over(Instance& instance) {
    const bool over = std::all_of(instance.strikes.begin(), instance.strikes.end(),
                                  [](const Strike& s) { return s.over; });
    if (over) instance.phase = Phase::Over;
  }

  // ---- faults that last (of tokens) ----

  void lift(Instance& instance, std::size_t index) {
    Strike& strike = instance.strikes[index];
    const Signal how = instance.plan.signal;
    report("token_return_failed", strike.victim, victims.lift(strike.victim, how));
    strike.lifted = loop.now();
    strike.met = victims.met(strike.victim, how, strike.sent, *strike.lifted);
    if (strike.met == 0) instance.why_not = "no call of the token met the fault";
    note(instance, strike.victim, "token_back");
    if (strike.end) return restart(instance, index);
    // Otherwise it has yet to notice; serves() tells.
    if (victims.serving(strike.victim)) well_again(instance, index);
  }

  void well_again(Instance& instance, std::size_t index) {
    instance.strikes[index].ready = loop.now();
    if (instance.plan.signal != Signal::TokenHangs) return strike_over(instance, index);
    // Its patience may have ended just before: then its end is seen within the slack.
    after(instance, kHangSlack, [this, &instance, index] {
      if (!instance.strikes[index].end) strike_over(instance, index);
    });
  }

  [[nodiscard]] bool ended_by_meeting(const Instance& instance, const Strike& strike,
                                      const End& end) const {
    const Signal how = instance.plan.signal;
    return strike.send_result == 0 && victims.ends_by_meeting(strike.victim, how, end) &&
           victims.met(strike.victim, how, strike.sent, strike.lifted.value_or(loop.now())) > 0;
  }

  [[nodiscard]] bool explains(const Victim& victim, const End& end) const {
    for (const Instance& instance : instances) {
      for (const Strike& strike : instance.strikes) {
        if (strike.victim == victim && !strike.over && !strike.end &&
            ended_by_meeting(instance, strike, end))
          return true;
      }
    }
    return false;
  }

  // ---- ends and returns ----

  void on_end(const Victim& victim, const End& end) {
    for (Instance& instance : instances) {
      for (std::size_t i = 0; i < instance.strikes.size(); ++i) {
        Strike& strike = instance.strikes[i];
        if (strike.victim != victim || strike.over || strike.end) continue;
        // A pause asks for no end: another fault, whose end this is, met the paused victim.
        if (instance.plan.signal == Signal::Pause) {
          strike_over(instance, i);
          continue;
        }
        const bool lasts = of_token(instance.plan.signal);
        if (lasts && !ended_by_meeting(instance, strike, end)) continue;  // it asked for none
        strike.end = end;
        note(instance, victim, "reaped");
        if (loses_message(instance.plan.signal)) strike.ready = end.at;  // it never was away
        if (!lasts) return recover_after_end(instance, i);
        strike.ready.reset();
        if (strike.lifted) restart(instance, i);  // else when the fault is lifted
        return;
      }
    }
  }

  void recover_after_end(Instance& instance, std::size_t index) {
    const RecoverHow how = instance.plan.recover.how;
    if (how == RecoverHow::None) return strike_over(instance, index);
    // At once: all who are struck together are without shares before the first has its own back.
    const bool now = how == RecoverHow::Restored;
    if (now) take_records(instance, instance.strikes[index]);
    recover_later(instance, [this, &instance, index, now] {
      if (!now) take_records(instance, instance.strikes[index]);
      restart(instance, index);
    });
  }

  void restart(Instance& instance, std::size_t index) {
    Strike& strike = instance.strikes[index];
    const Status back = victims.bring_back(strike.victim);
    report("restart_failed", strike.victim, back);
    if (back && instance.plan.recover.how == RecoverHow::Restored)
      note(instance, strike.victim, "share_restored");
    strike.restarted = loop.now();
    note(instance, strike.victim, "restarted");
  }

  void recover_later(Instance& instance, std::function<void()> action) {
    const std::uint32_t after_ms = instance.plan.recover.after_ms;
    if (after_ms == kRecoverWhenTold)
      when_told.push_back(std::move(action));
    else
      after(instance, milliseconds(after_ms), std::move(action));
  }

  void take_records(Instance& instance, Strike& strike) {
    const FaultInstance& plan = instance.plan;
    if (!takes_records(plan.recover.how)) return;
    const Status taken = victims.take_records(strike.victim, plan.recover.how, plan.id);
    report("take_records_failed", strike.victim, taken);
    strike.records_taken = taken.ok();
    if (!taken) instance.why_not = "its records were not taken: " + taken.error().message;
    if (taken && plan.recover.how == RecoverHow::Restored)
      note(instance, strike.victim, "share_gone");
  }

  // It is not on its way back any more, and down for good.
  void on_stays_away(const Victim& victim, const std::string& why) {
    for (Instance& instance : instances) {
      for (Strike& strike : instance.strikes) {
        if (strike.victim != victim || !strike.restarted || strike.over) continue;
        strike.over = true;
        strike.stays_away = why;
        note(instance, victim, why.empty() ? "quarantined" : "stays_away");
        finish_if_over(instance);
      }
    }
  }

  void on_serves(const Victim& victim) {
    for (Instance& instance : instances) {
      for (std::size_t i = 0; i < instance.strikes.size(); ++i) {
        Strike& strike = instance.strikes[i];
        if (strike.victim != victim || strike.ready || strike.over) continue;
        if (strike.lifted && !strike.restarted) well_again(instance, i);
        if (!strike.restarted || strike.ready) continue;
        strike.ready = loop.now();
        note(instance, victim, "ready");
        strike_over(instance, i);
      }
    }
  }

  void on_winds_down(const Victim& victim) {
    for (Instance& instance : instances) {
      for (Strike& strike : instance.strikes) {
        if (strike.victim == victim && !strike.over && !strike.end) strike.wound_down = true;
      }
    }
  }

  // ---- pauses ----

  void on_pause(const Victim& victim, bool paused) {
    for (Instance& instance : instances) {
      for (std::size_t i = 0; i < instance.strikes.size(); ++i) {
        const Strike& strike = instance.strikes[i];
        if (strike.victim != victim || strike.over) continue;
        if (instance.plan.signal != Signal::Pause) continue;
        note(instance, victim, paused ? "stopped" : "continued");
        paused ? on_paused(instance, i) : on_went_on(instance, i);
      }
    }
  }

  void on_paused(Instance& instance, std::size_t index) {
    instance.strikes[index].paused = true;
    if (instance.plan.recover.how == RecoverHow::None) return strike_over(instance, index);
    recover_later(instance, [this, &instance, index] {
      const Strike& strike = instance.strikes[index];
      if (!strike.over)
        report("restart_failed", strike.victim, victims.lift(strike.victim, Signal::Pause));
    });
  }

  void on_went_on(Instance& instance, std::size_t index) {
    instance.strikes[index].went_on = true;
    instance.strikes[index].ready = loop.now();
    strike_over(instance, index);
  }

  // ---- records ----

  void report(const char* event, const Victim& victim, const Status& status) {
    if (status) return;
    runtime::EventFields fields;
    fields.add("name", victim.name).add("error", status.error().message);
    log.write(event, fields);
  }

  void note(const Instance& instance, const Victim& victim, const char* moment) {
    runtime::EventFields fields;
    fields.add("fault_id", instance.plan.id)
        .add("name", victim.name)
        .add("point", instance.plan.point)
        .add("moment", moment);
    log.write("fault", fields);
  }

  Instance* by_id(std::uint32_t id) {
    const auto found = std::find_if(instances.begin(), instances.end(),
                                    [&](const Instance& i) { return i.plan.id == id; });
    return found == instances.end() ? nullptr : &*found;
  }

  [[nodiscard]] const char* trigger_kind(const Instance& instance) const {
    if (instance.plan.rule >= experiment.faults.size())  // struck outside the schedule
      return instance.timed() ? "at_ms" : "point";
    const Trigger& trigger = experiment.faults[instance.plan.rule].trigger;
    if (std::holds_alternative<PointTrigger>(trigger)) return "point";
    if (std::holds_alternative<AtTrigger>(trigger)) return "at_ms";
    if (std::holds_alternative<EveryTrigger>(trigger)) return "every_ms";
    return "roulette";
  }
};

FaultEngine::FaultEngine(runtime::EventLoop& loop, runtime::EventLog& log, Victims& victims,
                         Points& points, const Experiment& experiment, const Schedule& schedule)
    : state_(new State{loop, log, victims, points, experiment}) {
  const std::vector<SenderRule> rules = sender_rules(experiment);
  for (const FaultInstance& plan : schedule.instances) {
    Instance& instance = state_->instances.emplace_back();
    instance.plan = plan;
    instance.targets_sender = strikes(plan, {kSender, kSender});
    if (plan.rule < rules.size()) instance.sender_rule = rules[plan.rule];
  }
}

FaultEngine::~FaultEngine() = default;

void FaultEngine::begin(Instant began) {
  state_->keep_old_records();
  for (Instance& instance : state_->instances) {
    state_->schedule(instance, began + milliseconds(instance.plan.at_ms.value_or(0)));
  }
}

bool FaultEngine::explains(const Victim& victim, const End& end) const {
  return state_->explains(victim, end);
}
void FaultEngine::ended(const Victim& victim, const End& end) {
  state_->on_end(victim, end);
}
void FaultEngine::winds_down(const Victim& victim) {
  state_->on_winds_down(victim);
}
void FaultEngine::paused(const Victim& victim) {
  state_->on_pause(victim, true);
}
void FaultEngine::went_on(const Victim& victim) {
  state_->on_pause(victim, false);
}
void FaultEngine::serves(const Victim& victim) {
  state_->on_serves(victim);
}
void FaultEngine::stays_away(const Victim& victim, const std::string& why) {
  state_->on_stays_away(victim, why);
}
void FaultEngine::hit(const Victim& by, const Hit& hit) {
  state_->on_hit(by, hit);
}

void FaultEngine::strike(const FaultInstance& plan, const std::optional<Hit>& hit) {
  Instance& instance = state_->instances.emplace_back();
  instance.plan = plan;
  state_->unscheduled.push_back(plan);
  if (hit)
    state_->strike_at(instance, *plan.trigger_process, *hit);
  else
    state_->strike_all(instance);
}

std::vector<FaultInstance> FaultEngine::unscheduled() const {
  return state_->unscheduled;
}

void FaultEngine::recover_now() {
  const auto actions = std::exchange(state_->when_told, {});
  for (const auto& action : actions) action();
}

bool FaultEngine::proven(std::uint32_t fault_id) const {
  const Instance* instance = state_->by_id(fault_id);
  return instance != nullptr && !instance->strikes.empty() &&
         std::all_of(instance->strikes.begin(), instance->strikes.end(),
                     [&](const Strike& s) { return chaos::proven(*instance, s, state_->victims); });
}

void FaultEngine::end() {
  state_->ended = true;
  for (Instance& instance : state_->instances) {
    if (instance.phase == Phase::Armed) {
      const Victim& by = *instance.plan.trigger_process;
      state_->points.disarm(by, instance.plan.id);
      const std::string unseen = state_->senders ? state_->senders->blind_spots(by.name) : "";
      if (!unseen.empty()) instance.why_not += "; " + unseen;
    }
    if (instance.phase == Phase::Waiting || instance.phase == Phase::Armed) {
      instance.timer.reset();
      instance.phase = Phase::Over;
    }
  }
}

bool FaultEngine::settled() const {
  return std::all_of(state_->instances.begin(), state_->instances.end(),
                     [](const Instance& i) { return i.phase == Phase::Over; });
}

std::size_t FaultEngine::fired() const {
  std::size_t n = 0;
  for (const Instance& instance : state_->instances) {
    for (const Strike& strike : instance.strikes) n += strike.send_result == 0 ? 1 : 0;
  }
  return n;
}

std::vector<std::string> FaultEngine::records() const {
  std::vector<std::string> lines{R"({"format":"roulette-faults","version":1})"};
  for (const Instance& instance : state_->instances) {
    for (std::string& line :
         record_lines(instance, state_->trigger_kind(instance), state_->victims))
      lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace roulette::chaos
