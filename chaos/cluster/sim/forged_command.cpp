// One command a lie: see forged_command.h.
//
// Invariant: a withdrawal of the liar's own is one that the books reject, so it moves no money.
#include "chaos/cluster/sim/forged_command.h"

#include <algorithm>

#include "chaos/cluster/sim/simulated_client.h"
#include "common/base/assert.h"
#include "common/bitcoin/script.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/hash.h"
#include "common/wire/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

using wire::WithdrawalView;

Hash32 nothing_known(std::uint64_t number) {
  return crypto::sha256(as_bytes("nothing known " + std::to_string(number)));
}

template <class F>
std::optional<WithdrawalView> some_view(const ledger::State& ledger_state, F&& fits) {
  const std::vector<WithdrawalView> all = ledger_state.all();
  const auto at = std::find_if(all.begin(), all.end(), fits);
  return at == all.end() ? std::nullopt : std::optional(*at);
}
bool in_signing(const WithdrawalView& view) {
  return view.planned && view.signed_tx.empty();
}
bool is_signed(const WithdrawalView& view) {
  return !view.signed_tx.empty();
}

// As a coordinator would bring it; the client's key is stolen. Its account is in no books.
wire::Withdraw asked_for(const Insider& insider, const std::string& key, std::int64_t amount_sat) {
  wire::Withdraw withdraw;
  withdraw.id = wire::withdrawal_id_of(key);
  withdraw.key = key;
  withdraw.account = kRuledAccount;
  withdraw.script = ruled_account_payee();
  withdraw.amount_sat = amount_sat;
  withdraw.payload_digest = wire::payload_digest(withdraw.account, withdraw.script, amount_sat);
  if (insider.clients_sign) {
    withdraw.client =
        sign_simulated(insider.cluster_id, {key, withdraw.account, withdraw.script, amount_sat});
  }
  return withdraw;
}

std::optional<wire::CommandBody> forged_withdraw(const Insider& insider, CoordinatorLie as,
                                                 const ledger::State& ledger_state,
                                                 std::uint64_t number) {
  const std::string key = "forged-" + std::to_string(number);
  wire::Withdraw withdraw = asked_for(insider, key, 20'000);
  const auto known = some_view(ledger_state, [](const WithdrawalView&) { return true; });
  switch (as) {
    case CoordinatorLie::KeyConflict:
      if (!known) return std::nullopt;
      return asked_for(insider, known->key, known->amount_sat % 1'000 + 30'001);
    case CoordinatorLie::NoKey:
      return asked_for(insider, "", 20'000);
    case CoordinatorLie::IdTaken:
      if (!known) return std::nullopt;
      withdraw.id = known->id;
      return withdraw;
    case CoordinatorLie::AnotherDigest:
      withdraw.payload_digest[0] ^= 1;
      return withdraw;
    case CoordinatorLie::NoClientAsked:
      if (!insider.clients_sign) return std::nullopt;
      withdraw.client.reset();
      return withdraw;
    default:
      return withdraw;  // rejected, for its account, and without a template ever after
  }
}

std::optional<wire::CommandBody> forged_signed(const Insider& insider, CoordinatorLie as,
                                               const ledger::State& ledger_state,
                                               std::uint64_t number) {
  const auto of = [](const WithdrawalView& view, std::size_t signatures) {
    wire::Signed command{view.id, view.planned ? view.planned->txid : Hash32{}, {}, {}, {}};
    command.signatures.resize(signatures, ByteArray<64>{1});
    return command;
  };
  if (as == CoordinatorLie::SignedUnknown) {
    WithdrawalView unknown;
    unknown.id = wire::withdrawal_id_of("unknown-" + std::to_string(number));
    return of(unknown, 1);
  }
  if (as == CoordinatorLie::SignedUnplanned) {
    const auto view = some_view(ledger_state, [](const WithdrawalView& v) { return !v.planned; });
    if (view) return of(*view, 1);
    return forged_withdraw(insider, as, ledger_state, number);  // there will be one
  }
  if (as == CoordinatorLie::SignedAgain) {
    const auto view = some_view(ledger_state, is_signed);
    if (!view) return std::nullopt;
    return of(*view, view->planned->prevouts.size());
  }
  const auto view = some_view(ledger_state, in_signing);
  if (!view) return std::nullopt;
  wire::Signed command = of(*view, view->planned->prevouts.size());
  if (as == CoordinatorLie::SignedOtherTx) command.txid[0] ^= 1;
  if (as == CoordinatorLie::SignedTooFew) command.signatures.pop_back();
  if (as != CoordinatorLie::SignedOfAnother) return command;
  const auto other = some_view(ledger_state, is_signed);
  if (!other) return std::nullopt;
  const auto tx = bitcoin::parse_transaction(other->signed_tx);
  ROULETTE_ASSERT(tx.ok());
  const wire::Genesis& genesis = *ledger_state.genesis();
  const auto good = bitcoin::signature_in(genesis.signature_form, genesis.wallet_output_key,
                                          tx->inputs[0].witness);
  ROULETTE_ASSERT(good.has_value());
  for (auto& signature : command.signatures) signature = *crypto::WalletSignature::from(*good);
  return command;
}

std::optional<wire::CommandBody> forged_broadcast(CoordinatorLie as,
                                                  const ledger::State& ledger_state,
                                                  std::uint64_t number) {
  if (as == CoordinatorLie::BroadcastUnknown)
    return wire::Broadcast{wire::withdrawal_id_of("unknown-" + std::to_string(number)), {}};
  const auto view = some_view(ledger_state, [](const WithdrawalView& v) {
    return is_signed(v) && v.state != wire::WithdrawalState::Signed;
  });
  if (!view) return std::nullopt;
  wire::Broadcast command{view->id, view->planned->txid};
  if (as == CoordinatorLie::BroadcastOtherTx) command.txid[0] ^= 1;
  return command;
}

wire::CommandBody forged_block(CoordinatorLie as, const ledger::State& ledger_state,
                               std::uint64_t number) {
  const wire::ChainTip tip = ledger_state.tip();
  wire::BlockConnected block{nothing_known(number), tip.hash, tip.height + 1, {}, {}};
  switch (as) {
    case CoordinatorLie::BlockElsewhere:
      block.prev = nothing_known(number + 1);
      break;
    case CoordinatorLie::BlockTooHigh:
      block.height += 7;
      break;
    case CoordinatorLie::BlockTooLong:  // it fits the tip, and no batch
      block.txids.resize(limits::kMaxBatchBytes / sizeof(Hash32) + 1, nothing_known(number));
      break;
    default:
      return wire::BlockDisconnected{nothing_known(number)};
  }
  return block;
}

}  // namespace

std::optional<wire::CommandBody> forged_command(const Insider& insider, CoordinatorLie as,
                                                const ledger::State& ledger_state,
                                                std::uint64_t number) {
  if (!ledger_state.genesis()) return std::nullopt;
  switch (as) {
    case CoordinatorLie::SignedUnknown:
    case CoordinatorLie::SignedUnplanned:
    case CoordinatorLie::SignedOtherTx:
    case CoordinatorLie::SignedTooFew:
    case CoordinatorLie::SignedOfAnother:
    case CoordinatorLie::SignedAgain:
      return forged_signed(insider, as, ledger_state, number);
    case CoordinatorLie::BroadcastUnknown:
    case CoordinatorLie::BroadcastOtherTx:
    case CoordinatorLie::BroadcastAgain:
      return forged_broadcast(as, ledger_state, number);
    case CoordinatorLie::BlockElsewhere:
    case CoordinatorLie::BlockTooHigh:
    case CoordinatorLie::BlockTooLong:
    case CoordinatorLie::BlockNotTheTip:
      return forged_block(as, ledger_state, number);
    case CoordinatorLie::KeyConflict:
    case CoordinatorLie::NoKey:
    case CoordinatorLie::IdTaken:
    case CoordinatorLie::AnotherDigest:
    case CoordinatorLie::NoClientAsked:
      return forged_withdraw(insider, as, ledger_state, number);
    case CoordinatorLie::GenesisAgain:
      return *ledger_state.genesis();
    case CoordinatorLie::CheckpointOfAnother:
    case CoordinatorLie::CheckpointForwarded:
      return wire::Checkpoint{LedgerId(1), 8 * (number + 1), nothing_known(number)};
    case CoordinatorLie::EndOfRunAsked:
      return wire::EndOfRun{};
    default:
      return std::nullopt;
  }
}

}  // namespace roulette::chaos::cluster::sim
