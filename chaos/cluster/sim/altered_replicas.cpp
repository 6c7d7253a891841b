// How a replica goes wrong, and how that ends: see altered_replicas.h.
#include "chaos/cluster/sim/altered_replicas.h"

#include "chaos/cluster/sim/forged_request.h"
#include "chaos/cluster/sim/world_processes.h"

namespace roulette::chaos::cluster::sim {

bool AlteredReplicas::alter(SimProcess& process) {
  if (process.name.role != Role::Ledger || options_.shape.ledgers < 3 || !process.up) return false;
  auto& replica = static_cast<SimLedger&>(process);
  if (budget_.spare_replicas() == 0) return false;
  if (replica.altered != SimLedger::Altered::No || !budget_.may_inject(process)) return false;
  replica.altered = SimLedger::Altered::Next;
  ++replica.weak;
  return true;
}

// A withdrawal asked for a moment later.
std::vector<wire::Command> AlteredReplicas::remembered(SimLedger& process,
                                                       std::vector<wire::Command> commands) {
  for (wire::Command& command : commands) {
    auto* withdraw = std::get_if<wire::Withdraw>(&command.body);
    if (withdraw == nullptr || process.altered != SimLedger::Altered::Next) continue;
    if (command.id.counter >= kForgedRequests) continue;  // what is refused changes nothing
    const ledger::State& ledger_state = process.machine->state();
    if (ledger_state.by_key(withdraw->key)) continue;   // a duplicate changes nothing,
    if (ledger_state.archived(withdraw->id)) continue;  // wherever the first one is
    withdraw->requested_at_us += 1;
    process.altered = SimLedger::Altered::Memory;
    trace_.note(agenda_.now(), process.name, "altered", "", process.delivered);
    ++counts_.altered;
  }
  return commands;
}

void AlteredReplicas::stopped(SimLedger& process, const std::string& reason) {
  if (process.altered == SimLedger::Altered::No) {
    incidents_.push_back(process.name.text() + " stopped: " + reason);
    return;
  }
  probes_.hit(Probe::AlteredReplicaFound);
  process.altered = SimLedger::Altered::No;
  process.clean_tables.reset();
  --process.weak;
  process.tables.clear();
  processes_.die(process, milliseconds(200));
}

void AlteredReplicas::forget(SimLedger& process) {
  if (process.altered == SimLedger::Altered::No || process.altered == SimLedger::Altered::Next)
    return;
  if (process.clean_tables && process.tables.size() > *process.clean_tables) {
    process.altered = SimLedger::Altered::Disk;
    return;
  }
  process.altered = SimLedger::Altered::No;
  process.clean_tables.reset();
  --process.weak;
}

}  // namespace roulette::chaos::cluster::sim
