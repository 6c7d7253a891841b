// The life of a client's request, and the problems it can end in (docs/cluster/api.md lists them).
//
// Invariant: due_ names the requests of open_, and queue_ and waiting_ some of them; a reply
// removes the request from all four.
#include "coordinator/core/clients.h"

#include <algorithm>

#include "coordinator/core/limits.h"

namespace roulette::coordinator {
namespace {

Problem draining() {
  return {503, "draining", "This coordinator is stopping",
          "Nothing was proposed by this request; ask another coordinator with the same key.", 1};
}
Problem no_ledger() {
  return {503, "ledger-unavailable", "The ledger does not answer",
          "The outcome is unknown: try again with the same key, here or at another coordinator.",
          1};
}
Problem quorum_lost() {
  return {503, "quorum-lost", "Fewer signers than the threshold are known",
          "The key is new and nothing was proposed; known keys are answered.", 1};
}
Problem closed() {
  return {503, "closed", "The ledger takes no new withdrawals",
          "The run has ended; the key was not recorded.", std::nullopt};
}
Problem key_reused() {
  return {422, "idempotency-key-reused", "The key was used with another payload",
          "A key is permanently bound to one account, script and amount.", std::nullopt};
}
Problem rejected(const wire::WithdrawalView& view) {
  return {422, "withdrawal-rejected", "The withdrawal was rejected",
          std::string(wire::reject_name(view.reject)) + "; final under this key; id " +
              to_hex(view.id.value()),
          std::nullopt};
}
Problem not_found() {
  return {404, "not-found", "No such withdrawal", "", std::nullopt};
}
Problem no_account() {
  return {404, "not-found", "No such account", "", std::nullopt};
}

// Nothing was proposed, and the key is as free as before.
Problem not_the_clients(const wire::ClientDenial& why) {
  Problem problem{403, "client-not-allowed", "This client may not ask for this payment",
                  why.detail + "; nothing was proposed", std::nullopt};
  switch (why.fault) {
    case wire::ClientFault::Unsigned:
      problem.status = 401;
      problem.type = "client-signature-missing";
      problem.title = "Client-Signature is missing";
      break;
    case wire::ClientFault::UnknownClient:
    case wire::ClientFault::BadSignature:
      problem.type = "client-signature-invalid";
      problem.title = "The client's signature is not valid";
      break;
    case wire::ClientFault::ForeignAccount:
    case wire::ClientFault::AboveLimit:
    case wire::ClientFault::ForeignPayee:
      break;
  }
  return problem;
}

Hash32 digest_of(const wire::PaymentRequest& payment) {
  return wire::payload_digest(payment.account, payment.script, payment.amount_sat);
}

bool reached_broadcast(const wire::WithdrawalView& view) {
  return view.state != wire::WithdrawalState::Requested &&
         view.state != wire::WithdrawalState::Planned &&
         view.state != wire::WithdrawalState::Signed;
}

}  // namespace

Problem overloaded() {
  return {503, "overloaded", "This coordinator has too much work",
          "Nothing was proposed by this request; try again later with the same key.", 1};
}

void Clients::request(Step& s, RequestId request, const ClientRequestBody& body, bool stopping) {
  if (stopping) return s.reply(request, draining());
  // A command outlives its client: both count against the bound.
  if (open_.size() >= limits::kMaxOpenRequests ||
      ledger_.pending() >= 2 * limits::kMaxOpenRequests) {
    return s.reply(request, overloaded());
  }
  if (!ledger_.expected(s.now)) return s.reply(request, no_ledger());
  if (open_.size() >= limits::kCrowdedRequests) end_oldest_wait(s);
  const Instant due = s.now + limits::kClientPatience;
  open_.emplace(request, Open{body, s.now, due, std::nullopt});
  due_.insert({due, request});
  struct Visit {
    Clients& self;
    Step& s;
    RequestId request;
    void operator()(const CreateWithdrawal&) { self.queue_.insert(request); }
    void operator()(const GetWithdrawal& get) {
      self.ledger_.query(s, wire::QueryById{get.id}, ForClient{request});
    }
    void operator()(const FindByKey& find) {
      self.ledger_.query(s, wire::QueryByKey{find.key}, ForClient{request});
    }
    void operator()(const GetBalances&) {
      self.ledger_.query(s, wire::QueryBalances{}, ForClient{request});
    }
    void operator()(const GetPage& get) { self.ledger_.query(s, get.query, ForClient{request}); }
    void operator()(const GetEvents& get) {
      self.ledger_.query(s, wire::QueryEvents{get.id}, ForClient{request});
    }
  };
  std::visit(Visit{*this, s, request}, body);
}

// A client that waits for `broadcast` may have hung up long ago, and has its 202 in any case.
void Clients::end_oldest_wait(Step& s) {
  if (waiting_.empty()) return;
  const auto oldest =
      std::ranges::find_if(open_, [](const auto& one) { return one.second.waiting.has_value(); });
  finish(s, oldest->first, WithdrawalAnswer{202, *oldest->second.waiting});
}

// All at once, so that their reads share a barrier: one for each would take the CPU from payments.
void Clients::shed(Step& s) {
  if (queue_.empty()) return;
  const Duration age = s.now - open_.at(*queue_.begin()).arrived;
  const auto most = is_overloaded(s.now) ? limits::kOverloadedQueue : limits::kMaxAdmissionQueue;
  if (age < limits::kMaxAdmissionWait && queue_.size() < most) return;
  overloaded_until_ = s.now + limits::kMaxAdmissionWait;
  for (const RequestId request : std::exchange(queue_, {})) {
    open_.at(request).shed = true;
    look_up(s, request);
  }
}

// Proposes nothing. Only a key that the ledger knows gets more than a 503.
void Clients::look_up(Step& s, RequestId request) {
  const auto& wanted = std::get<CreateWithdrawal>(open_.at(request).body);
  ledger_.query(s, wire::QueryByKey{wanted.payment.key}, ForClient{request});
}

bool Clients::denied(Step& s, RequestId request, const CreateWithdrawal& wanted) {
  if (!config_.clients) return false;
  const auto no = config_.clients->check(wanted.payment, wanted.client);
  if (no) finish(s, request, not_the_clients(*no));
  return no.has_value();
}

void Clients::skip_queue_if_known(Step& s, RequestId request) {
  if (!queue_.contains(request)) return;
  Open& open = open_.at(request);
  const std::string& key = std::get<CreateWithdrawal>(open.body).payment.key;
  if (!working_.knows(wire::withdrawal_id_of(key))) return;
  queue_.erase(request);
  open.shed = true;
  look_up(s, request);
}

void Clients::admit_next(Step& s, bool quorum) {
  const RequestId request = queue_.extract(queue_.begin()).value();
  const auto& wanted = std::get<CreateWithdrawal>(open_.at(request).body);
  const wire::PaymentRequest& payment = wanted.payment;
  if (denied(s, request, wanted)) return;
  if (!quorum) return look_up(s, request);
  wire::Withdraw command;
  command.id = wire::withdrawal_id_of(payment.key);
  command.key = payment.key;
  command.account = payment.account;
  command.script = payment.script;
  command.amount_sat = payment.amount_sat;
  command.payload_digest = digest_of(payment);
  command.client = wanted.client;
  command.owner = config_.id;
  command.requested_at_us = wanted.unix_time_us;
  ledger_.submit(s, std::move(command), ForClient{request});
}

void Clients::applied(Step& s, RequestId request, const wire::LedgerApplied& answer) {
  if (!open_.contains(request)) return;  // the client is gone; the withdrawal stands all the same
  switch (answer.outcome.kind) {
    case wire::OutcomeKind::KeyConflict:
      return finish(s, request, key_reused());
    case wire::OutcomeKind::Closed:
      return finish(s, request, closed());
    case wire::OutcomeKind::Applied:
    case wire::OutcomeKind::Duplicate:
    case wire::OutcomeKind::Rejected:
    case wire::OutcomeKind::Ignored:
    case wire::OutcomeKind::Invalid:
      break;
  }
  if (!answer.view) return finish(s, request, no_ledger());
  answer_create(s, request, *answer.view);
}

void Clients::answered(Step& s, RequestId request, const wire::LedgerAnswer& answer) {
  const auto at = open_.find(request);
  if (at == open_.end()) return;
  if (std::holds_alternative<GetBalances>(at->second.body)) {
    return finish(s, request, BalancesAnswer{answer.balances, answer.index});
  }
  if (const auto* list = std::get_if<GetPage>(&at->second.body)) {
    const bool entries = list->query.kind == wire::PageKind::Entries;
    if (entries && answer.page.accounts.empty()) return finish(s, request, no_account());
    return finish(s, request, PageAnswer{list->query, answer.page, answer.index});
  }
  if (const auto* wanted = std::get_if<CreateWithdrawal>(&at->second.body)) {
    const bool shed = at->second.shed;
    if (!answer.view) return finish(s, request, shed ? overloaded() : quorum_lost());
    if (shed && denied(s, request, *wanted)) return;
    if (answer.view->payload_digest != digest_of(wanted->payment))
      return finish(s, request, key_reused());
    return answer_create(s, request, *answer.view);
  }
  if (!answer.view) return finish(s, request, not_found());
  if (std::holds_alternative<GetEvents>(at->second.body))
    return finish(s, request, EventsAnswer{*answer.view, answer.events, answer.index});
  finish(s, request, WithdrawalAnswer{200, *answer.view});
}

void Clients::answer_create(Step& s, RequestId request, const wire::WithdrawalView& view) {
  if (view.state == wire::WithdrawalState::Rejected) return finish(s, request, rejected(view));
  Open& open = open_.at(request);
  const Duration wait =
      std::min(std::get<CreateWithdrawal>(open.body).wait, limits::kMaxClientWait);
  if (reached_broadcast(view) || open.arrived + wait <= s.now)
    return finish(s, request, WithdrawalAnswer{202, view});
  open.waiting = view;
  waiting_[view.id].insert(request);
  schedule(request, open, open.arrived + wait);
}

void Clients::learnt(Step& s, const wire::WithdrawalView& view) {
  const auto at = waiting_.find(view.id);
  if (at == waiting_.end()) return;
  const std::set<RequestId> requests = at->second;
  for (const RequestId request : requests) {
    open_.at(request).waiting = view;
    if (view.state == wire::WithdrawalState::Rejected) {
      finish(s, request, rejected(view));
    } else if (reached_broadcast(view)) {
      finish(s, request, WithdrawalAnswer{202, view});
    }
  }
}

void Clients::tick(Step& s) {
  while (!due_.empty() && due_.begin()->first <= s.now) {
    const RequestId request = due_.begin()->second;
    const auto& waiting = open_.at(request).waiting;
    if (waiting) {
      finish(s, request, WithdrawalAnswer{202, *waiting});
    } else {
      finish(s, request, no_ledger());
    }
  }
}

void Clients::drain(Step& s) {
  while (!queue_.empty()) finish(s, *queue_.begin(), draining());
  std::vector<RequestId> patient;
  for (const auto& [request, open] : open_) {
    if (open.waiting) patient.push_back(request);
  }
  for (const RequestId request : patient)
    finish(s, request, WithdrawalAnswer{202, *open_.at(request).waiting});
}

void Clients::abandon(Step& s) {
  while (!open_.empty()) finish(s, open_.begin()->first, no_ledger());
}

std::optional<Instant> Clients::next_deadline() const {
  if (due_.empty()) return std::nullopt;
  if (queue_.empty()) return due_.begin()->first;
  const Instant too_old = open_.at(*queue_.begin()).arrived + limits::kMaxAdmissionWait;
  return std::min(due_.begin()->first, too_old);
}

void Clients::gone(RequestId request) {
  forget(request);
}

void Clients::finish(Step& s, RequestId request, ReplyBody body) {
  forget(request);
  s.reply(request, std::move(body));
}

void Clients::forget(RequestId request) {
  const auto at = open_.find(request);
  if (at == open_.end()) return;
  due_.erase({at->second.due, request});
  queue_.erase(request);
  if (at->second.waiting) {
    const auto waiting = waiting_.find(at->second.waiting->id);
    waiting->second.erase(request);
    if (waiting->second.empty()) waiting_.erase(waiting);
  }
  open_.erase(at);
}

void Clients::schedule(RequestId request, Open& open, Instant due) {
  due_.erase({open.due, request});
  open.due = due;
  due_.insert({due, request});
}

}  // namespace roulette::coordinator
