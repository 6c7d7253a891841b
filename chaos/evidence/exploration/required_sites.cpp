// See required_sites.h. docs/audit/evidence.md has the same list for auditors.
#include "chaos/evidence/exploration/required_sites.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/record/tap_error.h"

namespace roulette::chaos::evidence {
namespace {

using explore::CellTarget;
using explore::lists;
using explore::Site;
using explore::Step;
using explore::StepKind;
using explore::TargetKind;
using Names = std::vector<std::string>;
using Sentences = std::vector<std::string>;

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

// Such as a database. Unlike servers_of(), it counts what a part sends in the background too.
bool is_only_called(const explore::Observation& observation, const std::string& part) {
  bool is_called = false;
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (!is_message(step) || step.client) continue;
      if (lists(step.senders, part)) return false;
      is_called = is_called || lists(step.receivers, part);
    }
  }
  return is_called;
}

RequiredSite site_anywhere(Site site, const CellTarget& victim, const Step* usual = nullptr) {
  return {site, victim, {usual}, true};
}

}  // namespace

RequiredSites::RequiredSites(const explore::Observation& observation,
                             const explore::Topology& topology,
                             const explore::WorkloadCells& workload, std::uint64_t version)
    : observation_(observation),
      topology_(topology),
      workload_(workload),
      is_folded_(version >= explore::kFoldedVersion) {
  is_folded_ ? find_points() : find_older_points();
  find_effects();
}

// ---- what the observation shows ----

void RequiredSites::find_points() {
  for (const Step& step : observation_.steps) points_.push_back({&step, !step.incidental});
  for (const Step& step : observation_.background) {
    const bool is_idle = !step.irreversible && !step.some_operations;
    points_.push_back({&step, !is_idle && !step.incidental, is_idle});
  }
}

void RequiredSites::find_older_points() {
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
void RequiredSites::find_effects() {
  for (const std::vector<Step>* steps : {&observation_.steps, &observation_.background}) {
    for (const Step& step : *steps) {
      if (step.irreversible) irreversible_.push_back(&step);
    }
    if (!irreversible_.empty()) break;
  }
  effects_ = irreversible_;
  if (!effects_.empty() && workload_.operation.effect == explore::Effect::Response)
    effects_.erase(effects_.begin(), effects_.end() - 1);
}

// The first step at which the service has accepted the operation, or else its first effect. Null
// if an operation takes effect with its response.
const Step* RequiredSites::first_promise() const {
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

// The last answer to a call that carries an operation out, and whose sender can be cut off. Null if
// there is none.
const Step* RequiredSites::answer_to_remote_sender() const {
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

bool RequiredSites::can_be_hit(const Names& parts) const {
  return std::ranges::any_of(
      parts, [this](const std::string& part) { return topology_.takes_signals(part); });
}

// Faults at random moments rarely meet an operation, so they alone must not give a pass.
Sentences RequiredSites::not_observed() const {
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
  for (const Point& point : points_) {
    const Step& step = *point.step;
    const auto is_left_out = [&step](const explore::ExploredPart& part) {
      return !part.in_scope && lists(step.senders, part.name);
    };
    if (is_folded_ && (step.hand_over || step.irreversible) && !step.client &&
        !can_be_hit(step.senders) && std::ranges::none_of(topology_.parts, is_left_out))
      record::note_once(out, "the sender of " + step.point + " cannot be killed");
  }
  return out;
}

explore::FaultPlace RequiredSites::place_of(const Step* step) const {
  const auto point = std::ranges::find(points_, step, &Point::step);
  if (point == points_.end()) return {.step = step};
  return {.step = step,
          .background = point->is_idle,
          .polled = !point->is_idle && !point->of_operations,
          .is_effect = std::ranges::count(effects_, step) > 0,
          .is_hand_over = step->hand_over};
}

// ---- the sites ----

RequiredSites::List RequiredSites::at_point(const Point& point) const {
  if (point.excuse != nullptr) return {};
  const Step& step = *point.step;
  const explore::Spared& spared = step.spared;
  const bool of_operations = is_folded_ ? !point.is_idle : point.of_operations;
  List out;
  const auto add = [&](Site site, const CellTarget& victim) {
    out.push_back({site, victim, {&step}});
  };
  if (can_be_hit(step.senders)) {
    const CellTarget sender{TargetKind::Sender};
    if (spared.kill == explore::KillSpared::No) add(Site::Sender, sender);
    if (step.irreversible && step.kind != StepKind::Request) add(Site::AfterEffect, sender);
    if (of_operations && is_wait(step) && !spared.pause) add(Site::Wait, sender);
  }
  if (!is_message(step)) return out;
  const bool is_answer = step.kind == StepKind::Answer;
  const CellTarget tap{TargetKind::Tap, step.via};
  if (!spared.loss) add(is_answer ? Site::Answer : Site::Request, tap);
  if (!of_operations) return out;
  if (is_folded_ && !is_answer && !spared.change) add(Site::Change, tap);
  if ((!is_answer || step.irreversible) && !spared.delay) add(Site::SlowCall, tap);
  Names receivers = step.receivers;
  std::erase_if(receivers, [&](const std::string& part) {
    return !step.irreversible && topology_.is_dependency(part);
  });
  if (is_answer && !spared.receiver && can_be_hit(receivers))
    add(Site::Receiver, {TargetKind::Receiver});
  return out;
}

RequiredSites::List RequiredSites::of_part(const explore::ExploredPart& part) const {
  const CellTarget victim{TargetKind::Part, part.name};
  List out;
  if (part.takes_signals())
    out.push_back({part.is_dependency ? Site::Dependency : Site::AnyTime, victim});
  if (part.in_scope && !part.is_dependency && part.in_pods)
    out.push_back(site_anywhere(Site::Pods, victim));
  return out;
}

// A part at neither end of the last effect may be needed to record it.
RequiredSites::List RequiredSites::of_bystander(const explore::ExploredPart& part) const {
  const bool is_member = workload_.quorum && lists(workload_.quorum->members, part.name);
  if (effects_.empty() || !part.takes_signals() || part.is_dependency || is_member) return {};
  const Step* effect = effects_.back();
  if (effect->senders.empty() || lists(effect->senders, part.name) ||
      lists(effect->receivers, part.name))
    return {};
  // A part may be called "sender" or "receiver", and two cells cannot have one id.
  for (const RequiredSite& other : at_point(*std::ranges::find(points_, effect, &Point::step))) {
    if (explore::victim_label(other.victim) == part.name) return {};
  }
  return {RequiredSite{Site::Bystander, {TargetKind::Part, part.name}, {effect}}};
}

RequiredSites::List RequiredSites::of_disk(const explore::ExploredPart& part) const {
  if (!part.takes_signals() || part.is_dependency || !part.has_disposable_data || part.is_remote)
    return {};
  const CellTarget victim{TargetKind::Part, part.name};
  List out = of_syncs(part.name);
  const Step* promise = first_promise();
  const Step* last = effects_.empty() ? promise : effects_.back();
  if (promise != nullptr && promise != last) out.push_back({Site::EarlyPromise, victim, {promise}});
  if (last != nullptr) out.push_back({Site::LastPromise, victim, {last}});
  out.push_back(site_anywhere(Site::Data, victim));
  return out;
}

// The first that a timer makes, or else the first of an operation.
RequiredSites::List RequiredSites::of_syncs(const std::string& part) const {
  const Step* of_timer = nullptr;
  const Step* of_operation = nullptr;
  for (const Point& point : points_) {
    if (point.excuse != nullptr || point.step->via != part || !is_sync(*point.step, false))
      continue;
    const Step*& first = point.is_idle ? of_timer : of_operation;
    if (first == nullptr) first = point.step;
  }
  const Step* sync = of_timer != nullptr ? of_timer : of_operation;
  if (sync == nullptr) return {};
  const Site site = of_operation != nullptr ? Site::Sync : Site::TimedSync;
  return {RequiredSite{site, {TargetKind::Part, part}, {sync}}};
}

RequiredSites::List RequiredSites::of_tap(const std::string& tap) const {
  if (workload_.own_taps.contains(tap)) return {};
  const auto is_its = [&](const Step* step, StepKind kind) {
    return step->via == tap && step->kind == kind && !step->client;
  };
  std::vector<const Step*> requests, answers;
  for (const Step* step : effects_) {
    if (is_its(step, StepKind::Request)) requests.push_back(step);
    if (is_its(step, StepKind::Answer)) answers.push_back(step);
  }
  const auto usual = std::ranges::find_if(points_, [&](const Point& point) {
    return is_its(point.step, StepKind::Request) && point.of_operations &&
           !point.step->some_operations;
  });
  const CellTarget victim{TargetKind::Tap, tap};
  List out;
  if (!answers.empty()) out.push_back({Site::EffectAnswer, victim, answers});
  if (!requests.empty() && workload_.operation.effect == explore::Effect::LaterCall)
    out.push_back({Site::EffectRequest, victim, requests});
  else if (!requests.empty())
    out.push_back(site_anywhere(Site::Cut, victim, requests.back()));
  else if (usual != points_.end())
    out.push_back(site_anywhere(Site::Cut, victim, usual->step));
  return out;
}

RequiredSites::List RequiredSites::of_roles() const {
  List out;
  if (is_folded_ && !topology_.leaders.empty()) out.push_back({Site::Role, {TargetKind::Leader}});
  if (is_folded_ && !topology_.followers.empty())
    out.push_back({Site::Role, {TargetKind::Follower}});
  return out;
}

// The cut of the sender stands for each part that may be it.
RequiredSites::List RequiredSites::of_network() const {
  List out;
  const Step* answer = answer_to_remote_sender();
  if (answer != nullptr) out.push_back({Site::Cut, {TargetKind::Sender}, {answer}});
  for (const explore::ExploredPart& part : topology_.parts) {
    const bool is_sender = answer != nullptr && lists(answer->senders, part.name);
    if (topology_.can_be_cut_off(part.name) && !is_sender)
      out.push_back(site_anywhere(Site::Cut, {TargetKind::Part, part.name}));
  }
  for (const std::string& host : topology_.hosts) {
    const auto is_spared_there = [&](const explore::ExploredPart& part) {
      return part.host == host && (!part.in_scope || part.is_dependency);
    };
    if (topology_.has_several_parts(host) && std::ranges::none_of(topology_.parts, is_spared_there))
      out.push_back(site_anywhere(Site::Cut, {TargetKind::Host, host}));
  }
  return out;
}

RequiredSites::List RequiredSites::of_workload() const {
  List out;
  const Step* effect = effects_.empty() ? nullptr : effects_.front();
  for (const std::string& member : workload_.quorum ? workload_.quorum->members : Names{}) {
    if (topology_.takes_signals(member))
      out.push_back({Site::Member, {TargetKind::Part, member}, {effect}});
  }
  out.push_back(site_anywhere(Site::Workload, {}));
  if (workload_.recognises_repeats)
    out.push_back(site_anywhere(Site::Client, {TargetKind::Workload, explore::kClientTarget}));
  return out;
}

RequiredSites::List RequiredSites::all() const {
  List out;
  const auto add = [&out](const List& some) { out.insert(out.end(), some.begin(), some.end()); };
  for (const Point& point : points_) add(at_point(point));
  for (const explore::ExploredPart& part : topology_.parts) {
    add(of_part(part));
    add(of_bystander(part));
    add(of_disk(part));
  }
  for (const explore::ExploredTap& tap : topology_.taps) add(of_tap(tap.name));
  add(of_roles());
  add(of_network());
  add(of_workload());
  return out;
}

// ---- the kinds that only some sites need ----

// At an effect, at a request that hands an operation over, and at a commit that is not a poll.
bool RequiredSites::needs_error(const RequiredSite& site) const {
  const Step& step = *site.steps.back();
  const explore::FaultPlace place = place_of(&step);
  if (step.client || place.background) return false;
  const bool commits = record::lists_error(step.errors, record::TapError::Abort);
  if (!commits && !record::lists_error(step.errors, record::TapError::Unavailable)) return false;
  return place.is_effect || (place.is_hand_over && site.site == Site::Change) ||
         (commits && !place.polled);
}

// A provoked step has no `errors`, so those of the usual irreversible request at its tap count.
bool RequiredSites::needs_provoked_error(const RequiredSite& site) const {
  const Step& step = *site.steps.back();
  return step.irreversible && std::ranges::any_of(irreversible_, [&step](const Step* usual) {
           return usual->via == step.via && usual->kind == StepKind::Request &&
                  record::lists_error(usual->errors, record::TapError::Unavailable);
         });
}

// After an earlier irreversible step, the node may have the transaction already.
bool RequiredSites::needs_rejection(const RequiredSite& site) const {
  const Step& step = *site.steps.back();
  const explore::FaultPlace place = place_of(&step);
  const auto first = std::ranges::find(observation_.steps, true, &Step::irreversible);
  return place.is_effect && !step.client && !place.background &&
         record::lists_error(step.errors, record::TapError::Rejection) &&
         (first == observation_.steps.end() || *first == step);
}

bool RequiredSites::needs_overtaking(const RequiredSite& site) const {
  const explore::FaultPlace place = place_of(site.steps.back());
  const bool hands_over = place.is_hand_over && site.site == Site::Change && !place.polled;
  return place.is_effect || (hands_over && !effects_.empty());
}

// The answer to the last irreversible call, or to one that only some operations make.
bool RequiredSites::can_keep_down_after_effect(const Step& step) const {
  const auto stays_down = [&step](const explore::ExploredPart& part) {
    return part.takes_signals() && !part.is_supervised && lists(step.senders, part.name);
  };
  return step.kind == StepKind::Answer && std::ranges::count(irreversible_, &step) > 0 &&
         (step.some_operations || &step == irreversible_.back()) &&
         std::ranges::any_of(topology_.parts, stays_down);
}

// The receivers of the first irreversible step come after the other parts, and its senders last.
std::string RequiredSites::first_of_rolling_restart() const {
  Names parts;
  for (const explore::ExploredPart& part : topology_.parts) {
    const bool is_deployed = workload_.quorum
                                 ? lists(workload_.quorum->members, part.name)
                                 : !part.is_dependency && !is_only_called(observation_, part.name);
    if (is_deployed && part.takes_signals()) parts.push_back(part.name);
  }
  if (parts.size() < 2) return "";
  if (irreversible_.empty()) return parts.front();
  const Step& effect = *irreversible_.front();
  return *std::ranges::min_element(parts, {}, [&effect](const std::string& part) {
    return std::pair(lists(effect.senders, part), lists(effect.receivers, part));
  });
}

// ---- second faults ----

bool RequiredSites::hits_sender_of_effect(const explore::CellRule& rule) const {
  return rule.target.kind == TargetKind::Sender &&
         std::ranges::any_of(effects_, [&](const Step* effect) {
           return rule.trigger == trigger_of(*effect) && can_be_hit(effect->senders);
         });
}

std::vector<Site> RequiredSites::at_provoked(const Step& step) const {
  std::vector<Site> out;
  if (is_message(step)) out.push_back(is_wait(step) ? Site::ProvokedAnswer : Site::ProvokedRequest);
  const auto takes_signals = [this](const std::string& part) {
    return topology_.takes_signals(part);
  };
  if (changes_state(step.access) && !(workload_.quorum && is_message(step)) &&
      !step.senders.empty() && std::ranges::all_of(step.senders, takes_signals))
    out.push_back(Site::ProvokedSender);
  return out;
}

// An answer that the recovering part waits for. The records of a recovery do not name senders, and
// while a member of a quorum recovers, the usual messages are those of the others.
bool RequiredSites::is_part_of_recovery(const Step& step) const {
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

}  // namespace roulette::chaos::evidence
