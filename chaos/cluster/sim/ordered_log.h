// The ordered log and what its store keeps: entries, ledger snapshots, trims.
//
// Invariants: entries are only appended. A complete snapshot changes only by a fault that damages
// it. Entries are removed only while both snapshots that a trim names are complete, as in the etcd
// engine's transactions. A fault never leaves the log without an intact snapshot. Only the judge
// keeps the complete log. world_log.cpp and world_store.cpp model the replicas' requests and the
// responses.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/world_part.h"
#include "ledger/core/ledger.h"

namespace roulette::chaos::cluster::sim {

inline constexpr ProcessName kLog{Role::Etcd, 0};
inline constexpr std::uint64_t kCodecEvery = 16;  // messages that travel as real bytes

// Withdrawals and reservations of a replica, those in the archive too.
struct FullLedgerState {
  std::vector<wire::WithdrawalView> withdrawals;
  std::vector<ledger::Reservation> reservations;
};

class OrderedLog : WorldPart {
 public:
  explicit OrderedLog(Ground& ground) : WorldPart(ground) {}

  // ---- entries, the first of which is 1 ----
  void append(const std::vector<wire::Command>& commands);
  void put_over(std::uint64_t index, const std::vector<wire::Command>& commands);  // a planted bug
  [[nodiscard]] std::uint64_t size() const { return entries_.size(); }
  [[nodiscard]] const std::vector<wire::Command>& entry(std::uint64_t index) const;
  [[nodiscard]] Instant appended_at(std::uint64_t index) const { return appended_at_[index - 1]; }
  [[nodiscard]] std::size_t withdrawals() const { return withdraws_.size(); }
  void ended_unknown(const std::vector<wire::Command>& commands);  // a proposal
  // Whether a majority of replicas reported this digest for the index, or any one digest.
  [[nodiscard]] bool spoken_for(std::uint64_t index, const std::optional<Hash32>& digest) const;

  // ---- snapshots ----
  void keep(const ledger::StoreChunk& chunk);
  void complete(const ledger::StoreManifest& manifest);
  // The newest complete one up to there; of index 0 when there is none.
  [[nodiscard]] ledger::StoredSnapshot newest(std::uint64_t at_most) const;
  [[nodiscard]] std::optional<SnapshotDamage> damage_of(std::uint64_t index) const;
  // One that is due must be there at the end, until a replica is disturbed.
  void expect_snapshot() { due_.push_back(size()); }
  void expect_nothing() { due_.clear(); }
  [[nodiscard]] bool snapshots_follow() const;

  // ---- the archive's pages, by name ----
  void keep_page(const Hash32& name, const Bytes& bytes);
  [[nodiscard]] const Bytes* page(const Hash32& name) const;  // null: not stored
  [[nodiscard]] FullLedgerState full_state(const ledger::State& state) const;

  // ---- trims: entries up to `trimmed` reach nobody ----
  [[nodiscard]] std::uint64_t trimmed() const { return trimmed_; }
  bool trim(const ledger::TrimLog& order);
  bool force_trim();
  bool damage(const Fault& fault);

  void report(Records& records) const;
  // Of a ledger that has applied the log up to each of these indices, trimmed entries too.
  void replay(std::map<std::uint64_t, Hash32>& digests) const;

 private:
  struct Kept {  // under one index
    std::map<std::uint32_t, Bytes> chunks;
    std::optional<Bytes> manifest;
    std::optional<SnapshotDamage> damage;
  };
  [[nodiscard]] bool is_complete(std::uint64_t index) const;
  [[nodiscard]] bool is_intact(std::uint64_t index) const;
  void trim_to(std::uint64_t index);
  bool put_stale_manifest();
  void spoil(std::uint64_t index, SnapshotDamage how);
  void replace_state(std::uint64_t index);

  std::vector<std::vector<wire::Command>> entries_;
  std::vector<Instant> appended_at_;
  std::set<WithdrawalId> withdraws_;
  std::set<WithdrawalId> unknown_withdraws_;  // whose proposal ended Unknown
  std::uint64_t trimmed_ = 0;
  std::map<std::uint64_t, Kept> snapshots_;
  std::optional<std::pair<std::uint64_t, Bytes>> trimmed_manifest_;  // the last one
  std::map<Hash32, Bytes> pages_;
  std::vector<std::uint64_t> due_;
};

}  // namespace roulette::chaos::cluster::sim
