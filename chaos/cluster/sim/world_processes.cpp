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

template <class SeatType, class Event>
void Processes::step(SeatType& seat, const Event& event) {
  if (!seat.up) return;
  if (seat.paused) {
    seat.held.push_back([this, &seat, event] { step(seat, event); });
    return;
  }
  // Steps are not nested: one list of effects serves them all.
  auto effects = std::exchange(spare_effects(seat), {});
  seat.machine->step(agenda_.now(), event, *seat.entropy, effects);
  run_effects(seat, effects, 0);
  effects.clear();
  spare_effects(seat) = std::move(effects);
}

// A pause may come between two effects of one step, a kill as well.
template <class SeatType, class Effects>
void Processes::run_effects(SeatType& seat, Effects& effects, std::size_t from) {
  const std::uint64_t life = seat.life;
  for (std::size_t i = from; i < effects.size(); ++i) {
    host(seat).execute(seat, effects[i]);
    if (!seat.up || seat.life != life) return;
    if (!seat.paused) continue;
    const auto rest = std::make_shared<Effects>(std::move(effects));
    seat.held.push_back([this, &seat, rest, i] { run_effects(seat, *rest, i + 1); });
    return;
  }
  set_alarm(seat);
}

template void Processes::step(SignerSeat&, const signer::Event&);
template void Processes::step(CoordinatorSeat&, const coordinator::Event&);
template void Processes::step(LedgerSeat&, const ledger::Event&);

template <class SeatType>
void Processes::set_alarm(SeatType& seat) {
  // Remembered for the alarm: machines change in their steps, and each is followed by this.
  const auto due = seat.due = seat.machine->next_deadline();
  if (!due) return;
  if (*due > agenda_.now()) {
    seat.idle_alarms = 0;
  } else if (++seat.idle_alarms == kIdleAlarms) {
    incidents_.push_back(seat.name.text() + " spins: its deadline never passes");
    return;
  } else if (seat.idle_alarms > kIdleAlarms) {
    return;
  }
  if (seat.alarm && *seat.alarm <= *due) return;
  seat.alarm = std::max(*due, agenda_.now());
  agenda_.at(*seat.alarm, [this, &seat, life = seat.life, at = *seat.alarm] {
    if (!seat.up || seat.life != life || seat.alarm != at) return;
    seat.alarm.reset();
    if (seat.due && *seat.due <= agenda_.now())
      step_any<signer::DeadlineReached, coordinator::DeadlineReached, ledger::DeadlineReached>(
          seat);
    else
      set_alarm(seat);
  });
}

void Processes::when_running(Seat& seat, std::function<void()> action) {
  if (!seat.up) return;
  if (seat.paused)
    seat.held.push_back(std::move(action));
  else
    action();
}

// ---- places ----

void Processes::arm(const Fault& strike) {
  if (Seat* struck = seats_.find(strike.a)) struck->armed.push_back({strike, 0});
}

void Processes::disarm() {
  seats_.each([](Seat& seat) { seat.armed.clear(); });
}

// The strike that is due at this place, before or after its effect.
const Fault* Processes::armed(Seat& seat, const Place& place, bool after) {
  const Fault* due = nullptr;
  for (Seat::Armed& armed : seat.armed) {
    const Fault& strike = armed.fault;
    if ((strike.after || strike.blow != Blow::Kill) != after) continue;
    std::uint64_t number = strike.deeds ? seat.deed : seat.place;
    if (strike.deeds && place.chatter()) continue;
    if (!strike.point.empty()) {
      if (!place.is(strike.point)) continue;
      number = armed.passes++;
    }
    if (number == strike.place && due == nullptr) due = &strike;
  }
  return due;
}

bool Processes::at_place(Seat& seat, const char* effect, const char* subject,
                         const std::function<void()>& execute) {
  trace_.note(agenda_.now(), seat.name, effect, subject, seat.place);
  const Place place{seat.name.role, effect, subject};
  seat.places.push_back(place);
  const Fault* strikes[2] = {armed(seat, place, false), armed(seat, place, true)};
  ++seat.place;
  if (!place.chatter()) ++seat.deed;
  for (const bool after : {false, true}) {
    if (after) execute();
    const Fault* blow = strikes[after ? 1 : 0];
    if (blow == nullptr || !strike(seat.name, blow->blow, blow->down)) continue;
    struck_at_.push_back(place.text() + (after ? ".after" : ".before"));
    if (!seat.up) return false;
  }
  return true;
}

// ---- beginnings and ends ----

void Processes::boot_all() {
  const auto boot_later = [this](auto& seats) {
    for (Seat& seat : seats) agenda_.after(draw(options_.hop), [this, &seat] { boot(seat); });
  };
  boot_later(seats_.ledgers);
  boot_later(seats_.signers);
  boot_later(seats_.coordinators);
}

void Processes::boot(Seat& seat) {
  if (seat.up || seat.retired || seat.kept_down) return;
  seat.up = true;
  ++seat.life;
  ByteArray<16> fresh{};
  seat.entropy->fill(fresh);
  seat.boot = BootId(fresh);
  trace_.note(agenda_.now(), seat.name, "boot", "", seat.life);
  Seats::with(seat, [this](auto& concrete) { host(concrete).start(concrete); });
  if (!seat.up) return;
  network_.call_peers(seat);
}

void Processes::pause(Seat& seat, Duration down) {
  if (seat.name.role == Role::Ledger) log_.expect_nothing();
  trace_.note(agenda_.now(), seat.name, "paused", "", seat.life);
  ++counts_.pauses;
  seat.paused = true;
  agenda_.after(down, [this, &seat, life = seat.life] {
    if (seat.life == life && seat.up) resume(seat);
  });
}

void Processes::resume(Seat& seat) {
  if (!seat.paused) return;
  trace_.note(agenda_.now(), seat.name, "resumed", "", seat.held.size());
  seat.paused = false;
  for (const auto& action : std::exchange(seat.held, {})) when_running(seat, action);
  if (!seat.up || seat.paused) return;
  network_.call_peers(seat);
  Seats::with(seat, [this](auto& concrete) {
    set_alarm(concrete);
    if constexpr (std::is_same_v<decltype(concrete), LedgerSeat&>) host(concrete).resumed(concrete);
  });
}

void Processes::stop(Seat& seat, Duration down) {
  if (seat.name.role == Role::Ledger) log_.expect_nothing();
  trace_.note(agenda_.now(), seat.name, "stopping", "", seat.life);
  ++counts_.stops;
  seat.stopping = down;
  seat.stop_asked = agenda_.now();
  agenda_.after({}, [this, &seat, life = seat.life] {
    if (seat.life != life || !seat.up) return;
    step_any<signer::ShutdownRequested, coordinator::ShutdownRequested, ledger::ShutdownRequested>(
        seat);
  });
  agenda_.after(limits::kDrain, [this, &seat, life = seat.life] {
    if (seat.life != life || !seat.up) return;
    ++counts_.late_stops;
    die(seat, *seat.stopping);
  });
}

// The host closes and exits with 0; nothing may be left to commit.
void Processes::drained(Seat& seat) {
  if (!seat.stopping) {
    incidents_.push_back(seat.name.text() + " drained without being asked");
    return;
  }
  if (seat.name.role == Role::Signer && !static_cast<SignerSeat&>(seat).waiting.empty()) {
    witness_.stopped_unfinished(seat, "before its records were durable");
  }
  if (seat.name.role == Role::Coordinator) {
    // A third of the grace at the end is for the exit; before that nothing may be dropped.
    const bool early = (agenda_.now() - seat.stop_asked).us * 3 < limits::kDrain.us * 2;
    const auto gauges = static_cast<CoordinatorSeat&>(seat).machine->gauges();
    if (early && gauges.signing + gauges.sends_in_flight > 0)
      witness_.stopped_unfinished(seat, "with withdrawals in signing");
  }
  die(seat, *seat.stopping);
}

void Processes::die(Seat& seat, Duration down) {
  trace_.note(agenda_.now(), seat.name, "down", "", seat.life);
  if (!seat.stopping) ++counts_.kills;
  seat.up = false;
  seat.paused = false;
  seat.stopping.reset();
  seat.held.clear();
  seat.alarm.reset();
  network_.leave(seat);
  Seats::with(seat, [this](auto& concrete) {
    concrete.machine.reset();
    host(concrete).died(concrete);
  });
  if (!seat.retired) agenda_.after(down, [this, &seat] { boot(seat); });
}

// ---- blows ----

bool Processes::strike(ProcessName victim, Blow blow, Duration down) {
  Seat* found = seats_.find(victim);
  if (found == nullptr) return false;
  Seat& struck = *found;
  const bool already = struck.paused || struck.stopping;
  if (!struck.up || (already && blow != Blow::Kill) || !budget_.may_strike(struck)) return false;
  switch (blow) {
    case Blow::Kill:
      die(struck, down);
      return true;
    case Blow::Pause:
      pause(struck, down);
      return true;
    case Blow::Stop:
      stop(struck, down);
      return true;
  }
  return false;
}

bool Processes::retire(ProcessName victim) {
  Seat* seat = seats_.find(victim);
  if (seat == nullptr || !seat->up || seat->retired || !budget_.may_strike(*seat)) return false;
  if (!budget_.may_retire(victim.role)) return false;
  seat->retired = true;
  ++counts_.retired;
  die(*seat, {});
  return true;
}

bool Processes::kill_all(const ProcessSet& group, Duration down) {
  if (!options_.over_budget) return false;
  seats_.each([&](Seat& seat) {
    if (!seat.up || (!group.empty() && !group.contains(seat.name))) return;
    die(seat, down + microseconds(prng_.between(0, 20'000)));
  });
  if (group.empty()) probes_.hit(Probe::AllDownAtOnce);
  return true;
}

}  // namespace roulette::chaos::cluster::sim
