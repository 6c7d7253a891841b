// Requests of API clients from arrival to exactly one reply each.
//
// Invariants: a new key is proposed only while a quorum of signers is known (else nothing at all is
// proposed), and only when the caller admits it; every answer comes from an applied command or a
// barriered read that began after the request; a 5xx says "unknown", never "no". Does not parse
// HTTP and does not look into withdrawals it has no request for.
#pragma once

#include <map>
#include <set>

#include "coordinator/core/ledger_link.h"
#include "coordinator/core/step.h"
#include "coordinator/core/working_set.h"

namespace roulette::coordinator {

[[nodiscard]] Problem overloaded();

class Clients {
 public:
  Clients(const CoordinatorConfig& config, LedgerLink& ledger, const WorkingSet& working)
      : config_(config), ledger_(ledger), working_(working) {}

  // A request for a new withdrawal joins the queue.
  void request(Step& s, RequestId request, const ClientRequestBody& body, bool stopping);
  // The retry of a recent withdrawal adds no work, so it need not wait.
  void skip_queue_if_known(Step& s, RequestId request);
  void admit_next(Step& s, bool quorum);
  // If the queue is too old or too long, its new keys are refused and its known keys answered.
  void shed(Step& s);
  void gone(RequestId request);
  // Whether the queue was shed a moment ago: the load is more than a burst.
  [[nodiscard]] bool is_overloaded(Instant now) const { return now < overloaded_until_; }
  void applied(Step& s, RequestId request, const wire::LedgerApplied& answer);
  void answered(Step& s, RequestId request, const wire::LedgerAnswer& answer);
  void learnt(Step& s,
              const wire::WithdrawalView& view);  // who waits for `broadcast` may be answered
  void tick(Step& s);
  void drain(Step& s);    // answers those who only wait for progress
  void abandon(Step& s);  // the drain's grace is over: everybody left is told "unknown"
  [[nodiscard]] std::optional<Instant> next_deadline() const;
  [[nodiscard]] std::size_t open() const { return open_.size(); }
  [[nodiscard]] std::size_t queued() const { return queue_.size(); }
  [[nodiscard]] bool wait_for(const WithdrawalId& id) const { return waiting_.contains(id); }

 private:
  struct Open {
    ClientRequestBody body;
    Instant arrived;
    Instant due;  // patience with the ledger, then the end of `wait`
    std::optional<wire::WithdrawalView> waiting;  // applied, waits for `broadcast`
    bool shed = false;  // its key is only looked up, and its signature is not checked yet
  };
  void look_up(Step& s, RequestId request);
  // True when the request was refused and is gone.
  [[nodiscard]] bool denied(Step& s, RequestId request, const CreateWithdrawal& wanted);
  void end_oldest_wait(Step& s);
  void finish(Step& s, RequestId request, ReplyBody body);
  void answer_create(Step& s, RequestId request, const wire::WithdrawalView& view);
  void forget(RequestId request);
  void schedule(RequestId request, Open& open, Instant due);

  const CoordinatorConfig& config_;
  LedgerLink& ledger_;
  const WorkingSet& working_;
  std::map<RequestId, Open> open_;  // ids ascend with the time of arrival
  std::set<RequestId> queue_;
  Instant overloaded_until_;
  std::set<std::pair<Instant, RequestId>> due_;
  std::map<WithdrawalId, std::set<RequestId>> waiting_;
};

}  // namespace roulette::coordinator
