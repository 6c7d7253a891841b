// What each kind does: see world_faults.h.
#include "chaos/cluster/sim/world_faults.h"

#include <algorithm>

#include "chaos/cluster/sim/altered_replicas.h"
#include "chaos/cluster/sim/lying_clients.h"
#include "chaos/cluster/sim/lying_signers.h"
#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_adversaries.h"
#include "chaos/cluster/sim/world_budget.h"
#include "chaos/cluster/sim/world_log.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_node.h"
#include "chaos/cluster/sim/world_operator.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_replicas.h"
#include "chaos/cluster/sim/world_signers.h"
#include "chaos/cluster/sim/world_windows.h"
#include "common/base/assert.h"
#include "common/base/mutants.h"
#include "signer/core/founding.h"
#include "signer/core/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

bool weakens(FaultKind kind) {
  return kind == FaultKind::BadSigner || kind == FaultKind::FullDisk ||
         kind == FaultKind::SlowLink || kind == FaultKind::LagLog ||
         kind == FaultKind::TokenAway;
}

}  // namespace

void Faults::expect(const Fault& fault) {
  if (fault.kind == FaultKind::BadCoordinator) to_.lying_coordinators.listen();
  if (fault.kind == FaultKind::TokenAway && to_.process_table.find(fault.a) != nullptr)
    to_.process_table.signers[fault.a.index].token = std::make_shared<SimToken>();
  if (fault.kind == FaultKind::StrikePlace) to_.processes.arm(fault);
}

bool Faults::inject(const Fault& fault) {
  SimProcess* seat = to_.process_table.find(fault.a);
  const bool coordinator = seat != nullptr && fault.a.role == Role::Coordinator;
  switch (fault.kind) {
    case FaultKind::StrikePlace: return false;  // armed from the start
    case FaultKind::Strike: return to_.processes.inject(fault.a, fault.blow, fault.down);
    case FaultKind::Retire: return to_.processes.retire(fault.a);
    case FaultKind::KillAll: return to_.processes.kill_all(fault.group, fault.down);
    case FaultKind::PowerLoss: return seat != nullptr && lose_power(*seat, fault.down);
    case FaultKind::RollBack:
    case FaultKind::Wipe: return seat != nullptr && lose_disk(*seat, fault);
    case FaultKind::Reprovision: return to_.reprovisioner.reprovision(fault);
    case FaultKind::WipeReplicas: return to_.replicas.wipe_all(fault.down);
    case FaultKind::CutLink: return to_.network.cut(fault.a, fault.b);
    case FaultKind::HalfOpen: return to_.network.half_open(fault.a, fault.b, fault.down);
    case FaultKind::Partition: return part(fault);
    case FaultKind::Trim: return to_.log.force_trim();
    case FaultKind::DamageSnapshot: return to_.log.damage(fault);
    case FaultKind::LoseLog: return to_.engine.lose(fault.a.index, fault.down);
    case FaultKind::KillNode: return to_.node.kill(fault.down);
    case FaultKind::PauseNode: to_.node.pause(fault.down); return true;
    case FaultKind::LoseMempool: to_.node.lose_mempool(); return true;
    case FaultKind::SplitNode:
      if (!to_.node.split(fault)) return false;
      to_.windows.open(fault);
      return true;
    case FaultKind::AlterReplica: return seat != nullptr && to_.altered_replicas.alter(*seat);
    case FaultKind::BadCoordinator:
      if (coordinator) to_.lying_coordinators.lie_during(to_.windows.open(fault));
      return coordinator;
    case FaultKind::BadClient:
      if (coordinator) to_.lying_clients.lie_during(to_.windows.open(fault));
      return coordinator;
    case FaultKind::TokenAway:
      return fault.a.role == Role::Signer && seat != nullptr && take_token(fault);
    case FaultKind::BadSigner:
    case FaultKind::FullDisk:
    case FaultKind::SlowLink:
    case FaultKind::LagLog: return weaken(fault);
    case FaultKind::NoLeader:
    case FaultKind::BlurLog:
    case FaultKind::LoseReplies:
    case FaultKind::SlowNode:
    case FaultKind::HangNode:
    case FaultKind::RefuseSends: to_.windows.open(fault); return true;
    case FaultKind::Count: break;
  }
  ROULETTE_ASSERT(!"no kind of fault");
}

void Faults::over(const Fault& fault) {
  SimProcess* seat = to_.process_table.find(fault.a);
  if (seat != nullptr && weakens(fault.kind)) --seat->weak;
  if (fault.kind == FaultKind::Partition) rejoin(fault);
  // Mended, and known by its new epoch.
  if (fault.kind == FaultKind::BadSigner && seat->up) to_.processes.die(*seat, milliseconds(10));
  if (fault.kind == FaultKind::SplitNode) to_.node.join(fault.a.index);
  if (fault.kind == FaultKind::TokenAway &&
      to_.windows.find(FaultKind::TokenAway, fault.a) == nullptr)
    return_token(to_.process_table.signers[fault.a.index]);
}

// ---- what lasts ----

bool Faults::weaken(const Fault& fault) {
  SimProcess* seat = to_.process_table.find(fault.a);
  const bool liar = fault.kind == FaultKind::BadSigner;
  if (liar && fault.a.role != Role::Signer) return false;
  if (seat == nullptr || !to_.budget.may_inject(*seat)) return false;
  if (liar) to_.lying_signers.begins(SignerId(fault.a.index));
  ++seat->weak;
  to_.windows.open(fault);
  return true;
}

// Everybody on one side is away from the other; the budget lets only few be away.
bool Faults::part(const Fault& fault) {
  std::vector<SimProcess*> away;
  to_.process_table.each([&](SimProcess& seat) {
    if (fault.group.contains(seat.name)) away.push_back(&seat);
  });
  std::size_t weakened = 0;
  while (weakened < away.size() && to_.budget.may_inject(*away[weakened])) ++away[weakened++]->weak;
  const bool outside = !fault.group.contains(kLog) || options_.over_budget;
  if (weakened == away.size() && outside) {
    to_.windows.open(fault);
    ++counts_.partitions;
    for (SimLedger& seat : to_.process_table.ledgers) to_.engine.miss(seat);
    return true;
  }
  while (weakened > 0) --away[--weakened]->weak;
  return false;
}

void Faults::rejoin(const Fault& fault) {
  to_.process_table.each([&](SimProcess& seat) {
    if (fault.group.contains(seat.name)) --seat.weak;
  });
  for (SimCoordinator& seat : to_.process_table.coordinators) to_.network.call_peers(seat);
  for (SimLedger& seat : to_.process_table.ledgers) {
    to_.network.call_peers(seat);
    to_.engine.recover(seat);
  }
}

// Noticed by who tries to sign, or by the host, which looks four times a second.
bool Faults::take_token(const Fault& fault) {
  SimSigner& seat = to_.process_table.signers[fault.a.index];
  if (seat.token == nullptr || !to_.budget.may_inject(seat)) return false;
  ++seat.weak;
  seat.token->away = fault.amount == 0;
  seat.token->wrong = fault.amount != 0;
  to_.windows.open(fault);
  agenda_.after(limits::kKeyProbe, [token = seat.token] { token->missed = token->away; });
  return true;
}

void Faults::return_token(SimSigner& seat) {
  if (seat.token->failures > 0) probes_.hit(Probe::KeyAwayInRound);
  *seat.token = SimToken{};
}

// ---- disks ----

// A transaction survives whole or not at all: SQLite finds a torn one by its checksum.
bool Faults::lose_power(SimProcess& seat, Duration down) {
  if (!seat.up || !to_.budget.may_inject(seat) || seat.name.role == Role::Coordinator) return false;
  ++counts_.disk_faults;
  if (seat.name.role == Role::Signer) {
    auto& signer = static_cast<SimSigner&>(seat);
    if (signer.committing && prng_.below(2) == 0) {
      probes_.hit(Probe::CommitSurvivedPowerLoss);
      to_.signers.write(signer);
    }
    if (ROULETTE_MUTANT("synchronous-off")) {  // the page cache goes with the machine
      signer.durable.resize(signer.durable.size() - std::min<std::size_t>(
                                                        2, signer.durable.size()));
    }
  } else {
    auto& ledger = static_cast<SimLedger&>(seat);  // synchronous=NORMAL: a tail may be gone
    ledger.tables.resize(ledger.tables.size() - prng_.below(std::min<std::size_t>(
                                                    3, ledger.tables.size() + 1)));
  }
  to_.processes.die(seat, down);
  return true;
}

// The operator's bad restore: an older copy of the folder, or none. A signer is quarantined by it
// (rule lost-journal), until it is provisioned again: never more of them than may be lost.
bool Faults::lose_disk(SimProcess& seat, const Fault& fault) {
  if (!seat.up || seat.name.role == Role::Coordinator) return false;
  std::size_t kept = fault.kind == FaultKind::Wipe ? 0 : fault.amount;
  if (seat.name.role == Role::Ledger) {
    auto& ledger = static_cast<SimLedger&>(seat);
    if (ledger.tables.size() <= kept || !to_.budget.may_inject(seat)) return false;
    to_.processes.die(seat, fault.down);
    ledger.tables.resize(kept);
  } else {
    auto& loser = static_cast<SimSigner&>(seat);
    // A journal was founded in one transaction: no copy of it ends inside.
    const auto* founded = signer::founding_of(loser.durable);
    if (kept > 0 && founded != nullptr) kept = std::max<std::size_t>(kept, 1 + founded->imported);
    if (loser.durable.size() <= kept || !to_.budget.may_lose_journal(loser) ||
        !to_.budget.may_inject(seat))
      return false;
    to_.processes.die(seat, fault.down);
    const auto first = loser.durable.begin() + static_cast<std::ptrdiff_t>(kept);
    loser.taken.insert(loser.taken.end(), first, loser.durable.end());
    loser.durable.erase(first, loser.durable.end());
    trace_.note(agenda_.now(), seat.name, "records_taken", "", kept);
    probes_.hit(Probe::JournalWentBack);
  }
  ++counts_.disk_faults;
  return true;
}

}  // namespace roulette::chaos::cluster::sim
