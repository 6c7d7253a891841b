// The invariants as functions of a run's records, and what they share.
//
// Invariant: a checker says `pass` only after it compared something (`checked` > 0), every source
// it needs was whole, and no comparison failed. docs/cluster/invariants.md says what each one
// compares, exactly.
#pragma once

#include <string>
#include <vector>

#include "chaos/cluster/judge/history.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::cluster {

void check_duplicate_payment(const History& history, judge::Findings& out);
void check_lost_withdrawal(const History& history, judge::Findings& out);
void check_partial_transaction(const History& history, judge::Findings& out);
void check_idempotency(const History& history, judge::Findings& out);
void check_conflicting_signature(const History& history, judge::Findings& out);
void check_share_record(const History& history, judge::Findings& out);
void check_nonce_reuse(const History& history, judge::Findings& out);
void check_signing_policy(const History& history, judge::Findings& out);
void check_quorum_continuity(const History& history, judge::Findings& out);
void check_safe_refusal(const History& history, judge::Findings& out);
void check_orderly_stop(const History& history, judge::Findings& out);
void check_replicas_agree(const History& history, judge::Findings& out);
void check_books(const History& history, judge::Findings& out);
void check_chain_and_ledger(const History& history, judge::Findings& out);
void check_limits(const History& history, judge::Findings& out);
// Of an interactive scheme (rounds.cpp). The first is part of check_nonce_reuse().
void check_nonce_points(const History& history, judge::Findings& out);
void check_signature_nonces(const History& history, judge::Findings& out);
void check_session_ids(const History& history, judge::Findings& out);
void check_seeds(const History& history, judge::Findings& out);
// Both snapshots that a trim named were spoken for: a majority of replicas reported one digest at
// each index, in the log, as `checkpoint` commands.
void check_trims(const History& history, judge::Findings& out);

enum class Needs : std::uint8_t {
  Client,
  Events,
  Faults,
  Chain,
  Transactions,
  Journals,  // of every signer of the plan; their threshold key says which script is the wallet's
  Replicas,  // of every ledger of the plan not declared lost, and one that applied EndOfRun
};
struct NamedChecker {
  const char* id;
  void (*check)(const History&, judge::Findings&);
  std::vector<Needs> needs;  // `check` runs only if these records are whole
  [[nodiscard]] judge::InvariantResult result(const History& history) const;
};
// In the order of docs/cluster/invariants.md.
[[nodiscard]] const std::vector<NamedChecker>& all_checkers();
// Those, and the further ones of this scheme.
[[nodiscard]] std::vector<NamedChecker> checkers_of(const crypto::SchemeFacts& scheme);

// Helpers over several records.
[[nodiscard]] std::int64_t state_rank(
    std::string_view state);  // requested 0 .. settled 5; -1 for any other
// Key -> depth at which its address holds its amount at the end of the chain; 0 when it does not.
struct Payment {
  std::size_t tx = 0;
  std::uint32_t vout = 0;
  std::int64_t amount_sat = 0;
  std::uint32_t depth = 0;
};
[[nodiscard]] scratch::Index<scratch::Text, std::vector<Payment>> payments_by_key(
    const History& history);

// The built-in cluster's list: these invariants, its load, its objectives and its labels.
[[nodiscard]] judge::CheckerList cluster_checkers(const experiment::Experiment& experiment);
[[nodiscard]] judge::Labels cluster_labels(const ClusterPlan& plan);
[[nodiscard]] std::string role_in(const std::string& process);  // "signer" of "signer-2"
void describe_cluster(const History& history, judge::Details& details);

[[nodiscard]] std::span<const judge::Wording> cluster_wording();

}  // namespace roulette::chaos::cluster
