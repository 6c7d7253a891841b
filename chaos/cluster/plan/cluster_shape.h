// Questions that files, flags and schedules ask alike: which shape a scheme has, and how many
// processes of a role.
//
// Invariant: a plan that check_shape() passed names a scheme that is known, in a shape it can have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "common/crypto/scheme.h"

namespace roulette::chaos::cluster {

// Sets signers and threshold, where they were said; where not, what the scheme has: 3 of 5, all of
// 3, or one.
void set_shape(ClusterPlan& plan, std::optional<std::uint16_t> signers,
               std::optional<std::uint16_t> threshold);
[[nodiscard]] Status check_shape(const ClusterPlan& plan);
// An etcd that the user runs: its members are no processes of the cluster.
inline constexpr char kRemoteEtcd[] = "remote-etcd";
// Ledgers and etcd members of the plan's log, where nobody said how many.
void set_log(ClusterPlan& plan);
[[nodiscard]] Status check_log(const ClusterPlan& plan);
// The scheme's key lies in a token. False for a scheme that nobody knows.
[[nodiscard]] bool key_in_token(const ClusterPlan& plan);
// In the order of docs/cluster/invariants.md.
inline constexpr const char* kInvariants[] = {
    "no-duplicate-payment",
    "no-lost-withdrawal",
    "no-partial-transaction",
    "idempotency-key-respected",
    "no-conflicting-signature",
    "share-has-its-record",
    "nonce-never-reused",
    "signing-policy-respected",
    "quorum-continuity",
    "safe-refusal",
    "orderly-stop-finishes",
    "ledger-replicas-agree",
    "books-balance",
    "chain-matches-ledger",
    "limits-respected",
};
// Checked and required in every run of an interactive scheme, and in no other.
inline constexpr const char* kInteractiveInvariants[] = {"signature-nonce-unique",
                                                         "session-id-unique", "seeds-not-reused"};
// Of a plan that check_shape() passed.
[[nodiscard]] const crypto::SchemeFacts& facts_of(const ClusterPlan& plan);

// Role::Tool if the cluster has no such role, as for the group of a target that is a site.
[[nodiscard]] Role role_named(const std::string& name);
// Of a victim that was made from a ProcessName.
[[nodiscard]] ProcessName process_of(const targets::Victim& victim);

// Processes of `role` in the cluster; 0 for the tool itself.
[[nodiscard]] std::uint16_t instances_of(const ClusterPlan& plan, Role role);
[[nodiscard]] std::vector<ProcessName> processes_of(const ClusterPlan& plan);
// How many of them can be down without harm: the default blast radius.
[[nodiscard]] std::uint32_t spares(const ClusterPlan& plan, Role role);
// The role's key in `blast_radius`.
[[nodiscard]] std::string budget_key(Role role);

}  // namespace roulette::chaos::cluster
