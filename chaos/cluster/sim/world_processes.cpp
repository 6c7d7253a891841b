// Steps, places and the ends of processes: see world_processes.h.
#include "chaos/cluster/sim/world_processes.h"

#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_coordinators.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_replicas.h"
#include "chaos/cluster/sim/world_signers.h"
#include "chaos/cluster/sim/world_witness.h"
#include "common/wire/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr std::size_t kIdleAlarms = 100;  // in a row, without time passing: a machine that spins

}  // namespace

// ---- steps ----

template <class ProcessType, class Event>
void Processes::step(ProcessType& process, const Event& event) {
  if (!process.up) return;
  if (process.paused) {
    process.held.push_back([this, &process, event] { step(process, event); });
    return;
  }
  // Steps are not nested: one list of effects serves them all.
  auto effects = std::exchange(spare_effects(process), {});
  process.machine->step(agenda_.now(), event, *process.entropy, effects);
  run_effects(process, effects, 0);
  effects.clear();
  spare_effects(process) = std::move(effects);
}

// A pause may come between two effects of one step, a kill as well.
template <class ProcessType, class Effects>
void Processes::run_effects(ProcessType& process, Effects& effects, std::size_t from) {
  const std::uint64_t incarnation = process.incarnation;
  for (std::size_t i = from; i < effects.size(); ++i) {
    host(process).execute(process, effects[i]);
    if (!process.up || process.incarnation != incarnation) return;
    if (!process.paused) continue;
    const auto rest = std::make_shared<Effects>(std::move(effects));
    process.held.push_back([this, &process, rest, i] { run_effects(process, *rest, i + 1); });
    return;
  }
  set_alarm(process);
}

template void Processes::step(SimSigner&, const signer::Event&);
template void Processes::step(SimCoordinator&, const coordinator::Event&);
template void Processes::step(SimLedger&, const ledger::Event&);

template <class ProcessType>
void Processes::set_alarm(ProcessType& process) {
  // Remembered for the alarm: machines change in their steps, and each is followed by this.
  const auto due = process.due = process.machine->next_deadline();
  if (!due) return;
  if (*due > agenda_.now()) {
    process.idle_alarms = 0;
  } else if (++process.idle_alarms == kIdleAlarms) {
    incidents_.push_back(process.name.text() + " spins: its deadline never passes");
    return;
  } else if (process.idle_alarms > kIdleAlarms) {
    return;
  }
  if (process.alarm && *process.alarm <= *due) return;
  process.alarm = std::max(*due, agenda_.now());
  agenda_.at(
      *process.alarm, [this, &process, incarnation = process.incarnation, at = *process.alarm] {
        if (!process.up || process.incarnation != incarnation || process.alarm != at) return;
        process.alarm.reset();
        if (process.due && *process.due <= agenda_.now())
          step_any<signer::DeadlineReached, coordinator::DeadlineReached, ledger::DeadlineReached>(
              process);
        else
          set_alarm(process);
      });
}

void Processes::when_running(SimProcess& process, std::function<void()> action) {
  if (!process.up) return;
  if (process.paused)
    process.held.push_back(std::move(action));
  else
    action();
}

// ---- places ----

void Processes::arm(const Fault& fault) {
  if (SimProcess* faulted = process_table_.find(fault.a)) faulted->armed.push_back({fault, 0});
}

void Processes::disarm() {
  process_table_.each([](SimProcess& process) { process.armed.clear(); });
}

// The strike that is due at this place, before or after its effect.
const Fault* Processes::armed(SimProcess& process, const Place& place, bool after) {
  const Fault* due = nullptr;
  for (SimProcess::Armed& armed : process.armed) {
    const Fault& fault = armed.fault;
    if ((fault.after || fault.blow != Blow::Kill) != after) continue;
    std::uint64_t number = fault.deeds ? process.deed : process.place;
    if (fault.deeds && place.chatter()) continue;
    if (!fault.point.empty()) {
      if (!place.is(fault.point)) continue;
      number = armed.passes++;
    }
    if (number == fault.place && due == nullptr) due = &fault;
  }
  return due;
}

bool Processes::at_place(SimProcess& process, const char* effect, const char* subject,
                         const std::function<void()>& execute) {
  trace_.note(agenda_.now(), process.name, effect, subject, process.place);
  const Place place{process.name.role, effect, subject};
  process.places.push_back(place);
  const Fault* faults[2] = {armed(process, place, false), armed(process, place, true)};
  ++process.place;
  if (!place.chatter()) ++process.deed;
  for (const bool after : {false, true}) {
    if (after) execute();
    const Fault* action = faults[after ? 1 : 0];
    if (action == nullptr || !inject(process.name, action->blow, action->down)) continue;
    injected_at_.push_back(place.text() + (after ? ".after" : ".before"));
    if (!process.up) return false;
  }
  return true;
}

// ---- beginnings and ends ----

void Processes::boot_all() {
  const auto boot_later = [this](auto& group) {
    for (SimProcess& process : group)
      agenda_.after(draw(options_.hop), [this, &process] { boot(process); });
  };
  boot_later(process_table_.ledgers);
  boot_later(process_table_.signers);
  boot_later(process_table_.coordinators);
}

void Processes::boot(SimProcess& process) {
  if (process.up || process.retired || process.kept_down) return;
  process.up = true;
  ++process.incarnation;
  ByteArray<16> fresh{};
  process.entropy->fill(fresh);
  process.boot = BootId(fresh);
  trace_.note(agenda_.now(), process.name, "boot", "", process.incarnation);
  ProcessTable::with(process, [this](auto& concrete) { host(concrete).start(concrete); });
  if (!process.up) return;
  network_.call_peers(process);
}

void Processes::pause(SimProcess& process, Duration down) {
  if (process.name.role == Role::Ledger) log_.expect_nothing();
  trace_.note(agenda_.now(), process.name, "paused", "", process.incarnation);
  ++counts_.pauses;
  process.paused = true;
  agenda_.after(down, [this, &process, incarnation = process.incarnation] {
    if (process.incarnation == incarnation && process.up) resume(process);
  });
}

void Processes::resume(SimProcess& process) {
  if (!process.paused) return;
  trace_.note(agenda_.now(), process.name, "resumed", "", process.held.size());
  process.paused = false;
  for (const auto& action : std::exchange(process.held, {})) when_running(process, action);
  if (!process.up || process.paused) return;
  network_.call_peers(process);
  ProcessTable::with(process, [this](auto& concrete) {
    set_alarm(concrete);
    if constexpr (std::is_same_v<decltype(concrete), SimLedger&>) host(concrete).resumed(concrete);
  });
}

void Processes::stop(SimProcess& process, Duration down) {
  if (process.name.role == Role::Ledger) log_.expect_nothing();
  trace_.note(agenda_.now(), process.name, "stopping", "", process.incarnation);
  ++counts_.stops;
  process.stopping = down;
  process.stop_asked = agenda_.now();
  agenda_.after({}, [this, &process, incarnation = process.incarnation] {
    if (process.incarnation != incarnation || !process.up) return;
    step_any<signer::ShutdownRequested, coordinator::ShutdownRequested, ledger::ShutdownRequested>(
        process);
  });
  agenda_.after(limits::kDrain, [this, &process, incarnation = process.incarnation] {
    if (process.incarnation != incarnation || !process.up) return;
    ++counts_.late_stops;
    die(process, *process.stopping);
  });
}

// The host closes and exits with 0; nothing may be left to commit.
void Processes::drained(SimProcess& process) {
  if (!process.stopping) {
    incidents_.push_back(process.name.text() + " drained without being asked");
    return;
  }
  if (process.name.role == Role::Signer && !static_cast<SimSigner&>(process).waiting.empty()) {
    witness_.stopped_unfinished(process, "before its records were durable");
  }
  if (process.name.role == Role::Coordinator) {
    // A third of the grace at the end is for the exit; before that nothing may be dropped.
    const bool early = (agenda_.now() - process.stop_asked).us * 3 < limits::kDrain.us * 2;
    const auto gauges = static_cast<SimCoordinator&>(process).machine->gauges();
    if (early && gauges.signing + gauges.sends_in_flight > 0)
      witness_.stopped_unfinished(process, "with withdrawals in signing");
  }
  die(process, *process.stopping);
}

void Processes::die(SimProcess& process, Duration down) {
  trace_.note(agenda_.now(), process.name, "down", "", process.incarnation);
  if (!process.stopping) ++counts_.kills;
  process.up = false;
  process.paused = false;
  process.stopping.reset();
  process.held.clear();
  process.alarm.reset();
  network_.leave(process);
  ProcessTable::with(process, [this](auto& concrete) {
    concrete.machine.reset();
    host(concrete).died(concrete);
  });
  if (!process.retired) agenda_.after(down, [this, &process] { boot(process); });
}

// ---- fault injection ----

bool Processes::inject(ProcessName victim, Blow action, Duration down) {
  SimProcess* found = process_table_.find(victim);
  if (found == nullptr) return false;
  SimProcess& faulted = *found;
  const bool already = faulted.paused || faulted.stopping;
  if (!faulted.up || (already && action != Blow::Kill) || !budget_.may_inject(faulted))
    return false;
  switch (action) {
    case Blow::Kill:
      die(faulted, down);
      return true;
    case Blow::Pause:
      pause(faulted, down);
      return true;
    case Blow::Stop:
      stop(faulted, down);
      return true;
  }
  return false;
}

bool Processes::retire(ProcessName victim) {
  SimProcess* process = process_table_.find(victim);
  if (process == nullptr || !process->up || process->retired || !budget_.may_inject(*process))
    return false;
  if (!budget_.may_retire(victim.role)) return false;
  process->retired = true;
  ++counts_.retired;
  die(*process, {});
  return true;
}

bool Processes::kill_all(const ProcessSet& group, Duration down) {
  if (!options_.over_budget) return false;
  process_table_.each([&](SimProcess& process) {
    if (!process.up || (!group.empty() && !group.contains(process.name))) return;
    die(process, down + microseconds(prng_.between(0, 20'000)));
  });
  if (group.empty()) probes_.hit(Probe::AllDownAtOnce);
  return true;
}

}  // namespace roulette::chaos::cluster::sim
