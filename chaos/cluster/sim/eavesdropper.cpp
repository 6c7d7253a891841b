// Listening, and requests made of what was heard: see eavesdropper.h.
#include "chaos/cluster/sim/eavesdropper.h"

#include <algorithm>

#include "chaos/cluster/sim/world_witness.h"
#include "common/bitcoin/spend.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr std::size_t kSeenRequests = 64;
constexpr std::size_t kSeenNonces = 64;

// The target, if it is to be among them, and the lowest others, up to the threshold; ascending.
std::vector<std::uint16_t> members_for(const Shape& shape, std::uint16_t target, bool with_target) {
  std::vector<std::uint16_t> members;
  if (with_target) members.push_back(target);
  for (std::uint16_t i = 0; i < shape.signers; ++i) {
    if (i != target && members.size() < shape.threshold) members.push_back(i);
  }
  std::sort(members.begin(), members.end());
  return members;
}

}  // namespace

void Eavesdropper::hear(ProcessName coordinator, ProcessName from, const wire::Message& message) {
  if (from.role != Role::Signer) return;
  Nonces& heard = nonces_[{coordinator.index, from.index}];
  const auto take = [&heard](const std::vector<wire::PubNonce>& nonces) {
    for (const wire::PubNonce& nonce : nonces) {
      if (heard.fresh.size() < kSeenNonces) heard.fresh.push_back(nonce);
    }
  };
  if (const auto* batch = std::get_if<wire::NonceBatch>(&message)) {
    if (batch->nonces.empty()) return;  // old ones are still worth a try
    if (heard.epoch != batch->epoch) heard.fresh.clear();
    heard.epoch = batch->epoch;
    take(batch->nonces);
  } else if (const auto* response = std::get_if<wire::SignResponse>(&message)) {
    take(response->next_nonces);
  } else if (const auto* status = std::get_if<wire::SignerStatus>(&message)) {
    if (scheme_.facts().nonce_size == 0) heard.epoch = status->epoch;  // no batch will tell it
  }
}

void Eavesdropper::hear_request(ProcessName from, const wire::SignRequest& request) {
  if (requests_.size() >= kSeenRequests) requests_.pop_front();
  requests_.emplace_back(from, request);
}

BootId Eavesdropper::incarnation_heard(std::uint16_t coordinator, std::uint16_t signer) const {
  const auto heard = nonces_.find({coordinator, signer});
  return heard == nonces_.end() ? BootId{} : heard->second.epoch;
}

// ---- sessions ----

// Without it, a request of an interactive scheme could have the digest of the honest session.
void Eavesdropper::renew_attempt(wire::SignRequest& request) const {
  if (!scheme_.facts().interactive) return;
  request.attempt = crypto::sha256(as_bytes("attack " + std::to_string(counts_.attacks)));
}

bool Eavesdropper::renew_nonces(wire::SignRequest& request, std::uint16_t target,
                                std::uint16_t whose) {
  request.signers.clear();
  renew_attempt(request);
  request.group = wallets_.of(process_table_.signers[target].share_epoch).group->id();
  const std::size_t nonces = scheme_.facts().nonces_for(request.prevouts.size());
  for (const std::uint16_t member : members_for(options_.shape, target, true)) {
    Nonces& heard = nonces_[{whose, member}];
    if (heard.fresh.size() < nonces) return false;
    const auto end = heard.fresh.end();
    const auto begin = end - static_cast<std::ptrdiff_t>(nonces);  // the freshest ones
    request.signers.push_back({SignerId(member), heard.epoch, {begin, end}});
    if (member == target) heard.fresh.erase(begin, end);
  }
  return true;
}

bool Eavesdropper::give_session(std::uint16_t whose, CoordinatorLie as, SignerId target,
                                wire::SignRequest& request) const {
  const auto members =
      members_for(options_.shape, target.value(), as != CoordinatorLie::NotAmongSigners);
  if (members.size() < options_.shape.threshold) return false;
  request.signers.clear();
  renew_attempt(request);
  request.group = wallets_.of(process_table_.signers[target.value()].share_epoch).group->id();
  const std::size_t nonces = scheme_.facts().nonces_for(request.prevouts.size());
  for (const std::uint16_t member : members) {
    const auto heard = nonces_.find({whose, member});
    if (heard == nonces_.end() || heard->second.epoch == BootId{}) return false;
    const std::vector<wire::PubNonce>& fresh = heard->second.fresh;
    if (fresh.size() < nonces) return false;
    request.signers.push_back({SignerId(member),
                               heard->second.epoch,
                               {fresh.end() - static_cast<std::ptrdiff_t>(nonces), fresh.end()}});
  }
  return true;
}

// ---- who must refuse ----

std::vector<std::uint16_t> Eavesdropper::bound_to(const wire::SignRequest& request) const {
  const auto tx = bitcoin::parse_transaction(request.unsigned_tx);
  if (!tx) return {};
  const Hash32 txid = bitcoin::txid(*tx);
  std::vector<std::uint16_t> bound;
  for (const SimSigner& process : process_table_.signers) {
    if (!process.up) continue;
    const auto holds = [&](const std::vector<signer::Record>& records) {
      return std::any_of(records.begin(), records.end(), [&](const signer::Record& record) {
        const auto* signing = std::get_if<signer::SigningRecord>(&record.body);
        return signing != nullptr && signing->txid == txid;
      });
    };
    // What a quarantined signer forgot it must refuse as well: it signs nothing at all.
    if (holds(process.durable) || process.known_at_creation.contains(txid) ||
        (process.quarantined && holds(process.taken))) {
      bound.push_back(process.name.index);
    }
  }
  return bound;
}

bool Eavesdropper::consumed(std::uint16_t signer, const wire::SignRequest& request) const {
  const SimSigner& process = process_table_.signers[signer];
  for (const wire::SessionSigner& listed : request.signers) {
    if (listed.id.value() != signer) continue;
    if (listed.epoch != process.boot) return true;
    for (const signer::Record& record : process.durable) {
      const auto* signing = std::get_if<signer::SigningRecord>(&record.body);
      if (signing == nullptr) continue;
      for (const wire::PubNonce& nonce : signing->own_nonces) {
        if (std::find(listed.nonces.begin(), listed.nonces.end(), nonce) != listed.nonces.end()) {
          return true;
        }
      }
    }
  }
  return false;
}

std::optional<Hash32> Eavesdropper::digest_of(const wire::SignRequest& request) const {
  const auto tx = bitcoin::parse_transaction(request.unsigned_tx);
  if (!tx) return std::nullopt;
  const auto sighashes = bitcoin::sighashes(scheme_.facts().signatures, *tx, request.prevouts);
  if (!sighashes) return std::nullopt;
  return wire::session_digest(request, scheme_.facts().version, genesis_.wallet_output_key,
                              *sighashes);
}

void Eavesdropper::forbid(const wire::SignRequest& request, std::uint16_t signer) {
  if (const auto digest = digest_of(request)) witness_.forbid(*digest, signer);
}

}  // namespace roulette::chaos::cluster::sim
