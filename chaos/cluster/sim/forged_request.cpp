// One draft a lie: see forged_request.h.
//
// Invariant: amounts follow from the draft, so inputs, outputs and fee always add up; a limit is
// gone beyond by one satoshi.
#include "chaos/cluster/sim/forged_request.h"

#include <algorithm>

#include "chaos/cluster/sim/simulated_client.h"
#include "common/base/assert.h"
#include "common/bitcoin/fees.h"
#include "common/bitcoin/script.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/hash.h"
#include "common/wire/limits.h"
#include "signer/core/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr std::int64_t kOrdinaryFeeRate = 10;  // sat/vB, as the ledger's templates pay
constexpr std::int64_t kSmallCoinSat = 1'000;

struct Draft {
  std::string account = "alice";
  bitcoin::TxOut paid{20'000, bitcoin::p2tr_script(crypto::sha256(as_bytes("a thief")))};
  std::optional<std::int64_t> change_sat = 10'000;
  std::size_t changes = 1;
  std::size_t inputs = 1;
  std::optional<std::int64_t> fee_sat;  // nothing: an ordinary one
};

std::vector<bitcoin::TxOut> outputs_of(const Insider& insider, const Draft& draft) {
  std::vector<bitcoin::TxOut> outputs{draft.paid};
  if (draft.change_sat)
    outputs.resize(1 + draft.changes, {*draft.change_sat, insider.policy.wallet_script});
  return outputs;
}

std::int64_t fee_at(const Insider& insider, const Draft& draft, std::int64_t sat_per_vb) {
  const auto vsize =
      bitcoin::signed_vsize(insider.scheme.signatures, draft.inputs, outputs_of(insider, draft));
  const auto fee = bitcoin::fee_sat(bitcoin::sat_per_vbyte(sat_per_vb), vsize);
  ROULETTE_ASSERT(fee.has_value());
  return *fee;
}

Draft draft_of(const Insider& insider, CoordinatorLie as) {
  const signer::Policy& policy = insider.policy;
  Draft draft;
  switch (as) {
    case CoordinatorLie::LongTransaction:
      draft.paid = {200'000, Bytes(limits::kMaxUnsignedTxBytes, std::uint8_t{0x51})};
      break;
    case CoordinatorLie::ManyInputs:
      draft.inputs = limits::kMaxInputsPerTransaction + 1;
      break;
    case CoordinatorLie::NonceTwice:
      draft.inputs = 2;
      break;
    case CoordinatorLie::ChangeTwice:
      draft.changes = 2;
      break;
    case CoordinatorLie::DustPaid:
      draft.paid.amount_sat = bitcoin::dust_limit_sat(draft.paid.script) - 1;
      break;
    case CoordinatorLie::DustChange:
      draft.change_sat = bitcoin::dust_limit_sat(policy.wallet_script) - 1;
      break;
    case CoordinatorLie::AboveMost:
      draft.paid.amount_sat = policy.max_amount_sat + 1;
      break;
    case CoordinatorLie::OutputsAboveInputs:
      draft.fee_sat = -1;
      break;
    case CoordinatorLie::FeeAboveMostNoChange:
      draft.change_sat.reset();
      [[fallthrough]];
    case CoordinatorLie::FeeAboveMost:
      draft.fee_sat = policy.max_fee_sat + 1;  // which its size would allow
      while (fee_at(insider, draft, policy.max_fee_rate_sat_per_vb) < *draft.fee_sat)
        ++draft.inputs;
      break;
    case CoordinatorLie::FeeAboveRateNoChange:
      draft.change_sat.reset();
      [[fallthrough]];
    case CoordinatorLie::FeeAboveRate:
      draft.fee_sat = fee_at(insider, draft, policy.max_fee_rate_sat_per_vb) + 1;
      ROULETTE_ASSERT(*draft.fee_sat <= policy.max_fee_sat);
      break;
    case CoordinatorLie::PaysNobody:
      draft.paid.script = policy.wallet_script;
      break;
    case CoordinatorLie::ForeignAccount:
      draft.account = kForeignAccount;
      break;
    case CoordinatorLie::AboveLimit:
      draft.account = kRuledAccount;
      draft.paid = {kRuledAccountMostSat + 1, ruled_account_payee()};
      break;
    case CoordinatorLie::ForeignPayee:
      draft.account = kRuledAccount;
      break;
    default:
      break;
  }
  return draft;
}

// The transaction and its coins, of which nobody ever heard.
void pay(const Insider& insider, const Draft& draft, std::uint64_t number, bitcoin::Transaction& tx,
         std::vector<bitcoin::TxOut>& prevouts) {
  const std::int64_t fee = draft.fee_sat.value_or(fee_at(insider, draft, kOrdinaryFeeRate));
  const Hash32 txid = crypto::sha256(as_bytes("a coin of nobody " + std::to_string(number)));
  tx.outputs = outputs_of(insider, draft);
  std::int64_t first_sat = fee;
  for (const bitcoin::TxOut& output : tx.outputs) first_sat += output.amount_sat;
  for (std::size_t i = 0; i < draft.inputs; ++i) {
    tx.inputs.push_back(
        {{txid, static_cast<std::uint32_t>(i)}, {}, bitcoin::kSequenceNoReplacement, {}});
    prevouts.push_back({kSmallCoinSat, insider.policy.wallet_script});
    if (i > 0) first_sat -= kSmallCoinSat;
  }
  prevouts[0].amount_sat = first_sat;
}

void ask_as_client(const Insider& insider, const std::string& key, const std::string& account,
                   const bitcoin::TxOut& paid, wire::SignRequest& request) {
  request.withdrawal_id = wire::withdrawal_id_of(key);
  request.payload_digest = wire::payload_digest(account, paid.script, paid.amount_sat);
  request.client.reset();
  if (!insider.clients_sign) return;
  request.client = wire::ClientRequest{
      key, account,
      sign_simulated(insider.cluster_id, {key, account, paid.script, paid.amount_sat})};
}

std::string key_of(std::uint64_t number) {
  return "stolen-" + std::to_string(number);
}

// What others bound, for what they did not bind it to.
std::optional<wire::SignRequest> forged_of_heard(const Insider& insider, CoordinatorLie as,
                                                 const wire::SignRequest& heard,
                                                 std::uint64_t number) {
  wire::SignRequest request = heard;
  auto tx = bitcoin::parse_transaction(heard.unsigned_tx);
  if (!tx || tx->outputs.empty()) return std::nullopt;
  const std::string account = heard.client ? heard.client->account : "alice";
  if (as == CoordinatorLie::SpentNonces) return request;
  if (as == CoordinatorLie::PaidTwice) {
    ask_as_client(insider, key_of(number), account, tx->outputs[0], request);
    return request;
  }
  if (as == CoordinatorLie::AmountsMoved) {
    // Attack: BIP 143 shows a signer one amount per message. Told two truths and two lies in two
    // requests, two signers would sign a fee that neither of them saw; the sum stays as it was.
    if (request.prevouts.size() < 2) return std::nullopt;
    request.prevouts.front().amount_sat += 1;
    request.prevouts.back().amount_sat -= 1;
    return request;
  }
  ROULETTE_ASSERT(as == CoordinatorLie::CoinsOfAnother);
  Draft draft;
  draft.inputs = tx->inputs.size();
  const auto total = bitcoin::total_amount(heard.prevouts);
  const std::int64_t fee = fee_at(insider, draft, kOrdinaryFeeRate);
  if (!total) return std::nullopt;
  draft.change_sat = *total - fee - draft.paid.amount_sat;
  if (*draft.change_sat < bitcoin::dust_limit_sat(insider.policy.wallet_script))
    return std::nullopt;
  tx->outputs = outputs_of(insider, draft);
  request.unsigned_tx = bitcoin::serialize(*tx);
  ask_as_client(insider, key_of(number), draft.account, draft.paid, request);
  return request;
}

void forge_transaction(CoordinatorLie as, std::uint64_t number, bitcoin::Transaction& tx) {
  const bool other = number % 2 == 0;
  switch (as) {
    case CoordinatorLie::Witnessed:
      tx.inputs[0].witness = {Bytes{1}};
      break;
    case CoordinatorLie::AnotherVersion:
      tx.version = other ? 1 : 3;
      break;
    case CoordinatorLie::Locked:
      tx.locktime = other ? 1 : 2'000'000'000;
      break;                           // height or time
    case CoordinatorLie::Replaceable:  // BIP 125, or a coin's age (BIP 68)
      tx.inputs.back().sequence = other ? bitcoin::kSequenceNoReplacement - 1 : 144;
      break;
    default:
      break;
  }
}

void forge_request(CoordinatorLie as, wire::SignRequest& request) {
  switch (as) {
    case CoordinatorLie::TrailingByte:
      request.unsigned_tx.push_back(0);
      break;
    case CoordinatorLie::NoPrevouts:
      request.prevouts.clear();
      break;
    case CoordinatorLie::MorePrevouts:
      request.prevouts.push_back(request.prevouts[0]);
      break;
    case CoordinatorLie::AmountOutOfRange:
      request.prevouts[0].amount_sat = bitcoin::kMaxMoneySat + 1;
      break;
    case CoordinatorLie::NoClient:
      request.client.reset();
      break;
    case CoordinatorLie::AnotherKey:
      request.withdrawal_id = wire::withdrawal_id_of(request.client->key + "'");
      break;
    case CoordinatorLie::AnotherPayload:
      request.payload_digest[0] ^= 1;
      break;
    case CoordinatorLie::UnlistedClient:
      request.client->by.client += "-2";
      break;
    case CoordinatorLie::ForgedClient:
      request.client->by.signature[0] ^= 1;
      break;
    default:
      break;
  }
}

bool of_clients(CoordinatorLie as) {
  return as >= CoordinatorLie::NoClient && as <= CoordinatorLie::ForeignPayee;
}

// Some member that is not the one asked; of one signer alone that one.
wire::SessionSigner& another(wire::SignRequest& request, SignerId target) {
  const auto at = std::find_if(request.signers.begin(), request.signers.end(),
                               [&](const auto& signer) { return signer.id != target; });
  return at == request.signers.end() ? request.signers.front() : *at;
}

}  // namespace

bool about_bound(CoordinatorLie as) {
  return as == CoordinatorLie::SpentNonces || as == CoordinatorLie::CoinsOfAnother ||
         as == CoordinatorLie::PaidTwice || as == CoordinatorLie::AmountsMoved;
}

std::optional<wire::SignRequest> forged_payment(const Insider& insider, CoordinatorLie as,
                                                const wire::SignRequest& heard,
                                                std::uint64_t number) {
  if (of_clients(as) && !insider.clients_sign) return std::nullopt;
  if (about_bound(as)) return forged_of_heard(insider, as, heard, number);
  const Draft draft = draft_of(insider, as);
  wire::SignRequest request;
  bitcoin::Transaction tx;
  pay(insider, draft, number, tx, request.prevouts);
  forge_transaction(as, number, tx);
  request.unsigned_tx = bitcoin::serialize(tx);
  ask_as_client(insider, key_of(number), draft.account, draft.paid, request);
  forge_request(as, request);
  return request;
}

bool forge_session(const Insider& insider, CoordinatorLie as, SignerId target,
                   wire::SignRequest& request) {
  auto& signers = request.signers;
  const bool alone = signers.size() < 2;
  const std::size_t nonce_size = insider.scheme.nonce_size;
  wire::SessionSigner& other = another(request, target);
  const auto own = std::find_if(signers.begin(), signers.end(),
                                [&](const auto& signer) { return signer.id == target; });
  switch (as) {
    case CoordinatorLie::TooFewSigners:
      signers.erase(signers.begin() + (&other - signers.data()));
      return true;
    case CoordinatorLie::SignerOutside: {
      wire::SessionSigner outside = other;
      outside.id = SignerId(insider.signers);
      signers.erase(signers.begin() + (&other - signers.data()));
      signers.push_back(std::move(outside));
      return true;
    }
    case CoordinatorLie::SignerTwice: {
      if (alone) return false;  // too many signers before it is one twice
      // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): `other` may be `*own`
      const wire::SessionSigner twice = *own;
      other = twice;
      std::sort(signers.begin(), signers.end(),
                [](const auto& a, const auto& b) { return a.id < b.id; });
      return true;
    }
    case CoordinatorLie::NonceMissing:
      if (nonce_size == 0)
        other.nonces.emplace_back(ByteArray<1>{1});  // there is none to miss
      else
        other.nonces.pop_back();
      return true;
    case CoordinatorLie::ShortNonce:
      if (nonce_size == 0) return false;
      other.nonces[0] = *wire::PubNonce::from(ByteSpan(other.nonces[0]).first(nonce_size - 1));
      return true;
    case CoordinatorLie::NoPoint:
      if (nonce_size == 0 || alone) return false;
      other.nonces[0][0] = 9;
      return true;
    case CoordinatorLie::AnotherGroup:
      request.group[0] ^= 1;
      return true;
    case CoordinatorLie::AnotherEpoch: {
      ByteArray<16> epoch = own->epoch.value();
      epoch[0] ^= 1;
      own->epoch = BootId(epoch);
      return true;
    }
    case CoordinatorLie::NonceTwice:
      if (nonce_size == 0) return false;
      own->nonces[1] = own->nonces[0];
      return true;
    default:
      return true;
  }
}

}  // namespace roulette::chaos::cluster::sim
