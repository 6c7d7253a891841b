// See plan.h. This file finds the situations; the kinds make the cells (explored_kind.h).
#include "chaos/explore/plan.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "chaos/experiment/part_plan.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/fault_lengths.h"
#include "chaos/explore/idle_taps.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/network_cells.h"
#include "chaos/explore/omissions.h"
#include "chaos/explore/places.h"
#include "chaos/explore/record/cell_labels.h"
#include "chaos/fault/fault_kind.h"

namespace roulette::chaos::explore {
namespace {

using Names = std::vector<std::string>;

Cell cell_of(const std::string& row, const CellTarget& victim, CellDraft draft) {
  Cell cell = labelled_cell(row, victim, std::move(draft.rules));
  cell.danger = draft.danger;
  cell.cost_ms = draft.extra_cost_ms;
  for (const CellRule& rule : cell.rules)
    cell.cost_ms += kRestartEstimateMs + static_cast<std::uint32_t>(duration_ms(rule));
  return cell;
}

Tier tier_of(const ExploredKind& kind, const Situation& at) {
  if (at.is_absence) return Tier::Absences;
  if (at.site == Site::Wear) return Tier::Wear;
  return kind.role == KindRole::Crash ? Tier::Rounds : Tier::Messages;
}

bool is_party(const Step& step, const std::string& part) {
  return lists(step.senders, part) || lists(step.receivers, part);
}

bool is_round(const FaultPlace& place) {
  return is_message(*place.step) && !place.background && !place.polled;
}

// Another replica may be the sender or the leader next time, and then this part would not recover.
void aim_restarts_at(const std::string& part, Cell& cell) {
  for (CellRule& rule : cell.rules) {
    const bool restarts = rule.recover && rule.recover->how != targets::RecoverHow::Continue;
    if (!restarts || !rule.target.name.empty()) continue;
    rule.target = {TargetKind::Part, part};
    rule.among.clear();
    rule.other_instance = rule.trigger.has_value();
    if (&rule == &cell.rules.front()) cell.victim = rule.target;
  }
}

class Planner {
 public:
  Planner(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
          const WorkloadCells& workload, const Observation& observation)
      : explored_(explored),
        workload_(workload),
        observation_(observation),
        topology_(topology_of(explored, scope, workload)),
        context_{scope, workload, topology_, observation} {}

  CellPlan first_faults() {
    const std::vector<FaultPlace> places = places_of(workload_.operation, observation_);
    for (const FaultPlace& place : places) faults_at(place);
    absences(places);
    for (const std::string& part : context_.scope.parts) faults_of_part(part, places);
    faults_of_role(TargetKind::Leader, topology_.leaders);
    faults_of_role(TargetKind::Follower, topology_.followers);
    faults_of_workload(places);
    for (const Situation& at : network_situations(context_, places, out_.not_planned))
      offer(at.site, at);
    wear(places);
    closing();
    out_.cells = checked_cells(explored_, workload_, observation_, std::move(out_.cells));
    note_omissions(context_, places, out_);
    CellPlan sourced = SourcedCells(explored_, context_.scope, workload_, observation_).first();
    std::ranges::move(sourced.cells, std::back_inserter(out_.cells));
    std::ranges::move(sourced.not_planned, std::back_inserter(out_.not_planned));
    std::ranges::move(idle_tap_gaps(topology_, observation_, out_.cells),
                      std::back_inserter(out_.cells));
    if (explored_.system->leader && topology_.leaders.empty())
      out_.not_planned.emplace_back(
          "faults of the leader as such: a part that can lead is in pods, or may not be hit");
    return std::move(out_);
  }

  // A fault at an answer leaves the most undone. The calls that only a recovery makes come first.
  std::vector<Cell> second_faults(Cell first, std::vector<Step> recovery) {
    const auto is_usual = [this](const Step& step) {
      return has_point(observation_.steps, step.point);
    };
    std::erase_if(recovery, [&](const Step& step) {
      const bool is_background = has_point(observation_.background, step.point);
      // While a member restarts, the usual messages are those of the others.
      if (workload_.quorum && (is_usual(step) || is_background)) return true;
      return step.kind != StepKind::Answer || !is_sent_by_part(step) ||
             (is_background && !is_usual(step));
    });
    std::ranges::stable_partition(recovery, std::not_fn(is_usual));
    // A relay passes a member's messages on to the others, and those must stay up.
    if (workload_.quorum && !first.result.victim_names.empty()) {
      CellRule& crash = first.rules.front();
      crash.target = {TargetKind::Part, first.result.victim_names.front()};
      crash.among.clear();
      crash.other_instance = true;
    }
    for (const Step& step : recovery) {
      Situation at = message_at({first.result.point, &step});
      at.victim = first.victim;
      at.first = &first;
      offer(Site::Recovery, at);
    }
    return checked_cells(explored_, workload_, observation_, std::move(out_.cells));
  }

  // A member of a quorum is killed only in its own recovery, because the first fault may have used
  // up the spare ones.
  std::vector<Cell> provoked_faults(Cell first, const Step& step) {
    if (!is_message(step) && !has_own_work(step.via)) return {};
    if (!is_message(step)) aim_restarts_at(step.via, first);
    const FaultPlace place{first.result.point, &step};
    const auto offer_after_first = [&](Site site, Situation at) {
      at.victim = first.victim;
      at.first = &first;
      offer(site, at);
    };
    const auto can_be_hit = [this](const std::string& part) {
      return topology_.takes_signals(part);
    };
    std::optional<Situation> sender = party_at(place, TargetKind::Sender, step.senders);
    // A member that has been away for long enough to need a failover can return at once.
    const auto is_long = [&](const CellRule& rule) {
      return duration_ms(rule) >= sender->length_ms;
    };
    if (sender && std::ranges::any_of(first.rules, is_long)) sender->length_ms = kQuickRestartMs;
    if (sender && changes_state(step.access) && !(workload_.quorum && is_message(step)) &&
        std::ranges::all_of(step.senders, can_be_hit))
      offer_after_first(Site::ProvokedSender, *sender);
    if (is_message(step))
      offer_after_first(is_wait(step) ? Site::ProvokedAnswer : Site::ProvokedRequest,
                        message_at(place));
    for (Cell& cell : out_.cells) {
      cell.changes_disk = first.changes_disk;
      if (step.irreversible) cell.danger = kAtEffect - kPerQuickStep;
    }
    return std::move(out_.cells);
  }

 private:
  // ---- from a situation to its cells ----

  void offer(Site site, Situation at) {
    at.site = site;
    for (const ExploredKind* kind : kinds_) {
      if (std::ranges::count(kind->sites, site) == 0 || !context_.scope.allows(kind->name))
        continue;
      at.aim.kind = kind->name;
      std::optional<CellDraft> draft = kind->cell(context_, at);
      if (!draft) continue;
      for (const std::string& part : at.cut_off) add_probe(part, *draft);
      if (std::ranges::count(out_.cells, draft->rules, &Cell::rules) > 0) continue;
      draft->extra_cost_ms += observation_.operation_ms / 2;
      Cell& cell = out_.cells.emplace_back(cell_of(at.place.row, at.victim, std::move(*draft)));
      cell.changes_disk = kind->role == KindRole::Disk;
      cell.tier = tier_of(*kind, at);
      cell.extends_plan =
          kind->role == KindRole::Crash && site == Site::Sender && at.place.is_effect;
      if (site == Site::Absence) add_duration_to_id(cell);
    }
  }

  // The others carry on without a member that never connects again, so only a probe shows that.
  void add_probe(const std::string& part, CellDraft& draft) const {
    const std::optional<Quorum>& quorum = workload_.quorum;
    if (!is_member(part) || !quorum->probe) return;
    if (const std::optional<CellRule> probe = quorum->probe(context_, part)) {
      draft.rules.push_back(*probe);
      draft.extra_cost_ms += quorum->away_ms();
    }
  }

  // ---- victims ----

  [[nodiscard]] bool is_member(const std::string& part) const { return context_.is_member(part); }

  // Unlike a database or a broker.
  [[nodiscard]] bool has_own_work(const std::string& part) const {
    return is_member(part) || (!topology_.is_dependency(part) && !only_answers(observation_, part));
  }

  // The sender or the receiver. Any replica may turn out to be the one, also one that the
  // observation did not see.
  [[nodiscard]] std::optional<Situation> party_at(const FaultPlace& place, TargetKind party,
                                                  Names seen) const {
    const auto is_spared = [this](const std::string& part) {
      return !topology_.takes_signals(part);
    };
    std::erase_if(seen, is_spared);
    if (seen.empty()) return std::nullopt;
    Names among = context_.scope.parts;
    std::erase_if(among, [&](const std::string& part) {
      return is_spared(part) ||
             (party == TargetKind::Sender && lists(place.step->other_senders, part));
    });
    const auto member = [this](const std::string& part) { return is_member(part); };
    if (std::ranges::all_of(seen, member)) std::erase_if(among, std::not_fn(member));
    Situation at = situation_at(place, {party});
    if (among.size() < topology_.parts.size()) at.aim.among = std::move(among);
    at.length_ms = down_ms(context_, seen);
    return at;
  }

  [[nodiscard]] Situation part_at(const FaultPlace& place, const std::string& part) const {
    Situation at = situation_at(place, {TargetKind::Part, part});
    at.length_ms = down_ms(context_, {part});
    return at;
  }

  [[nodiscard]] static Situation message_at(const FaultPlace& place) {
    return situation_at(place, {TargetKind::Tap, place.step->via});
  }

  // A step of a recovery does not say who sent it. The run's own calls may pass a tap too.
  [[nodiscard]] bool is_sent_by_part(const Step& step) const {
    const auto can_be_hit = [this](const std::string& part) {
      return topology_.takes_signals(part);
    };
    bool in_scope = false;
    for (const Step& usual : observation_.steps) {
      const bool by_part = !usual.client && std::ranges::any_of(usual.senders, can_be_hit);
      if (usual.point == step.point) return by_part;
      in_scope = in_scope || (usual.via == step.via && by_part);
    }
    return in_scope && !workload_.own_taps.contains(step.via);
  }

  // ---- situations ----

  // To kill the receiver of a request is to lose that request and to kill it at any time, which
  // are cells of their own. A dependency is not under test, so it is hit only where that matters.
  void faults_at(const FaultPlace& place) {
    const Step& step = *place.step;
    const bool is_answer = step.kind == StepKind::Answer;
    const Spared& spared = step.spared;
    const std::optional<Situation> sender = party_at(place, TargetKind::Sender, step.senders);
    const auto member = [this](const std::string& part) { return is_member(part); };
    if (is_round(place)) rounds_at(place);
    // The rounds have the kill of each member, but only this one gets second faults.
    const bool is_covered =
        is_round(place) && std::ranges::all_of(step.senders, member) && !place.is_effect;
    if (sender && spared.kill == KillSpared::No && !is_covered) offer(Site::Sender, *sender);
    if (sender && step.irreversible && step.kind != StepKind::Request)
      offer(Site::AfterEffect, *sender);
    Names receivers = step.receivers;
    std::erase_if(receivers, [&](const std::string& part) {
      return is_member(part) ? is_round(place)
                             : !step.irreversible && topology_.is_dependency(part);
    });
    const std::optional<Situation> receiver = party_at(place, TargetKind::Receiver, receivers);
    if (receiver && is_answer && !place.background && !spared.receiver)
      offer(Site::Receiver, *receiver);
    if (is_message(step) && !spared.loss)
      offer(is_answer ? Site::Answer : Site::Request, message_at(place));
    if (step.kind == StepKind::Request && !place.background && !spared.change)
      offer(Site::Change, message_at(place));
    if (sender && is_paused_at(place)) {
      Situation wait = *sender;
      wait.length_ms = pause_ms(context_, place);
      wait.is_absence = wait.length_ms > std::max(context_.scope.pause_ms, sender->length_ms);
      offer(Site::Wait, wait);
    }
    if (is_message(step) && (!is_answer || step.irreversible) && !place.background && !spared.delay)
      offer(Site::SlowCall, message_at(place));
  }

  // Where several members pass one point, each is killed at a message of its own.
  void rounds_at(const FaultPlace& place) {
    const Step& step = *place.step;
    for (const std::string& part : context_.scope.parts) {
      if (!is_member(part) || !topology_.takes_signals(part) || !is_party(step, part)) continue;
      Situation at = part_at(place, part);
      const bool sends = lists(step.senders, part);
      if ((sends ? step.senders : step.receivers).size() > 1)
        at.aim = {.target = {sends ? TargetKind::Sender : TargetKind::Receiver},
                  .among = {part},
                  .trigger = at.aim.trigger};
      offer(Site::Round, at);
    }
  }

  // Each begins at the last effect, or at a member's last round, where the most is left undone.
  void absences(const std::vector<FaultPlace>& places) {
    const auto offer_absence = [this](Situation at, const Names& parts) {
      at.length_ms = absence_ms(context_, parts);
      at.is_absence = true;
      offer(Site::Absence, at);
    };
    const std::vector<const FaultPlace*> effects = first_and_last_effect(places);
    const FaultPlace effect = effects.empty() ? FaultPlace{} : *effects.back();
    // Which replica does the work may differ from copy to copy.
    if (effect.step != nullptr && may_have_standby(context_, *effect.step)) {
      if (const auto sender = party_at(effect, TargetKind::Sender, effect.step->senders))
        offer_absence(*sender, effect.step->senders);
    }
    for (const std::string& part : context_.scope.parts) {
      if (!topology_.takes_signals(part)) continue;
      const FaultPlace* own = nullptr;
      for (const FaultPlace& place : places) {
        if (!is_member(part) || !is_round(place) || !is_party(*place.step, part)) continue;
        if (own == nullptr || place.step->irreversible || !own->step->irreversible) own = &place;
      }
      Situation at = part_at(own == nullptr ? effect : *own, part);
      at.cut_off = {part};
      offer_absence(at, {part});
    }
  }

  // After the first answer, no lease has to end before the operation goes on.
  void wear(const std::vector<FaultPlace>& places) {
    const auto first = std::ranges::find_if(places, [](const FaultPlace& place) {
      return is_round(place) && place.step->kind == StepKind::Answer && !place.step->client;
    });
    if (first != places.end()) offer(Site::Wear, message_at(*first));
  }

  // The quickest restart of each part with work of its own, and then each member is needed.
  void closing() {
    const auto restarts = [](const Cell& cell) {
      return fault::find_fault(cell.rules.front().kind)->ends_victim();
    };
    std::vector<Cell> plan = std::exchange(out_.cells, {});
    for (const ExploredPart& part : topology_.parts) {
      if (!part.in_scope || !has_own_work(part.name)) continue;
      Situation at = situation_at({}, {TargetKind::Part, part.name});
      at.length_ms = kQuickRestartMs;
      if (part.takes_signals()) offer(Site::AnyTime, at);
      if (part.in_pods) offer(Site::Pods, at);
      if (const auto cell = std::ranges::find_if(out_.cells, restarts); cell != out_.cells.end()) {
        add_duration_to_id(plan.emplace_back(cell_of("", at.victim, {{cell->rules.front()}})));
        plan.back().tier = Tier::Closing;
      }
      out_.cells.clear();
    }
    const std::optional<Quorum>& quorum = workload_.quorum;
    if (const auto probe = quorum && quorum->probe ? quorum->probe(context_, "") : std::nullopt)
      plan.emplace_back(cell_of("", {}, {{*probe}, 0, 2 * quorum->away_ms()})).tier = Tier::Closing;
    out_.cells = std::move(plan);
  }

  void faults_of_role(TargetKind role, const Names& parts) {
    if (parts.empty()) return;
    Situation at = situation_at({}, {role});
    at.aim.among = parts;
    at.length_ms = down_ms(context_, parts);
    offer(Site::Role, at);
  }

  void faults_of_part(const std::string& name, const std::vector<FaultPlace>& places) {
    if (!topology_.takes_signals(name)) return;
    const ExploredPart& part = *std::ranges::find(topology_.parts, name, &ExploredPart::name);
    offer(part.is_dependency ? Site::Dependency : Site::AnyTime, part_at({}, name));
    if (part.is_dependency) return;
    const std::vector<const FaultPlace*> effects = first_and_last_effect(places);
    // A part that takes no part in the irreversible call may be needed to record it.
    if (!effects.empty() && !is_member(name)) {
      const Step& step = *effects.back()->step;
      if (!step.senders.empty() && !lists(step.senders, name) && !lists(step.receivers, name))
        offer(Site::Bystander, part_at(*effects.back(), name));
    }
    if (!part.has_disposable_data || part.is_remote) return;
    faults_before_sync(name, places);
    faults_at_promises(name, promises(places));
    offer(Site::Data, part_at({}, name));
  }

  // A part that syncs on a timer would often do so while a fault at a message is being injected.
  void faults_before_sync(const std::string& part, const std::vector<FaultPlace>& places) {
    const FaultPlace* chosen = nullptr;
    bool syncs_in_operation = false;
    for (const FaultPlace& place : places) {
      const std::optional<experiment::CallPoint> call =
          experiment::parse_call_point(place.step->point);
      if (!call || call->part != part || call->call != "fsync" || call->after) continue;
      syncs_in_operation = syncs_in_operation || !place.background;
      if (chosen == nullptr || (place.background && !chosen->background)) chosen = &place;
    }
    if (chosen == nullptr || std::ranges::count(promises(places), chosen) > 0) return;
    Situation at = part_at(*chosen, part);
    at.aim.other_instance = false;
    offer(syncs_in_operation ? Site::Sync : Site::TimedSync, at);
  }

  // Where something must be on disk. Each fault of a disk needs a run of its own, so they are few.
  [[nodiscard]] std::vector<const FaultPlace*> promises(
      const std::vector<FaultPlace>& places) const {
    std::vector<const FaultPlace*> out = first_and_last_effect(places);
    if (workload_.operation.effect != Effect::LaterCall) return out;
    // What was accepted must be on disk by then. That includes what precedes the effect.
    if (const FaultPlace* accepted = place_after_acceptance(places)) {
      if (out.size() > 1) out.erase(out.begin());
      if (std::ranges::count(out, accepted) == 0) out.insert(out.begin(), accepted);
    }
    return out;
  }

  [[nodiscard]] const FaultPlace* place_after_acceptance(
      const std::vector<FaultPlace>& places) const {
    for (const FaultPlace& place : places) {
      if (place.step->client && place.step->kind == StepKind::AfterCall) return &place;
    }
    const auto later = std::ranges::find_if(places, [this](const FaultPlace& place) {
      return !place.background && !place.polled && place.step->at_ms > observation_.accepted_ms;
    });
    return later == places.end() ? nullptr : &*later;
  }

  void faults_at_promises(const std::string& part, const std::vector<const FaultPlace*>& places) {
    if (places.empty()) offer(Site::LastPromise, part_at({}, part));
    for (const FaultPlace* place : places) {
      Situation at = part_at(*place, part);
      // One of several replicas may never be the sender again.
      if (place->step->senders == Names{part} && !is_member(part))
        at.aim = {.target = {TargetKind::Sender}, .among = {part}, .trigger = at.aim.trigger};
      offer(place == places.back() ? Site::LastPromise : Site::EarlyPromise, at);
    }
  }

  void faults_of_workload(const std::vector<FaultPlace>& places) {
    const std::vector<const FaultPlace*> effects = first_and_last_effect(places);
    for (const std::string& member : workload_.quorum ? workload_.quorum->members : Names{}) {
      if (topology_.takes_signals(member))
        offer(Site::Member, part_at(effects.empty() ? FaultPlace{} : *effects.front(), member));
    }
    offer(Site::Workload, {});
    if (workload_.not_planned) out_.not_planned = workload_.not_planned(context_);
    if (workload_.recognises_repeats)
      offer(Site::Client, situation_at({}, {TargetKind::Workload, kClientTarget}));
    else
      out_.not_planned.emplace_back("faults of the client: the service could not recognise them");
  }

  const experiment::Experiment& explored_;
  const WorkloadCells& workload_;
  const Observation& observation_;
  const Topology topology_;
  const PlanContext context_;
  const std::vector<const ExploredKind*> kinds_ = explored_kinds(workload_);
  CellPlan out_;
};

}  // namespace

CellPlan plan_cells(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                    const WorkloadCells& workload, const Observation& observation) {
  return Planner(explored, scope, workload, observation).first_faults();
}

std::vector<Cell> plan_second_faults(const experiment::Experiment& explored,
                                     const experiment::ExploreScope& scope,
                                     const WorkloadCells& workload, const Observation& observation,
                                     const Cell& first, const std::vector<Step>& recovery) {
  return Planner(explored, scope, workload, observation).second_faults(first, recovery);
}

std::vector<Cell> draft_provoked_faults(const experiment::Experiment& explored,
                                        const experiment::ExploreScope& scope,
                                        const WorkloadCells& workload,
                                        const Observation& observation, const Cell& first,
                                        const Step& provoked) {
  return Planner(explored, scope, workload, observation).provoked_faults(first, provoked);
}

Cell gap_cell(const std::string& name, const std::string& reason) {
  Cell cell = labelled_gap(name);
  cell.sentence = "Missing for a pass: " + name;
  cell.result.status = record::CellStatus::Unproven;
  cell.result.reason = reason;
  cell.danger = kUnlikely;
  cell.attempts = kMostAttempts;
  return cell;
}

}  // namespace roulette::chaos::explore
