// See part_victims.h.
#include "chaos/targets/system/part_victims.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "chaos/targets/system/call_watch.h"
#include "chaos/targets/system/leader.h"
#include "chaos/targets/system/part_software.h"
#include "chaos/targets/system/tap_points.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kReturnLimit = seconds(60);      // for a part without an objective,
constexpr Duration kBeyondObjective = seconds(10);  // with one to say how late it was,
constexpr Duration kMaxReturnLimit = seconds(900);  // but not for ever
constexpr Duration kLastProbeLimit = seconds(5);    // for a part that is on its way back by itself
constexpr Duration kWaitAfterLoss = seconds(3);
constexpr Duration kRollBackLimit = seconds(3600);  // each container has a shorter one
constexpr Duration kLastProbeInterval = milliseconds(100);

void record_restart_calls(SystemState& system, const std::string& part, CallWatch& watch) {
  using record::PartLine;
  for (const auto& [call, at_us] : watch.take_restart_calls()) {
    PartLine line{.kind = PartLine::kRestartCall, .part = part, .point = call.name, .at_us = at_us};
    if (!call.paths.empty()) line.subject = call.paths.back();
    if (call.paths.size() > 1) line.from = call.paths.front();
    system.record(line);
  }
}

// A restart breaks the connections of a part's clients, so they come after it.
void list_after_servers(const experiment::SystemPlan& plan, const std::string& part,
                        std::set<std::string>& visited, std::vector<std::string>& order) {
  if (!visited.insert(part).second) return;
  for (const experiment::TapPlan& tap : plan.taps) {
    const experiment::PartPlan* server =
        tap.beside == part ? experiment::part_at(plan, "http://" + tap.to) : nullptr;
    if (server != nullptr) list_after_servers(plan, server->name, visited, order);
  }
  order.push_back(part);
}

}  // namespace

Duration PartVictims::return_limit_of(const Part& running) {
  const experiment::PartPlan& part = running.plan();
  const auto* restart = running.control().as<Restartable>();
  const Duration back_off = restart == nullptr ? Duration{} : restart->longest_back_off();
  const Duration least = std::max(kReturnLimit, seconds(part.start.within_s));
  if (!part.returns_within_ms) return least + back_off;
  return back_off +
         std::max(least, std::min(milliseconds(*part.returns_within_ms) + kBeyondObjective,
                                  kMaxReturnLimit));
}

void SystemState::record(record::PartLine line) {
  if (!part_records) check(part_records.emplace().create(run_dir, record::kPartsRecord));
  part_records->write(line.kind, loop.now().us, line);
}

PartVictims::PartVictims(SystemState& system, TapPoints& taps) : system_(system), taps_(taps) {
  for (const experiment::PartPlan& part : system.plan.parts) {
    const std::string log = system.log_of(part.name);
    Member& member =
        members_.try_emplace(part.name, system.loop, part, log, &system.places).first->second;
    if (part.needs.changes_data() || part.needs.filling)
      member.disk = std::make_unique<PartDisk>(system, member.part, [this] { taps_.renew(); });
  }
}

std::vector<Part*> PartVictims::parts() {
  std::vector<Part*> out;
  for (auto& [name, member] : members_) out.push_back(&member.part);
  return out;
}

Status PartVictims::start(const Say& say, const std::function<bool()>& cancelled) {
  if (Status up = start_all(system_.loop, parts(), kSystemStartLimit, cancelled); !up) return up;
  has_started_ = true;
  for (auto& [name, member] : members_) member.up = true;
  for (auto& [name, member] : members_) {
    if (member.part.plan().needs.power_loss)
      member.is_witness = system_.observer->is_witness(member.part);
    const Result<std::string> found = member.part.description();
    if (!found) return found.error();
    if (const Result<Incarnation> now = member.part.find()) expect(member, *now);
    say("part " + name + ": " + *found);
    for (const std::string& warning : member.part.warnings()) say("warning: " + warning);
    if (Status kept = member.disk ? member.disk->prepare() : Status{}; !kept) return kept;
  }
  return {};
}

Status PartVictims::reconnect(const Say& say, const std::function<bool()>& cancelled) {
  std::set<std::string> visited;
  std::vector<std::string> order;
  for (const auto& [name, member] : members_)
    list_after_servers(system_.plan, name, visited, order);
  for (const std::string& name : order) {
    Part& part = members_.at(name).part;
    auto* client = part.plan().needs.taps ? part.control().as<Reconnectable>() : nullptr;
    const Result<bool> restarts = client == nullptr ? false : client->begin_reconnecting();
    if (!restarts) return restarts.error().with_context("part " + name);
    if (!*restarts) continue;
    say("part " + name + ": restarting, so that it connects through its taps");
    const auto outcome = std::make_shared<std::optional<Status>>();
    const auto back = [outcome](const Result<Incarnation>& now) {
      *outcome = now ? Status{} : now.error();
    };
    if (Status waits = part.bring_back(return_limit_of(part), back); !waits) return waits;
    static_cast<void>(system_.loop.run_until([&] { return outcome->has_value() || cancelled(); },
                                             return_limit_of(part) + kPartEndLimit));
    if (Status served = outcome->value_or(Error{ErrorKind::Preflight, "interrupted"}); !served)
      return served;
    members_.at(name).was_restarted = true;
    if (const Result<Incarnation> now = part.find()) expect(members_.at(name), *now);
  }
  return {};
}

bool PartVictims::is_recovering() const {
  if (workload_faults_ > 0) return true;
  return std::ranges::any_of(members_, [](const auto& one) {
    return !one.second.up && !one.second.left_down && !one.second.given_up;
  });
}

bool PartVictims::runs(const std::string& name) const {
  const Member& member = members_.at(name);
  return member.up || (system_.plan.sequence && member.awaited);
}

Duration PartVictims::return_limit() const {
  Duration longest = kReturnLimit;
  for (const auto& [name, member] : members_) {
    const experiment::PartPlan& part = member.part.plan();
    const bool stops = part.signals.term || part.needs.eviction || part.needs.deletion ||
                       !part.needs.image.empty();
    const auto grace = stops ? member.part.control().grace_period() : std::nullopt;
    // An upgrade replaces its containers in turn.
    const std::int64_t turns = part.needs.image.empty() ? 1 : std::ssize(member.part.locations());
    longest = std::max(longest, (return_limit_of(member.part) + grace.value_or(Duration{})) *
                                    std::max<std::int64_t>(turns, 1));
  }
  return longest;
}

std::vector<Victim> PartVictims::all() const {
  std::vector<Victim> out;
  for (const auto& [name, member] : members_) out.push_back(victim_named(name));
  return out;
}

std::optional<pid_t> PartVictims::pid(const Victim& victim) const {
  const std::optional<ProcessFacts> found = members_.at(victim.name).part.local_process();
  return found ? std::optional(found->pid) : std::nullopt;
}

bool PartVictims::serving(const Victim& victim) const {
  const Member& member = members_.at(victim.name);
  return member.up && member.part.is_steady();
}

void PartVictims::with_leader(const std::function<void()>& then) {
  const auto found = std::make_shared<std::optional<Result<std::string>>>();
  system_.off_loop.run([found, &plan = system_.plan] { found->emplace(find_leader(plan)); },
                       [this, found, then] {
                         found_leader_ = *found;
                         then();
                         found_leader_.reset();
                       });
}

Result<Victim> PartVictims::leader() {
  taps_.renew();
  const Result<std::string> part = found_leader_ ? *found_leader_ : find_leader(system_.plan);
  taps_.renew();
  if (!part) return part.error();
  const Part& named = members_.at(*part).part;
  if (named.locations().size() > named.plan().target.victims)
    return Error{ErrorKind::Refused, "the leader is one of several pods of " + *part +
                                         ": make each of them a part, with `pod: NAME`"};
  return victim_named(*part);
}

int PartVictims::signal(const Victim& victim, int number) {
  if (number == SIGSTOP) return pause(victim.name);
  return end_part(victim.name, number == SIGKILL ? Transition::Dying : Transition::Stopping,
                  [number](Part& part, const Part::Done& gone) { return part.kill(number, gone); });
}

int PartVictims::kill_and_keep_down(const Victim& victim) {
  if (const auto& disk = members_.at(victim.name).disk; disk && system_.faults_allowed)
    disk->before_kill();
  return end_part(victim.name, Transition::Dying,
                  [](Part& part, const Part::Done& gone) { return part.kill_and_keep_down(gone); });
}

bool PartVictims::is_still_down(const Victim& victim) {
  Member& member = members_.at(victim.name);
  if (!member.faulted || member.awaited || member.started) return false;
  taps_.renew();
  if (auto* control = member.part.control().as<KeepsDown>()) return control->is_still_down();
  return member.part.belongs_to_run() && !member.part.find();
}

std::optional<Duration> PartVictims::grace_period(const Victim& victim) const {
  return members_.at(victim.name).part.control().grace_period();
}

int PartVictims::remove_pod(const Victim& victim, PodRemoval how) {
  return end_part(victim.name, Transition::Stopping,
                  [how](Part& part, const Part::Done& gone) { return part.remove(how, gone); });
}

std::string PartVictims::removal_obstacle(const Victim& victim, PodRemoval how) {
  taps_.renew();
  auto* removable = members_.at(victim.name).part.control().as<Removable>();
  return removable == nullptr ? "" : removable->removal_obstacle(how);
}

int PartVictims::end_part(const std::string& name, Transition transition,
                          const std::function<Status(Part&, const Part::Done&)>& send) {
  if (!system_.faults_allowed) return -EAGAIN;
  FaultObserver& observer = *system_.observer;
  observer.before_fault();
  taps_.renew();
  Member& member = members_.at(name);
  if (member.throttle) static_cast<void>(member.throttle->end());
  member.is_witness = observer.is_witness(member.part);
  if (member.is_witness) observer.before_witness_ends(name);
  const Status sent = send(member.part, [this, name](const Status& gone) { on_gone(name, gone); });
  observer.after_signal();
  system_.check(sent);
  if (!sent) return -ESRCH;
  member.up = false;
  member.faulted = true;
  member.transition = transition;
  member.awaited = member.started = false;
  changed_();
  return 0;
}

int PartVictims::cut_power(const Victim& victim) {
  Member& member = members_.at(victim.name);
  if (!member.part.plan().needs.power_loss) return -EOPNOTSUPP;
  const int sent =
      end_part(victim.name, Transition::Dying, [this](Part& part, const Part::Done& gone) {
        taps_.begin_outage(part);
        Status killed = part.kill(SIGKILL, gone);
        if (!killed) taps_.outages().end(part.plan().name);
        return killed;
      });
  if (sent != 0) return sent;
  member.without_power = member.has_lost_data = true;
  member.part.call_watch()->sync_gate().close();
  return 0;
}

// The run itself makes the witness sync before it ends: see FaultObserver::before_witness_ends().
power::SyncGate* PartVictims::gate_at_points(const Member& member) {
  if (!member.part.plan().needs.power_loss || member.is_witness) return nullptr;
  return &member.part.call_watch()->sync_gate();
}

PartVictims::HeldSyncs PartVictims::hold_syncs(const Arm& fault) {
  HeldSyncs out;
  for (const auto& [name, member] : members_) {
    power::SyncGate* gate = fault.cuts_power ? gate_at_points(member) : nullptr;
    if (gate != nullptr && (name == fault.victim || !members_.contains(fault.victim)))
      out.push_back(gate->hold());
  }
  return out;
}

bool PartVictims::has_outrun_power_loss(const Victim& victim, Instant since) {
  power::SyncGate* gate = gate_at_points(members_.at(victim.name));
  if (gate == nullptr || !gate->passed_since(since.us)) return false;
  gate->slow_down();
  return true;
}

void PartVictims::stall_syncs(const Victim& victim, Duration length) {
  const Member& member = members_.at(victim.name);
  power::SyncGate* gate = gate_at_points(member);
  if (gate == nullptr) return;
  gate->stall(length.us);
  stalled_.insert(gate);
}

void PartVictims::note_stalled_syncs() {
  for (power::SyncGate* gate : stalled_) {
    for (const power::SyncGate::Wait& wait : gate->take_waits())
      system_.holds.add(record::OwnDelay::kCall, Instant{wait.from_us}, Instant{wait.to_us});
  }
}

int PartVictims::begin_workload_fault() {
  if (!system_.faults_allowed) return -EAGAIN;
  system_.observer->before_fault();
  ++workload_faults_;
  return 0;
}

void PartVictims::end_workload_fault() {
  --workload_faults_;
  system_.observer->recovered();
}

Status PartVictims::switch_build(const Victim& victim, const std::vector<std::string>& command) {
  auto* upgradable = members_.at(victim.name).part.control().as<Upgradable>();
  if (upgradable == nullptr) return Error{ErrorKind::Refused, victim.name + " cannot be upgraded"};
  if (upgradable->is_upgraded() != command.empty())
    return Error{ErrorKind::Refused, victim.name + " runs that build already"};
  return upgradable->switch_build(command);
}

bool PartVictims::lacks_image(const Victim& victim, const std::string& image) const {
  return members_.at(victim.name).part.lacks_image(image);
}

int PartVictims::replace_image(const Victim& victim, const std::string& image) {
  return end_part(victim.name, Transition::Stopping, [&image](Part& part, const Part::Done& gone) {
    return part.replace_image(image, gone);
  });
}

std::set<std::string> PartVictims::images(const Victim& victim) const {
  const auto* replacer = members_.at(victim.name).part.control().as<ReplacesImages>();
  return replacer == nullptr ? std::set<std::string>{} : replacer->images();
}

void PartVictims::identify(const Victim& victim, const Identified& known) {
  const auto pending =
      std::make_shared<PendingSoftware>(software_of(members_.at(victim.name).part));
  const auto found = std::make_shared<std::vector<std::string>>();
  const auto read = [pending, found] {
    for (std::future<Software>& answer : *pending) {
      for (const SoftwareItem& item : answer.get()) {
        if (!item.value.empty()) found->push_back(item.kind + " " + item.value);
      }
    }
  };
  system_.off_loop.run(read, [found, known] { known(*found); });
}

Status PartVictims::take_records(const Victim& victim, RecoverHow how, std::uint32_t fault_id) {
  Member& member = members_.at(victim.name);
  if (!member.disk)
    return Error{ErrorKind::Refused, victim.name + " has no disposable data directory"};
  if (member.part.find())
    return Error{ErrorKind::Refused, victim.name + " was restarted before its data was changed"};
  const Result<DataExtent> taken = member.disk->take_data(how, fault_id);
  if (!taken) return taken.error();
  member.has_lost_data = member.has_lost_data || taken->files > 0;
  return {};
}

Status PartVictims::slow_down(const Victim& victim, std::uint32_t percent) {
  Member& member = members_.at(victim.name);
  if (!member.up || member.throttle || member.part.control().as<Pausable>() == nullptr)
    return Error{ErrorKind::Refused, victim.name + " is down, paused or slowed already"};
  member.throttle = std::make_unique<PartThrottle>(system_.loop, member.part, percent);
  member.was_paused = true;
  return {};
}

Result<Duration> PartVictims::end_slowing(const Victim& victim) {
  return std::exchange(members_.at(victim.name).throttle, nullptr)->end();
}

Result<std::uint64_t> PartVictims::fill_disk(const Victim& victim) {
  Member& member = members_.at(victim.name);
  if (!member.part.plan().needs.filling)
    return Error{ErrorKind::Refused, victim.name + " has no disposable data directory"};
  return member.disk->fill();
}

Status PartVictims::free_disk(const Victim& victim) {
  return members_.at(victim.name).disk->release();
}

void PartVictims::leave_down(const Victim& victim) {
  members_.at(victim.name).left_down = true;
}

// Something must resume the process if the run dies: a tap, unless its control sees to that.
int PartVictims::pause(const std::string& name) {
  if (!system_.faults_allowed) return -EAGAIN;
  system_.observer->before_fault();
  taps_.renew();
  Member& member = members_.at(name);
  if (member.throttle) static_cast<void>(member.throttle->end());
  const std::optional<ProcessFacts> found = member.part.local_process();
  const bool own = member.part.belongs_to_run(), remote = member.part.plan().is_remote();
  if (remote) {
    const Status sent =
        member.part.pause([this, name](const Status& paused) { on_paused(name, paused); });
    system_.check(sent);
    if (!sent) return -ESRCH;
  } else if (!found || (!own && !taps_.can_guard())) {
    return -ESRCH;
  }
  member.up = false;
  member.transition = Transition::Pausing;
  member.was_paused = true;
  member.awaited = false;  // Part waits for one thing at a time; resume() asks again
  member.paused = remote ? kRemotePid : found->pid;
  if (!remote) own ? on_guarded(found->pid) : taps_.guard(*found);
  changed_();
  return 0;
}

void PartVictims::on_guarded(pid_t pid) {
  for (auto& [name, member] : members_) {
    if (member.paused != pid) continue;
    const Status sent =
        member.part.pause([this, one = name](const Status& paused) { on_paused(one, paused); });
    if (sent) continue;
    if (member.part.belongs_to_run()) member.paused = 0;  // or its held call would be stopped
    on_paused(name, sent);
  }
}

void PartVictims::on_paused(const std::string& name, const Status& paused) {
  members_.at(name).transition = Transition::None;
  system_.check(paused);
  taps_.release_waiting();
  changed_();
  if (paused) system_.ends->paused(victim_named(name));
}

Status PartVictims::resume(const Victim& victim) {
  Member& member = members_.at(victim.name);
  Status resumed = member.part.go_on();
  const pid_t paused = std::exchange(member.paused, 0);
  if (!member.part.belongs_to_run() && paused != kRemotePid) taps_.unguard(paused);
  member.may_be_paused = !resumed && member.part.plan().is_remote();
  const bool was_starting = member.faulted;
  member.up = resumed.ok() && !was_starting;
  if (resumed && was_starting) system_.check(wait_for(victim.name, false));
  changed_();
  system_.observer->recovered();
  system_.check(resumed);
  if (resumed)
    system_.loop.post([this, victim] { system_.ends->went_on(victim); });
  else
    member.faulted = true;
  return resumed;
}

void PartVictims::on_gone(const std::string& name, const Status& gone) {
  Member& member = members_.at(name);
  member.transition = Transition::None;
  system_.check(gone);
  taps_.release_waiting();
  changed_();
  member.without_power = member.without_power && gone.ok();
  if (!gone) return;
  // A power loss is complete only when the files are changed, so that is the time of the end.
  const auto report = [this, name, &member] {
    End end;
    if (std::exchange(member.without_power, false)) end.lost = member.disk->lose_power();
    end.at = system_.loop.now();
    end.proof = member.part.control().proof();
    if (const std::vector<std::string> taps = taps_.outages().confirmed(name); !taps.empty())
      end.proof["silent_taps"] = joined(taps, ",");
    system_.ends->ended(victim_named(name), end);
  };
  if (member.without_power) return member.disk->ended(report);
  if (member.disk) member.disk->ended(nullptr);
  report();
}

Status PartVictims::bring_back(const Victim& victim) {
  if (members_.at(victim.name).faulted) {
    system_.observer->before_restart();
    return wait_for(victim.name, false);
  }
  // The end of the run has restored it already.
  system_.loop.post([this, victim] { system_.ends->serves(victim); });
  return {};
}

std::optional<Instant> PartVictims::down_until(const Victim& victim, Instant since) const {
  return members_.at(victim.name).part.control().down_until(since);
}

Status PartVictims::wait_for(const std::string& name, bool start) {
  Member& member = members_.at(name);
  if (member.disk) member.disk->restarts();
  // Not only when it is ready: it may need a lock that its old connection still holds.
  taps_.outages().end(name);
  const auto back = [this, name](const Result<Incarnation>& now) {
    if (now) expect(members_.at(name), *now);
    on_back(name, now ? Status{} : now.error());
  };
  member.awaited = true;  // so that the first system calls of a quick program are counted
  changed_();
  Status waits = member.part.bring_back(return_limit_of(member.part), back, start);
  member.awaited = waits.ok();
  if (start && waits) member.started = true;
  changed_();
  return waits;
}

void PartVictims::on_back(const std::string& name, const Status& back) {
  Member& member = members_.at(name);
  member.awaited = false;
  if (back) {
    member.up = true;
    member.faulted = member.given_up = false;
    member.was_restarted = true;
    changed_();
    system_.observer->recovered();
    return system_.ends->serves(victim_named(name));
  }
  if (member.part.has_exited() && member.part.why_unknown().empty() && !member.given_up) {
    member.dead = !member.part.belongs_to_run();  // so that end_all() tries once more
    give_up(member);
    return note_death("part " + back.error().message, true);
  }
  if (back.error().kind != ErrorKind::Refused || member.started) return system_.check(back);
  // Its supervisor has failed. The run starts it, so that the remaining faults still test
  // something.
  system_.ends->stays_away(victim_named(name), back.error().message);
  system_.check(wait_for(name, true));
}

void PartVictims::restore(const std::string& name) {
  Member& member = members_.at(name);
  if (member.throttle) static_cast<void>(member.throttle->end());
  if (member.paused != 0) static_cast<void>(resume(victim_named(name)));
  const auto has_ended = [&] {
    return member.transition == Transition::None && !member.without_power;
  };
  const bool tried = member.given_up || (member.started && !member.awaited);
  if (!member.faulted || tried || member.may_be_paused) return;
  if (!await_part(member, has_ended, kPartEndLimit)) return;
  if (!member.awaited) system_.check(wait_for(name, true));
  await_back(member);
}

// It is no fault, so the fault engine hears nothing of it.
void PartVictims::restore_image(Member& member) {
  if (member.part.plan().needs.image.empty() || !member.part.lacks_image("")) return;
  const auto back = [this, &member](const Result<Incarnation>& now) {
    member.awaited = false;
    if (!now) return system_.check(now.error().with_context("its old image was to be restored"));
    member.up = member.was_restarted = true;
    member.dead = member.given_up = false;
  };
  member.up = false;
  member.awaited = true;
  member.part.roll_to("", return_limit_of(member.part), back);
  static_cast<void>(await_part(
      member, [&member] { return !member.awaited; }, kRollBackLimit));
}

// After a loss, a signal to a remote part may never have been sent, and its return may go unseen.
bool PartVictims::await_part(const Member& member, const std::function<bool()>& done,
                             Duration limit) {
  const Instant began = system_.loop.now();
  const auto is_pointless = [&] {
    if (system_.health.loss.empty() || !member.part.plan().is_remote()) return false;
    return system_.loop.now() - began >= kWaitAfterLoss || !member.part.why_unknown().empty();
  };
  while (!done() && !is_pointless() && system_.loop.now() - began < limit)
    static_cast<void>(system_.loop.run_until(done, kLastProbeInterval));
  return done();
}

// The callback of the wait reports the outcome.
void PartVictims::await_back(const Member& member) {
  static_cast<void>(await_part(
      member, [&member] { return !member.awaited; }, return_limit_of(member.part) + kPartEndLimit));
}

void PartVictims::restore_all() {
  // First for all of them, because the loop runs while one is waited for.
  for (auto& [name, member] : members_) member.part.stop_rolling();
  for (const auto& [name, member] : members_) {
    if (!member.left_down) restore(name);
    taps_.outages().end(name);
  }
}

// The first yes decides: a probe's result expires, so the next question may get a no.
bool PartVictims::passes_last_probe(Member& member) {
  runtime::EventLoop& loop = system_.loop;
  const Instant until = loop.now() + kLastProbeLimit + member.part.probe_time();
  while (member.up) {
    if (member.part.serves()) return true;
    if (member.part.has_exited() || loop.now() >= until) break;
    static_cast<void>(loop.run_until([] { return false; }, kLastProbeInterval));
  }
  return false;
}

// After a loss no probe is asked, because the way to the part may be what was lost.
void PartVictims::check_all_serve() {
  const bool probes = system_.health.loss.empty();
  for (auto& [name, member] : members_) {
    if (member.left_down) continue;
    Part& part = member.part;
    if (probes && passes_last_probe(member)) continue;
    const Result<Incarnation> now = part.control().find();
    if (now && probes)
      system_.trouble(
          "part " + name + " runs, but " +
          (member.up ? "is not ready: " + part.why_not_ready() : "was not seen to recover"));
    if (now) continue;
    if (const std::string why = part.control().why_unknown(); !why.empty())
      system_.trouble("the state of part " + name + " is unknown: " + why);
    else if (member.given_up || member.dead)
      system_.trouble("part " + name + " is down");
    else
      system_.trouble("part " + name + " is down: " + now.error().message + part.log_end());
  }
}

void PartVictims::end_all() {
  for (auto& [name, member] : members_) {
    if (member.left_down && (member.paused != 0 || !member.part.belongs_to_run())) restore(name);
    restore_image(member);
    // It ran when the run began. Only now, because a witness must not be asked after a restart.
    if (!member.dead || member.part.belongs_to_run()) continue;
    start_dead(name);
    await_back(member);
  }
  // Before any part is stopped, or the calls of a shutdown would look like a late repair.
  for (auto& [name, member] : members_) {
    if (CallWatch* watch = member.part.call_watch()) record_restart_calls(system_, name, *watch);
  }
  for (const std::string& name : experiment::stopping_order(system_.plan.parts)) {
    Member& member = members_.at(name);
    const Status ended = member.part.end(kPartEndLimit);
    member.has_survivors = !ended;
    system_.check(ended);
  }
  if (auto records = std::exchange(system_.part_records, std::nullopt))
    system_.check(records->end(system_.loop.now().us));
}

}  // namespace roulette::chaos::targets
