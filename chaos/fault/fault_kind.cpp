// The table, and what a fault does unless its kind says otherwise: see fault_kind.h.
#include "chaos/fault/fault_kind.h"

#include <algorithm>

#include "chaos/fault/injection.h"
#include "chaos/fault/registered_faults.h"
#include "common/base/assert.h"

namespace roulette::chaos::fault {

const FaultTable& fault_table() {
  static const FaultTable kTable = registered_faults();
  return kTable;
}

const FaultKind* find_fault(std::string_view name) {
  for (const auto& kind : fault_table()) {
    if (kind->name == name) return kind.get();
  }
  return nullptr;
}

Fault::Fault(std::string_view name) : kind_(find_fault(name)) {
  ROULETTE_ASSERT(kind_ != nullptr);
}

std::string Fault::text() const {
  std::string out = kind_->name;
  for (const auto& [name, value] : parameters) out += " " + name + "=" + std::to_string(value);
  for (const std::string& peer : peers) out += (&peer == &peers.front() ? " from=" : ",") + peer;
  return out;
}

bool FaultKind::applies_to(FaultTarget target) const {
  return std::find(targets.begin(), targets.end(), target) != targets.end();
}

bool FaultKind::ended(Injection& run, const targets::End& end) const {
  if (!ends_victim()) return false;
  run.record_end(end);
  run.over = run.recover.how == targets::RecoverHow::None;
  if (run.over) {
    run.victims.leave_down(run.victim);
    return true;
  }
  // At once, so that all victims of the fault are without shares before the first has its own back.
  const bool at_once = run.recover.how == targets::RecoverHow::Restored;
  if (at_once) run.take_records();
  run.when_recovery_is_due([&run, at_once] {
    if (!at_once) run.take_records();
    run.restart();
  });
  return true;
}

void FaultKind::serves(Injection& run) const {
  if (run.facts.restarted_us) run.recovered(last_moment);
}

std::vector<targets::RecoverHow> restarts() {
  return {targets::RecoverHow::Restart, targets::RecoverHow::None,
          targets::RecoverHow::Wiped,   targets::RecoverHow::RolledBack,
          targets::RecoverHow::Renewed, targets::RecoverHow::Restored};
}

std::optional<ProofDefect> not_gone(const FaultFacts& facts) {
  if (!facts.reaped_us) return ProofDefect{"victim-not-gone"};
  if (*facts.reaped_us < facts.sent_us) return ProofDefect{"victim-gone-before"};
  return std::nullopt;
}

}  // namespace roulette::chaos::fault
