// How a replica goes wrong, and how that ends: see altered_replicas.h.
#include "chaos/cluster/sim/altered_replicas.h"

#include "chaos/cluster/sim/forged_request.h"
#include "chaos/cluster/sim/world_processes.h"

namespace roulette::chaos::cluster::sim {

bool AlteredReplicas::alter(Seat& seat) {
  if (seat.name.role != Role::Ledger || options_.shape.ledgers < 3 || !seat.up) return false;
  auto& replica = static_cast<LedgerSeat&>(seat);
  if (budget_.spare_replicas() == 0) return false;
  if (replica.altered != LedgerSeat::Altered::No || !budget_.may_strike(seat)) return false;
  replica.altered = LedgerSeat::Altered::Next;
  ++replica.weak;
  return true;
}

// A withdrawal asked for a moment later.
std::vector<wire::Command> AlteredReplicas::remembered(LedgerSeat& seat,
                                                       std::vector<wire::Command> commands) {
  for (wire::Command& command : commands) {
    auto* withdraw = std::get_if<wire::Withdraw>(&command.body);
    if (withdraw == nullptr || seat.altered != LedgerSeat::Altered::Next) continue;
    if (command.id.counter >= kForgedRequests) continue;  // what is refused changes nothing
    const ledger::State& books = seat.machine->state();
    if (books.by_key(withdraw->key)) continue;   // a duplicate changes nothing,
    if (books.archived(withdraw->id)) continue;  // wherever the first one is
    withdraw->requested_at_us += 1;
    seat.altered = LedgerSeat::Altered::Memory;
    trace_.note(agenda_.now(), seat.name, "altered", "", seat.delivered);
    ++counts_.altered;
  }
  return commands;
}

void AlteredReplicas::stopped(LedgerSeat& seat, const std::string& reason) {
  if (seat.altered == LedgerSeat::Altered::No) {
    incidents_.push_back(seat.name.text() + " stopped: " + reason);
    return;
  }
  probes_.hit(Probe::AlteredReplicaFound);
  seat.altered = LedgerSeat::Altered::No;
  seat.clean_tables.reset();
  --seat.weak;
  seat.tables.clear();
  processes_.die(seat, milliseconds(200));
}

void AlteredReplicas::forget(LedgerSeat& seat) {
  if (seat.altered == LedgerSeat::Altered::No || seat.altered == LedgerSeat::Altered::Next) return;
  if (seat.clean_tables && seat.tables.size() > *seat.clean_tables) {
    seat.altered = LedgerSeat::Altered::Disk;
    return;
  }
  seat.altered = LedgerSeat::Altered::No;
  seat.clean_tables.reset();
  --seat.weak;
}

}  // namespace roulette::chaos::cluster::sim
