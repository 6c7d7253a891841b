// Coordinators' effects, their clients, and their way to the node: see world_coordinators.h.
#include "chaos/cluster/sim/world_coordinators.h"

#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_node.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr ProcessName kClients{Role::Tool, 0};
constexpr Duration kNodeDeadline = seconds(2);  // node_client.cpp

const char* node_call_name(const coordinator::NodeCallBody& body) {
  struct Name {
    const char* operator()(const coordinator::GetTip&) const { return "get_tip"; }
    const char* operator()(const coordinator::GetBlockHash&) const { return "get_block_hash"; }
    const char* operator()(const coordinator::GetBlock&) const { return "get_block"; }
    const char* operator()(const coordinator::GetMempool&) const { return "get_mempool"; }
    const char* operator()(const coordinator::SendTransaction&) const { return "transaction"; }
  };
  return std::visit(Name{}, body);
}

const char* fact_name(const coordinator::Fact& fact) {
  struct Name {
    const char* operator()(const coordinator::SessionOpened&) const { return "session_opened"; }
    const char* operator()(const coordinator::ShareReceived&) const { return "share_received"; }
    const char* operator()(const coordinator::Aggregated&) const { return "aggregated"; }
    const char* operator()(const coordinator::Blamed&) const { return "blamed"; }
    const char* operator()(const coordinator::TookOver&) const { return "took_over"; }
    const char* operator()(const coordinator::QuorumChanged&) const { return "quorum"; }
    const char* operator()(const coordinator::SignerRefused&) const { return "signer_refused"; }
    const char* operator()(const coordinator::SigningGivenUp&) const { return "given_up"; }
    const char* operator()(const coordinator::SignedApplied&) const { return "signed_applied"; }
    const char* operator()(const coordinator::SessionCancelled&) const {
      return "session_cancelled";
    }
    const char* operator()(const coordinator::SignerQuarantined&) const {
      return "signer_quarantined";
    }
  };
  return std::visit(Name{}, fact);
}

const char* reply_name(const coordinator::ReplyBody& body) {
  struct Name {
    const char* operator()(const coordinator::WithdrawalAnswer&) const { return "withdrawal"; }
    const char* operator()(const coordinator::BalancesAnswer&) const { return "balances"; }
    const char* operator()(const coordinator::PageAnswer&) const { return "page"; }
    const char* operator()(const coordinator::EventsAnswer&) const { return "events"; }
    const char* operator()(const coordinator::Problem&) const { return "problem"; }
  };
  return std::visit(Name{}, body);
}

}  // namespace

void CoordinatorHost::start(SimCoordinator& process) {
  coordinator::CoordinatorConfig config;
  config.id = CoordinatorId(process.name.index);
  config.boot = process.boot;
  const Wallet& configured = wallets_.of(process.share_epoch);
  config.group = configured.group;
  config.wallet_script = configured.script;
  config.wallet_output_key = crypto::WalletKey::from(configured.group->wallet_key()).value();
  config.nonce_pool = options_.shape.nonce_pool;
  config.clients = clients_;
  config.least_admitted = options_.least_admitted;
  const std::int64_t pace = options_.pace;
  config.cadence.news_wait = coordinator::kNewsWait;
  config.cadence.heartbeat = config.cadence.heartbeat * pace;
  config.cadence.peer_silent = config.cadence.peer_silent * pace;
  config.cadence.signer_ping = config.cadence.signer_ping * pace;
  config.cadence.signer_silent = config.cadence.signer_silent * pace;
  process.machine.emplace(std::move(config));
  processes_.step(process, coordinator::Event{coordinator::Started{}});
}

void CoordinatorHost::execute(SimCoordinator& process, coordinator::Effect& effect) {
  struct Visit {
    CoordinatorHost& host;
    SimCoordinator& process;
    void operator()(coordinator::Send& order) const {
      host.processes_.at_place(process, "send", wire::message_name(order.message), [this, &order] {
        host.network_.send(process, order.connection, std::move(order.message));
      });
    }
    void operator()(const coordinator::Reply& order) const {
      host.processes_.at_place(process, "reply", reply_name(order.body),
                               [this, &order] { host.reply(process, order); });
    }
    void operator()(const coordinator::NodeCall& order) const {
      const bool sends = std::holds_alternative<coordinator::SendTransaction>(order.body);
      host.processes_.at_place(process, sends ? "broadcast" : "call", node_call_name(order.body),
                               [this, &order] { host.call_node(process, order); });
    }
    void operator()(const coordinator::Fact& fact) const {
      host.processes_.at_place(process, "record", fact_name(fact),
                               [this, &fact] { host.witness_.recorded(process, fact); });
    }
    void operator()(const coordinator::ReadinessChanged&) const {}
    void operator()(const coordinator::Drained&) const { host.processes_.drained(process); }
  };
  std::visit(Visit{*this, process}, effect);
}

void CoordinatorHost::died(SimCoordinator& process) {
  for (const auto& [request, ask] : std::exchange(process.open, {})) {
    end_later(process, ask, std::nullopt);
  }
}

// ---- the node ----

void CoordinatorHost::call_node(SimCoordinator& process, const coordinator::NodeCall& call) {
  const auto* sent = std::get_if<coordinator::SendTransaction>(&call.body);
  if (sent != nullptr) {
    witness_.broadcast(*sent);
    if (node_.unmined(sent->txid)) probes_.hit(Probe::RebroadcastAfterUnmining);
  }
  const auto answered = std::make_shared<bool>(false);
  const auto answer = [this, s = &process, incarnation = process.incarnation, number = call.call,
                       answered](Duration delay, coordinator::NodeAnswerBody body) {
    agenda_.after(delay, [this, s, incarnation, number, answered, body = std::move(body)] {
      if (s->incarnation != incarnation || std::exchange(*answered, true)) return;
      processes_.step(*s, coordinator::Event{coordinator::NodeAnswered{number, body}});
    });
  };
  if (sent != nullptr && plants_.swallow_send && plants_.swallow_send(*sent)) {
    return answer(draw(options_.node), coordinator::SendResult{bitcoin::SendOutcome::Accepted, ""});
  }
  answer(kNodeDeadline, unavailable(call.body, "no answer"));
  if (windows_.blocked(process.name, kNode)) return;
  // The call reaches the node in any case; an answer is lost when the node dies meanwhile.
  const Instant there = std::max(agenda_.now() + node_.delay(), node_.resumes());
  agenda_.at(there, [this, answer, s = &process, body = call.body] {
    const Window* hung = windows_.find(FaultKind::HangNode);
    if (hung != nullptr && !windows_.dice(hung)) return;
    auto result = node_.answer(s->name.index, body);
    if (hung != nullptr || windows_.blocked(kNode, s->name)) return;
    answer(node_.delay(), std::move(result));
  });
}

// ---- clients ----

void CoordinatorHost::ask(std::uint16_t coordinator, coordinator::ClientRequestBody body,
                          Duration timeout, OnReply answered) {
  SimCoordinator& process = process_table_.coordinators.at(coordinator);
  auto ask = std::make_shared<Ask>();
  ask->answered = std::move(answered);
  agenda_.after(timeout, [this, s = &process, ask] {
    if (ask->done) return;
    ask->end(std::nullopt);
    if (s->open.erase(ask->request) == 0 || windows_.blocked(kClients, s->name)) return;
    processes_.step(*s, coordinator::Event{coordinator::ClientGone{ask->request}});
  });
  if (windows_.blocked(kClients, process.name)) return;
  agenda_.after(
      network_.hop(kClients, process.name), [this, s = &process, body = std::move(body), ask] {
        if (ask->done) return;
        if (!s->up) return end_later(*s, ask, std::nullopt);
        ask->request = coordinator::RequestId(next_request_++);
        s->open.emplace(ask->request, ask);
        processes_.step(*s, coordinator::Event{coordinator::ClientRequest{ask->request, body}});
      });
}

void CoordinatorHost::reply(SimCoordinator& process, const coordinator::Reply& order) {
  if (const auto* no = std::get_if<coordinator::Problem>(&order.body))
    witness_.refused(Role::Coordinator, no->type, no->detail);
  const auto open = process.open.find(order.request);
  if (open == process.open.end()) return;
  const std::shared_ptr<Ask> ask = std::move(open->second);
  process.open.erase(open);
  end_later(process, ask, order.body);
}

// An answer, or the end of the connection, on its way to the client.
void CoordinatorHost::end_later(const SimCoordinator& process, const std::shared_ptr<Ask>& ask,
                                std::optional<coordinator::ReplyBody> reply) {
  if (windows_.blocked(process.name, kClients)) return;  // the client's patience ends it
  if (windows_.dice(windows_.find(FaultKind::LoseReplies, process.name))) {
    ++counts_.lost_replies;
    reply.reset();  // the connection is reset before the answer is through
  }
  agenda_.after(network_.hop(process.name, kClients), [ask, reply = std::move(reply)] {
    if (!ask->done) ask->end(reply);
  });
}

}  // namespace roulette::chaos::cluster::sim
