// Parts that die although no fault ends them, and the state in which a run leaves each part: see
// part_victims.h.
//
// Invariants: a part is called down only if its control has seen that. A death that the part's own
// supervisor repairs is stated in the verdict, but does not by itself keep the run from passing.
#include <algorithm>
#include <utility>

#include "chaos/targets/system/part_victims.h"
#include "chaos/targets/system/tap_points.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kSlowLookInterval = milliseconds(500);
constexpr Duration kLeftDownLimit = seconds(3);  // a supervisor that we do not know may restart it
constexpr Duration kPastObjective = seconds(1);
constexpr std::size_t kMostReportedDeaths = 16;

// A unit's main process can change without a start, and a replicated part is several processes.
bool is_replaced(const Part& part, const Incarnation& was, const Incarnation& now) {
  return !part.plan().target.replicated && now.id != was.id &&
         (!now.start || now.start != was.start);
}

}  // namespace

void PartVictims::expect(Member& member, const Incarnation& now) {
  member.seen = now;
  member.down_since.reset();
  member.process.reset();
  if (!now.process) return;
  Result<HeldProcess> held = HeldProcess::hold_unread(now.process->pid);
  if (held && held->facts().same_as(*now.process)) member.process = std::move(held).value();
}

void PartVictims::note_death(const std::string& text, bool is_fatal) {
  Health& health = system_.health;
  const bool is_first_fatal = is_fatal && health.fatal_death.empty();
  const bool has_room = is_first_fatal || health.deaths.size() < kMostReportedDeaths;
  if (has_room && std::ranges::count(health.deaths, text) == 0) health.deaths.push_back(text);
  if (is_first_fatal) health.fatal_death = text;
}

void PartVictims::give_up(Member& member) {
  member.given_up = system_.health.stays_down = true;
  // Only a fault begins the time that the objective measures.
  const std::optional<std::uint32_t> within_ms = member.part.plan().returns_within_ms;
  if (member.faulted && within_ms)
    system_.health.overdue_at = std::max(
        system_.health.overdue_at, system_.loop.now() + milliseconds(*within_ms) + kPastObjective);
  changed_();
}

void PartVictims::look_for_deaths() {
  if (!has_started_) return;
  const bool looks_slowly = system_.loop.now() >= next_slow_look_;
  if (looks_slowly) next_slow_look_ = system_.loop.now() + kSlowLookInterval;
  for (auto& [name, member] : members_) {
    taps_.renew();
    if (auto* reporter = member.part.control().as<ReportsDeaths>()) {
      follow_reach(name, member);
      for (const std::string& what : reporter->take_deaths())
        note_death("part " + name + ": " + what, true);
    } else if (member.up && (member.seen || looks_slowly)) {
      follow(name, member);
    }
  }
}

// A cluster that does not answer for as long as an agent's lease counts as lost.
void PartVictims::follow_reach(const std::string& name, Member& member) {
  const std::string why = member.part.why_unknown();
  if (why.empty()) return member.unknown_since.reset();
  const Instant since = member.unknown_since.value_or(system_.loop.now());
  member.unknown_since = since;
  if (system_.health.loss.empty() && system_.loop.now() - since >= agent::kLease)
    system_.lose("the connection to part " + name + " was lost: " + why);
}

void PartVictims::follow(const std::string& name, Member& member) {
  if (member.process && !member.process->gone()) return;
  Part& part = member.part;
  const Result<Incarnation> now = part.control().find();
  if (!now && !member.process && !part.control().why_unknown().empty()) return;
  if (member.seen && (!now || is_replaced(part, *member.seen, *now))) {
    if (member.death.empty()) system_.record({.kind = record::PartLine::kDied, .part = name});
    member.death = "part " + name + " ended although no fault hit it" +
                   (now ? ", and was restarted" : ": " + now.error().message) + part.log_end();
    note_death(member.death, false);
  }
  if (now) return expect(member, *now);
  member.seen.reset();
  member.process.reset();
  // The part that a fault has hit may be the one that restarts it.
  const Instant looked = system_.loop.now();
  const Instant since = is_recovering() ? looked : member.down_since.value_or(looked);
  member.down_since = since;
  auto* restart = part.control().as<Restartable>();
  const bool is_left_down = restart != nullptr && restart->is_left_down();
  if (!part.has_exited() &&
      looked - since < (is_left_down ? kLeftDownLimit : return_limit_of(part)))
    return;
  member.up = false;
  member.dead = true;
  if (member.death.empty()) member.death = "part " + name + " is down: " + now.error().message;
  note_death(member.death, true);
  changed_();
}

// A witness that is restarted has forgotten what it saw, which would be held against the others.
void PartVictims::revive() {
  const experiment::SystemWorkload& workload = *system_.plan.workload;
  const bool measures_outage = workload.quorum_plan() != nullptr && workload.witness_url().empty();
  for (auto& [name, member] : members_) {
    if (!member.dead || member.given_up) continue;
    if (measures_outage || experiment::is_quorum_member(system_.plan, name) ||
        system_.observer->is_witness(member.part))
      give_up(member);
    else
      start_dead(name);
  }
}

void PartVictims::start_dead(const std::string& name) {
  Member& member = members_.at(name);
  if (member.awaited) return;
  auto* restart = member.part.control().as<Restartable>();
  const bool can_start =
      member.part.belongs_to_run() || (restart != nullptr && restart->is_left_down());
  if (std::exchange(member.was_revived, true) || !can_start) return give_up(member);
  if (member.disk) member.disk->restarts();
  const auto back = [this, &member](const Result<Incarnation>& now) {
    member.awaited = false;
    if (!now) {
      system_.check(now.error());
      return give_up(member);
    }
    expect(member, *now);
    member.up = member.was_restarted = true;
    member.dead = member.given_up = false;
    changed_();
    system_.observer->recovered();
  };
  const Status waits = member.part.bring_back(return_limit_of(member.part), back, true);
  member.awaited = waits.ok();
  if (!waits) back(waits.error());
}

bool PartVictims::may_lack_witness() const {
  return !system_.health.loss.empty() || std::ranges::any_of(members_, [this](const auto& one) {
    const Member& member = one.second;
    return (member.dead || member.given_up) &&
           (member.is_witness || system_.observer->is_witness_address(member.part.plan().ready));
  });
}

void PartVictims::account(Cleanup& out) {
  for (auto& [name, member] : members_) {
    Part& part = member.part;
    if (member.has_lost_data) out.left["data " + name] = "a fault has changed the data of " + name;
    const bool was_used = part.belongs_to_run() ? part.was_launched() : has_started_;
    if (!was_used) continue;
    if (const auto* replacer = part.control().as<ReplacesImages>()) {
      const std::string command = replacer->restore_by_hand();
      out.left["image " + name] =
          command.empty() ? "" : name + " may still have its upgrade (undo it: " + command + ")";
    }
    const Result<Incarnation> now = part.control().find();
    const std::string unknown = now ? "" : part.control().why_unknown();
    std::string& left = out.left["part " + name];
    if (!unknown.empty())
      left = "the state of " + name + " is unknown (" + unknown + ")";
    else if (part.belongs_to_run() && (now || member.has_survivors))
      left = name + " still runs" + (now ? " (" + now->description + ")" : " in part");
    else if (part.belongs_to_run())
      out.undone.push_back("stopped " + name);
    else if (!now)
      left = name + " is down (" + part.start_hint().substr(2) + ")";
    else
      account_for_running(name, member, out);
  }
}

void PartVictims::account_for_running(const std::string& name, Member& member, Cleanup& out) {
  if (member.was_restarted) out.undone.push_back("restarted " + name);
  if (member.was_paused && !member.may_be_paused) out.undone.push_back("resumed " + name);
  if (member.may_be_paused)
    out.left["part " + name] = "it is unknown whether " + name + " is still paused";
  else if (!member.up)
    out.left["part " + name] = name + " runs, but was not seen to recover";
  auto* restart = member.part.control().as<Restartable>();
  if (restart == nullptr) return;
  const Restartable::Changes changes = restart->changes();
  if (!changes.folder.empty()) out.left["folder " + name] = name + " " + changes.folder;
  if (changes.account.empty()) return;
  out.left["account " + name] = name + " " + changes.account;
  system_.trouble("part " + name + " " + changes.account + ": correct its `start`");
}

}  // namespace roulette::chaos::targets
