// What a fault does unless its kind says otherwise: see fault_kind.h.
#include "chaos/fault/fault_kind.h"

#include <algorithm>
#include <csignal>

#include "chaos/fault/injection.h"
#include "common/base/assert.h"

namespace roulette::chaos::fault {
namespace {

bool is_of_cluster(FaultTarget target) {
  return target == FaultTarget::Process || target == FaultTarget::Token;
}

}  // namespace

std::vector<std::string> workload_targets() {
  std::vector<std::string> out;
  for (const FaultKind* kind : fault_table()) {
    const std::string& target = kind->workload_target;
    if (!target.empty() && !kind->names_target && std::ranges::count(out, target) == 0)
      out.push_back(target);
  }
  return out;
}

std::string workload_victim(const std::string& target) {
  return "(" + target + ")";
}

std::string named_victim(const std::string& target, const std::string& name) {
  return workload_victim(target + " " + name);
}

std::string workload_target_of(const std::string& victim) {
  for (const FaultKind* kind : fault_table()) {
    const std::string& target = kind->workload_target;
    if (target.empty()) continue;
    if (kind->names_target ? victim.starts_with("(" + target + " ")
                           : victim == workload_victim(target))
      return target;
  }
  return "";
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

std::vector<std::uint32_t> Fault::durations_ms() const {
  std::vector<std::uint32_t> out;
  for (const FaultParameter& one : kind_->parameters) {
    if (one.unit == ParameterUnit::Milliseconds && parameters.contains(one.name))
      out.push_back(parameters.at(one.name));
  }
  return out;
}

bool FaultKind::applies_to(FaultTarget target) const {
  return std::find(targets.begin(), targets.end(), target) != targets.end();
}

bool FaultKind::applies_to_cluster() const {
  return std::ranges::any_of(targets, is_of_cluster);
}

bool FaultKind::applies_to_system() const {
  return !std::ranges::all_of(targets, is_of_cluster);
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
  if (!run.facts.restarted_us) return;
  if (const std::optional<std::int64_t> reaped_us = run.facts.reaped_us) {
    if (const std::optional<Instant> until = run.victims.down_until(run.victim, {*reaped_us})) {
      auto& recorded = run.facts.seen.numbers[record::kSeenDownUntilUs];
      recorded = std::max(recorded, until->us);
    }
  }
  run.recovered(last_moment);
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

std::optional<ProofDefect> not_killed(const FaultFacts& facts, const ProofTerms& terms) {
  if (!terms.exit_status) return not_gone(facts);
  if (facts.wtermsig != SIGKILL) return ProofDefect{"not-killed"};
  return std::nullopt;
}

}  // namespace roulette::chaos::fault
