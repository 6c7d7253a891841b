// See live_coordinator.h.
//
// Invariant: requests_ holds exactly the client requests that the machine has not answered.
#include "coordinator/app/live_coordinator.h"

#include <unistd.h>

#include <iostream>
#include <utility>

#include "common/base/saved_text.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/hash.h"
#include "common/runtime/clients_file.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/wire/idempotency_key.h"
#include "coordinator/app/api.h"
#include "coordinator/app/openapi_text.h"
#include "coordinator/app/routes.h"
#include "coordinator/core/clients.h"
#include "coordinator/core/limits.h"

namespace roulette::coordinator {
namespace {

using runtime::EventFields;
using runtime::PointEffect;
using runtime::PointWhen;

constexpr std::size_t kMaxTokenBytes = 4096;
static_assert(limits::kMaxHttpRequests + limits::kHttpRequestsForRetries <
              runtime::kMaxHttpServerConnections);  // the rest is for probes

// By its key in the configuration.
const char* node_name(std::size_t node) {
  return node == 0 ? "node" : "fallback_node";
}

std::string id_text(const WithdrawalId& id) {
  return to_hex(id.value());
}

// Sends that are places to die at (kill_point_table.h); pings, follows and heartbeats are not.
const char* send_subject(const wire::Message& message) {
  if (std::holds_alternative<wire::NonceRequest>(message)) return "nonce_request";
  if (std::holds_alternative<wire::SignRequest>(message)) return "sign_request";
  if (std::holds_alternative<wire::JournalCheck>(message)) return "journal_check";
  const bool of_rounds = std::holds_alternative<wire::RoundMessage>(message) ||
                         std::holds_alternative<wire::SessionCancel>(message) ||
                         std::holds_alternative<wire::SetupRequest>(message) ||
                         std::holds_alternative<wire::SetupMessage>(message);
  return of_rounds ? wire::message_name(message) : "";
}

// Commands of a coordinator that have a point; the others are the ledger's own.
bool has_propose_point(const wire::CommandBody& body) {
  return std::holds_alternative<wire::Withdraw>(body) ||
         std::holds_alternative<wire::Signed>(body) ||
         std::holds_alternative<wire::Broadcast>(body) ||
         std::holds_alternative<wire::BlockConnected>(body) ||
         std::holds_alternative<wire::BlockDisconnected>(body);
}

EventFields session_fields(const WithdrawalId& id, const Hash32& txid, const Hash32& session) {
  return EventFields()
      .add("withdrawal_id", id_text(id))
      .add("txid", bitcoin::txid_to_hex(txid))
      .add_hex("session_digest", session);
}

}  // namespace

LiveCoordinator::LiveCoordinator(runtime::DaemonProcess& process, const Settings& settings)
    : MachineHost(process, settings),
      settings_(settings),
      metrics_(process.metrics),
      token_file_(settings.tokens, settings.rate) {}

// ---- start ----

Status LiveCoordinator::start() {
  announce(PointEffect::Restore, "ledger_read", PointWhen::Before);
  if (auto opened = open_tokens(); !opened) return opened;
  if (auto opened = open_machine(); !opened) return opened;
  if (auto opened = open_links({.body_bytes = settings_.body_bytes,
                                .header_bytes = settings_.header_bytes,
                                .points = &process_.points()});
      !opened)
    return opened;
  process_.loop.post([this] { step(Started{}); });
  return {};
}

Status LiveCoordinator::open_tokens() {
  auto token = runtime::read_whole_file(settings_.token, kMaxTokenBytes);
  if (!token)
    return Error{ErrorKind::Preflight, settings_.token.string() + ": " + token.error().message};
  const Result<std::string> bearer = bearer_token_of_file(*token);
  while (!token->empty() && (token->back() == '\n' || token->back() == '\r')) token->pop_back();
  if (token->empty())
    return Error{ErrorKind::Preflight, settings_.token.string() + ": the token is empty"};
  // No request can carry such a token, but those of the tokens file still work.
  if (!bearer) std::cerr << settings_.token.string() << ": " << bearer.error().message << "\n";
  // The tool's own: its load is what experiments measure, so it has no rate.
  tokens_ = std::make_unique<Tokens>(Token{"token",
                                           Scope::Operator,
                                           {},
                                           crypto::sha256(bearer ? as_bytes(*bearer) : *token),
                                           std::nullopt});
  return token_file_.open(*tokens_);
}

Status LiveCoordinator::open_machine() {
  auto group = runtime::read_group_file(settings_.group);
  if (!group) return group.error();
  const crypto::SigningGroupPtr signing = std::move(group).value();
  auto clients = runtime::configured_clients(settings_.clients, settings_.cluster_id);
  if (!clients) return clients.error();
  runtime::show_listed_clients(metrics_.registry(), *clients);
  const Bytes wallet_script = runtime::wallet_script_of(*signing);
  NodeClient::Options node{settings_.nodes, wallet_script,
                           [this](const std::string& why) {
                             process_.say(why);
                             ::_exit(exit_code(ErrorKind::Preflight));
                           },
                           [this](const NodeChoice::Change& change) {
                             log().write("node_chosen", EventFields()
                                                            .add("from", node_name(change.from))
                                                            .add("to", node_name(change.to))
                                                            .add("why", change.why));
                           },
                           [this](const NodeCallFacts& call) { metrics_.called_node(call); }};
  metrics_.nodes(settings_.nodes.size());
  node_ = std::make_unique<NodeClient>(process_.loop, std::move(node));
  machine_ = std::make_unique<Coordinator>(CoordinatorConfig{
      CoordinatorId(settings_.name.index), process_.boot, signing, wallet_script,
      crypto::WalletKey::from(signing->wallet_key()).value(), limits::kNoncePoolTarget,
      live_cadence(signing->n(), settings_.round_trip), std::move(clients).value()});
  return {};
}

// ---- clients ----

void LiveCoordinator::on_http(const runtime::HttpRequest& request,
                              const runtime::HttpResponder& respond) {
  if (request.path.starts_with("/v1/")) return on_api(request, respond);
  const auto found = find_route(request.method, request.path);
  if (const auto* problem = std::get_if<Problem>(&found)) return respond(render(*problem));
  if (std::get<RouteMatch>(found).route->operation == Operation::OpenApi)
    return respond({.body = kOpenApi});
  answer_probe(request, respond);
}

void LiveCoordinator::on_api(const runtime::HttpRequest& request,
                             const runtime::HttpResponder& respond) {
  const auto holder = tokens_->holder(request);
  if (const auto* problem = std::get_if<Problem>(&holder))
    return refuse("unauthorized", *problem, respond);
  const Token& token = *std::get<const Token*>(holder);
  if (const auto problem = tokens_->take(token, now())) return refuse("limited", *problem, respond);
  if (!has_place_for(request)) return refuse("limited", overloaded(), respond);
  auto parsed = parse_request(request, runtime::wall_clock_us());
  if (const auto* problem = std::get_if<Problem>(&parsed))
    return refuse("malformed", *problem, respond);
  auto& body = std::get<ClientRequestBody>(parsed);
  if (const auto problem = confine(token, body)) return refuse("forbidden", *problem, respond);
  const RequestId id(++next_request_);
  EventFields fields;
  fields.add("request", id.value()).add("kind", request_kind(body));
  if (const auto* create = std::get_if<CreateWithdrawal>(&body))
    fields.add("key", create->payment.key);
  if (const auto* find = std::get_if<FindByKey>(&body)) fields.add("key", find->key);
  if (const auto* get = std::get_if<GetWithdrawal>(&body)) fields.add("id", id_text(get->id));
  if (const auto* get = std::get_if<GetEvents>(&body)) fields.add("id", id_text(get->id));
  log().write("request_received", fields);
  requests_.emplace(id,
                    OpenRequest{respond, now(), request_kind(body), token.scope, token.accounts});
  step(ClientRequest{id, body});
}

bool LiveCoordinator::has_place_for(const runtime::HttpRequest& request) const {
  if (requests_.size() < limits::kMaxHttpRequests) return true;
  if (requests_.size() >= limits::kMaxHttpRequests + limits::kHttpRequestsForRetries) return false;
  const auto key = wire::parse_idempotency_key(request.header("idempotency-key"));
  return key && machine_->knows(*key);
}

void LiveCoordinator::refuse(const char* kind, const Problem& problem,
                             const runtime::HttpResponder& respond) {
  metrics_.answered(kind, problem.status, {});
  respond(render(problem));
}

void LiveCoordinator::every_second() {
  const auto change = token_file_.look(*tokens_);
  if (!change) return;
  if (change->taken) {
    log().write("tokens_changed", EventFields().add("tokens", tokens_->size()));
    return;
  }
  process_.say("keeping the current tokens: " + change->why);
  log().write("tokens_refused", EventFields().add("why", change->why));
}

// ---- the machine ----

void LiveCoordinator::hear(wire::HostEvent event) {
  bool read = false;
  if (const auto* received = std::get_if<MessageReceived>(&event)) {
    if (const auto* refusal = std::get_if<wire::SignRefusal>(&received->message))
      metrics_.refused(wire::refusal_name(refusal->reason));
    const auto* feed = std::get_if<wire::LedgerFeed>(&received->message);
    read = feed != nullptr && feed->complete;
  }
  MachineHost::hear(std::move(event));
  if (read && !std::exchange(ledger_read_, true))
    announce(PointEffect::Restore, "ledger_read", PointWhen::After);
}

void LiveCoordinator::perform(const Send& effect) {
  if (const auto* submit = std::get_if<wire::LedgerSubmit>(&effect.message)) {
    if (has_propose_point(submit->command.body)) return propose(effect, *submit);
  }
  send(effect.connection, effect.message, send_subject(effect.message));
}

void LiveCoordinator::propose(const Send& effect, const wire::LedgerSubmit& submit) {
  if (peer(effect.connection) == nullptr) return;
  const char* name = wire::command_name(submit.command.body);
  // A fact of the chain is watched before it is proposed.
  const bool chain = std::holds_alternative<wire::BlockConnected>(submit.command.body) ||
                     std::holds_alternative<wire::BlockDisconnected>(submit.command.body);
  if (chain) announce(PointEffect::Watch, name, PointWhen::Before);
  announce(PointEffect::Propose, name, PointWhen::Before);
  send(effect.connection, effect.message);
  announce(PointEffect::Propose, name, PointWhen::After);
  if (chain) announce(PointEffect::Watch, name, PointWhen::After);
}

void LiveCoordinator::perform(const Reply& effect) {
  const auto open = requests_.find(effect.request);
  if (open == requests_.end()) return;
  const OpenRequest request = std::move(open->second);
  requests_.erase(open);
  const ReplyBody body = confined(request.scope, request.accounts, effect.body);
  runtime::HttpResponse response = render(body);
  EventFields fields;
  fields.add("request", effect.request.value()).add("status", response.status);
  if (const auto* answer = std::get_if<WithdrawalAnswer>(&body)) {
    fields.add("id", id_text(answer->view.id))
        .add("state", wire::state_name(answer->view.state))
        .add("txid", answer->view.planned ? bitcoin::txid_to_hex(answer->view.planned->txid) : "");
  }
  const auto* problem = std::get_if<Problem>(&body);
  fields.add("problem", problem != nullptr ? problem->type : "");
  log().write("answered", fields);
  metrics_.answered(request.kind, response.status, now() - request.arrived);
  request.respond(std::move(response));
}

void LiveCoordinator::perform(const NodeCall& effect) {
  if (const auto* send = std::get_if<SendTransaction>(&effect.body)) {
    log().write("broadcast", EventFields()
                                 .add("withdrawal_id", id_text(send->withdrawal_id))
                                 .add("txid", bitcoin::txid_to_hex(send->txid))
                                 .add_hex("hex", send->bytes));
    announce(PointEffect::Broadcast, "transaction", PointWhen::Before);
  }
  node_->call(effect.body,
              [this, call = effect.call, order = effect.body, begun = now()](
                  NodeAnswerBody answer) { on_node(call, order, begun, std::move(answer)); });
}

void LiveCoordinator::on_node(std::uint64_t call, const NodeCallBody& order, Instant begun,
                              NodeAnswerBody answer) {
  if (const auto* send = std::get_if<SendTransaction>(&order)) {
    announce(PointEffect::Broadcast, "transaction", PointWhen::After);
    const auto& result = std::get<SendResult>(answer);
    const char* outcome = bitcoin::send_outcome_name(result.outcome);
    metrics_.sent_to_node(outcome, now() - begun);
    log().write("broadcast_result", EventFields()
                                        .add("withdrawal_id", id_text(send->withdrawal_id))
                                        .add("txid", bitcoin::txid_to_hex(send->txid))
                                        .add("outcome", outcome)
                                        .add("message", result.message));
  }
  step(NodeAnswered{call, std::move(answer)});
}

void LiveCoordinator::perform(const Fact& effect) {
  struct Write {
    runtime::EventLog& log;
    void operator()(const SessionOpened& f) const {
      std::string signers = "[";
      for (const SignerId& id : f.signers)
        signers += (signers.size() > 1 ? ",\"" : "\"") +
                   ProcessName{Role::Signer, id.value()}.text() + "\"";
      log.write("session_opened", session_fields(f.withdrawal_id, f.txid, f.session_digest)
                                      .add_json("signers", signers + "]"));
    }
    void operator()(const ShareReceived& f) const {
      log.write("share_received",
                session_fields(f.withdrawal_id, f.txid, f.session_digest)
                    .add("signer", ProcessName{Role::Signer, f.signer.value()}.text())
                    .add_hex_list("nonces", f.nonces)
                    .add_hex_list("shares", f.shares));
    }
    void operator()(const Aggregated& f) const {
      log.write("aggregated", session_fields(f.withdrawal_id, f.txid, f.session_digest)
                                  .add_hex_list("signatures", f.signatures));
    }
    void operator()(const Blamed& f) const {
      log.write("blamed", EventFields()
                              .add("signer", ProcessName{Role::Signer, f.signer.value()}.text())
                              .add_hex("session_digest", f.session_digest)
                              .add("why", f.why)
                              .add_hex("proof", f.proof));
    }
    void operator()(const SessionCancelled& f) const {
      log.write("session_cancelled", EventFields()
                                         .add("withdrawal_id", id_text(f.withdrawal_id))
                                         .add_hex("session_digest", f.session_digest)
                                         .add("why", f.why));
    }
    void operator()(const TookOver& f) const {
      log.write("took_over",
                EventFields().add("withdrawal_id", id_text(f.withdrawal_id)).add("why", f.why));
    }
    void operator()(const QuorumChanged& f) const {
      log.write("quorum", EventFields().add("known", f.known));
    }
    void operator()(const SignerRefused& f) const {
      log.write("signer_refused",
                EventFields()
                    .add("signer", ProcessName{Role::Signer, f.signer.value()}.text())
                    .add("withdrawal_id", id_text(f.withdrawal_id))
                    .add_hex("session_digest", f.session_digest)
                    .add("reason", wire::refusal_name(f.reason))
                    .add("detail", f.detail));
    }
    void operator()(const SigningGivenUp& f) const {
      log.write("signing_given_up", EventFields()
                                        .add("withdrawal_id", id_text(f.withdrawal_id))
                                        .add("txid", bitcoin::txid_to_hex(f.txid))
                                        .add("why", f.why));
    }
    void operator()(const SignerQuarantined& f) const {
      log.write("signer_quarantined",
                EventFields()
                    .add("signer", ProcessName{Role::Signer, f.signer.value()}.text())
                    .add("reason", wire::standing_name(f.standing)));
    }
    void operator()(const SignedApplied& f) const {
      log.write("signed_applied", EventFields()
                                      .add("withdrawal_id", id_text(f.withdrawal_id))
                                      .add("txid", bitcoin::txid_to_hex(f.txid)));
    }
  };
  std::visit(Write{log()}, effect);
}

void LiveCoordinator::end_batch() {
  const Gauges gauges = machine_->gauges();
  metrics_.observe_peaks(gauges);
  metrics_.observe_heights(now(), gauges);
}

// ---- what the host asks ----

std::string LiveCoordinator::figures() {
  return metrics_.text(machine_->gauges(), why_not_ready().empty());
}

void LiveCoordinator::add_state(EventFields& fields) const {
  EventFields quarantined;
  for (const auto& [signer, standing] : machine_->gauges().quarantined)
    quarantined.add(ProcessName{Role::Signer, signer.value()}.text(),
                    wire::standing_name(standing));
  fields.add_json("quarantined", quarantined.object());
}

}  // namespace roulette::coordinator
