// See required_cells.h. docs/audit/evidence.md has the same list for auditors.
#include "chaos/evidence/exploration/required_cells.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "chaos/explore/idle_taps.h"
#include "chaos/explore/kind_table.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/observe/recovery_calls.h"
#include "chaos/explore/places.h"
#include "chaos/explore/takeover_steps.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

using explore::Cell;
using explore::CellRule;
using explore::CellTarget;
using explore::Site;
using explore::Step;
using explore::TargetKind;
using Names = std::vector<std::string>;
using Sentences = std::vector<std::string>;

constexpr char kKill[] = "SIGKILL";
constexpr char kTerminate[] = "SIGTERM";
constexpr char kPowerLoss[] = "power-loss";
constexpr char kLoseAnswer[] = "lose-answer";
constexpr char kErrorAnswer[] = "error-answer";
constexpr char kProbeHoldMs[] = "hold_ms";
constexpr std::ptrdiff_t kEnoughSecondFaults = 8;  // points of one recovery, before version 4
constexpr std::uint64_t kAllLengthsVersion = 3;    // older ones need only the length of a pause
constexpr std::uint32_t kEnoughDelayMs = 25'000;

// At least `explore.pause_ms`. A cut or a delay of a signer needs only half of `outage_ms`.
// Down: see least_down_ms(). Outage: as a pause where has_outages(), else any.
enum class CellLength : std::uint8_t { Any, Pause, Cut, Delay, Down, Outage };

struct BuiltInCell {
  std::string_view kind;
  Site site = Site::Workload;
  CellLength length = CellLength::Any;
  bool (RequiredSites::*is_needed)(const RequiredSite&) const = nullptr;  // null: at each such site
};

constexpr BuiltInCell kBuiltInCells[] = {
    {kKill, Site::Sender, CellLength::Down},
    {kKill, Site::Receiver, CellLength::Down},
    {kKill, Site::Dependency},
    {kKill, Site::AnyTime, CellLength::Down},
    {kKill, Site::Bystander},
    {kTerminate, Site::Sender, CellLength::Down},
    {kKill, Site::Role, CellLength::Down},
    {kKill, Site::ProvokedSender},
    {kTerminate, Site::AnyTime, CellLength::Down},
    {kTerminate, Site::Role, CellLength::Down},
    {"SIGSTOP", Site::Role, CellLength::Pause},
    {"SIGSTOP", Site::Wait, CellLength::Pause},
    {"SIGSTOP", Site::AnyTime, CellLength::Pause},
    {kPowerLoss, Site::Sync, CellLength::Down},
    {kPowerLoss, Site::TimedSync, CellLength::Down},
    {kPowerLoss, Site::EarlyPromise, CellLength::Down},
    {kPowerLoss, Site::LastPromise, CellLength::Down},
    {"rolled-back", Site::Data, CellLength::Down},
    {"wiped", Site::Data, CellLength::Down},
    {"lose-request", Site::Request},
    {"lose-request", Site::ProvokedRequest},
    {kLoseAnswer, Site::Answer},
    {kLoseAnswer, Site::ProvokedAnswer},
    {"delay", Site::SlowCall, CellLength::Delay},
    {"duplicate", Site::Client},
    {"late-retry", Site::Client, CellLength::Pause},
    {"evict-pod", Site::Pods},
    {"delete-pod", Site::Pods},
    {"partition", Site::Cut, CellLength::Cut},
    {"inbound-partition", Site::EffectRequest, CellLength::Cut},
    {"black-hole", Site::EffectRequest, CellLength::Cut},
    {"connection-reset", Site::EffectAnswer, CellLength::Outage},
    {"connection-reset", Site::Cut, CellLength::Outage},
    {kErrorAnswer, Site::Change, CellLength::Any, &RequiredSites::needs_error},
    {kErrorAnswer, Site::Answer, CellLength::Any, &RequiredSites::needs_error},
    {kErrorAnswer, Site::ProvokedRequest, CellLength::Any, &RequiredSites::needs_provoked_error},
    {"reject-broadcast", Site::Change, CellLength::Any, &RequiredSites::needs_rejection},
    {"overtake", Site::Change, CellLength::Any, &RequiredSites::needs_overtaking},
    {"overtake", Site::Answer, CellLength::Any, &RequiredSites::needs_overtaking},
};

bool has_outages(const explore::WorkloadCells& workload, std::uint64_t version) {
  return version >= explore::kSurveyVersion &&
         workload.operation.effect == explore::Effect::LaterCall;
}

std::uint32_t least_length_ms(CellLength length, std::uint32_t pause_ms,
                              const explore::WorkloadCells& workload, std::uint64_t version) {
  if (length == CellLength::Pause) return pause_ms;
  if (length == CellLength::Outage) return has_outages(workload, version) ? pause_ms : 0;
  if (length == CellLength::Any || version < kAllLengthsVersion) return 0;
  const std::uint32_t out =
      workload.quorum ? std::min(pause_ms, workload.quorum->outage_ms / 2) : pause_ms;
  return length == CellLength::Delay ? std::min(out, kEnoughDelayMs) : out;
}

// A workload's own fault that has a length lasts as long as its hold may.
std::uint32_t least_own_length_ms(const std::string& name, std::uint32_t pause_ms,
                                  const explore::WorkloadCells& workload, std::uint64_t version) {
  const fault::FaultKind* kind = fault::find_fault(name);
  if (version < kAllLengthsVersion || !workload.hold || kind == nullptr) return 0;
  const bool has_length = std::ranges::any_of(
      kind->parameters,
      [](const fault::FaultParameter& one) { return one.name == explore::kForMs; });
  return has_length ? std::min(pause_ms, workload.hold->most_ms) : 0;
}

bool needs_termination(Site site, const explore::FaultPlace& place, std::uint64_t version) {
  if (version < explore::kFoldedVersion) return site == Site::Sender && !place.background;
  return site != Site::Sender || place.is_effect || (place.is_hand_over && is_wait(*place.step));
}

std::vector<const Step*> required_steps(const RequiredSite& site) {
  return site.anywhere ? std::vector<const Step*>() : site.steps;
}

// Empty if there is none.
std::string second_kind_of(const explore::CellRules& rules) {
  const auto second = std::ranges::find(rules, true, &CellRule::during_recovery);
  return second == rules.end() ? "" : second->kind;
}

bool is_long_enough(const CellRule& rule, std::uint32_t second_ms, std::uint32_t hold_ms) {
  if (rule.form != explore::RuleForm::Probe)
    return !rule.during_recovery || duration_ms(rule) >= second_ms;
  const auto held = rule.parameters.find(kProbeHoldMs);
  return (held == rule.parameters.end() ? 0 : held->second) >= hold_ms;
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
  if (victim.kind == TargetKind::Leader) return " for the leader";
  if (victim.kind == TargetKind::Follower) return " for a follower";
  if (victim.kind == TargetKind::Host) return " for the host " + victim.name;
  return victim.name.empty() ? "" : " for " + victim.name;
}

}  // namespace

bool begin_alike(const Cell& one, const Cell& other) {
  return !one.rules.empty() && !other.rules.empty() &&
         kind_of(one.rules.front()) == kind_of(other.rules.front()) &&
         one.rules.front().trigger == other.rules.front().trigger;
}

RequiredCells::RequiredCells(const explore::Exploration& exploration,
                             const experiment::Experiment& explored,
                             const experiment::ExploreScope& scope,
                             const explore::WorkloadCells& workload)
    : version_(exploration.version),
      passes_(explore::verdict_of(exploration) == judge::VerdictKind::Pass),
      cells_(exploration.cells),
      observation_(exploration.observation),
      scope_(scope),
      workload_(workload),
      topology_(explore::topology_of(explored, scope, workload)) {
  if (workload.required) workload_kinds_ = workload.required(scope, topology_);
  for (const explore::ExploredKind* kind : explore::explored_kinds(workload)) {
    const bool is_fixed =
        kind->name == explore::kRollingRestart ||
        std::ranges::count(kBuiltInCells, std::string_view(kind->name), &BuiltInCell::kind) > 0 ||
        std::ranges::count(workload_kinds_, kind->name, &explore::RequiredKind::kind) > 0;
    if (!is_fixed && scope.allows(kind->name)) other_kinds_.push_back(kind);
  }
}

// A member that the others can spare stays down for longer than the outage that the file allows.
// The file states no other downtime. `step` is null only for a part or a role.
std::uint32_t RequiredCells::least_down_ms(const CellTarget& victim, const Step* step) const {
  if (version_ < kAllLengthsVersion || !workload_.quorum) return 0;
  Names parts{victim.name};
  if (victim.kind == TargetKind::Sender) parts = step->senders;
  if (victim.kind == TargetKind::Receiver) parts = step->receivers;
  if (victim.kind == TargetKind::Leader) parts = topology_.leaders;
  if (victim.kind == TargetKind::Follower) parts = topology_.followers;
  const auto is_spare = [this](const std::string& part) {
    return workload_.quorum->can_spare(part) && topology_.takes_signals(part);
  };
  return std::ranges::any_of(parts, is_spare) ? workload_.quorum->away_ms() : 0;
}

// A poll with the same trigger may have another sender.
std::uint32_t RequiredCells::least_down_ms(const CellRule& kill_of_sender) const {
  std::optional<std::uint32_t> out;
  for (const RequiredSites::Point& point : sites_.points()) {
    if (!is_at(kill_of_sender, point.step)) continue;
    const std::uint32_t ms = least_down_ms({TargetKind::Sender}, point.step);
    out = std::min(out.value_or(ms), ms);
  }
  return out.value_or(0);
}

// ---- the cells of a site, unless the scope leaves their kind out ----

void RequiredCells::add_built_in(const RequiredSite& site, List& out) const {
  if (site.site == Site::Data && !scope_.allows(kKill)) return;
  for (const BuiltInCell& cell : kBuiltInCells) {
    const std::string kind(cell.kind);
    if (cell.site != site.site || !scope_.allows(kind)) continue;
    if (cell.is_needed != nullptr && !(sites_.*cell.is_needed)(site)) continue;
    if (kind == kTerminate &&
        !needs_termination(site.site, sites_.place_of(site.steps.back()), version_))
      continue;
    if (cell.length == CellLength::Outage && site.site == Site::Cut &&
        (site.victim.kind != TargetKind::Tap || !has_outages(workload_, version_)))
      continue;
    if (kind == kPowerLoss && explore::lists(observation_.not_intercepted, site.victim.name))
      continue;
    std::uint32_t least_ms =
        cell.length == CellLength::Down
            ? least_down_ms(site.victim, site.steps.back())
            : least_length_ms(cell.length, scope_.pause_ms, workload_, version_);
    if (kind == "SIGSTOP" && site.site != Site::Wait && version_ >= explore::kTakeoverPausesVersion)
      least_ms =
          std::max({least_ms, scope_.takeover_pause_within(least_down_ms(site.victim, nullptr)),
                    explore::spare_instance_pause_ms({scope_, workload_, topology_, observation_},
                                                     site.victim.name)});
    out.push_back({kind, site.victim, required_steps(site), least_ms});
  }
}

void RequiredCells::add_rolling_restart(const RequiredSite& site, List& out) const {
  if (site.site != Site::Workload || !scope_.allows(explore::kRollingRestart) ||
      !scope_.allows(kTerminate))
    return;
  if (const std::string first = sites_.first_of_rolling_restart(); !first.empty())
    out.push_back({explore::kRollingRestart, {TargetKind::Part, first}});
}

void RequiredCells::add_of_workload(const RequiredSite& site, List& out) const {
  for (const explore::RequiredKind& own : workload_kinds_) {
    if (!own.is_needed || !scope_.allows(own.kind)) continue;
    const bool has_lengths = version_ >= kAllLengthsVersion;
    const std::uint32_t own_ms =
        least_own_length_ms(own.kind, scope_.pause_ms, workload_, version_);
    if (!own.follows_kill && site.site == Site::Workload)
      out.push_back({.kind = own.kind,
                     .victim = own.victim,
                     .least_ms = std::max(own_ms, least_down_ms(own.victim, nullptr)),
                     .least_hold_ms = has_lengths ? own.least_hold_ms : 0});
    if (own.follows_kill && site.site == Site::AfterEffect && scope_.allows(kKill) &&
        (!own.precedes_restart || sites_.can_keep_down_after_effect(*site.steps.back())))
      out.push_back(
          {kKill, site.victim, site.steps, has_lengths ? own.least_down_ms : 0, own.kind, own_ms});
  }
}

// The rules that the kinds of plug-ins have in this situation.
std::vector<explore::CellRules> RequiredCells::other_cells(explore::Situation at) const {
  const explore::PlanContext context{scope_, workload_, topology_, observation_};
  at.length_ms = scope_.pause_ms;
  std::vector<explore::CellRules> out;
  for (const explore::ExploredKind* kind : other_kinds_) {
    if (std::ranges::count(kind->sites, at.site) == 0) continue;
    at.aim.kind = kind->name;
    if (std::optional<explore::CellDraft> draft = kind->cell(context, at))
      out.push_back(std::move(draft->rules));
  }
  return out;
}

// Their parameters are not compared, so a plug-in may change those.
void RequiredCells::add_of_other_kinds(const RequiredSite& site, List& out) const {
  explore::Situation at = explore::situation_at(sites_.place_of(site.steps.back()), site.victim);
  at.site = site.site;
  for (const explore::CellRules& rules : other_cells(at)) {
    Required& one = out.emplace_back(Required{kind_of(rules), rules.front().target});
    if (rules.front().trigger == at.aim.trigger) one.at = required_steps(site);
    one.second_kind = second_kind_of(rules);
  }
}

RequiredCells::List RequiredCells::at_sites(const RequiredSites::List& sites) const {
  List out;
  for (const RequiredSite& site : sites) {
    add_built_in(site, out);
    add_of_workload(site, out);
    add_rolling_restart(site, out);
    add_of_other_kinds(site, out);
  }
  return out;
}

// ---- what is lacking ----

bool RequiredCells::meets(const Cell& cell, const Required& required) {
  if (cell.rules.empty()) return false;
  const CellRule& rule = cell.rules.front();
  const auto is_there = [&](const Step* step) { return is_at(rule, step); };
  const auto lasts = [&](const CellRule& one) {
    return is_long_enough(one, required.least_second_ms, required.least_hold_ms);
  };
  return kind_of(cell.rules) == required.kind &&
         second_kind_of(cell.rules) == required.second_kind &&
         (required.victim.kind == TargetKind::None || hits(rule, required.victim)) &&
         (required.at.empty() || std::ranges::any_of(required.at, is_there)) &&
         duration_ms(rule) >= required.least_ms && std::ranges::all_of(cell.rules, lasts);
}

// A poll can have the trigger of an operation's step. Each of the two needs a cell of its own.
std::size_t RequiredCells::cells_needed(const Required& required, const List& all) {
  const auto step_of = [](const Required& one) {
    return one.at.size() == 1 ? one.at.front() : nullptr;
  };
  const Step* step = step_of(required);
  if (step == nullptr) return 1;
  std::set<const Step*> steps;
  for (const Required& other : all) {
    const Step* its = step_of(other);
    if (its != nullptr && other.kind == required.kind && other.victim == required.victim &&
        other.second_kind == required.second_kind && other.least_ms >= required.least_ms &&
        trigger_of(*its) == trigger_of(*step))
      steps.insert(its);
  }
  return steps.size();
}

Sentences RequiredCells::lacking() const {
  Sentences out = sites_.not_observed();
  for (const auto& tap : explore::idle_taps(topology_, observation_, cells_, !passes_))
    out.push_back("no message passed the tap " + tap.name);
  for (std::string& what : lacking_of(at_sites(sites_.all()))) out.push_back(std::move(what));
  return out;
}

// After whichever fault.
Names RequiredCells::kinds_at_provoked(const Step& step) const {
  const Cell any_first;
  Names out;
  for (const Site site : sites_.at_provoked(step)) {
    List built_in;
    add_built_in({site, {}, {&step}}, built_in);
    for (const Required& one : built_in) out.push_back(one.kind);
    explore::Situation at = explore::situation_at(
        {.step = &step}, site == Site::ProvokedSender ? CellTarget{TargetKind::Sender}
                                                      : CellTarget{TargetKind::Tap, step.via});
    at.site = site;
    at.first = &any_first;
    for (const explore::CellRules& rules : other_cells(at)) out.push_back(rules.back().kind);
  }
  return out;
}

Sentences RequiredCells::lacking_after(const explore::RunLessons& lessons) const {
  List pauses;
  for (const RequiredSite& site :
       lessons.pauses.lease_ms == 0 ? RequiredSites::List{} : sites_.all()) {
    if (site.site == Site::Wait) add_built_in(site, pauses);
  }
  for (Required& pause : pauses) pause.least_ms = lessons.pauses.lease_ms + 1;
  Sentences out = lacking_of(pauses);
  for (const explore::ProvokedStep& provoked : lessons.provoked) {
    for (const std::string& kind : kinds_at_provoked(provoked.step)) {
      const auto ends_with_it = [&](const Cell& cell) {
        return !cell.rules.empty() && cell.rules.back().during_recovery &&
               cell.rules.back().kind == kind && is_at(cell.rules.back(), &provoked.step) &&
               (version_ < explore::kAllRecoveryCallsVersion || is_message(provoked.step) ||
                explore::ends_at_recovery_call(cell));
      };
      if (std::ranges::none_of(cells_, ends_with_it))
        out.push_back("no cell has " + kind + " at " + place_words(&provoked.step) +
                      ", which a fault provokes");
    }
  }
  return out;
}

Sentences RequiredCells::lacking_of(const List& all) const {
  Sentences out;
  for (const Required& one : all) {
    const auto is_it = [&](const Cell& cell) { return meets(cell, one); };
    const auto listed = static_cast<std::size_t>(std::ranges::count_if(cells_, is_it));
    if (listed >= cells_needed(one, all)) continue;
    const std::uint32_t more_ms = std::max(one.least_second_ms, one.least_hold_ms);
    record::note_once(out, (listed == 0 ? "no cell has " : "too few cells have ") + one.kind +
                               victim_words(one.victim) +
                               (one.at.empty() ? "" : " at " + place_words(one.at.front())) +
                               (one.least_ms == 0 ? "" : formatted(" (%u ms)", one.least_ms)) +
                               (one.second_kind.empty() ? "" : ", and then " + one.second_kind) +
                               (more_ms == 0 ? "" : formatted(" (%u ms)", more_ms)));
  }
  return out;
}

// ---- second faults ----

bool RequiredCells::needs_second_faults(const Cell& cell) const {
  return explore::is_plain_crash(workload_, cell) &&
         sites_.hits_sender_of_effect(cell.rules.front());
}

Sentences RequiredCells::lacking_in(const std::vector<Step>& recovery, const Cell& first) const {
  const auto point_of = [](const CellRule& rule) {
    return rule.trigger ? rule.trigger->point : std::string();
  };
  std::map<std::string, std::set<std::string>> listed;  // by point: the kinds of second faults
  const auto is_too_short = [&,
                             down_ms = least_down_ms(first.rules.front())](const CellRule& rule) {
    return rule.kind == first.rules.front().kind && duration_ms(rule) < down_ms;
  };
  for (const Cell& cell : cells_) {
    if (begin_alike(cell, first) && cell.rules.back().during_recovery &&
        std::ranges::none_of(cell.rules, is_too_short))
      listed[point_of(cell.rules.back())].insert(cell.rules.back().kind);
  }
  // The points of another recovery from the same trigger do not count.
  const auto is_listed = [&listed](const Step& step) { return listed.contains(step.point); };
  const bool has_enough = version_ < explore::kSurveyVersion &&
                          std::ranges::count_if(recovery, is_listed) >= kEnoughSecondFaults;
  Sentences out;
  const auto require = [&](const std::string& kind, const std::string& point) {
    if (listed.contains(point) && listed.at(point).contains(kind)) return;
    record::note_once(out, "no cell has " + kind + (point.empty() ? "" : " at " + point) +
                               " during the recovery from " + first.result.id);
  };
  for (const Step& step : recovery) {
    if (!sites_.is_part_of_recovery(step) || (has_enough && !is_listed(step))) continue;
    if (scope_.allows(kKill)) require(first.rules.front().kind, step.point);
    if (scope_.allows(kLoseAnswer) && !has_point(observation_.steps, step.point))
      require(kLoseAnswer, step.point);
    explore::Situation at = explore::situation_at({.step = &step}, {TargetKind::Tap, step.via});
    at.site = Site::Recovery;
    at.victim = {TargetKind::Sender};
    at.first = &first;
    for (const explore::CellRules& rules : other_cells(at)) {
      if (rules.back().during_recovery) require(rules.back().kind, point_of(rules.back()));
    }
  }
  return out;
}

// ---- what needs no cell ----

Sentences RequiredCells::not_covered() const {
  std::map<std::string, Names> points;  // by reason
  for (const RequiredSites::Point& point : sites_.points()) {
    const auto is_there = [&](const Cell& cell) {
      return !cell.rules.empty() && is_at(cell.rules.front(), point.step);
    };
    // spared_sentences() has the reason.
    if (point.step->spared.kill != explore::KillSpared::No) continue;
    if (std::ranges::any_of(cells_, is_there) || !at_sites(sites_.at_point(point)).empty())
      continue;
    const char* reason = point.excuse != nullptr ? point.excuse
                         : sites_.can_be_hit(point.step->senders)
                             ? "`explore.skip` lists the kinds that apply"
                             : "the sender is not a part that may be hit";
    record::note_once(points[reason], point.step->point);
  }
  points["seen too seldom to wait for"] = observation_.rare;
  Names spared, unused = scope_.kinds;
  for (const explore::ExploredPart& part : topology_.parts) {
    if (!part.in_scope) spared.push_back(part.name);
  }
  for (const Cell& cell : cells_) {
    std::erase(unused, kind_of(cell.rules));
    std::erase(unused, second_kind_of(cell.rules));
  }
  Sentences out;
  const auto note = [&out](const char* what, const Names& names, const std::string& why) {
    if (!names.empty()) out.push_back(what + joined(names, ", ") + ": " + why);
  };
  note("faults of ", spared, "not listed under `explore.parts`");
  note("faults of operations that bypass the taps ", scope_.procedure_taps,
       "listed under `explore.procedure_taps`");
  note("pauses, delays and outages at the taps ", scope_.standby_taps,
       "listed under `explore.standby_taps`");
  note("kills at the rare calls and changes of the start of ", scope_.untested_repairs,
       "listed under `explore.untested_repairs`");
  if (version_ >= explore::kRecoveryCallsVersion)
    note("kills at the system calls of the recovery of ",
         explore::parts_without_own_work(topology_, workload_, observation_),
         "no work of their own was observed");
  else
    out.emplace_back(
        "kills at the system calls of a recovery: its version of explore.json has none");
  note("faults of the kinds ", scope_.skipped, "listed under `explore.skip`");
  note("faults of the kinds ", scope_.unrequested, "not listed under `explore.also`");
  note("faults of the kinds ", scope_.unapproved, "the approval does not name them");
  note("faults of the kinds ", unused, "the file allows them, but no cell has them");
  for (const auto& [reason, names] : points) note("faults at ", names, reason);
  for (std::string& what : explore::spared_sentences(observation_)) out.push_back(std::move(what));
  out.insert(out.end(), workload_.not_judged.begin(), workload_.not_judged.end());
  return out;
}

}  // namespace roulette::chaos::evidence
