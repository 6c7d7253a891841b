// See control_claims.h.
#include "chaos/evidence/control_claims.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "chaos/experiment/outline.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_delays.h"
#include "common/base/assert.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

using judge::FaultRecord;
using judge::InvariantResult;
using judge::InvariantStatus;
using judge::VerdictKind;

struct ClaimedRun {
  const judge::Verdict& verdict;
  const judge::RunRecords& records;
};

// ---- which faults test a claim ----

using Faults = std::vector<const FaultRecord*>;

// A delay or a lost message forces no failover.
bool takes_out(const FaultRecord& fault) {
  if (!judge::hits_network(fault)) return !judge::takes_nothing_down(fault);
  const auto action = fault::find_fault(fault.signal)->network;
  return action != fault::NetworkAction::Delay;
}

// Without those on a part that is not shown to take part in an operation.
Faults proven_faults(const ClaimedRun& run) {
  Faults out;
  for (const FaultRecord& fault : run.records.faults) {
    if (fault.tests_operation()) out.push_back(&fault);
  }
  return out;
}

Faults outage_faults(const ClaimedRun& run) {
  Faults out = proven_faults(run);
  std::erase_if(out, [](const FaultRecord* fault) { return !takes_out(*fault); });
  return out;
}

Faults recovered_faults(const ClaimedRun& run) {
  std::set<std::pair<std::uint64_t, std::string>> unproven;  // only an open port was seen
  for (const judge::Outage& outage : run.verdict.outages) {
    if (!outage.return_proven) unproven.emplace(outage.fault_id, outage.part);
  }
  Faults out = outage_faults(run);
  std::erase_if(out, [&](const FaultRecord* fault) {
    return !fault->ready_us || unproven.contains({fault->fault_id, fault->victim});
  });
  return out;
}

template <targets::RecoverHow... kHow>
Faults faults_ending_in(const ClaimedRun& run) {
  Faults out = proven_faults(run);
  std::erase_if(out, [](const FaultRecord* fault) {
    return ((fault->recover != targets::recover_name(kHow)) && ...);
  });
  return out;
}

// Those that hit every member of a site together. A partition from only some peers is not a loss.
Faults site_faults(const ClaimedRun& run) {
  const std::vector<experiment::FaultRule>& rules = run.records.experiment.faults;
  const auto sites = experiment::outline_of(run.records.experiment).sites;
  Faults out = outage_faults(run);
  std::set<std::pair<std::uint64_t, std::string>> hit;
  for (const FaultRecord* fault : out) {
    if (fault->rule < rules.size() && rules[fault->rule].fault.peers.empty())
      hit.emplace(fault->fault_id, fault->victim);
  }
  std::erase_if(out, [&](const FaultRecord* fault) {
    const auto is_hit = [&](const std::string& name) {
      return hit.contains({fault->fault_id, name});
    };
    return sites.size() < 2 || std::ranges::none_of(sites, [&](const auto& site) {
             return !site.second.empty() && std::ranges::all_of(site.second, is_hit);
           });
  });
  return out;
}

// ---- the claims about the system ----

struct SystemClaim {
  std::string_view id;
  const char *topic, *sentence;
  std::vector<std::string> invariants;  // those that the run has must hold; empty: its verdict
  Faults (*faults)(const ClaimedRun&) = proven_faults;
};

const std::vector<SystemClaim>& system_claims() {
  using targets::RecoverHow;
  static const std::vector<SystemClaim> claims{
      {"payments",
       "Payments during an outage",
       "No payment was lost or made twice",
       {"no-duplicate-payment", "no-lost-withdrawal"},
       outage_faults},
      {"continuity",
       "Failover of signing",
       "Signing continued while a quorum was up",
       {"quorum-continuity"},
       outage_faults},
      {"recovery", "Recovery", "Targets served again after a fault", {}, recovered_faults},
      {"site",
       "Loss of a site",
       "No invariant was violated when a declared site was lost",
       {},
       site_faults},
      {"data-loss",
       "Loss of data",
       "No invariant was violated after data was wiped or rolled back",
       {},
       faults_ending_in<RecoverHow::Wiped, RecoverHow::RolledBack>},
      {"backup",
       "Restore from a backup",
       "Key shares were restored from backups and signed again",
       {},
       faults_ending_in<RecoverHow::Restored>},
      {"renewal",
       "Renewal of key shares",
       "All shares were renewed after a signer lost its own, and that signer signed again",
       {},
       faults_ending_in<RecoverHow::Renewed>},
      {"threshold",
       "Signing threshold",
       "Nothing was signed without a quorum",
       {"safe-refusal", "threshold-enforced"}},
      {"signatures", "Validity of signatures", "Every signature was valid", {"signature-valid"}},
      {"policy",
       "Signing policy",
       "Nothing was signed with a wrong amount, fee or change",
       {"signing-policy-respected"}},
      {"conflicts",
       "Conflicting signatures",
       "No conflicting requests were both signed",
       {"no-conflicting-signature", "one-signature-per-slot"}},
      {"nonces",
       "Nonce reuse",
       "No nonce was seen twice",
       {"nonce-never-reused", "nonce-unique", "signature-nonce-unique", "session-id-unique",
        "seeds-not-reused"}},
      {"journals",
       "Signers' journals",
       "Every signature share has a record in a journal",
       {"share-has-its-record"}}};
  return claims;
}

// "2 SIGKILL, 1 partition"
std::string fault_counts(const Faults& faults) {
  std::map<std::string, std::size_t> counts;
  for (const FaultRecord* fault : faults) ++counts[fault->signal];
  return joined(counts, ", ",
                [](const auto& one) { return std::to_string(one.second) + " " + one.first; });
}

// Under `expect: duplicate`, the invariant passes because an order was paid twice.
bool paid_twice_as_expected(const ClaimedRun& run, const InvariantResult& invariant) {
  return run.records.experiment.expect == experiment::Expectation::Duplicate &&
         invariant.id == "no-duplicate-payment" && invariant.status == InvariantStatus::Pass;
}

void add_system_claim(const SystemClaim& claim, const ClaimedRun& run, ControlStatement& out) {
  std::vector<std::string> held, violated, open;
  for (const InvariantResult& one : run.verdict.invariants) {
    if (std::ranges::count(claim.invariants, one.id) == 0) continue;
    if (paid_twice_as_expected(run, one))
      violated.emplace_back("an order was paid twice, as the experiment expects");
    else if (one.status == InvariantStatus::Fail)
      violated.push_back(one.id + " was violated");
    else if (one.status == InvariantStatus::Pass && may_rest_on_starvation(run.verdict, one.id))
      open.push_back(one.id + " was tested with ROULETTE_OWN_CORES=1");
    else if (one.status == InvariantStatus::Pass)
      held.push_back(one.id + ": " + counted(one.checked, "check"));
    else
      open.push_back(one.id + " has the status " + judge::status_name(one.status));
  }
  const std::string topic = std::string(claim.topic) + ": ";
  if (!violated.empty()) return out.against.push_back(topic + joined(violated, ", "));
  if (!open.empty()) return out.not_shown.push_back(topic + joined(open, ", "));
  if (held.empty() && !claim.invariants.empty()) return;
  const Faults faults = claim.faults(run);
  if (faults.empty()) return out.not_shown.push_back(topic + "no proven fault shows this");
  if (run.verdict.verdict != VerdictKind::Pass)
    return out.not_shown.push_back(topic + "the run did not pass");
  held.push_back("faults: " + fault_counts(faults));
  out.evidence.push_back(std::string(claim.sentence) + " (" + joined(held, "; ") + ")");
}

// ---- the claims about the run ----

// A test that found a defect is still evidence of testing.
void add_test_claim(const ClaimedRun& run, ControlStatement& out) {
  const Faults faults = proven_faults(run);
  const judge::Strength& strength = run.verdict.strength;
  if (!strength.other_parts_hit.empty())
    out.not_shown.push_back(
        "Testing: not shown to take part in an operation, so their faults "
        "support nothing: " +
        joined(strength.other_parts_hit, ", "));
  if (faults.empty()) return out.not_shown.push_back("Testing: no proven fault tests an operation");
  std::vector<std::string> spared;
  std::ranges::set_difference(strength.parts, strength.parts_hit, std::back_inserter(spared));
  if (!spared.empty()) out.not_shown.push_back("Testing: no fault hit " + joined(spared, ", "));
  if (!strength.not_tried.empty())
    out.not_shown.push_back("Testing: faults not tried: " + joined(strength.not_tried, ", "));
  if (run.verdict.verdict == VerdictKind::Inconclusive)
    return out.not_shown.push_back("Testing: the run was inconclusive");
  const bool pays_twice = run.records.experiment.expect == experiment::Expectation::Duplicate;
  const char* passed = pays_twice ? "PAID TWICE, as the experiment expects" : "passed it";
  out.evidence.push_back(std::string("A test was carried out, and the system ") +
                         (run.verdict.verdict == VerdictKind::Pass ? passed : "FAILED it") +
                         " (faults: " + fault_counts(faults) + ")");
}

void add_failure(const ClaimedRun& run, ControlStatement& out) {
  if (run.verdict.verdict == VerdictKind::Fail)
    out.against.push_back("The run failed: " + run.verdict.summary);
}

void add_placement(const ClaimedRun& run, ControlStatement& out) {
  const experiment::Outline outline = experiment::outline_of(run.records.experiment);
  if (outline.places.empty())
    out.not_shown.emplace_back("Separation: all targets, with any keys, were on one machine");
}

}  // namespace

bool may_rest_on_starvation(const judge::Verdict& verdict, std::string_view invariant) {
  return invariant == "threshold-enforced" &&
         judge::find_claim(verdict.claims, judge::kStarvationClaim) != nullptr;
}

void add_claim(std::string_view id, const judge::Verdict& verdict, const judge::RunRecords& records,
               ControlStatement& out) {
  const ClaimedRun run{verdict, records};
  if (id == "test") return add_test_claim(run, out);
  if (id == "failure") return add_failure(run, out);
  if (id == "placement") return add_placement(run, out);
  const auto claim = std::ranges::find(system_claims(), id, &SystemClaim::id);
  ROULETTE_ASSERT(claim != system_claims().end());
  add_system_claim(*claim, run, out);
}

}  // namespace roulette::chaos::evidence
