// Records events as they happen, for the judge to read at the end of the run.
//
// Invariant: it looks and writes down. Nothing in the run goes another way for what stands here, so
// a check can be added without changing a single trace.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/refusals.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class LyingSigners;

class Witness : WorldPart {
 public:
  Witness(Ground& ground, const ProcessTable& process_table, const LyingSigners& byzantine)
      : WorldPart(ground), process_table_(process_table), byzantine_(byzantine) {}

  // ---- of coordinators: what each recorded, and what it could know ----
  void recorded(const SimCoordinator& process, const coordinator::Fact& fact);
  void heard(const SimCoordinator& process, ProcessName from, const wire::Message& message);
  // A connection of the two began or ended, as `process` sees it.
  void reconnected(const SimProcess& process, const SimProcess& peer);
  void broadcast(const coordinator::SendTransaction& sent) { noted_.broadcasts.push_back(sent); }

  // ---- of signers ----
  void became_durable(const SimSigner& process, const signer::Record& record);
  void recorded(const SimSigner& process, const signer::Fact& fact);
  void forbid(const Hash32& session, std::uint16_t signer) {
    noted_.forbidden_sessions.insert({session, signer});
  }

  // ---- of replicas ----
  void wrote(const ledger::WriteTables& order);
  void note_outcome(const wire::Outcome& outcome);
  void ordered(const StoreOrder& order) { noted_.store_orders.push_back(order); }

  // ---- of anybody ----
  void refused(Role by, std::string reason, std::string detail);
  void stopped_unfinished(const SimProcess& process, const char* how);
  void watch_limits(std::size_t withdrawals);  // those in the log

  [[nodiscard]] Duration slowest_signing() const;
  [[nodiscard]] Refusals refusals() const;
  [[nodiscard]] Records records() const;  // the other parts add theirs

 private:
  using CoordinatorIncarnation = std::pair<std::uint16_t, std::uint64_t>;
  struct Progress {
    std::optional<Instant> planned;  // when the first replica applied it
    std::optional<Instant> signed_at;
  };
  void share_received(const coordinator::ShareReceived& share);
  void watch_limit(const char* name, std::size_t value, std::size_t bound);

  const ProcessTable& process_table_;
  const LyingSigners& byzantine_;
  std::map<std::pair<CoordinatorIncarnation, std::uint16_t>, BootId>
      boots_heard_;  // of that signer
  std::set<std::pair<CoordinatorIncarnation, WithdrawalId>> signatures_heard_;
  std::map<CoordinatorIncarnation, bool> quorate_;  // as it last said
  std::map<Hash32, ProcessName> aggregated_by_;     // who was first
  std::map<std::pair<CoordinatorIncarnation, WithdrawalId>, std::size_t> sessions_;
  std::size_t most_sessions_ = 0;  // of one incarnation for one withdrawal
  std::map<WithdrawalId, Progress> progress_;
  Refusals refusals_;
  Records noted_;
};

}  // namespace roulette::chaos::cluster::sim
