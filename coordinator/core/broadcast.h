// Keeps every signed, unconfirmed transaction in the node's mempool: sends, sends again, parents
// first.
//
// Invariant: only bytes of a view leave, and a view comes from the applied ledger: there is no
// other source of bytes here, and nothing here can sign. Level-triggered: what the node does not
// hold *now* is sent again, however it got lost. Does not decide whose turn it is: the caller asks
// for one withdrawal at a time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "coordinator/core/limits.h"
#include "coordinator/core/step.h"
#include "coordinator/core/working_set.h"

namespace roulette::coordinator {

// What a node lost leaves room for what it never had: a payment's first send, and its parents, wait
// only for other first sends.
inline constexpr std::size_t kMaxResendsInFlight = limits::kMaxSendsInFlight / 2;

class Broadcaster {
 public:
  explicit Broadcaster(const WorkingSet& working) : working_(working) {}

  // True for a view that should be with the node: signed and not in the ledger's chain.
  [[nodiscard]] static bool unconfirmed(const wire::WithdrawalView& view);
  // True for one of them that a node has had: in its mempool, or in a block that it lost.
  [[nodiscard]] static bool was_with_node(const wire::WithdrawalView& view);

  // Sends it now, or its missing parents first, unless the node holds it, is being asked, or said
  // to come back later.
  void send(Step& s, const wire::WithdrawalView& view);
  // The node's answer. True when the node holds the transaction now.
  [[nodiscard]] bool result(Step& s, const WithdrawalId& id, bitcoin::SendOutcome outcome);
  void mempool(Instant asked_at, const std::vector<Hash32>& txids);
  // The node's chain ends here: what the ledger has in a block above is not with the node.
  void node_height(std::int64_t height) { node_height_ = height; }
  void block_seen();  // what waited for a block may try again

  // Held by the node as of the last mempool answer or a later successful send, or in a block that
  // the ledger does not know yet.
  [[nodiscard]] bool held(const wire::WithdrawalView& view) const;
  // What a mempool answer said about it. Lost is what a node had and two answers in a row missed:
  // one may have been overtaken by a block.
  void there(const wire::WithdrawalView& view, Instant now);
  void missed(const wire::WithdrawalView& view, Instant now);
  // The node took it from us, and no two answers in a row have missed it.
  [[nodiscard]] bool may_be_mined(const wire::WithdrawalView& view) const;
  void not_missing(const WithdrawalId& id);  // it is in a block
  [[nodiscard]] std::optional<Instant> lost_since(const wire::WithdrawalView& view) const;
  // Since when the node does not have it, as far as we know; remembered from the first question on.
  [[nodiscard]] Instant missing_since(const wire::WithdrawalView& view, Instant now);
  // When a mempool answer last had what was lost and we had not sent: somebody else sends again.
  [[nodiscard]] Instant others_sent() const { return others_sent_; }
  void stood_still(Instant now) { others_sent_ = now; }  // what others sent was not observed
  void forget(const WithdrawalId& id);
  [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
  // Of the first sends that found no room, the one that is missing longest, if there is room now.
  // In the order of ids the same ones would wait for as long as new ones come.
  [[nodiscard]] std::optional<WithdrawalId> next_in_line();
  [[nodiscard]] std::size_t line() const { return line_.size(); }
  // True once when a bound held sends of lost ones back and has room again.
  [[nodiscard]] bool take_room_for_resends();

  struct Wish {
    WithdrawalId id;
    SendTransaction call;
  };
  [[nodiscard]] std::vector<Wish> take_wishes() { return std::exchange(wishes_, {}); }

 private:
  struct Entry {
    bool in_flight = false;
    bool resend = false;  // in flight as such
    bool tried = false;   // sent by us since it is missing
    bool wait_for_block = false;
    Instant not_before;
    std::optional<Instant> held_at;
    std::optional<std::int64_t> in_chain_at;  // the node's height when it said so
    std::optional<Instant> missing_since;
    std::optional<Instant> in_line;  // by this age
    std::size_t misses = 0;  // answers in a row
    std::optional<Instant> lost_since;
  };
  void send(Step& s, const wire::WithdrawalView& view, bool resend, std::size_t depth);
  [[nodiscard]] bool room(bool resend) const;
  void landed(Entry& entry);
  void join_line(const WithdrawalId& id, Entry& entry, Instant now);
  void leave_line(const WithdrawalId& id, Entry& entry);
  [[nodiscard]] bool above_the_node(const wire::WithdrawalView& view) const;
  [[nodiscard]] bool in_unknown_block(const Entry& entry) const;

  const WorkingSet& working_;
  std::map<WithdrawalId, Entry> entries_;
  std::set<Hash32, ByBytes> mempool_;
  std::optional<Instant> mempool_at_;  // when the last answered question was asked
  std::optional<std::int64_t> node_height_;
  Instant others_sent_;
  std::vector<Wish> wishes_;
  std::size_t in_flight_ = 0;
  std::size_t resends_ = 0;  // of them
  std::set<std::pair<Instant, WithdrawalId>> line_;
  bool resends_held_back_ = false;
};

}  // namespace roulette::coordinator
