// The way to the books: one replica is followed, every own command and read is kept until it was
// answered.
//
// Invariant: a command keeps its CommandId through every resubmission, so the log can hold it twice
// but apply it once; an answer counts from whichever replica it comes, the first one for a request
// wins and the rest are dropped. Does not know what commands mean: the caller gets its Purpose back
// with the answer.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <variant>

#include "coordinator/core/limits.h"
#include "coordinator/core/patience.h"
#include "coordinator/core/step.h"

namespace roulette::coordinator {

// Why something was sent to the ledger.
struct ForClient {
  RequestId request;
};
struct ForSigned {
  WithdrawalId id;
};
struct ForBroadcast {
  WithdrawalId id;
};
struct ForChain {
  std::uint64_t round = 0;
};  // of ChainWatch
struct ForTakeover {
  WithdrawalId id;
};
struct ForProbe {};     // is the followed replica alive?
struct ForJournals {};  // of JournalWatch
using Purpose = std::variant<ForClient, ForSigned, ForBroadcast, ForChain, ForTakeover, ForProbe,
                             ForJournals>;

class LedgerLink {
 public:
  // `travel`: what the distance between sites adds to each timeout.
  LedgerLink(ProcessName self, BootId boot, Duration travel)
      : self_(self),
        boot_(boot),
        longest_wait_(limits::kLedgerRetryMost + travel),
        patience_(limits::kLedgerRetry + travel, longest_wait_) {}

  void connected(Step& s, ConnectionId connection, LedgerId replica);
  // False when the connection is none of a replica's.
  bool lost(Step& s, ConnectionId connection);
  void status(Step& s, ConnectionId connection, const wire::LedgerStatus& status);
  // The purpose of the request this answers; nothing for a late or repeated answer.
  [[nodiscard]] std::optional<Purpose> applied(Step& s, ConnectionId connection,
                                               const wire::LedgerApplied& answer);
  [[nodiscard]] std::optional<Purpose> answered(Step& s, ConnectionId connection,
                                                const wire::LedgerAnswer& answer);
  // True when this is the feed of the replica followed now; another's is dropped and called off.
  [[nodiscard]] bool accepts_feed(Step& s, ConnectionId connection);

  void submit(Step& s, wire::CommandBody body, Purpose purpose);
  void query(Step& s, wire::Query query, Purpose purpose);

  // Submitted just before the next command, or by send_news(), at the latest by tick() at `by`.
  void hold_news(const wire::Broadcast& news, Instant by);
  void send_news(Step& s);
  // True when it was held, and now is never sent.
  bool drop_news(const WithdrawalId& id) { return news_.erase(id) != 0; }

  // Resends what waited too long, probes a silent replica.
  void tick(Step& s);
  [[nodiscard]] std::optional<Instant> next_deadline() const;

  [[nodiscard]] bool available() const { return followed_.has_value(); }
  // There is a replica, or was one until a moment ago.
  [[nodiscard]] bool expected(Instant now) const;
  [[nodiscard]] std::optional<ConnectionId> followed() const;
  [[nodiscard]] std::size_t pending() const { return pending_.size(); }
  // Commands without their answer; reads do not count.
  [[nodiscard]] std::size_t pending_commands() const { return pending_commands_; }
  // Of them, new withdrawals and signatures.
  [[nodiscard]] std::size_t pending_payments() const { return pending_payments_; }
  // True once each time the followed replica changed: the working set must be read anew.
  [[nodiscard]] bool take_followed_changed();

 private:
  struct Replica {
    ConnectionId connection;
    bool ready = false;
    bool suspect = false;  // a request waited too long and nothing at all was heard since
    Instant last_heard;
    bool feeds = false;  // it was asked to, and not asked to stop
  };
  struct Pending {
    std::variant<wire::LedgerSubmit, wire::LedgerQuery> message;
    Purpose purpose;
    std::optional<LedgerId> sent_to;
    Instant sent_at;
    Instant since;
    Duration patience;
    Instant due;                     // when it is sent elsewhere
    std::set<LedgerId> unavailable;  // replicas that said they cannot read now
  };

  void add_command(Step& s, wire::CommandBody body, Purpose purpose);
  void add(Step& s, std::uint64_t request, Pending pending);
  void dispatch(Step& s, std::uint64_t request, Pending& pending, std::optional<LedgerId> avoid);
  [[nodiscard]] std::optional<LedgerId> choose(const Pending& pending,
                                               std::optional<LedgerId> avoid) const;
  void schedule(std::uint64_t request, Pending& pending, Instant due);
  void choose_followed(Step& s);
  void heard(Step& s, ConnectionId connection);
  void learn_patience(const Pending& pending, ConnectionId from, Instant now);
  [[nodiscard]] std::optional<LedgerId> replica_of(ConnectionId connection) const;
  [[nodiscard]] std::optional<Purpose> finish(std::uint64_t request);

  ProcessName self_;
  BootId boot_;
  std::map<LedgerId, Replica> replicas_;
  std::optional<LedgerId> followed_;
  std::optional<Instant> unfollowed_since_;  // nothing before the first replica
  bool followed_changed_ = false;
  Duration longest_wait_;
  // Asked again elsewhere, a replica that is only slow works for nothing.
  Patience patience_;
  std::map<std::uint64_t, Pending> pending_;
  std::set<std::pair<Instant, std::uint64_t>> due_;
  std::size_t pending_commands_ = 0;
  std::size_t pending_payments_ = 0;
  std::map<WithdrawalId, wire::Broadcast> news_;  // at most one an unfinished withdrawal
  Instant news_due_;                              // while there is any
  bool probing_ = false;
  std::uint64_t counter_ = 0;  // of requests and own commands
};

}  // namespace roulette::coordinator
