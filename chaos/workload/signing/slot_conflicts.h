// Asks a signer for slots that it was asked for before, with another digest.
//
// Invariant: exists only if the file sets `conflicting_slots`, and only after the first signature
// has verified. What it remembers and what it has in flight are bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "chaos/record/own_delay.h"
#include "chaos/workload/signing/digests.h"
#include "chaos/workload/signing/endpoint_rounds.h"
#include "chaos/workload/signing/standby_hold.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::signing {

class SlotConflicts {
 public:
  // `share` of the signed slots are requested again, whatever the faults.
  SlotConflicts(runtime::EventLoop& loop, Digests& digests, ExtraOperations& extra,
                std::size_t endpoints, double share);

  // ---- about the requests that are not conflicts ----
  void note_sent(std::int64_t slot) { in_flight_.insert(slot); }
  void note_answer(std::size_t endpoint, std::int64_t slot, Instant sent,
                   const Result<Answer>& answer);
  // Calls `go` once a conflict has been sent ahead to each endpoint that may have restarted. A
  // signer that stores only its highest slot would otherwise cover a loss with the next new slot.
  void before_requests(std::function<void()> go);

  // Remembers the slots that a crash at this moment is most likely to lose.
  void note_fault();
  // A part has been signalled, or is back.
  void note_change();
  // Signing works after the last change: requests the remembered slots at every endpoint.
  void note_resumed(bool all_parts_up);
  // The load is over: requests the first slot again, which a signer may have pruned by now.
  void note_ending();

  // ---- a signer whose quorum was killed ----
  // Once a higher slot is signed, a refusal no longer shows that its members remember the last one.
  // So only conflicts are sent until one is back, and each endpoint that serves has answered.
  void withhold(const EndpointRounds& rounds);
  // One of those members is ready. The wait for the answers ends after `limit`.
  void note_member_back(Duration limit);
  [[nodiscard]] bool withholds_requests() const { return withholding_; }

  // ---- a signer with two quorums that share no member ----
  // See GapHold.
  [[nodiscard]] bool awaits_gap(Duration limit);
  [[nodiscard]] bool keeps_gap() { return gap_.keeps_back(loop_.now()); }
  // Before a fault: see standby_hold.h. A signature does not show who leads, so from now on every
  // endpoint is treated as one that may have restarted.
  void hold_standbys(Duration limit);
  // Treats them like that without a fault, because an earlier run may have had one.
  void expect_new_leader(const EndpointRounds& rounds, Duration limit);
  // Again and again, while too few members are up and get fresh requests.
  void end_holds();
  [[nodiscard]] StandbyHold& standby_hold(std::size_t endpoint) {
    return endpoints_[endpoint].standby;
  }
  // Again and again, while a fault keeps the member down whose own URL this is.
  void note_member_down(std::size_t endpoint);
  // Whether a fresh request for this endpoint is not to be sent now.
  [[nodiscard]] bool keeps_from_standby(std::size_t endpoint);
  // It has answered no conflict since the last fault, since its member was stopping, or since it
  // last gave no connection.
  [[nodiscard]] bool is_unheard(std::size_t endpoint) const {
    return has_refused_ && endpoints_[endpoint].unheard_since;
  }
  void note_stopping(std::size_t endpoint) { endpoints_[endpoint].unheard_since = loop_.now(); }

  [[nodiscard]] std::vector<record::OwnDelay> take_holds();

  // To be called a few times a second.
  void send_queued();
  [[nodiscard]] bool idle() const { return queue_.empty() && queued_in_flight_ == 0; }

 private:
  struct Endpoint {
    std::optional<Instant> suspect_since;  // until it signs a request that was sent later
    std::size_t asking = 0;                // conflicts that were sent ahead, and are in flight
    Instant asked{};                       // when the last of them was sent
    bool owes_answer = false;              // while it is withholding
    bool may_forward = false;              // it signed before the last fault, or is the only one
    std::optional<Instant> unheard_since;
    bool may_ask_again = false;  // once, if the next conflict fails
    StandbyHold standby;
    ReturnHold returning;
    SlowConflictHold slow;
  };
  struct Queued {
    std::int64_t slot;
    std::size_t endpoint;
    int attempts;
  };
  [[nodiscard]] bool is_due_ahead(const Endpoint& endpoint) const;
  void watch_lead(Duration limit);
  void skip_gateway_turn();
  void enqueue(std::int64_t slot, std::size_t endpoint);
  void send(std::size_t endpoint, std::int64_t slot, Client::Answered done);
  void send_ahead(std::size_t endpoint, std::int64_t slot);
  void note_failed_conflict(std::size_t endpoint, const Result<Answer>& answer,
                            std::uint64_t round);
  void ask_again(std::size_t endpoint);
  void release();
  void stop_withholding();

  runtime::EventLoop& loop_;
  Digests& digests_;
  ExtraOperations& extra_;
  std::vector<Endpoint> endpoints_;
  double share_;
  double owed_ = 1;  // conflicts that `share_` has added up to; the first signed slot gets one
  std::multiset<std::int64_t> in_flight_;
  std::optional<std::int64_t> first_signed_;
  std::deque<std::int64_t> last_signed_;
  std::set<std::int64_t> before_faults_;
  std::map<std::int64_t, Operation> conflicts_;  // by slot
  std::deque<Queued> queue_;
  std::size_t queued_in_flight_ = 0;
  std::vector<std::function<void()>> waiting_;
  std::uint64_t round_ = 0;  // of conflicts that were sent ahead
  std::size_t awaited_ = 0;  // in that round
  runtime::Timer deadline_{loop_, [this] { release(); }};
  bool has_refused_ = false;  // otherwise the wait for a refusal would be in vain
  bool may_change_lead_ = false;
  bool last_ahead_refused_ = false;
  bool withholding_ = false;
  std::optional<Instant> back_since_;  // while it is withholding
  GapHold gap_;
  record::OwnDelayLog holds_;
  runtime::Timer withholding_limit_{loop_, [this] { stop_withholding(); }};
};

}  // namespace roulette::chaos::workload::signing
