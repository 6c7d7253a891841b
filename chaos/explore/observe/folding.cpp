// See folding.h. The crash states are those of Legolas (Wu et al., NSDI 2024).
#include "chaos/explore/observe/folding.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/hand_overs.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using record::Access;
using PartSet = std::set<std::string>;
using SenderCalls = std::vector<const ObservedExchange*>;  // of one part, or of replicas

constexpr std::size_t kTriedRepetitions = 3;  // of one write before the same next one
// Of one sender at one tap. A lookup of a payment that fails must not be read as "not paid".
constexpr std::size_t kLostReadsBeforeEffect = 1, kLostReadsAfterEffect = 3;

// In the order of KillSpared.
constexpr std::array<const char*, 6> kKillReasons{
    "",
    "no write, commit or effect separates them from a step that has one",
    "they repeat a write that has one at three earlier passes",
    "a crash there leaves the same files as one after the sync",
    "their part only answers, so its messages stand for its system calls",
    "they are polls that change nothing, like a kill at any time"};

Spared all_spared(KillSpared why) {
  return {why, true, true, true, true, true};
}

bool is_observed_part(const std::string& name, const Observation& observation,
                      const experiment::SystemPlan& system) {
  const auto part = std::ranges::find(system.parts, name, &experiment::PartPlan::name);
  return part != system.parts.end() && part->is_started_by_run() && !part->is_remote() &&
         std::ranges::count(observation.not_intercepted, name) == 0;
}

// ---- parts that only answer ----

// The system calls of a database are anonymous. Any other server is killed once before each kind.
// Returns the steps that are left.
std::vector<Step*> fold_servers(Observation& observation) {
  std::vector<Step*> steps = all_steps(observation);
  PartSet servers;
  PartSet databases;
  for (const Step* step : steps) {
    if (!is_message(*step) || step->client) continue;
    servers.insert(step->receivers.begin(), step->receivers.end());
    if (step->access > Access::Unknown)
      databases.insert(step->receivers.begin(), step->receivers.end());
  }
  for (const Step& step : observation.steps) {
    if (!is_message(step)) continue;
    for (const std::string& sender : step.senders) servers.erase(sender);
  }
  const auto is_of_server = [&servers](const Step* step) {
    return !is_message(*step) && !step->irreversible && servers.contains(step->via);
  };
  std::set<std::string> tried;
  for (Step* step : steps) {
    if (!is_of_server(step)) continue;
    const bool is_tried =
        !databases.contains(step->via) && !is_wait(*step) && tried.insert(step->point).second;
    step->spared = all_spared(is_tried ? KillSpared::No : KillSpared::Server);
    step->incidental = true;
  }
  std::erase_if(steps, is_of_server);
  return steps;
}

// ---- the background ----

// A write on a timer has no operation to order it by, so it is tried where its result is due.
void fold_background(const std::vector<Step*>& steps) {
  std::set<std::string> answered;
  for (const Step* step : steps) {
    if (is_wait(*step)) answered.insert(call_name(*step));
  }
  for (Step* step : steps) {
    step->hand_over = step->irreversible;
    if (step->irreversible || is_unreadable(*step)) continue;
    const bool is_result = is_wait(*step) || !answered.contains(call_name(*step));
    step->spared = all_spared(KillSpared::Poll);
    if (is_result && step->carries) step->spared.loss = false;
    if (changes_state(step->access)) {
      step->spared.kill = is_result ? KillSpared::No : KillSpared::SameState;
      step->spared.loss = !is_result;
    }
    if (step->follows_write && !is_wait(*step) && !is_sync(*step))
      step->spared.kill = KillSpared::No;
  }
}

// ---- an operation ----

// What each write commits, by the names of its statements.
std::vector<std::string> signatures_of(const SenderCalls& calls) {
  std::vector<std::string> out;
  std::string uncommitted;
  for (const ObservedExchange* call : calls) {
    const std::string name = call_name(call->first());
    if (call->first().access == Access::Uncommitted) uncommitted += name + ",";
    if (call->is_write()) out.push_back(std::exchange(uncommitted, {}) + name);
  }
  return out;
}

// After each write, and before it unless that is the state after the one before it. `is_observed`:
// the sender's own files are, so a write to one would have been seen.
void choose_kills(const SenderCalls& calls, bool is_observed) {
  const std::vector<std::string> writes = signatures_of(calls);
  std::map<std::tuple<std::size_t, std::string, std::string>, std::size_t> repetitions;
  std::size_t next = 0;
  bool is_known = false;  // the state since the last write is that after it
  bool awaits_commit = false;
  for (const ObservedExchange* call : calls) {
    awaits_commit = awaits_commit || call->first().access == Access::Uncommitted;
    if (!call->is_write()) continue;
    const std::string& own = writes[next++];
    const std::string following = next < writes.size() ? writes[next] : "";
    const std::size_t seen = ++repetitions[{call->effects, own, following}];
    const KillSpared tried = seen > kTriedRepetitions ? KillSpared::Repeated : KillSpared::No;
    const bool missed_commit = awaits_commit && call->first().access != Access::Commits;
    if (!is_known || !is_observed || missed_commit) call->first().spared.kill = tried;
    call->last().spared.kill = tried;
    call->first().spared.change = seen > 1;
    is_known = call->after != nullptr;
    awaits_commit = false;
  }
  if (writes.empty() || awaits_commit || !is_known)
    calls.back()->last().spared.kill = KillSpared::No;
}

// What a process has written to a file survives its kill, also without a sync.
void kill_after_file_writes(const SenderCalls& calls) {
  std::map<std::pair<std::size_t, std::string>, std::size_t> repetitions;
  for (const ObservedExchange* call : calls) {
    Step& step = call->first();
    if (!step.follows_write || step.spared.kill == KillSpared::No) continue;
    const std::size_t seen = ++repetitions[{call->effects, step.point}];
    step.spared.kill = seen > kTriedRepetitions ? KillSpared::Repeated : KillSpared::No;
  }
}

// The result of each kind of write, and of a few reads. The receiver is killed at the first write.
void choose_losses(const SenderCalls& calls) {
  std::set<std::string> written, receivers, followed;
  for (const ObservedExchange* call : calls) {
    if (call->carries() && !call->is_write()) followed.insert(call->first().via);
  }
  std::map<std::pair<std::string, bool>, std::set<std::string>> read;  // by tap, and if after
  for (const ObservedExchange* call : calls) {
    Step& step = call->last();
    if (call->is_write()) {
      if (written.insert(call_name(step)).second) step.spared.loss = false;
      if (step.kind == StepKind::Answer && receivers.insert(step.via).second)
        step.spared.receiver = false;
    } else if (call->carries() || !followed.contains(step.via)) {
      std::set<std::string>& names = read[{step.via, call->effects > 0}];
      const std::size_t most = call->effects > 0 ? kLostReadsAfterEffect : kLostReadsBeforeEffect;
      if (names.size() < most && names.insert(call_name(step)).second) step.spared.loss = false;
    }
  }
}

// The last write of each kind of transaction with several. The server then rolls the earlier ones
// back, which a client that connects again and goes on does not notice.
void break_transactions(const SenderCalls& calls) {
  std::set<std::vector<std::string>> broken;
  std::map<std::string, std::vector<const ObservedExchange*>> open;  // by tap
  for (const ObservedExchange* call : calls) {
    std::vector<const ObservedExchange*>& writes = open[call->first().via];
    if (call->first().access == Access::Uncommitted) writes.push_back(call);
    if (is_in_transaction(call->first().access)) continue;
    std::vector<std::string> names;
    for (const ObservedExchange* write : writes) names.push_back(call_name(write->first()));
    if (names.size() > 1 && broken.insert(names).second) writes.back()->first().spared.loss = false;
    writes.clear();
  }
}

// What the sender has checked is oldest if it is paused at its last result before it acts. Within a
// transaction, or between its syncs, it may hold a lock, so it is also paused before that began.
void pause_before(const std::vector<ObservedExchange>& calls, std::size_t acting) {
  bool has_nearest = false;
  for (std::size_t i = acting; i-- > 0;) {
    const ObservedExchange& call = calls[i];
    if (call.after == nullptr || call.after->client || !share_sender(call, calls[acting])) continue;
    const bool holds_lock = is_in_transaction(call.after->access) ||
                            (is_sync(*call.after) && is_sync(calls[acting].first()));
    if (!std::exchange(has_nearest, true) || !holds_lock) call.after->spared.pause = false;
    if (!holds_lock) return;
  }
}

void keep_hand_over(const ObservedExchange& call) {
  if (call.is_write()) call.first().spared.kill = KillSpared::No;
  call.last().spared.kill = KillSpared::No;
  call.last().spared.loss = call.first().spared.change = false;
  if (!call.last().client) call.last().spared.pause = false;
}

void keep_dangerous_calls(const std::vector<ObservedExchange>& calls,
                          const std::vector<std::size_t>& decisive) {
  for (const std::size_t i : decisive) {
    calls[i].first().spared.loss = calls[i].first().spared.delay = false;
    if (calls[i].effects == 0) pause_before(calls, i);
  }
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const ObservedExchange& call = calls[i];
    if (call.is_effect()) pause_before(calls, i);
    if (call.first().hand_over) keep_hand_over(call);
    if (call.after != nullptr && call.before != nullptr && is_sync(*call.before))
      call.before->spared.kill = KillSpared::SameFiles;
    for (Step* step : {&call.first(), &call.last()}) {
      const bool is_of_client = step->client && is_message(*step);
      if (step->irreversible || is_of_client || is_unreadable(*step)) step->spared = {};
    }
  }
}

void fold_operation(std::vector<Step*> steps, const Observation& observation,
                    const experiment::SystemPlan& system) {
  std::ranges::stable_sort(steps, {}, &Step::at_ms);
  for (Step* step : steps) step->spared = all_spared(KillSpared::SameState);
  const std::vector<ObservedExchange> calls = exchanges_of(steps);
  std::map<std::vector<std::string>, SenderCalls> by_senders;
  for (const ObservedExchange& call : calls) by_senders[call.first().senders].push_back(&call);
  const auto is_observed = [&](const std::string& part) {
    return is_observed_part(part, observation, system);
  };
  for (const auto& [senders, own] : by_senders) {
    choose_kills(own, std::ranges::all_of(senders, is_observed));
    kill_after_file_writes(own);
    choose_losses(own);
    break_transactions(own);
  }
  keep_dangerous_calls(calls, mark_hand_overs(calls, observation.accepted_ms));
}

// ---- sentences ----

template <class IsSpared>
void note_spared(const Observation& observation, const std::string& what, const std::string& why,
                 IsSpared is_spared, std::vector<std::string>& out) {
  std::size_t count = 0;
  std::set<std::string> names;
  for (const Step* step : all_steps(observation)) {
    if (!is_spared(*step)) continue;
    ++count;
    names.insert(call_name(*step));
  }
  if (count == 0) return;
  out.push_back(what + " at " + counted(count, "step") + " of " +
                first_points({names.begin(), names.end()}) + ": " + why);
}

}  // namespace

void fold_steps(Observation& observation, const experiment::SystemPlan& system) {
  std::set<std::string> polled;
  std::set<const Step*> in_background;
  for (const Step& step : observation.background) {
    if (step.some_operations) continue;
    polled.insert(step.point);
    in_background.insert(&step);
  }
  for (Step& step : observation.steps)
    step.incidental = polled.contains(step.point) && !step.carries && !step.irreversible;
  std::vector<Step*> of_operations;
  std::vector<Step*> others;
  for (Step* step : fold_servers(observation))
    (in_background.contains(step) ? others : of_operations).push_back(step);
  fold_background(others);
  fold_operation(std::move(of_operations), observation, system);
}

// A run records no writes to files, so where a sender keeps files of its own, one may lie between
// any two messages of its recovery.
std::vector<Step> folded_recovery(std::vector<Step> recovery, const Observation& observation,
                                  const experiment::Experiment& explored,
                                  const OperationShape& shape) {
  PartSet with_files;
  PartSet senders;
  for (const Step* step : all_steps(observation)) {
    if (step->irreversible) senders.insert(step->senders.begin(), step->senders.end());
    if (!is_message(*step) && !step->client && !is_unreadable(*step)) with_files.insert(step->via);
    if (step->follows_write) with_files.insert(step->senders.begin(), step->senders.end());
  }
  const auto may_write_unseen = [&](const std::string& part) {
    return with_files.contains(part) || !is_observed_part(part, observation, *explored.system);
  };
  if (std::ranges::any_of(senders, may_write_unseen)) return recovery;
  std::erase_if(recovery, [&](const Step& step) {
    const std::string name = call_name(step).substr(step.via.size() + 1);
    const bool is_new_lookup = step.carries && !has_point(observation.steps, step.point);
    return !changes_state(known_access(shape, step.access, {name})) && !is_new_lookup;
  });
  return recovery;
}

std::vector<std::string> spared_sentences(const Observation& observation) {
  std::vector<std::string> out;
  for (std::size_t why = 1; why < kKillReasons.size(); ++why) {
    const auto has_it = [why](const Step& step) {
      return step.spared.kill == static_cast<KillSpared>(why);
    };
    note_spared(observation, "kills", kKillReasons.at(why), has_it, out);
  }
  note_spared(
      observation, "lost messages",
      "they are lost at each hand-over, once for each kind of write, and at a few reads",
      [](const Step& step) { return step.spared.loss && is_message(step); }, out);
  note_spared(
      observation, "pauses, delays and kills of the receiver",
      "they are tried at and just before the hand-overs and the irreversible steps",
      [](const Step& step) { return is_wait(step) ? step.spared.pause : step.spared.delay; }, out);
  return out;
}

}  // namespace roulette::chaos::explore
