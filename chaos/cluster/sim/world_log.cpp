// Proposals, barriers and watches: see world_log.h.
#include "chaos/cluster/sim/world_log.h"

#include <algorithm>

#include "chaos/cluster/sim/altered_replicas.h"
#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_windows.h"
#include "common/base/mutants.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Duration kEntryGap = microseconds(10);
constexpr Duration kLogPatience = milliseconds(250);  // etcd_log.cpp: then following is lost

}  // namespace

void LogEngine::open(SimLedger& seat) {
  seat.delivered = 0;
  seat.watching = true;
  seat.log_lost = false;
  seat.follows_from = agenda_.now() + draw(options_.hop) + draw(options_.hop);
  seat.fetching = false;
  seat.behind = false;
  ++seat.subscription;
}

// A proposal under way outlives its replica: it may stand in the log without anybody knowing.
void LogEngine::propose(SimLedger& seat, const ledger::Propose& order) {
  const auto commands = std::make_shared<const std::vector<wire::Command>>(order.commands);
  const auto answer = [this, s = &seat, life = seat.incarnation, batch = order.batch, commands](
                          Instant when, ledger::ProposeOutcome outcome) {
    if (outcome == ledger::ProposeOutcome::Unknown) {
      ++counts_.unknown_proposals;
      log_.ended_unknown(*commands);
    }
    agenda_.at(when, [this, s, life, batch, outcome] {
      if (s->incarnation == life)
        processes_.step(*s, ledger::Event{ledger::ProposeDone{batch, outcome}});
    });
  };
  const auto commit = [this, head = seat.delivered, commands] {
    if (head == log_.size()) {
      append(*commands);
      return true;
    }
    if (ROULETTE_MUTANT("head-not-compared")) {
      log_.put_over(head + 1, *commands);  // a put without a compare
      return true;
    }
    probes_.hit(Probe::StaleProposerRefused);
    if (head < log_.trimmed()) {
      // Its entry's key is unused again: only the head tells this proposer from the next one.
      ++counts_.stale_behind_trim;
      probes_.hit(Probe::StaleAfterTrimRefused);
    }
    return false;
  };
  const Instant now = agenda_.now();
  const auto there_blocked = windows_.blocked(seat.name, kLog);
  // Sent into silence, or answered into it.
  if (there_blocked || windows_.blocked(kLog, seat.name)) {
    if (!there_blocked) agenda_.after(draw(options_.engine), [commit] { (void)commit(); });
    return answer(now + kLogDeadline, ledger::ProposeOutcome::Unknown);
  }
  if (const Window* leaderless = windows_.find(FaultKind::NoLeader)) {
    if (windows_.dice(leaderless)) {
      agenda_.at(leaderless->over + draw(options_.engine), [commit] { (void)commit(); });
    }
    return answer(now + kLogDeadline, ledger::ProposeOutcome::Unknown);
  }
  const bool unknown = prng_.below(1000) < options_.unknown_per_mille ||
                       windows_.dice(windows_.find(FaultKind::BlurLog));
  enum class Fate { Told, Lost, CommittedUntold, CommittedLate };
  const Fate fate = unknown ? static_cast<Fate>(1 + prng_.below(3)) : Fate::Told;
  const Duration there = draw(options_.engine);
  const Duration back = network_.hop(kLog, seat.name);
  if (fate == Fate::CommittedLate || fate == Fate::Lost) {
    answer(now + there, ledger::ProposeOutcome::Unknown);
    if (fate == Fate::CommittedLate) agenda_.after(there + there, [commit] { (void)commit(); });
    return;
  }
  agenda_.after(there, [this, commit, answer, back, fate] {
    const bool taken = commit();
    const Instant told = agenda_.now() + back;
    if (fate == Fate::CommittedUntold) return answer(told, ledger::ProposeOutcome::Unknown);
    answer(told, taken ? ledger::ProposeOutcome::Accepted : ledger::ProposeOutcome::NotLeader);
  });
}

void LogEngine::read_barrier(SimLedger& seat, const ledger::ReadBarrier& order) {
  const auto answer = [this, s = &seat, life = seat.incarnation, number = order.barrier](
                          Duration delay, std::optional<std::uint64_t> index) {
    agenda_.after(delay, [this, s, life, number, index] {
      if (s->incarnation == life)
        processes_.step(*s, ledger::Event{ledger::BarrierDone{number, index}});
    });
  };
  if (windows_.find(FaultKind::NoLeader) || windows_.separated(seat.name, kLog))
    return answer(kLogDeadline, std::nullopt);
  agenda_.after(network_.hop(seat.name, kLog), [this, answer, s = &seat] {
    const std::uint64_t head = log_.size();
    answer(network_.hop(kLog, s->name), s->watching ? std::optional(head) : std::nullopt);
  });
}

void LogEngine::append(const std::vector<wire::Command>& commands) {
  log_.append(commands);
  note_due_snapshot();
  for (SimLedger& seat : process_table_.ledgers) fetch(seat);
}

// Behind the last fault, while all replicas serve, an interval's end is a snapshot.
void LogEngine::note_due_snapshot() {
  if (!windows_.healed() || options_.snapshot_interval == 0 || !windows_.none()) return;
  if (log_.size() % options_.snapshot_interval != 0) return;
  const bool calm = std::all_of(
      process_table_.ledgers.begin(), process_table_.ledgers.end(), [](const SimLedger& seat) {
        return seat.retired || (seat.at_work() && seat.ready && seat.watching && seat.weak == 0);
      });
  if (calm) log_.expect_snapshot();
}

// In order, each after a delay of its own since it was appended; what waited comes at once.
void LogEngine::fetch(SimLedger& seat) {
  if (!seat.up || seat.paused || !seat.watching || seat.fetching || seat.behind) return;
  if (seat.delivered >= log_.size() || windows_.blocked(kLog, seat.name)) return;
  seat.fetching = true;
  Instant due = log_.appended_at(seat.delivered + 1) + network_.hop(kLog, seat.name);
  if (const Window* lag = windows_.find(FaultKind::LagLog, seat.name)) {
    due = due + milliseconds(lag->fault.amount);
  }
  due = std::max({due, seat.follows_from, agenda_.now() + kEntryGap});
  agenda_.at(due, [this, s = &seat, life = seat.incarnation, mine = seat.subscription] {
    if (s->incarnation != life || !s->up || s->subscription != mine) return;
    s->fetching = false;
    if (!s->watching || s->paused || windows_.blocked(kLog, s->name)) return;
    if (s->delivered < log_.trimmed()) {
      s->behind = true;
      trace_.note(agenda_.now(), s->name, "behind", "the trim", log_.trimmed());
      return processes_.step(*s, ledger::Event{ledger::LogTrimmed{log_.trimmed() + 1}});
    }
    const std::uint64_t index = ++s->delivered;
    if (s->altered == SimLedger::Altered::Next) {
      processes_.step(*s, ledger::Event{ledger::EntryDelivered{
                              index, altered_.remembered(*s, log_.entry(index))}});
    } else {
      processes_.step(*s, ledger::Event{ledger::EntryDelivered{index, log_.entry(index)}});
    }
    fetch(*s);
  });
}

// A watch that no member carries on is reported lost after a while.
void LogEngine::miss(SimLedger& seat) {
  if (!windows_.blocked(kLog, seat.name)) return;
  agenda_.after(kLogDeadline + kLogPatience, [this, s = &seat, life = seat.incarnation] {
    if (s->incarnation != life || !s->up || !s->watching || !windows_.blocked(kLog, s->name))
      return;
    processes_.when_running(*s, [this, s] {
      if (!s->watching) return;
      s->watching = false;
      processes_.step(*s, ledger::Event{ledger::LogLost{"no member answers"}});
    });
  });
}

// The partition is over: the watch goes on, or is opened again.
void LogEngine::recover(SimLedger& seat) {
  if (!seat.up || seat.log_lost || windows_.blocked(kLog, seat.name)) return;
  agenda_.after(network_.hop(kLog, seat.name), [this, s = &seat, life = seat.incarnation] {
    if (s->incarnation != life) return;
    processes_.when_running(*s, [this, s] { restore(*s); });
  });
}

void LogEngine::restore(SimLedger& seat) {
  if (!seat.watching && !seat.log_lost && !windows_.blocked(kLog, seat.name)) {
    seat.watching = true;
    seat.follows_from =
        agenda_.now() + network_.hop(seat.name, kLog) + network_.hop(kLog, seat.name);
    processes_.step(seat, ledger::Event{ledger::LogRestored{}});
  }
  fetch(seat);
}

void LogEngine::follow(SimLedger& seat, std::uint64_t after) {
  seat.delivered = after;
  seat.behind = false;
  seat.fetching = false;
  seat.watching = false;
  ++seat.subscription;
  agenda_.after(draw(options_.hop),
                [this, s = &seat, life = seat.incarnation, mine = seat.subscription] {
                  if (s->incarnation != life || s->subscription != mine) return;
                  processes_.when_running(*s, [this, s] { restore(*s); });
                });
}

bool LogEngine::lose(std::uint16_t replica, Duration down) {
  if (replica >= process_table_.ledgers.size()) return false;
  SimLedger& seat = process_table_.ledgers[replica];
  if (!seat.up || seat.paused || !seat.watching || !budget_.may_inject(seat)) return false;
  trace_.note(agenda_.now(), seat.name, "log lost", "", seat.delivered);
  ++counts_.lost_logs;
  seat.watching = false;
  seat.log_lost = true;
  processes_.step(seat, ledger::Event{ledger::LogLost{"cancelled watch"}});
  agenda_.after(down, [this, s = &seat, life = seat.incarnation] {
    if (s->incarnation != life) return;
    s->log_lost = false;
    processes_.when_running(*s, [this, s] { restore(*s); });
  });
  return true;
}

}  // namespace roulette::chaos::cluster::sim
