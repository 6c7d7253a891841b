// See pair_seeds.h.
#include "signer/core/pair_seeds.h"

#include <algorithm>
#include <utility>

namespace roulette::signer {

PairSeeds::PairSeeds(const SignerConfig& config)
    : config_(config), pairs_(config.share->interactive() == nullptr ? 0 : config.group->n()) {}

// Every coordinator repeats its request until it sees the same seeds at both signers. A request is
// therefore ignored while a set-up with that start of the peer is in progress or has just ended.
void PairSeeds::requested(Instant now, ConnectionId relay, const wire::SetupRequest& request,
                          EntropySource& entropy, Effects& out) {
  if (request.peer <= config_.id || request.peer.value() >= pairs_.size()) return;
  Pair& pair = pairs_[request.peer.value()];
  const Duration timeout = limits::kSetupTimeout * (std::int64_t{1} << pair.timed_out);
  const auto recent = [&](const BootId& epoch, Instant at) {
    return epoch == request.peer_epoch && now - at < timeout;
  };
  if (pair.attempt && recent(pair.attempt->peer_epoch, pair.attempt->progress)) return;
  if (pair.usable() && recent(pair.peer_epoch, pair.made)) return;
  if (!pair.attempts.allows(now)) return;
  const bool again = pair.attempt && pair.attempt->peer_epoch == request.peer_epoch;
  pair.timed_out = again ? std::min(pair.timed_out + 1, limits::kSetupTimeoutDoublings) : 0;
  Hash32 id;
  entropy.fill(id);
  auto setup = config_.share->interactive()->set_up(*config_.group, request.peer, id, entropy);
  begin(request.peer, {id, relay, request.peer_epoch, now, std::move(setup)}, out);
}

void PairSeeds::received(Instant now, ConnectionId relay, const wire::SetupMessage& message,
                         EntropySource& entropy, Effects& out) {
  if (message.peer.value() >= pairs_.size()) return;
  Pair& pair = pairs_[message.peer.value()];
  if (pair.attempt && pair.attempt->id == message.attempt) {
    if (pair.attempt->setup->receive(message.body)) pair.attempt->progress = now;
    return;
  }
  // Only the peer's authentic hello starts another attempt, or ends the current one.
  if (message.peer >= config_.id || !pair.attempts.allows(now)) return;
  auto setup =
      config_.share->interactive()->set_up(*config_.group, message.peer, message.attempt, entropy);
  if (!setup->receive(message.body)) return;
  begin(message.peer, {message.attempt, relay, {}, now, std::move(setup)}, out);
}

void PairSeeds::begin(SignerId peer, Attempt attempt, Effects& out) {
  Pair& pair = pairs_[peer.value()];
  pair.attempts.count(attempt.progress);
  out.emplace_back(Fact{SetupStarted{peer, attempt.id}});
  pair.attempt = std::move(attempt);
}

bool PairSeeds::has_work() const {
  return std::ranges::any_of(pairs_, &Pair::has_work);
}

PairSeeds::Worked PairSeeds::work(Instant now, Effects& out) {
  const auto pair = std::ranges::find_if(pairs_, &Pair::has_work);
  if (pair == pairs_.end() || !pair->attempt) return {};
  const SignerId peer(static_cast<std::uint16_t>(pair - pairs_.begin()));
  Attempt& attempt = *pair->attempt;
  auto outcome = attempt.setup->step();
  if (const auto* abort = std::get_if<crypto::dkls::Abort>(&outcome)) {
    out.emplace_back(Fact{CheckFailed{crypto::dkls::check_name(abort->check), peer, {}, {}}});
    pair->attempt.reset();
    return {};
  }
  auto& progress = std::get<crypto::dkls::SeedSetup::Progress>(outcome);
  attempt.progress = now;
  if (!progress.message.empty())
    return {Send{attempt.relay, wire::SetupMessage{peer, attempt.id, std::move(progress.message)}}};
  if (!progress.seeds) return {};
  if (pair->seeds) pair->seeds->erase();
  pair->seeds = std::move(progress.seeds);
  pair->peer_epoch = attempt.peer_epoch;
  pair->made = now;
  pair->attempt.reset();
  out.emplace_back(Fact{SeedsMade{peer, pair->seeds->id()}});
  return {std::nullopt, true};
}

void PairSeeds::forget(ConnectionId relay) {
  for (Pair& pair : pairs_) {
    if (pair.attempt && pair.attempt->relay == relay) pair.attempt.reset();
  }
}

void PairSeeds::erase_all() {
  for (Pair& pair : pairs_) {
    pair.attempt.reset();
    if (pair.seeds) pair.seeds->erase();
  }
}

std::vector<crypto::dkls::SeedsPtr> PairSeeds::usable() const {
  std::vector<crypto::dkls::SeedsPtr> out;
  for (const Pair& pair : pairs_) {
    if (pair.usable()) out.push_back(pair.seeds);
  }
  return out;
}

std::vector<wire::SeedId> PairSeeds::ids() const {
  std::vector<wire::SeedId> out;
  for (const auto& seeds : usable()) out.push_back({seeds->peer(), seeds->id()});
  return out;
}

}  // namespace roulette::signer
