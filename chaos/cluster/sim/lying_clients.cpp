// What clients ask for, when, and which answer they must get: see lying_clients.h.
//
// Invariant: a lie moves no money: its keys are its own, and what reaches the books is rejected
// there. `answer` is the problem that a coordinator at work has to give; one that stops, lacks
// signers or the ledger may give its own (status 503) first.
#include "chaos/cluster/sim/lying_clients.h"

#include "chaos/cluster/sim/simulated_client.h"
#include "chaos/cluster/sim/world_coordinators.h"
#include "chaos/cluster/sim/world_windows.h"
#include "common/bitcoin/script.h"
#include "coordinator/core/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Range kBetweenLies{milliseconds(10), milliseconds(150)};
constexpr Duration kLyingClientTimeout = milliseconds(1500);

struct ClientsLie {
  coordinator::ClientRequestBody body;
  const char* answer = "";  // coordinator::Problem::type
};

coordinator::CreateWithdrawal signed_request(const Insider& insider, wire::PaymentRequest payment) {
  coordinator::CreateWithdrawal request;
  if (insider.clients_sign) request.client = sign_simulated(insider.cluster_id, payment);
  request.payment = std::move(payment);
  return request;
}

// Nothing: it is none in this cluster.
std::optional<ClientsLie> clients_lie(const Insider& insider, const wire::Genesis& genesis,
                                      ClientLie as, std::uint64_t number) {
  const Bytes payee = ruled_account_payee();
  const Bytes stranger = bitcoin::p2tr_script(crypto::sha256(as_bytes("a stranger")));
  wire::PaymentRequest payment{"lie-" + std::to_string(number), genesis.accounts[0], stranger,
                               genesis.min_amount_sat};
  const auto lie = [&](const char* answer) {
    return ClientsLie{signed_request(insider, payment), answer};
  };
  const auto tampered = [&](const char* answer, auto&& tamper) -> std::optional<ClientsLie> {
    if (!insider.clients_sign) return std::nullopt;
    coordinator::CreateWithdrawal request = signed_request(insider, payment);
    tamper(request);
    return ClientsLie{std::move(request), answer};
  };
  const auto against_rules = [&]() -> std::optional<ClientsLie> {
    if (!insider.clients_sign) return std::nullopt;
    return lie("client-not-allowed");
  };
  switch (as) {
    case ClientLie::Unsigned:
      return tampered("client-signature-missing", [](auto& request) { request.client.reset(); });
    case ClientLie::Unlisted:
      return tampered("client-signature-invalid",
                      [](auto& request) { request.client->client += "-2"; });
    case ClientLie::Forged:
      return tampered("client-signature-invalid",
                      [](auto& request) { request.payment.amount_sat += 1; });
    case ClientLie::ForeignAccount:
      payment.account = kForeignAccount;
      return against_rules();
    case ClientLie::AboveLimit:
      payment = {payment.key, kRuledAccount, payee, kRuledAccountMostSat + 1};
      return against_rules();
    case ClientLie::ForeignPayee:
      payment.account = kRuledAccount;
      return against_rules();
    case ClientLie::UnknownAccount:
      payment = {payment.key, kRuledAccount, payee, kRuledAccountMostSat};
      return lie("withdrawal-rejected");
    case ClientLie::BadScript:
      payment.script = number % 2 == 0 ? genesis.wallet_script : Bytes{0x6a};
      return lie("withdrawal-rejected");
    case ClientLie::TooSmall:
      payment.amount_sat = genesis.min_amount_sat - 1;
      return lie("withdrawal-rejected");
    case ClientLie::TooLarge:
      payment.amount_sat = genesis.max_amount_sat + 1;
      return lie("withdrawal-rejected");
    case ClientLie::TooPoor:
      payment.amount_sat = genesis.max_amount_sat;
      return lie("withdrawal-rejected");
    case ClientLie::KeyTwice:  // of a withdrawal that was rejected, so nothing is paid either way
      payment = {"lie-twice", kRuledAccount, payee, 1 + static_cast<std::int64_t>(number)};
      return lie("idempotency-key-reused");
    case ClientLie::UnknownId:
      return ClientsLie{coordinator::GetWithdrawal{wire::withdrawal_id_of(payment.key)},
                        "not-found"};
    case ClientLie::Crowd:
      return ClientsLie{coordinator::GetBalances{}, "overloaded"};
    case ClientLie::Any:
    case ClientLie::Count:
      break;
  }
  return std::nullopt;
}

}  // namespace

void LyingClients::lie_during(std::uint64_t window) {
  agenda_.after(draw(kBetweenLies), [this, window] {
    const Window* lying = windows_.find(window);
    if (lying == nullptr) return;
    lie(lying->fault);
    lie_during(window);
  });
}

void LyingClients::lie(const Fault& fault) {
  auto as = static_cast<ClientLie>(fault.amount % kClientLies);
  if (as == ClientLie::Any) {
    as = static_cast<ClientLie>(
        prng_.between(static_cast<std::int64_t>(ClientLie::Any) + 1, kClientLies - 1));
  }
  const auto lie_sent = clients_lie(insider_, genesis_, as, counts_.client_lies);
  if (!lie_sent) return;
  const std::size_t times = as == ClientLie::Crowd ? limits::kMaxOpenRequests + 1 : 1;
  for (std::size_t i = 0; i < times; ++i) {
    ++counts_.client_lies;
    coordinators_.ask(
        fault.a.index, lie_sent->body, kLyingClientTimeout,
        [this, as,
         expected = lie_sent->answer](const std::optional<coordinator::ReplyBody>& reply) {
          if (!reply || as == ClientLie::Crowd) return;
          const auto* no = std::get_if<coordinator::Problem>(&*reply);
          // The first request under a key that is used twice is rejected for its account.
          const bool first =
              as == ClientLie::KeyTwice && no != nullptr && no->type == "withdrawal-rejected";
          if (no != nullptr && (no->type == expected || no->status == 503 || first)) return;
          incidents_.push_back(std::string("a forged client request was answered with ") +
                               (no == nullptr ? "success" : no->type) + ", not " + expected);
        });
  }
}

}  // namespace roulette::chaos::cluster::sim
