// The fifteen invariants as functions of a run's records, and what they share.
//
// Invariant: a checker says `pass` only after it compared something (`checked` > 0), every source
// it needs was whole, and no comparison failed. docs/INVARIANTS.md says what each one compares,
// exactly.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/judge/checker.h"
#include "chaos/judge/cluster/history.h"

namespace roulette::check {

// True when the records are whole; else the result can be no better than inconclusive.
bool need_journals(const History& history, Findings& out);  // of every signer of the plan
// Of every ledger of the plan not declared lost, one that applied EndOfRun.
bool need_replicas(const History& history, Findings& out);

[[nodiscard]] InvariantResult check_duplicate_payment(const History& history);
[[nodiscard]] InvariantResult check_lost_withdrawal(const History& history);
[[nodiscard]] InvariantResult check_partial_transaction(const History& history);
[[nodiscard]] InvariantResult check_idempotency(const History& history);
[[nodiscard]] InvariantResult check_conflicting_signature(const History& history);
[[nodiscard]] InvariantResult check_share_record(const History& history);
[[nodiscard]] InvariantResult check_nonce_reuse(const History& history);
[[nodiscard]] InvariantResult check_signing_policy(const History& history);
[[nodiscard]] InvariantResult check_quorum_continuity(const History& history);
[[nodiscard]] InvariantResult check_safe_refusal(const History& history);
[[nodiscard]] InvariantResult check_orderly_stop(const History& history);
[[nodiscard]] InvariantResult check_replicas_agree(const History& history);
[[nodiscard]] InvariantResult check_books(const History& history);
[[nodiscard]] InvariantResult check_chain_and_ledger(const History& history);
[[nodiscard]] InvariantResult check_limits(const History& history);

struct NamedChecker {
  const char* id;
  InvariantResult (*check)(const History&);
};
// In the order of docs/INVARIANTS.md.
[[nodiscard]] const std::vector<NamedChecker>& all_checkers();

// Helpers over several records.
[[nodiscard]] std::int64_t state_rank(
    const std::string& state);  // requested 0 .. settled 5; -1 for any other
// Key -> depth at which its address holds its amount at the end of the chain; 0 when it does not.
struct Payment {
  std::size_t tx = 0;
  std::uint32_t vout = 0;
  std::int64_t amount_sat = 0;
  std::uint32_t depth = 0;
};
[[nodiscard]] std::map<std::string, std::vector<Payment>> payments_by_key(const History& history);

// The built-in cluster's list: these invariants, its load, its objectives and its labels.
[[nodiscard]] CheckerList cluster_checkers(const chaos::Experiment& experiment);
[[nodiscard]] Labels cluster_labels(const chaos::ClusterPlan& plan);
void describe_cluster(const History& history, Details& details);

}  // namespace roulette::check
