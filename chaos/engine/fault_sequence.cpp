// See fault_sequence.h.
#include "chaos/engine/fault_sequence.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/sequence_text.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/client_control.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::engine {
namespace {

using Stage = FaultEngine::Stage;

// A service goes on working for a moment after its payment is visible. A point that is armed then
// would be hit by the end of the old operation instead of the start of the new one.
constexpr Duration kIdleBeforeFault = milliseconds(100);
constexpr Duration kLongestWaitForIdle = seconds(2);
// Between operations, while a point is armed. A hold has room for few payments.
constexpr Duration kFirstPause = milliseconds(100);
constexpr Duration kArmedPause = seconds(1);
// Between operations, during and after a fault. They grow, because a service may queue them.
constexpr Duration kPauseAfterFault = seconds(1);
constexpr Duration kLongestPause = seconds(8);
constexpr Duration kWatchPause = milliseconds(200);  // after the last cell
constexpr Duration kRetryWatch = seconds(3);         // after the hold
constexpr Duration kBeyondReturnLimit = seconds(5);
constexpr int kMostWrongGuesses = 2;  // a load balancer may send the next operation elsewhere

std::string whole_seconds(Duration time) {
  return std::to_string(time.us / 1'000'000) + " s";
}

std::string aim_of(const experiment::FaultInstance& plan) {
  return plan.victims.front().name + (plan.trigger_process ? plan.trigger_process->name : "");
}

// A bug in the handling of a batch needs two orders at the fault. Passes that are counted must be
// those of one operation.
bool wants_pair(const experiment::Experiment& experiment, const experiment::FaultRule& rule) {
  const auto* point = std::get_if<experiment::PointTrigger>(&rule.trigger);
  const experiment::WorkloadPlan& load = experiment.workload;
  return point != nullptr && point->after.empty() && point->occurrence == 1 &&
         (load.clients > 1 || load.rate_per_s > 0);
}

// How long the fault is meant to last.
Duration planned_length(const experiment::FaultInstance& plan) {
  Duration out = milliseconds(plan.recover.after_ms);
  for (const std::uint32_t ms : plan.fault.durations_ms()) out = out + milliseconds(ms);
  return out;
}

std::size_t first_closing_fault(const experiment::Experiment& experiment,
                                const experiment::Schedule& schedule) {
  const std::size_t rule = experiment.faults.size() - experiment::closing_rules(experiment);
  return static_cast<std::size_t>(std::ranges::count_if(
      schedule.instances, [rule](const auto& fault) { return fault.rule < rule; }));
}

}  // namespace

FaultSequence::FaultSequence(const experiment::Experiment& experiment,
                             const experiment::Schedule& schedule, FaultEngine& faults,
                             workload::Workload& workload, Requests requests, Duration return_limit,
                             Instant began)
    : experiment_(experiment),
      schedule_(schedule),
      faults_(faults),
      workload_(workload),
      requests_(std::move(requests)),
      return_limit_(return_limit),
      first_closing_(first_closing_fault(experiment, schedule)),
      began_(began),
      now_(began),
      since_(began),
      due_(began),
      over_(began),
      busy_(began),
      next_request_(began) {}

void FaultSequence::advance(Instant now) {
  if (finished()) return;
  now_ = now;
  const workload::Outcomes outcomes = workload_.outcomes();
  if (!outcomes.violation.empty()) return stop(outcomes.violation);
  if (step_ == Step::Baseline && now >= began_ + seconds(experiment_.workload.undisturbed_s))
    enter(Step::Success);
  if (step_ == Step::Success || step_ == Step::Turn) follow_backlog(outcomes);
  if (step_ == Step::Injection) await_injection(outcomes);
  // During a long outage the load would pile up more than a correct system can work off in time.
  if (step_ == Step::Recovery && rule_of(first_).probe.empty()) {
    const Instant working = std::max(since_, outcomes.newest_success.value_or(since_));
    workload_.pause_load(now - working > workload_.answer_limit());
  }
  if (step_ == Step::Recovery) await_recovery();
  if (step_ == Step::Success) await_success(outcomes);
  if (step_ == Step::Turn) await_turn(outcomes);
  if (step_ == Step::Watch) watch(outcomes);
}

void FaultSequence::enter(Step step) {
  step_ = step;
  since_ = next_request_ = now_;
  pause_ = step == Step::Injection || step == Step::Watch ? kFirstPause : kPauseAfterFault;
  ready_.reset();
  backlog_ = 0;
  workload_.pause_load(step == Step::Turn || (step == Step::Injection && next_ == first_ + 1));
}

// A service that is working off older operations is slow, not stuck, so its time starts anew.
void FaultSequence::follow_backlog(const workload::Outcomes& outcomes) {
  const Instant before = step_ == Step::Turn ? now_ : over_;
  const auto left =
      std::ranges::count_if(outcomes.unfinished, [&](Instant one) { return one < before; });
  if (left < std::exchange(backlog_, left)) since_ = now_;
}

// ---- the steps ----

void FaultSequence::await_success(const workload::Outcomes& outcomes) {
  if (outcomes.newest_success && *outcomes.newest_success >= over_) {
    for (std::size_t i = first_; i < next_; ++i) faults_.note_success_after(i);
    busy_ = now_;
    return enter(next_ == schedule_.instances.size() ? Step::Watch : Step::Turn);
  }
  const Duration limit = workload_.success_limit();
  if (waited_since(since_) < limit) return send_when_due(kLongestPause);
  stop("no new operation succeeded within " + whole_seconds(limit));
}

void FaultSequence::await_turn(const workload::Outcomes& outcomes) {
  // A probe of several steps is evidence only as a whole.
  const bool continues_rule = next_ > 0 && &rule_of(next_) == &rule_of(next_ - 1);
  if (!continues_rule && next_ < first_closing_ &&
      now_ >= began_ + seconds(experiment_.workload.duration_s))
    return skip_to_closing();
  if (!is_idle(outcomes, over_)) busy_ = now_;
  const Duration limit = workload_.success_limit();
  const bool in_time = waited_since(since_) < limit;
  if (could_hide_a_loss(outcomes)) {
    if (!in_time) stop("an accepted operation was not complete after " + whole_seconds(limit));
    return;
  }
  const bool has_room = outcomes.admits_fault && !could_hide_a_repetition(outcomes);
  if (in_time && !has_room) return;
  if (in_time && (could_hide_a_retry(outcomes) || could_end_a_hold(outcomes))) return;
  if (!ready_) ready_ = now_;
  if (now_ - busy_ < kIdleBeforeFault && now_ - *ready_ < kLongestWaitForIdle) return;
  const bool is_confined = in_time && !cells_at_risk(outcomes).empty();
  faults_.confine_restarts(is_confined ? restarted_by_next_cell() : Parts{});
  first_ = next_;
  busy_ = now_ - kIdleBeforeFault;
  make_next_due();
  await_injection(outcomes);
}

void FaultSequence::make_next_due() {
  due_ = now_;
  ++next_;
  enter(Step::Injection);
  faults_.make_due(next_ - 1);
}

void FaultSequence::repeat_turn() {
  victims_seen_[aim_of(schedule_.instances[first_])].insert(faults_.spared(first_));
  ++wrong_guesses_;
  next_ = first_;
  busy_ = now_;  // the rest of the spared operation must not pass the point when it is armed again
  enter(Step::Turn);
}

void FaultSequence::await_injection(const workload::Outcomes& outcomes) {
  const std::size_t index = next_ - 1;
  if (!faults_.spared(first_).empty()) return repeat_turn();
  if (cells_at_risk(outcomes).empty()) faults_.confine_restarts({});
  if (faults_.stage(index) == Stage::Starting) {
    if (cell_in_progress() && !finished()) send_when_due(kLongestPause);
    return;
  }
  if (faults_.stage(index) == Stage::Pending) {
    if (cell_in_progress()) since_ = now_;
    if (finished()) return;
    const std::uint32_t wait_ms = experiment_.sequence->wait_ms;
    const bool has_missed = index > first_ && rule_of(first_).fault->is_activity &&
                            faults_.stage(first_) == Stage::Recovered;
    if (!has_missed && waited_since(since_) < milliseconds(wait_ms)) {
      // A second fault is meant for the recovery, which a new operation could overtake.
      if (index > first_ && now_ - since_ < milliseconds(wait_ms / 2)) return;
      const bool plentiful = workload_.lifetime() == workload::Lifetime::Immediate;
      const bool has_sent = next_request_ != due_;
      if (has_sent && !is_idle(outcomes, due_)) busy_ = now_;
      if (now_ - busy_ >= kIdleBeforeFault || now_ >= next_request_ + kLongestWaitForIdle)
        send_when_due(plentiful ? kFirstPause : kArmedPause);
      if (!has_sent && next_request_ != due_ && index == first_ && !plentiful &&
          wants_pair(experiment_, rule_of(index)) && workload_.admit_extra())
        requests_.send();
      return;
    }
    faults_.give_up(index, has_missed
                               ? "it was not reached during the " + rule_of(first_).fault->noun
                               : "it was not reached within " + std::to_string(wait_ms) + " ms");
  }
  if (faults_.stage(index) == Stage::GivenUp) {
    while (is_second_fault(next_)) faults_.give_up(next_++, "the fault before it was not injected");
  } else if (is_second_fault(next_)) {
    make_next_due();
    return await_injection(outcomes);
  }
  wrong_guesses_ = 0;
  enter(Step::Recovery);
  // A fault at a point has an operation under way. One that ends quickly needs no other.
  if (schedule_.instances[first_].trigger_process) next_request_ = now_ + kPauseAfterFault;
}

void FaultSequence::await_recovery() {
  if (cell_in_progress()) {
    if (!finished()) send_when_due(kLongestPause);
    return;
  }
  const bool injected = faults_.stage(first_) != Stage::GivenUp;
  over_ = injected ? now_ : due_;
  if (injected) remember_cell();
  enter(Step::Success);
}

// The workload counts operations, so the run adds its own whenever the file's load leaves the
// system idle.
void FaultSequence::watch(const workload::Outcomes& outcomes) {
  if (past_.empty() || !workload_.needs_more_load()) return enter(Step::Finished);
  if (outcomes.held || !is_idle(outcomes, since_)) busy_ = now_;
  if (now_ - busy_ >= kIdleBeforeFault) send_when_due(kWatchPause);
}

void FaultSequence::skip_to_closing() {
  give_up_before(first_closing_, "duration_s was over");
  if (first_closing_ == schedule_.instances.size()) return enter(Step::Watch);
  next_ = first_closing_;
  wrong_guesses_ = 0;
}

void FaultSequence::stop(const std::string& problem) {
  problem_ = "the sequence stopped " +
             (next_ == 0 ? "before its first fault" : "after fault " + std::to_string(next_)) +
             ": " + problem;
  give_up_before(schedule_.instances.size(), problem);
  enter(Step::Finished);
}

void FaultSequence::give_up_before(std::size_t end, const std::string& why) {
  for (std::size_t i = first_; i < end; ++i) {
    if (faults_.stage(i) == Stage::Pending) faults_.give_up(i, "the sequence had stopped: " + why);
  }
}

// ---- what they ask ----

void FaultSequence::send_when_due(Duration longest) {
  if (now_ < next_request_ || !workload_.admit_extra()) return;
  next_request_ = now_ + pause_;
  pause_ = std::min(pause_ * 2, longest);
  requests_.send();
}

bool FaultSequence::is_idle(const workload::Outcomes& outcomes, Instant since) const {
  return requests_.open() == 0 &&
         std::ranges::none_of(outcomes.unfinished, [&](Instant one) { return one >= since; });
}

// Many services look for unfinished work only when they start. A restart would then complete an
// operation that an earlier cell has lost. So would a client that requests it again.
bool FaultSequence::could_hide_a_loss(const workload::Outcomes& outcomes) const {
  if (past_.empty() || outcomes.unfinished.empty()) return false;
  const fault::ClientFault* client = fault::client_fault(rule_of(next_).fault->name);
  if (client != nullptr && client->repetition() == fault::Repetition::Later) return true;
  return !restarted_by_next_cell().empty();
}

// Likewise, it would cancel a retry that the service has planned in memory, and that pays again.
// That is not waited for after a cell that has restarted the same parts itself, unless the restart
// closes the run.
bool FaultSequence::could_hide_a_retry(const workload::Outcomes& outcomes) const {
  const Parts parts = restarted_by_next_cell();
  const auto differs = [&](const PastCell* cell) {
    return next_ >= first_closing_ || cell->restarted != parts;
  };
  return !parts.empty() && std::ranges::any_of(cells_at_risk(outcomes), differs);
}

std::vector<const FaultSequence::PastCell*> FaultSequence::cells_at_risk(
    const workload::Outcomes& outcomes) const {
  std::vector<const PastCell*> out;
  if (past_.empty() || workload_.lifetime() == workload::Lifetime::Immediate) return out;
  if (requests_.open() > 0) out.push_back(&past_.back());
  for (const Instant requested : outcomes.unreported) out.push_back(cell_that_met(requested));
  std::erase_if(out, [this](const PastCell* cell) {
    return cell == nullptr || cell->is_closing || waited_since(cell->over) >= kRetryWatch;
  });
  return out;
}

// An earlier cell is tested only by the whole of its hold.
bool FaultSequence::could_end_a_hold(const workload::Outcomes& outcomes) const {
  for (std::size_t i = next_; outcomes.held && (i == next_ || is_second_fault(i)); ++i) {
    if (rule_of(i).fault->ends_hold) return true;
  }
  return false;
}

// What a paused victim has prepared, such as a transaction, does harm only if it is still valid
// when the victim continues. With few free coins, its successor spends the same one. A file that
// needs every fault within its `duration_s` has no time for this wait.
bool FaultSequence::could_hide_a_repetition(const workload::Outcomes& outcomes) const {
  return outcomes.is_crowded && experiment_.sequence->optional &&
         rule_of(next_).fault->effect == fault::FaultEffect::Pauses &&
         schedule_.instances[next_].trigger_process;
}

const FaultSequence::PastCell* FaultSequence::cell_that_met(Instant requested) const {
  const auto cell = std::ranges::upper_bound(past_, requested, {}, &PastCell::over);
  return cell == past_.end() ? nullptr : &*cell;
}

bool FaultSequence::cell_in_progress() {
  bool any = false;
  for (std::size_t i = first_; i < next_ && !finished(); ++i) {
    const Stage stage = faults_.stage(i);
    if (stage != Stage::Starting && stage != Stage::Injected) continue;
    any = true;
    if (rule_of(i).fault->is_activity) continue;
    // A fault of the chain may have to wait for a payment, and for a block.
    const Duration search = stage == Stage::Starting ? workload_.success_limit() : Duration{};
    const Duration limit =
        search + planned_length(schedule_.instances[i]) + return_limit_ + kBeyondReturnLimit;
    const Instant from = std::max(due_, faults_.last_injection());
    if ((stage == Stage::Starting ? waited_since(from) : now_ - from) >= limit)
      stop("fault " + std::to_string(i + 1) + " was not over after " + whole_seconds(limit));
  }
  return any;
}

// A victim that is found late may be guessed to be the last cell's. The engine checks that guess.
FaultSequence::Parts FaultSequence::restarted_by_next_cell() const {
  Parts out;
  for (std::size_t i = next_; i == next_ || is_second_fault(i); ++i) {
    if (!rule_of(i).fault->ends_victim()) continue;
    Parts possible;
    for (const auto* part : experiment::possible_victim_parts(*experiment_.system, rule_of(i)))
      possible.insert(part->name);
    if (!past_.empty() && past_.back().restarted.size() == 1) {
      const std::string& last = *past_.back().restarted.begin();
      if (possible.contains(last) && is_worth_a_guess(i, last)) possible = {last};
    }
    out.merge(possible);
  }
  return out;
}

// After a wrong guess, a first fault is tried again. A second fault cannot be.
bool FaultSequence::is_worth_a_guess(std::size_t index, const std::string& part) const {
  if (!experiment::is_found_late(rule_of(index).target.part)) return false;
  const auto seen = victims_seen_.find(aim_of(schedule_.instances[index]));
  const bool is_new = seen == victims_seen_.end();
  if (is_second_fault(index))
    return experiment_.sequence->optional && !is_new && seen->second == Parts{part};
  return wrong_guesses_ < kMostWrongGuesses && (is_new || seen->second.contains(part));
}

void FaultSequence::remember_cell() {
  PastCell& cell = past_.emplace_back(PastCell{now_, {}, first_ >= first_closing_});
  for (std::size_t i = first_; i < next_; ++i) {
    if (const std::string& spared = faults_.spared(i); !spared.empty())
      victims_seen_[aim_of(schedule_.instances[i])].insert(spared);
    if (faults_.stage(i) != Stage::Recovered || !rule_of(i).fault->ends_victim()) continue;
    for (const targets::Victim& victim : faults_.victims(i)) {
      cell.restarted.insert(victim.name);
      if (experiment::is_found_late(rule_of(i).target.part))
        victims_seen_[aim_of(schedule_.instances[i])].insert(victim.name);
    }
  }
}

const experiment::FaultRule& FaultSequence::rule_of(std::size_t index) const {
  return experiment_.faults.at(schedule_.instances.at(index).rule);
}

bool FaultSequence::is_second_fault(std::size_t index) const {
  return index < schedule_.instances.size() && rule_of(index).during_recovery;
}

Duration FaultSequence::waited_since(Instant since) const {
  return (now_ - since) - workload_.suspended_since(since);
}

}  // namespace roulette::chaos::engine
