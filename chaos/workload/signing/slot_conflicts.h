// Asks a signer for slots that it was asked for before, with another digest.
//
// A fault waits until no request is in flight. From then on, a new slot goes to a URL only when
// that URL has just refused the highest signed one: any new signature would cover its loss. The
// signature that follows shows that the refusal was not a standby's refusal of everything.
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
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::signing {

class SlotConflicts {
 public:
  // `share` of the signed slots are requested again, whatever the faults.
  SlotConflicts(runtime::EventLoop& loop, Digests& digests, ExtraOperations& extra,
                std::size_t endpoints, double share, Duration outage_limit);

  // ---- about the requests that are not conflicts ----
  // Calls `go` once: with true when the request may be sent, with false if the endpoint has failed
  // the conflict. note_answer() must follow either way.
  void ask_first(std::size_t endpoint, std::int64_t slot, std::function<void(bool)> go);
  void note_answer(std::size_t endpoint, std::int64_t slot, Instant sent,
                   const Result<Answer>& answer, bool is_disturbed);
  // While this is set, new slots wait for no conflict.
  void let_pass(bool passes);

  // ---- faults ----
  // A fault is due. Stops the load, and is true while requests are in flight, for a bounded time.
  [[nodiscard]] bool awaits_gap();
  [[nodiscard]] bool keeps_gap() const { return gap_ && loop_.now() < gap_->until; }
  // The lead or its slots may change at any time from now on, so no signature ends the asking.
  void keep_asking() { keeps_asking_ = true; }
  // Remembers the slots that a crash at this moment is most likely to lose.
  void note_fault();
  // A part has been signalled, or is back.
  void note_change();
  // Signing works after the last change: requests the remembered slots at every endpoint.
  void note_resumed(bool all_parts_up);
  // The load is over: requests the first slot again, which a signer may have pruned by now.
  void note_ending();

  [[nodiscard]] std::vector<record::OwnDelay> take_holds();

  // To be called a few times a second.
  void send_queued();
  [[nodiscard]] bool idle() const { return queue_.empty() && queued_in_flight_ == 0; }

 private:
  struct Endpoint {
    std::optional<Instant> suspect_since;            // until it signs a request that was sent later
    std::vector<std::function<void(bool)>> waiting;  // for its refusal
    std::size_t asking = 0;                          // conflicts in flight for those
    Instant asked{};                                 // when the last of them was sent
    bool has_failed = false;                         // the last of them that ended
  };
  struct Gap {
    Instant since, until;
  };
  struct Queued {
    std::int64_t slot;
    std::size_t endpoint;
    int attempts;
  };
  void enqueue(std::int64_t slot, std::size_t endpoint);
  void send(std::size_t endpoint, std::int64_t slot, Client::Answered done);
  void ask(std::size_t endpoint);
  void skip_turns(std::size_t endpoint, std::int64_t slot, std::size_t turns);
  void release(std::size_t endpoint, bool may_send);
  void end_gap();

  runtime::EventLoop& loop_;
  Digests& digests_;
  ExtraOperations& extra_;
  std::vector<Endpoint> endpoints_;
  double share_;
  Duration outage_limit_;
  double owed_ = 1;  // conflicts that `share_` has added up to; the first signed slot gets one
  std::multiset<std::int64_t> in_flight_;
  std::optional<std::int64_t> first_signed_;
  std::deque<std::int64_t> last_signed_;
  std::set<std::int64_t> before_faults_;
  std::map<std::int64_t, Operation> conflicts_;  // by slot
  std::deque<Queued> queue_;
  std::size_t queued_in_flight_ = 0;
  // A signer that answers conflicts only with errors would never let a new slot pass.
  bool has_refused_ = false, has_erred_ = false;
  bool keeps_asking_ = false, passes_ = false;
  std::uint64_t changes_ = 0;
  Instant progress_{};     // the last change or signature
  std::size_t turns_ = 0;  // see skip_turns()
  std::optional<Gap> gap_;
  record::OwnDelayLog holds_;
};

}  // namespace roulette::chaos::workload::signing
