// Names of places, and processes by name: see process_table.h.
#include "chaos/cluster/sim/process_table.h"

namespace roulette::chaos::cluster::sim {

std::string Place::text() const {
  return std::string(role_name(role)) + "." + effect + "." + subject;
}

bool Place::is(std::string_view point) const {
  const std::string_view first = effect;
  return point.size() > first.size() && point.substr(0, first.size()) == first &&
         point[first.size()] == '.' && point.substr(first.size() + 1) == subject;
}

bool Place::chatter() const {
  // Asked at every place: most differ in the first letter.
  if (std::string_view("clsgb").find(subject[0]) == std::string_view::npos) return false;
  const std::string_view what = subject;
  return what == "coordinator_heartbeat" || what == "ledger_heartbeat" || what == "signer_ping" ||
         what == "signer_status" || what == "get_tip" || what == "get_mempool" || what == "barrier";
}

ProcessTable::ProcessTable(const WorldOptions& options)
    : signers(options.shape.signers),
      coordinators(options.shape.coordinators),
      ledgers(options.shape.ledgers) {
  const auto name_all = [&options](auto& group, Role role) {
    std::uint16_t index = 0;
    for (SimProcess& process : group) {
      process.name = {role, index++};
      const auto stream = static_cast<std::uint64_t>(role) << 16 | process.name.index;
      process.entropy = std::make_unique<SimEntropy>(options.seed * 1'000'003 + stream);
    }
  };
  name_all(signers, Role::Signer);
  name_all(coordinators, Role::Coordinator);
  name_all(ledgers, Role::Ledger);
}

SimProcess* ProcessTable::find(ProcessName name) {
  const auto in = [&](auto& group) -> SimProcess* {
    return name.index < group.size() ? &group[name.index] : nullptr;
  };
  if (name.role == Role::Signer) return in(signers);
  if (name.role == Role::Coordinator) return in(coordinators);
  return name.role == Role::Ledger ? in(ledgers) : nullptr;
}

}  // namespace roulette::chaos::cluster::sim
