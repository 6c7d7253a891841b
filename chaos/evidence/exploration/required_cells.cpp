// See required_cells.h. docs/EVIDENCE.md has the same list for auditors.
#include "chaos/evidence/exploration/required_cells.h"

#include <algorithm>
#include <map>
#include <set>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/record/cell_labels.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

using explore::Cell;
using explore::CellRule;
using explore::CellTarget;
using explore::lists;
using explore::Step;
using explore::StepKind;
using explore::TargetKind;
using Names = std::vector<std::string>;
using Sentences = std::vector<std::string>;

constexpr char kKill[] = "SIGKILL";
constexpr char kLoseAnswer[] = "lose-answer";
constexpr char kPartition[] = "partition";
constexpr std::size_t kEnoughSecondKills = 8;  // in one recovery

bool is_sync(const Step& step, bool after) {
  const std::optional<experiment::CallPoint> call = experiment::parse_call_point(step.point);
  return call && call->call == "fsync" && call->after == after;
}

// The parts that answer messages, and send none for an operation.
std::set<std::string> servers_of(const explore::Observation& observation) {
  std::set<std::string> out;
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (is_message(step) && !step.client)
        out.insert(step.receivers.begin(), step.receivers.end());
    }
  }
  for (const Step& step : observation.steps) {
    if (!is_message(step)) continue;
    for (const std::string& sender : step.senders) out.erase(sender);
  }
  return out;
}

// Null is any time.
bool is_at(const CellRule& rule, const Step* step) {
  return step == nullptr ? !rule.trigger : rule.trigger == trigger_of(*step);
}

std::string place_words(const Step* step) {
  if (step == nullptr) return "any time";
  return step->point + (step->occurrence > 1 ? formatted(", pass %u", step->occurrence) : "") +
         (step->after.empty() ? "" : ", after " + step->after);
}

std::string victim_words(const CellTarget& victim) {
  if (victim.kind == TargetKind::Sender) return " for the sender";
  if (victim.kind == TargetKind::Receiver) return " for the receiver";
  if (victim.kind == TargetKind::Host) return " for the host " + victim.name;
  return victim.name.empty() ? "" : " for " + victim.name;
}

}  // namespace

RequiredCells::RequiredCells(const explore::Exploration& exploration,
                             const experiment::Experiment& explored,
                             const experiment::ExploreScope& scope,
                             const explore::WorkloadCells& workload)
    : cells_(exploration.cells),
      observation_(exploration.observation),
      scope_(scope),
      workload_(workload),
      topology_(explore::topology_of(explored, scope, workload)) {
  find_points();
  find_effects();
}

// ---- what the observation shows ----

void RequiredCells::find_points() {
  constexpr char kSameFiles[] = "a crash there leaves the same files as one before the sync";
  const std::vector<Step>& steps = observation_.steps;
  // A worker's claim often has the name of its poll: it is the last answer before the effect.
  const Step* claim = nullptr;
  for (const Step& step : steps) {
    if (step.irreversible) break;
    if (step.kind == StepKind::Answer) claim = &step;
  }
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Step& step = steps[i];
    const bool is_polled = std::ranges::any_of(observation_.background, [&](const Step& idle) {
      return idle.point == step.point && !idle.some_operations;
    });
    const bool syncs_again = is_sync(step, true) && i + 2 < steps.size() &&
                             is_sync(steps[i + 2], true) && steps[i + 2].via == step.via;
    points_.push_back({&step, step.irreversible || !is_polled || &step == claim, false,
                       syncs_again && !step.irreversible ? kSameFiles : nullptr});
  }
  for (const Step& step : observation_.background) {
    const bool is_idle = !step.irreversible && !step.some_operations;
    points_.push_back(
        {&step, !is_idle, is_idle, is_idle && is_sync(step, true) ? kSameFiles : nullptr});
  }
  const std::set<std::string> servers = servers_of(observation_);
  std::set<std::string> seen;
  for (Point& point : points_) {
    const Step& step = *point.step;
    if (is_message(step) || step.irreversible || !servers.contains(step.via)) continue;
    point.of_operations = false;
    if (step.kind == StepKind::AfterCall || !seen.insert(step.point).second)
      point.excuse = "its part only answers, so its messages stand for its system calls";
  }
}

// Those of only some operations count if there are no others. Of the messages that lead to a
// response, the last stands for all.
void RequiredCells::find_effects() {
  for (const std::vector<Step>* steps : {&observation_.steps, &observation_.background}) {
    for (const Step& step : *steps) {
      if (step.irreversible) effects_.push_back(&step);
    }
    if (!effects_.empty()) break;
  }
  if (!effects_.empty() && workload_.operation.effect == explore::Effect::Response)
    effects_.erase(effects_.begin(), effects_.end() - 1);
}

// The first step at which the service has accepted the operation, or else its first effect. Null
// if an operation takes effect with its response.
const Step* RequiredCells::first_promise() const {
  if (workload_.operation.effect != explore::Effect::LaterCall) return nullptr;
  const Step* later = nullptr;
  for (const Point& point : points_) {
    if (point.excuse != nullptr) continue;
    if (point.step->client && point.step->kind == StepKind::AfterCall) return point.step;
    if (later == nullptr && point.of_operations && point.step->at_ms > observation_.accepted_ms)
      later = point.step;
  }
  return later != nullptr || effects_.empty() ? later : effects_.front();
}

// The first that a timer makes, or else the first of an operation. Null if there is neither.
const Step* RequiredCells::first_sync(const std::string& part) const {
  const Step* out = nullptr;
  for (const Point& point : points_) {
    if (point.excuse != nullptr || point.step->via != part || !is_sync(*point.step, false))
      continue;
    if (point.is_idle) return point.step;
    if (out == nullptr) out = point.step;
  }
  return out;
}

// The last answer to a call that carries an operation out, and whose sender can be cut off. Null if
// there is none.
const Step* RequiredCells::answer_to_remote_sender() const {
  if (workload_.operation.effect != explore::Effect::LaterCall) return nullptr;
  const auto can_be_cut_off = [this](const std::string& part) {
    return topology_.can_be_cut_off(part);
  };
  const Step* out = nullptr;
  for (const Step* step : effects_) {
    if (step->kind == StepKind::Answer && !step->client &&
        std::ranges::any_of(step->senders, can_be_cut_off))
      out = step;
  }
  return out;
}

bool RequiredCells::can_be_hit(const Names& parts) const {
  return std::ranges::any_of(
      parts, [this](const std::string& part) { return topology_.takes_signals(part); });
}

// Faults at random moments rarely meet an operation, so they alone must not give a pass.
Sentences RequiredCells::not_observed() const {
  Sentences out;
  const auto is_traced = [](const Point& point) {
    return point.step->irreversible && !point.step->senders.empty();
  };
  if (std::ranges::none_of(points_, is_traced))
    out.emplace_back("no part was seen to take an irreversible step");
  for (const explore::ExploredPart& part : topology_.parts) {
    if (part.signal_obstacle && !effects_.empty() &&
        (lists(effects_.front()->senders, part.name) || lists(effects_.back()->senders, part.name)))
      out.push_back(part.name + " takes the irreversible step, and cannot be killed");
  }
  for (const explore::ExploredTap& tap : topology_.taps) {
    const auto passes_it = [&](const Point& point) { return point.step->via == tap.name; };
    if (std::ranges::none_of(points_, passes_it) && !has_rare_point(observation_, tap.name))
      out.push_back("no message passed the tap " + tap.name);
  }
  return out;
}

// ---- the required cells, unless the scope leaves their kind out ----

RequiredCells::List RequiredCells::at_point(const Point& point) const {
  if (point.excuse != nullptr) return {};
  const Step& step = *point.step;
  List out;
  if (can_be_hit(step.senders)) {
    const CellTarget sender{TargetKind::Sender};
    out.push_back({kKill, sender, {&step}});
    if (!point.is_idle) out.push_back({"SIGTERM", sender, {&step}});
    if (point.of_operations && is_wait(step))
      out.push_back({"SIGSTOP", sender, {&step}, scope_.pause_ms});
  }
  if (!is_message(step)) return out;
  const bool is_answer = step.kind == StepKind::Answer;
  const CellTarget tap{TargetKind::Tap, step.via};
  out.push_back({is_answer ? kLoseAnswer : "lose-request", tap, {&step}});
  if (!point.of_operations) return out;
  if (!is_answer || step.irreversible) out.push_back({"delay", tap, {&step}});
  Names receivers = step.receivers;
  std::erase_if(receivers, [&](const std::string& part) {
    return !step.irreversible && topology_.is_dependency(part);
  });
  if (is_answer && can_be_hit(receivers)) out.push_back({kKill, {TargetKind::Receiver}, {&step}});
  return out;
}

RequiredCells::List RequiredCells::of_part(const explore::ExploredPart& part) const {
  const CellTarget victim{TargetKind::Part, part.name};
  const std::vector<const Step*> any_time(1, nullptr);
  List out;
  if (part.takes_signals()) out.push_back({kKill, victim, any_time});
  if (!part.in_scope || part.is_dependency) return out;
  if (part.takes_signals()) out.push_back({"SIGSTOP", victim, any_time, scope_.pause_ms});
  if (part.in_pods) out.insert(out.end(), {{"evict-pod", victim}, {"delete-pod", victim}});
  return out;
}

// A part at neither end of the last effect may be needed to record it.
RequiredCells::List RequiredCells::of_bystander(const explore::ExploredPart& part) const {
  const bool is_member = workload_.quorum && lists(workload_.quorum->members, part.name);
  if (effects_.empty() || !part.takes_signals() || part.is_dependency || is_member) return {};
  const Step* effect = effects_.back();
  if (effect->senders.empty() || lists(effect->senders, part.name) ||
      lists(effect->receivers, part.name))
    return {};
  // A part may be called "sender" or "receiver", and two cells cannot have one id.
  for (const Required& other : at_point(*std::ranges::find(points_, effect, &Point::step))) {
    if (other.kind == kKill && explore::victim_label(other.victim) == part.name) return {};
  }
  return {{kKill, {TargetKind::Part, part.name}, {effect}}};
}

RequiredCells::List RequiredCells::of_disk(const explore::ExploredPart& part) const {
  if (!part.in_scope || part.is_dependency || !part.has_disposable_data || part.is_remote)
    return {};
  const CellTarget victim{TargetKind::Part, part.name};
  List out;
  if (scope_.allows(kKill)) out.insert(out.end(), {{"rolled-back", victim}, {"wiped", victim}});
  if (lists(observation_.not_intercepted, part.name)) return out;
  if (const Step* promise = first_promise()) out.push_back({"power-loss", victim, {promise}});
  if (!effects_.empty()) out.push_back({"power-loss", victim, {effects_.back()}});
  if (const Step* sync = first_sync(part.name)) out.push_back({"power-loss", victim, {sync}});
  return out;
}

RequiredCells::List RequiredCells::of_tap(const std::string& tap) const {
  if (workload_.own_taps.contains(tap)) return {};
  const auto is_its = [&](const Step* step, StepKind kind) {
    return step->via == tap && step->kind == kind && !step->client;
  };
  std::vector<const Step*> requests, answers;
  for (const Step* step : effects_) {
    if (is_its(step, StepKind::Request)) requests.push_back(step);
    if (is_its(step, StepKind::Answer)) answers.push_back(step);
  }
  const bool is_always_asked = std::ranges::any_of(points_, [&](const Point& point) {
    return is_its(point.step, StepKind::Request) && point.of_operations &&
           !point.step->some_operations;
  });
  const CellTarget victim{TargetKind::Tap, tap};
  List out;
  if (!answers.empty()) out.push_back({"connection-reset", victim, answers});
  if (!requests.empty() && workload_.operation.effect == explore::Effect::LaterCall) {
    out.push_back({"inbound-partition", victim, requests});
    out.push_back({"black-hole", victim, requests});
  } else if (!requests.empty() || is_always_asked) {
    out.push_back({kPartition, victim});
  }
  return out;
}

// The cut of the sender stands for each part that may be it.
RequiredCells::List RequiredCells::of_network() const {
  List out;
  const Step* answer = answer_to_remote_sender();
  if (answer != nullptr) out.push_back({kPartition, {TargetKind::Sender}, {answer}});
  for (const explore::ExploredPart& part : topology_.parts) {
    const bool is_sender = answer != nullptr && lists(answer->senders, part.name);
    if (topology_.can_be_cut_off(part.name) && !is_sender)
      out.push_back({kPartition, {TargetKind::Part, part.name}});
  }
  for (const std::string& host : topology_.hosts) {
    const auto is_spared_there = [&](const explore::ExploredPart& part) {
      return part.host == host && (!part.in_scope || part.is_dependency);
    };
    if (topology_.has_several_parts(host) && std::ranges::none_of(topology_.parts, is_spared_there))
      out.push_back({kPartition, {TargetKind::Host, host}});
  }
  return out;
}

RequiredCells::List RequiredCells::of_workload() const {
  List out;
  if (workload_.recognises_repeats) {
    const CellTarget client{TargetKind::Workload, explore::kClientTarget};
    out.push_back({"duplicate", client});
    out.push_back({"late-retry", client, {}, scope_.pause_ms});
  }
  if (!workload_.required) return out;
  for (const explore::RequiredKind& own : workload_.required(scope_, topology_)) {
    const List some = own.follows_kill ? after_effects(own.kind) : List{{own.kind, own.victim}};
    out.insert(out.end(), some.begin(), some.end());
  }
  return out;
}

RequiredCells::List RequiredCells::after_effects(const std::string& second_kind) const {
  if (!scope_.allows(second_kind)) return {};
  List out;
  for (const Point& point : points_) {
    const Step& step = *point.step;
    if (step.irreversible && step.kind != StepKind::Request && can_be_hit(step.senders))
      out.push_back({kKill, {TargetKind::Sender}, {&step}, 0, second_kind});
  }
  return out;
}

bool RequiredCells::meets(const Cell& cell, const Required& required) {
  if (cell.rules.empty()) return false;
  const CellRule& rule = cell.rules.front();
  const auto is_there = [&](const Step* step) { return is_at(rule, step); };
  const auto second = std::ranges::find(cell.rules, true, &CellRule::during_recovery);
  const bool has_same_second =
      second == cell.rules.end()
          ? required.second_kind.empty()
          : !required.second_kind.empty() && second->kind == required.second_kind;
  return kind_of(cell.rules) == required.kind && has_same_second &&
         (required.victim.kind == TargetKind::None || hits(rule, required.victim)) &&
         (required.at.empty() || std::ranges::any_of(required.at, is_there)) &&
         duration_ms(rule) >= required.least_ms;
}

Sentences RequiredCells::lacking() const {
  Sentences out = not_observed();
  const auto require = [&](const List& list) {
    for (const Required& one : list) {
      const auto is_it = [&](const Cell& cell) { return meets(cell, one); };
      if (!scope_.allows(one.kind) || std::ranges::any_of(cells_, is_it)) continue;
      out.push_back("no cell has " + one.kind + victim_words(one.victim) +
                    (one.at.empty() ? "" : " at " + place_words(one.at.front())) +
                    (one.least_ms == 0 ? "" : formatted(" (%u ms)", one.least_ms)) +
                    (one.second_kind.empty() ? "" : ", and then " + one.second_kind));
    }
  };
  for (const Point& point : points_) require(at_point(point));
  for (const explore::ExploredPart& part : topology_.parts) {
    require(of_part(part));
    require(of_bystander(part));
    require(of_disk(part));
  }
  for (const explore::ExploredTap& tap : topology_.taps) require(of_tap(tap.name));
  require(of_network());
  require(of_workload());
  return out;
}

// ---- second faults ----

// A poll can have the trigger of an effect. Of the cells with that trigger, the effect's ranks
// highest.
bool RequiredCells::needs_second_faults(const Cell& cell) const {
  return std::ranges::any_of(effects_, [&](const Step* effect) {
    const Required kill{kKill, {TargetKind::Sender}, {effect}};
    const auto is_it = [&](const Cell& one) { return meets(one, kill); };
    const auto outranks_it = [&](const Cell& one) {
      return is_it(one) && one.danger > cell.danger;
    };
    return is_it(cell) && can_be_hit(effect->senders) && std::ranges::none_of(cells_, outranks_it);
  });
}

// An answer that the recovering part waits for. The records of a recovery do not name senders, and
// while a member of a quorum recovers, the usual messages are those of the others.
bool RequiredCells::is_part_of_recovery(const Step& step) const {
  if (step.kind != StepKind::Answer) return false;
  const auto is_sent_by_part = [this](const Step& usual) {
    return !usual.client && can_be_hit(usual.senders);
  };
  const auto usual = std::ranges::find(observation_.steps, step.point, &Step::point);
  if (usual != observation_.steps.end()) return !workload_.quorum && is_sent_by_part(*usual);
  return !has_point(observation_.background, step.point) &&
         !workload_.own_taps.contains(step.via) &&
         std::ranges::any_of(observation_.steps, [&](const Step& other) {
           return other.via == step.via && is_sent_by_part(other);
         });
}

Sentences RequiredCells::lacking_in(const std::vector<Step>& recovery, const Cell& first) const {
  std::map<std::string, std::set<std::string>> listed;  // by kind: the points of second faults
  for (const Cell& cell : cells_) {
    if (cell.rules.size() != 2 || cell.rules.front().trigger != first.rules.front().trigger)
      continue;
    const CellRule& second = cell.rules.back();
    if (second.during_recovery && second.trigger) listed[second.kind].insert(second.trigger->point);
  }
  Sentences out;
  const auto require = [&](const char* kind, const std::string& point) {
    if (scope_.allows(kind) && !listed[kind].contains(point))
      out.push_back(std::string("no cell has ") + kind + " at " + point +
                    " during the recovery from " + first.result.id);
  };
  for (const Step& step : recovery) {
    if (!is_part_of_recovery(step)) continue;
    if (listed[kKill].size() >= kEnoughSecondKills && !listed[kKill].contains(step.point)) continue;
    require(kKill, step.point);
    if (!has_point(observation_.steps, step.point)) require(kLoseAnswer, step.point);
  }
  return out;
}

// ---- what needs no cell ----

Sentences RequiredCells::not_covered() const {
  std::map<std::string, Names> points;  // by reason
  const auto is_allowed = [this](const Required& one) { return scope_.allows(one.kind); };
  for (const Point& point : points_) {
    const auto is_there = [&](const Cell& cell) {
      return !cell.rules.empty() && is_at(cell.rules.front(), point.step);
    };
    if (std::ranges::any_of(cells_, is_there) || std::ranges::any_of(at_point(point), is_allowed))
      continue;
    const char* reason = point.excuse != nullptr ? point.excuse
                         : can_be_hit(point.step->senders)
                             ? "`explore.skip` lists the kinds that apply"
                             : "the sender is not a part that may be hit";
    record::note_once(points[reason], point.step->point);
  }
  points["seen too seldom to wait for"] = observation_.rare;
  Names spared, unused = scope_.kinds;
  for (const explore::ExploredPart& part : topology_.parts) {
    if (!part.in_scope) spared.push_back(part.name);
  }
  for (const Cell& cell : cells_) std::erase(unused, kind_of(cell.rules));
  Sentences out;
  const auto note = [&out](const char* what, const Names& names, const std::string& why) {
    if (!names.empty()) out.push_back(what + joined(names, ", ") + ": " + why);
  };
  note("faults of ", spared, "not listed under `explore.parts`");
  note("faults of the kinds ", scope_.skipped, "listed under `explore.skip`");
  note("faults of the kinds ", unused, "the file allows them, but no cell has them");
  for (const auto& [reason, names] : points) note("faults at ", names, reason);
  return out;
}

}  // namespace roulette::chaos::evidence
