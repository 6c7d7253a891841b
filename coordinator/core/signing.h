// Signing sessions after ROAST (ePrint 2022/550), for all inputs of a template at once.
//
// Invariants: a job exists only for a template that the applied ledger showed; a signer is never in
// two unanswered sessions of one message, so at most n-t+1 sessions of a message are open; a share
// is aggregated only under the session it was asked for. Aggregate, verify once, check shares one
// by one only to find whom to blame (rule blame-by-proof).

//   session   open --all answered--> complete --good--> job aggregated
//             open --member lost or refused--> dead (its answered members are free at once)
//             open --no answer for the length of the patience--> overdue: another is opened beside
//                  it, it may still complete
//             complete --bad share--> dead, the signer is blamed for this message
//   A dead session never completes, and an aggregated job never opens one.
//   signing_rounds.cpp has what differs in an interactive scheme.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <vector>

#include "coordinator/core/limits.h"
#include "coordinator/core/patience.h"
#include "coordinator/core/seed_links.h"
#include "coordinator/core/signer_pool.h"
#include "coordinator/core/step.h"

namespace roulette::coordinator {

class Signing {
 public:
  Signing(const CoordinatorConfig& config, SignerPool& signers, const SeedLinks& links);

  void start(Step& s, const wire::WithdrawalView& view);  // planned, applied, not signed
  void forget(Step& s, const WithdrawalId& id);  // the ledger has bytes, or it is nobody's any more
  void give_up(Step& s, const WithdrawalId& id, std::string why);
  // A complete signature: what the ledger is to be told.
  [[nodiscard]] std::optional<wire::Signed> share(Step& s, SignerId from,
                                                  const wire::SignResponse& response);
  void refusal(Step& s, SignerId from, const wire::SignRefusal& refusal);
  void relay(Step& s, SignerId from, const wire::RoundMessage& message);
  void signer_lost(Step& s, SignerId id);
  void signer_rejoined(SignerId id);
  void overdue(Step& s);      // sessions that stand still for longer than others do get company
  void open_wanted(Step& s);  // as many sessions as signers and nonces allow
  void hand_over();           // draining: only open sessions go on
  [[nodiscard]] std::optional<Instant> next_deadline() const;

  [[nodiscard]] bool has(const WithdrawalId& id) const { return jobs_.contains(id); }
  [[nodiscard]] std::vector<WithdrawalId> jobs() const;
  [[nodiscard]] std::size_t size() const { return jobs_.size(); }
  [[nodiscard]] std::size_t active() const { return active_; }  // neither aggregated nor given up
  [[nodiscard]] bool full() const { return active_ >= limits::kMaxSigningWithdrawals; }
  [[nodiscard]] std::size_t open_sessions() const;
  [[nodiscard]] std::uint64_t sessions_opened() const { return opened_; }
  [[nodiscard]] std::uint64_t aggregated() const { return aggregated_; }
  // Answers that were not there when a session's patience ended, one a signer and session.
  [[nodiscard]] std::uint64_t timeouts() const { return timeouts_; }

 private:
  struct Job {
    WithdrawalId id;
    wire::Template plan;
    Hash32 payload_digest{};
    std::optional<wire::ClientRequest> client;
    std::vector<Hash32> sighashes;
    std::set<SignerId> excluded;   // blamed for, or refusing, this message
    std::map<SignerId, Instant> put_off;  // refused for a reason that may pass: not before then
    std::vector<Hash32> sessions;  // with somebody's answer missing
    bool aggregated = false;
    bool given_up = false;
    bool queued = false;  // in wanted_
    bool had_session = false;
    // Of an interactive scheme: sets that failed without proof against anyone, and timeouts.
    std::set<std::set<SignerId>> failed_sets;
    Instant failed_at;
    std::size_t timed_out = 0;
    [[nodiscard]] bool active() const { return !aggregated && !given_up; }
  };
  enum class Standing : std::uint8_t { Asked, Answered, Gone };
  struct Member {
    Standing standing = Standing::Asked;
    std::vector<wire::PartialSignature> shares;
    wire::JournalHead journal;
    std::size_t relayed = 0;  // its messages to other members
  };
  struct Session {
    Hash32 digest{};
    WithdrawalId job;
    Hash32 txid{};
    Instant opened;
    Instant round_began;  // when all members had completed the round before
    Instant heard;  // the last answer of use; at first, when it was opened
    std::vector<wire::SessionSigner> signers;    // ascending ids
    std::vector<Member> members;                 // same order
    std::size_t messages = 0;                    // one per input: so many shares are owed
    std::vector<crypto::SigningSessionPtr> inputs;  // prepared at the first answer
    bool alive = true;
    bool overdue = false;

    // Of an interactive scheme: how many rounds are complete, and whether it is behind.
    [[nodiscard]] std::size_t rounds_of(const Member& member) const;
    [[nodiscard]] std::size_t rounds_of_all() const;
    [[nodiscard]] bool relayed_all(const Member& member) const;
    [[nodiscard]] bool awaits(const Member& member) const {
      return rounds_of(member) == rounds_of_all();
    }
  };

  void expect(const Hash32& digest, Instant at);
  [[nodiscard]] Result<Job> make_job(const wire::WithdrawalView& view) const;
  void set(Job& job, bool Job::*flag, bool value);  // `aggregated` or `given_up`
  void want(Job& job);
  bool open(Step& s, Job& job);
  // The signers that the job may ask now, the most promising first.
  [[nodiscard]] std::vector<SignerId> candidates(const Job& job, Instant now) const;
  [[nodiscard]] std::vector<SignerId> choose(const Job& job, Instant now) const;
  [[nodiscard]] const crypto::SignerSet& quorum(const std::vector<SignerId>& ids);
  bool prepare(Step& s, const Hash32& digest, Session& session);
  [[nodiscard]] std::optional<wire::Signed> complete(Step& s, const Hash32& digest,
                                                     Session& session);
  [[nodiscard]] std::optional<std::vector<Bytes>> aggregate(Step& s, Session& session);
  void blame(Step& s, const Hash32& digest, Session& session, std::size_t member, std::string why,
             Bytes proof);
  void exclude(Step& s, Job& job, SignerId signer, const std::string& why);
  void kill(Step& s, Session& session, std::string_view why);
  void release(const Hash32& digest);  // forgets a session nobody owes an answer to
  [[nodiscard]] std::optional<std::size_t> member_of(const Session& session, SignerId id) const;

  // signing_rounds.cpp
  // For how long none of its live sessions has moved. Nothing if it has none.
  [[nodiscard]] std::optional<Duration> silence(const Job& job, Instant now) const;
  [[nodiscard]] std::vector<SignerId> choose_linked(Job& job, Instant now) const;
  bool extend_set(const Job& job, std::span<const SignerId> preferred,
                  std::vector<SignerId>& chosen) const;
  [[nodiscard]] Hash32 next_attempt() const;
  [[nodiscard]] std::optional<std::vector<Bytes>> combine(Step& s, Session& session, Job& job);
  static void avoid_set(const Step& s, Job& job, const Session& session);
  void cancel(Step& s, Session& session, std::string_view why);
  void cancel_all(Step& s, const Job& job);  // of a job that is forgotten
  [[nodiscard]] Duration round_timeout(const Session& session, std::size_t doublings,
                                       Instant now) const;
  void watch_overdue(Step& s, Session& session);

  const CoordinatorConfig& config_;
  SignerPool& signers_;
  const SeedLinks& links_;
  const bool interactive_;
  std::map<WithdrawalId, Job> jobs_;
  std::size_t active_ = 0;  // of them
  // By digest; also those of forgotten jobs, until answered.
  std::map<Hash32, Session, ByBytes> sessions_;
  std::deque<std::pair<Instant, Hash32>> due_;  // the soonest first
  std::deque<WithdrawalId> wanted_;             // jobs that want a session, first come first served
  // Of a session without a new answer. Answers that still come in are progress: of 67 signers on
  // two cores they take longer than any fixed time, and company makes all of them later.
  Patience patience_;
  std::map<std::vector<SignerId>, crypto::SignerSetPtr> quorums_;
  std::uint64_t opened_ = 0;
  std::uint64_t aggregated_ = 0;
  std::uint64_t timeouts_ = 0;
};

}  // namespace roulette::coordinator
