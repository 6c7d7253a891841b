// See system_claims.h.
#include "chaos/judge/system_claims.h"

#include <set>

#include "chaos/judge/claim_rule.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"

namespace roulette::chaos::judge {
namespace {

// Kubernetes lets a pod shut down before it is evicted or deleted, which shows nothing of a crash.
std::optional<Claim> crash_tested(const RunRecords& records) {
  std::set<std::string> stopped;
  for (const FaultRecord& fault : records.faults) {
    const fault::FaultKind* kind = fault::find_fault(fault.signal);
    if (fault.fired && kind != nullptr && kind->removal) stopped.insert(fault.victim);
  }
  for (const FaultRecord& fault : records.faults) {
    if (fault.counts() && has_effect(fault, fault::FaultEffect::Kills)) stopped.erase(fault.victim);
  }
  if (stopped.empty()) return std::nullopt;
  const std::vector<std::string> parts(stopped.begin(), stopped.end());
  return Claim::waived({}, "faults", Finding("crash-not-tested", {{"parts", parts}}));
}

std::optional<Claim> all_connections_affected(const RunRecords& records) {
  std::set<std::string> spared;
  for (const FaultRecord& fault : records.faults) {
    for (const std::string& address : fault.seen.list("not_affected")) spared.insert(address);
  }
  if (spared.empty()) return std::nullopt;
  const std::vector<std::string> addresses(spared.begin(), spared.end());
  return Claim::waived({}, "system.parts",
                       Finding("connections-not-affected", {{"addresses", addresses}}));
}

// Without a quorum, a stall that goes unseen can only make a run fail.
std::optional<Claim> starvation_watched(const RunRecords& records) {
  if (!records.log().own_cores || records.experiment.system->workload->quorum_plan() == nullptr)
    return std::nullopt;
  return Claim::waived({}, "ROULETTE_OWN_CORES", Finding("run-queue-ignored"));
}

// No doubt: many programs exit on purpose when they lose their database, and rely on a restart. A
// part that stays down is among the run's problems.
std::optional<Claim> only_planned_exits(const RunRecords& records) {
  std::vector<std::string> parts;
  for (const PartEvent& seen : records.part_events) {
    if (seen.event == record::PartLine::kDied) parts.push_back(seen.part);
  }
  if (parts.empty()) return std::nullopt;
  return Claim::waived({}, "system.parts", Finding("parts-died", {{"parts", parts}}));
}

std::optional<Claim> all_earlier_runs_compared(const RunRecords& records) {
  if (!records.log().series_full) return std::nullopt;
  return Claim::waived({}, "--series", Finding("series-full"));
}

}  // namespace

void register_system_claims(experiment::Registry& registry) {
  add_claim_rule<RunRecords>(registry, "crash-tested", {crash_tested});
  add_claim_rule<RunRecords>(registry, "all-connections-affected", {all_connections_affected});
  add_claim_rule<RunRecords>(registry, kStarvationClaim, {starvation_watched});
  add_claim_rule<RunRecords>(registry, kPlannedExitsClaim, {only_planned_exits});
  add_claim_rule<RunRecords>(registry, kEarlierRunsClaim, {all_earlier_runs_compared});
}

}  // namespace roulette::chaos::judge
