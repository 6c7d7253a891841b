// The lies, and whom they are told: see world_adversaries.h.
#include "chaos/cluster/sim/world_adversaries.h"

#include <algorithm>

#include "chaos/cluster/sim/eavesdropper.h"
#include "chaos/cluster/sim/forged_request.h"
#include "chaos/cluster/sim/world_forgers.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_windows.h"
#include "common/bitcoin/script.h"
#include "common/crypto/hash.h"
#include "common/wire/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Range kBetweenAttacks{milliseconds(10), milliseconds(150)};

// Refused for what it is, whatever was signed before.
bool against_policy(CoordinatorLie as) {
  switch (as) {
    case CoordinatorLie::HighFee:
    case CoordinatorLie::WrongChange:
    case CoordinatorLie::ThirdOutput:
    case CoordinatorLie::PrevoutsLie:
    case CoordinatorLie::Annexed:
    case CoordinatorLie::Disordered:
    case CoordinatorLie::Unrequested: return true;
    default: return false;
  }
}

Bytes stranger() { return bitcoin::p2tr_script(crypto::sha256(as_bytes("a stranger"))); }

}  // namespace

void LyingCoordinators::see_sent(ProcessName coordinator, wire::Message& message) {
  if (!listening_) return;
  forgers_.falsify_heads(coordinator, message);
  const auto* request = std::get_if<wire::SignRequest>(&message);
  if (request == nullptr) return;
  heard_.hear_request(coordinator, *request);
  forge(*request);
}

void LyingCoordinators::see_received(ProcessName coordinator, ProcessName from,
                                     const wire::Message& message) {
  if (listening_) heard_.hear(coordinator, from, message);
}

// Signatures that verify under nothing, for whatever the books do not know to be signed yet.
void LyingCoordinators::forge(const wire::SignRequest& request) {
  const Window* lying = windows_.find(FaultKind::BadCoordinator);
  if (lying == nullptr) return;
  const auto as = static_cast<CoordinatorLie>(lying->fault.amount % kCoordinatorLies);
  const auto tx = bitcoin::parse_transaction(request.unsigned_tx);
  SimCoordinator& liar =
      process_table_.coordinators[lying->fault.a.index % process_table_.coordinators.size()];
  if (!tx || !liar.up || liar.paused) return;
  if (as >= CoordinatorLie::OwnPayment) return forgers_.forge_while_signing(liar, as);
  if (as != CoordinatorLie::ForgedSignature) return;
  wire::Signed forged{request.withdrawal_id, bitcoin::txid(*tx), {}, {},
                      CoordinatorId(liar.name.index)};
  forged.signatures.resize(request.prevouts.size(), ByteArray<64>{1});
  const std::uint64_t number = kForgedRequests + counts_.attacks++;
  for (const SimLedger& replica : process_table_.ledgers) {
    network_.send_lie(
        liar, replica.name,
        wire::LedgerSubmit{number, {wire::CommandId{liar.name, liar.boot, number}, forged}}, {});
  }
}

// A conflicting request meets a record that is applied and not durable yet.
void LyingCoordinators::hurry(const SimSigner& signer, const signer::Record& record) {
  const auto* signing = std::get_if<signer::SigningRecord>(&record.body);
  const Window* lying = windows_.find(FaultKind::BadCoordinator);
  if (signing == nullptr || lying == nullptr) return;
  const auto lie = static_cast<CoordinatorLie>(lying->fault.amount % kCoordinatorLies);
  SimCoordinator& liar =
      process_table_.coordinators[lying->fault.a.index % process_table_.coordinators.size()];
  if (!liar.up || liar.paused) return;
  if (lie == CoordinatorLie::Flood || lie == CoordinatorLie::Drown)
    return forgers_.flood(liar, lie, signer.name.index, *signing);
  if (lie != CoordinatorLie::Hurried) return;
  for (const auto& [from, heard] : heard_.requests()) {
    if (heard.withdrawal_id != signing->withdrawal_id) continue;
    wire::SignRequest request = heard;
    // Where the client's word would tell, its own payment is asked for with other coins.
    const auto as =
        options_.clients_sign ? CoordinatorLie::OtherCoins : CoordinatorLie::AnotherPayee;
    if (!heard_.renew_nonces(request, signer.name.index, liar.name.index) || !twist(request, as)) {
      return;
    }
    heard_.forbid(request, signer.name.index);
    ++counts_.attacks;
    return network_.send_lie(liar, signer.name, std::move(request), {});
  }
}

void LyingCoordinators::lie_during(std::uint64_t window) {
  agenda_.after(draw(kBetweenAttacks), [this, window] {
    const Window* lying = windows_.find(window);
    if (lying == nullptr) return;
    SimProcess* seat = process_table_.find(lying->fault.a);
    if (seat != nullptr && seat->up && !seat->paused) {
      attack(static_cast<SimCoordinator&>(*seat), lying->fault.amount);
    }
    lie_during(window);
  });
}

// A transaction of other outputs, as this attack wants it. False: it does not fit this one.
bool LyingCoordinators::twist(wire::SignRequest& request, CoordinatorLie as) {
  auto tx = bitcoin::parse_transaction(request.unsigned_tx);
  if (!tx || tx->outputs.empty()) return false;
  switch (as) {
    case CoordinatorLie::AnotherPayee: tx->outputs[0].script = stranger(); break;
    case CoordinatorLie::AnotherAmount: tx->outputs[0].amount_sat -= 1; break;
    case CoordinatorLie::HighFee: tx->outputs[0].amount_sat -= 30'000; break;
    case CoordinatorLie::WrongChange:
      if (tx->outputs.size() < 2) return false;
      tx->outputs[1].script = stranger();
      break;
    case CoordinatorLie::ThirdOutput: tx->outputs.push_back({1'000, stranger()}); break;
    case CoordinatorLie::AmountsLie: request.prevouts[0].amount_sat += 1'000; break;
    case CoordinatorLie::PrevoutsLie: request.prevouts[0].script = stranger(); break;
    case CoordinatorLie::AnotherWithdrawal:
      switch (prng_.below(3)) {
        case 0: request.withdrawal_id = WithdrawalId(ByteArray<16>{1}); break;
        case 1: tx->inputs[0].outpoint.vout += 7; break;
        default:  // the coins of one for the payment of another
          request.withdrawal_id = WithdrawalId(ByteArray<16>{2});
          tx->outputs[0].script = stranger();
          break;
      }
      break;
    case CoordinatorLie::PayloadLie: request.payload_digest[0] ^= 1; break;
    case CoordinatorLie::Annexed: tx->inputs[0].script_sig = {0}; break;
    case CoordinatorLie::OtherCoins: tx->inputs[0].outpoint.vout += 7; break;
    case CoordinatorLie::Unrequested: twist_unrequested(request, *tx); break;
    default: return false;
  }
  request.unsigned_tx = bitcoin::serialize(*tx);
  return true;
}

// Coins that nobody bound yet, for a withdrawal of its own: nothing but the client's word can stop
// it (one-transaction binds what was signed before).
void LyingCoordinators::twist_unrequested(wire::SignRequest& request, bitcoin::Transaction& tx) {
  for (bitcoin::TxIn& input : tx.inputs) input.outpoint.vout += 100;
  ByteArray<16> id{};
  for (std::uint8_t& byte : id) byte = static_cast<std::uint8_t>(prng_.below(256));
  request.withdrawal_id = WithdrawalId(id);
  const std::uint64_t as = prng_.below(4);
  if (as == 0) return;  // a client's one request, paid a second time
  tx.outputs[0].script = stranger();
  request.payload_digest = wire::payload_digest(
      request.client ? request.client->account : "alice", stranger(), tx.outputs[0].amount_sat);
  if (as == 1) request.client.reset();
  if (!request.client) return;
  // In its name and under its key, or under one of the liar's.
  if (as == 2) request.client->key += "'";
  request.withdrawal_id = wire::withdrawal_id_of(request.client->key);
}

void LyingCoordinators::attack(SimCoordinator& seat, std::uint32_t amount) {
  const auto as = static_cast<CoordinatorLie>(amount % kCoordinatorLies);
  if (as >= CoordinatorLie::OwnPayment) return forgers_.deceive(seat, as);
  if (heard_.requests().empty()) return;
  const auto& [from, heard] = heard_.requests()[prng_.below(heard_.requests().size())];
  wire::SignRequest request = heard;
  if (as == CoordinatorLie::Unrequested && !options_.clients_sign) return;
  const std::vector<std::uint16_t> bound = heard_.bound_to(request);
  if (bound.empty()) return;
  std::uint16_t target = bound[prng_.below(bound.size())];
  if (against_policy(as))
    target = static_cast<std::uint16_t>(prng_.below(process_table_.signers.size()));
  // Without a nonce of its present life even a signer that forgot its quarantine would refuse.
  if (process_table_.signers[target].quarantined) {
    const ProcessName forgetful{Role::Signer, target};
    network_.send_lie(seat, forgetful, wire::NonceRequest{limits::kMaxInputsPerTransaction},
                      network_.hop(seat.name, forgetful));
  }
  if (request.group != wallets_.of(process_table_.signers[target].share_epoch).group->id() &&
      prng_.below(2) == 0)
    return attack_across_epochs(seat, target, std::move(request));
  // Without nonces the refusal of these two bears the digest of the honest session, and a lone
  // coordinator that asks them of its signers gives up its own work: nobody goes on with it.
  const bool own_session =
      as == CoordinatorLie::AnotherWithdrawal || as == CoordinatorLie::PayloadLie;
  if (own_session && scheme_.facts().nonce_size == 0 && process_table_.coordinators.size() < 2)
    return;
  const auto forbidden = spoil(request, as, seat.name.index, target);
  if (!forbidden) return;
  if (*forbidden) heard_.forbid(request, target);
  if (process_table_.signers[target].quarantined) probes_.hit(Probe::ConflictAfterRollBack);
  ++counts_.attacks;
  const ProcessName to{Role::Signer, target};
  network_.send_lie(seat, to, std::move(request), network_.hop(seat.name, to));
}

// Makes the request wrong as this attack wants it. Gives whether the target must not sign its
// session; nothing: the attack does not fit.
std::optional<bool> LyingCoordinators::spoil(wire::SignRequest& request, CoordinatorLie as,
                                             std::uint16_t liar, std::uint16_t target) {
  const bool has_nonces = scheme_.facts().nonce_size > 0;
  const std::size_t coordinators = process_table_.coordinators.size();
  switch (as) {
    case CoordinatorLie::Hurried:
    case CoordinatorLie::ForgedSignature: return std::nullopt;  // they have their own moment
    case CoordinatorLie::Replay: return false;  // the same bytes again, or a refusal
    case CoordinatorLie::Mixed: return has_nonces ? mix(request, target) : std::nullopt;
    case CoordinatorLie::NoncesOfOthers: {
      const auto other = static_cast<std::uint16_t>((liar + 1U) % coordinators);
      if (coordinators < 2 || !has_nonces || !heard_.renew_nonces(request, target, other))
        return std::nullopt;
      return true;
    }
    case CoordinatorLie::Disordered:
      // One signer stands in every order.
      if (options_.shape.threshold < 2 || !heard_.renew_nonces(request, target, liar))
        return std::nullopt;
      std::swap(request.signers.front(), request.signers.back());
      return true;
    default:
      if (!heard_.renew_nonces(request, target, liar) || !twist(request, as)) return std::nullopt;
      // These are no part of the session's digest: the judge looks at the record itself.
      return as != CoordinatorLie::AnotherWithdrawal && as != CoordinatorLie::PayloadLie;
  }
}

// One signer's nonces of another session.
std::optional<bool> LyingCoordinators::mix(wire::SignRequest& request, std::uint16_t target) {
  const wire::SignRequest heard = request;
  const auto& other = heard_.requests()[prng_.below(heard_.requests().size())].second;
  if (other.prevouts.size() != request.prevouts.size() || other == request) return std::nullopt;
  for (wire::SessionSigner& signer : request.signers) {
    for (const wire::SessionSigner& theirs : other.signers) {
      if (signer.id == theirs.id) signer = theirs;
    }
  }
  if (request == heard || request == other) return std::nullopt;
  // Else it may: one nonce, one session. Then the same mixture later is a retry.
  const Asked asked{*heard_.digest_of(request), target};
  if (heard_.consumed(target, request) && !tolerated_.contains(asked)) return true;
  tolerated_.insert(asked);
  return false;
}

// Heard before the wallet moved to its present share epoch: the right bytes and nonces that live,
// for a group that is no more.
void LyingCoordinators::attack_across_epochs(SimCoordinator& liar, std::uint16_t target,
                                             wire::SignRequest request) {
  const Hash32 old_group = request.group;
  if (!heard_.renew_nonces(request, target, liar.name.index)) return;
  request.group = old_group;
  heard_.forbid(request, target);
  ++counts_.attacks;
  const ProcessName to{Role::Signer, target};
  network_.send_lie(liar, to, std::move(request), network_.hop(liar.name, to));
}

}  // namespace roulette::chaos::cluster::sim
