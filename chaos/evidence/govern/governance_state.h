// What the entries of an audit log add up to: the people, the lever, plans with their approvals,
// runs.
//
// Invariant: take() holds the rules, and nobody else does: what it refuses is not written, and an
// entry that stands in a log against them is found by every reader. A function of the entries
// alone: it reads no file and no clock. tools/verify_bundle.py has the same rules.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "chaos/evidence/govern/people.h"
#include "common/base/bytes.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {

// Of an entry's facts: the order whose key signed it; the order that is taken back.
inline constexpr char kOrder[] = "order", kWithdrawn[] = "withdrawn";
// Of the facts of `ran`: a `judged` entry will follow. Earlier releases wrote neither.
inline constexpr char kLogsVerdict[] = "logs_verdict";
// Of the facts of `ran`, for a run of an exploration: its tags, with the exploration's id and the
// run's number. Releases up to 0.2.0 did not write them.
inline constexpr char kTags[] = "tags";
// In place of a verdict, for a run that ended without one.
inline constexpr char kNoVerdict[] = "error";

struct AuditEntry {
  std::uint64_t number = 0;  // from 1
  std::int64_t at = 0;       // Unix seconds
  std::string who, act;      // acts.h
  json facts;
  Hash32 hash{};  // of its line
};

// What a run would do, as plan_facts.h has it; a plan has its time window besides.
struct Plan {
  json facts;
  std::string by;
  Hash32 hash{};
  std::set<std::string> approvers;
  std::uint64_t run = 0;          // the last run that used it
  std::set<std::uint64_t> seeds;  // that a search has used
  bool was_approved = false;      // it needed approvals, and had enough at some time
};

// One run, asked for where its operator's key is not: in a browser. A key that only this run has
// signs its entries in his name.
struct DelegatedRun {
  json deed;
  std::string by;
  crypto::Ed25519PublicKey key{};
  bool used = false;  // by its run, or taken back
};

// Other people, in force once enough have signed them (people_change.h).
struct Proposal {
  People people;
  std::string by;
  Hash32 hash{};
  std::set<std::string> signers;
};

struct Signer {
  std::string name;
  std::uint64_t order = 0;  // whose key it is; 0: the person's own
};

struct Engaged {
  std::uint64_t entry = 0;
  std::string who;  // empty: by a file, nobody knows whose
  std::string reason;
};

struct GovernedRunFacts {
  std::string who;
  std::uint64_t plan = 0;   // 0: none was needed
  std::uint64_t order = 0;  // 0: none was given
  std::int64_t at = 0, ended = 0;
  std::uint64_t duration_s = 0;          // as it was planned
  std::set<std::string> approvers = {};  // whose approvals were valid when it began
  std::uint64_t ended_entry = 0, judged_entry = 0;
};

class GovernanceState {
 public:
  // Refused, with why, when the rules do not allow this entry after those before it; nothing of it
  // is taken then.
  [[nodiscard]] Status take(const AuditEntry& entry);

  [[nodiscard]] const People& people() const { return people_; }
  [[nodiscard]] const std::optional<Engaged>& lever() const { return lever_; }
  [[nodiscard]] const std::map<std::uint64_t, Plan>& plans() const { return plans_; }
  [[nodiscard]] const std::map<std::uint64_t, GovernedRunFacts>& runs() const { return runs_; }
  [[nodiscard]] const std::map<std::uint64_t, DelegatedRun>& orders() const { return orders_; }
  [[nodiscard]] const std::map<std::uint64_t, Proposal>& proposals() const { return proposals_; }
  [[nodiscard]] std::int64_t last_at() const { return last_at_; }
  // In whose name a key signs now; nothing for a stranger's.
  [[nodiscard]] std::optional<Signer> signer(const crypto::Ed25519PublicKey& key) const;
  // The key that has to have signed this entry; null where there is none.
  [[nodiscard]] const crypto::Ed25519PublicKey* key_for(const std::string& who,
                                                        const json& facts) const;
  [[nodiscard]] bool needs_approval(const json& deed) const;
  // Why this run may not use this plan at that time; empty when it may.
  [[nodiscard]] std::string plan_defect(std::uint64_t plan, const json& deed,
                                        std::int64_t at) const;
  // What is left of the time of an exploration's plan. A run counts from its start to its end, and
  // with its planned duration until it has ended, so a crash does not give time back.
  [[nodiscard]] std::uint64_t remaining_s(std::uint64_t plan) const;
  // Whether this plan of the log allows no further run, whatever its time window and approvals.
  [[nodiscard]] bool is_used_up(std::uint64_t plan) const;

 private:
  Status create(const AuditEntry& entry);
  Status act(const AuditEntry& entry);
  void engage(const AuditEntry& entry);
  Status plan(const AuditEntry& entry);
  Status approve(const AuditEntry& entry);
  Status run(const AuditEntry& entry);
  Status close(const AuditEntry& entry);
  Status judge(const AuditEntry& entry);
  Status release(const AuditEntry& entry);
  Status order(const AuditEntry& entry);
  Status check_order(const AuditEntry& entry) const;
  Status withdraw(const AuditEntry& entry);
  Status propose(const AuditEntry& entry);
  Status agree(const AuditEntry& entry);
  void put_in_force(const People& people);

  People people_;
  std::optional<Engaged> lever_;
  std::map<std::uint64_t, Plan> plans_;
  std::map<std::uint64_t, GovernedRunFacts> runs_;
  std::map<std::uint64_t, DelegatedRun> orders_;
  std::map<std::uint64_t, Proposal> proposals_;
  std::int64_t last_at_ = 0;
};

}  // namespace roulette::chaos::evidence::govern
