// One lie for each kind: see lying_signers.h.
#include "chaos/cluster/sim/lying_signers.h"

#include <algorithm>

namespace roulette::chaos::cluster::sim {
namespace {

void spoil(std::vector<wire::PubNonce>& nonces) {
  for (wire::PubNonce& nonce : nonces) nonce[0] = 9;
}

void cut(std::vector<wire::PubNonce>& nonces) {
  for (wire::PubNonce& nonce : nonces)
    nonce = *wire::PubNonce::from(ByteSpan(nonce).first(nonce.size() - 1));
}

}  // namespace

std::optional<wire::Message> LyingSigners::lie(ProcessName signer, const wire::Message& honest) {
  const Window* lying = windows_.find(FaultKind::BadSigner, signer);
  if (lying == nullptr) return honest;
  const auto as = static_cast<SignerLie>(lying->fault.amount % kSignerLies);
  wire::Message said = honest;
  auto* response = std::get_if<wire::SignResponse>(&said);
  auto* batch = std::get_if<wire::NonceBatch>(&said);
  auto* round = std::get_if<wire::RoundMessage>(&said);
  const bool interactive = scheme_.facts().interactive;
  switch (as) {
    case SignerLie::WrongShare:
      if (response != nullptr) response->shares[0][interactive ? 128 : 31] ^= 1;
      break;
    case SignerLie::NoScalar:
      if (response != nullptr) std::ranges::fill(response->shares[0], std::uint8_t{0xff});
      break;
    case SignerLie::OneShareMore:
      if (response != nullptr) response->shares.push_back(response->shares[0]);
      break;
    case SignerLie::NoPoints:
      if (batch != nullptr) spoil(batch->nonces);
      if (response != nullptr) spoil(response->next_nonces);
      break;
    case SignerLie::NoncesTwice:
      if (batch != nullptr && batch->nonces.size() > 1) batch->nonces[1] = batch->nonces[0];
      break;
    case SignerLie::RefusesAll:
      if (response != nullptr) {
        said =
            wire::SignRefusal{response->session_digest, wire::RefusalReason::BadRequest, "no", {}};
      }
      break;
    case SignerLie::AnotherSession:
      if (response != nullptr) response->session_digest[0] ^= 1;
      break;
    case SignerLie::Silent:
      if (response != nullptr) return std::nullopt;
      break;
    case SignerLie::ShortNonces:
      if (batch != nullptr) cut(batch->nonces);
      if (response != nullptr) cut(response->next_nonces);
      break;
    case SignerLie::NoncesOfAnotherLife:
      if (batch != nullptr && !batch->nonces.empty()) batch->epoch = BootId(ByteArray<16>{1});
      break;
    case SignerLie::RefusesNonces:
      if (response != nullptr) {
        said = wire::SignRefusal{response->session_digest, wire::RefusalReason::BadNonce, "no", {}};
      }
      break;
    case SignerLie::GarbledRound:
      if (round != nullptr) round->body.back() ^= 1;
      break;
    case SignerLie::OtherSeeds:
      if (round != nullptr) round->body[1] ^= 1;  // the seed id follows the message's kind
      break;
    case SignerLie::StalledRound:
      if (response != nullptr || (round != nullptr && round->round == 2)) return std::nullopt;
      break;
    case SignerLie::EarlyShare:
      if (round != nullptr)
        said = wire::SignResponse{round->session_digest, {ByteArray<129>{}}, {}, 0, {}, 0};
      break;
    case SignerLie::WrongExtension:  // these two are its key share's (quick_seeds.h)
    case SignerLie::WrongKeyShare:
    case SignerLie::AnswersTwice:  // there are two messages then
    case SignerLie::RoundTwice:
    case SignerLie::Count:
      break;
  }
  if (said != honest) ++counts_.lies;
  // Of an interactive scheme, only a malformed share convicts its signer.
  const bool provable = as == SignerLie::NoScalar || (as == SignerLie::WrongShare && !interactive);
  if (response != nullptr && provable)
    bad_shares_.insert({response->session_digest, response->shares});
  return said;
}

bool LyingSigners::answers_twice(ProcessName signer, const wire::Message& honest) {
  const Window* lying = windows_.find(FaultKind::BadSigner, signer);
  if (lying == nullptr) return false;
  const auto as = static_cast<SignerLie>(lying->fault.amount);
  const bool twice =
      std::holds_alternative<wire::RoundMessage>(honest)
          ? as == SignerLie::RoundTwice
          : as == SignerLie::AnswersTwice && std::holds_alternative<wire::SignResponse>(honest);
  if (twice) ++counts_.lies;
  return twice;
}

}  // namespace roulette::chaos::cluster::sim
