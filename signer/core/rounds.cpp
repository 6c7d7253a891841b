// A signer's sessions of three rounds, for an interactive scheme (docs/cluster/threshold-ecdsa.md).
//
//   SignRequest -> round 1 -> all peers' round 1 -> round 2 -> all peers' round 2 -> record, share
//
// Invariant: a session exists in memory only and belongs to one connection (rule nonce-in-ram). It
// ends with one share or one refusal, or with its connection. Its bindings are checked again when
// its record is written, because other sessions may have bound the same coins since round 1.
// Sending can close a connection, so no reference to a session is used after a send.
#include <algorithm>
#include <utility>

#include "common/base/assert.h"
#include "common/base/mutants.h"
#include "signer/core/state.h"
#include "signer/core/unique_entropy.h"

namespace roulette::signer {
namespace {

namespace dkls = crypto::dkls;

// For the planted bugs that restore a session: the same bytes at every start.
struct SavedEntropy final : EntropySource {
  void fill(std::span<std::uint8_t> out) override { std::ranges::fill(out, std::uint8_t{7}); }
};

std::size_t multiplications_of(const Connection& connection) {
  std::size_t sum = 0;
  for (const auto& [digest, open] : connection.sessions)
    sum += open.peers.size() * open.record.inputs.size();
  return sum;
}

Denied seeds_missing() {
  return denied(wire::RefusalReason::SeedsMissing, "there are no current seeds with a peer");
}

// The seeds that a failed check makes unsafe.
std::vector<Hash32> seeds_affected(const OpenSession& open, const dkls::Abort& abort) {
  std::vector<Hash32> out;
  for (std::size_t i = 0; abort.cheating() && i < open.peers.size(); ++i) {
    if (!abort.peer || abort.peer == open.peers[i]) out.push_back(open.seed_ids[i]);
  }
  return out;
}

}  // namespace

void Signer::State::open_rounds(ConnectionId id, const ReadRequest& read, SigningRecord record,
                                EntropySource& entropy, Effects& out) {
  Connection& connection = connections.at(id);
  const Hash32 digest = read.session_digest;
  // One request gets one share (rule record-first), whichever connections it comes over.
  const auto has_it = [&](const auto& entry) { return entry.second.sessions.contains(digest); };
  if (std::ranges::any_of(connections, has_it))
    return refuse(id, digest, denied(wire::RefusalReason::SessionEnded, "the request was repeated"),
                  out);
  if (!connection.told || multiplications_of(connection) >= limits::kOpenMultiplications)
    return refuse(id, digest, denied(wire::RefusalReason::TooMany, "no room for a session"), out);
  UniqueEntropy fresh(entropy, boot, nonce_counter);
  SavedEntropy saved;
  const bool restored = counted.sessions_opened == 0 &&
                        (ROULETTE_MUTANT("sessions-restored") ||
                         (config.id == SignerId(0) && ROULETTE_MUTANT("one-session-restored")));
  auto outcome = config.share->interactive()->open(
      *config.group, {digest, read.signer_ids, read.sighashes}, seeds.usable(),
      restored ? static_cast<EntropySource&>(saved) : fresh);
  auto* first = std::get_if<dkls::Round1Output>(&outcome);
  if (first == nullptr) return refuse(id, digest, seeds_missing(), out);
  counted.sessions_opened += 1;
  out.emplace_back(Fact{RoundComputed{digest, 1, first->seed_ids, {}, {}}});
  std::vector<SignerId> peers = read.signer_ids;
  std::erase(peers, config.id);
  connection.sessions.emplace(
      digest, OpenSession{std::move(first->session), std::move(record), std::move(peers),
                          std::move(first->seed_ids), last_step + limits::kSessionIdle});
  send_round(id, digest, 1, std::move(first->messages), out);
}

// A peer's round 2 can arrive before another peer's round 1.
void Signer::State::on_round_message(ConnectionId id, const wire::RoundMessage& message,
                                     Effects& out) {
  OpenSession* open = find_session(id, message.session_digest);
  if (open == nullptr || message.round < open->round || message.round > open->inbox.size()) return;
  auto& inbox = open->inbox[message.round - 1];
  if (std::ranges::count(open->peers, message.peer) == 0 ||
      std::ranges::count(inbox, message.peer, &dkls::Envelope::from) > 0)
    return;
  inbox.push_back({message.peer, config.id, message.body});
  open->expires = last_step + limits::kSessionIdle;
  while (open != nullptr && open->inbox[open->round - 1].size() == open->peers.size()) {
    open->round == 1 ? second_round(id, *open, out) : third_round(id, *open, out);
    open = find_session(id, message.session_digest);
  }
}

void Signer::State::second_round(ConnectionId id, OpenSession& open, Effects& out) {
  const Hash32 digest = open.record.session_digest;
  auto outcome = open.session.round2(std::exchange(open.inbox[0], {}));
  if (const auto* abort = std::get_if<dkls::Abort>(&outcome)) return fail(id, open, *abort, out);
  auto& second = std::get<dkls::Round2Output>(outcome);
  open.round = 2;
  open.nonce_points = second.nonce_points;
  out.emplace_back(
      Fact{RoundComputed{digest, 2, open.seed_ids, second.session_id, second.nonce_points}});
  send_round(id, digest, 2, std::move(second.messages), out);
}

void Signer::State::third_round(ConnectionId id, OpenSession& open, Effects& out) {
  const Hash32 digest = open.record.session_digest;
  if (auto no = durable.conflict(open.record)) return end_session(id, digest, *std::move(no), out);
  const auto outcome = open.session.round3(open.inbox[1]);
  if (const auto* abort = std::get_if<dkls::Abort>(&outcome)) return fail(id, open, *abort, out);
  const auto& third = std::get<dkls::Round3Output>(outcome);
  out.emplace_back(Fact{RoundComputed{digest, 3, open.seed_ids, {}, {}}});
  SigningRecord record = std::move(open.record);
  for (std::size_t input = 0; input < third.nonce_sums.size(); ++input) {
    Bytes points(open.nonce_points[input].begin(), open.nonce_points[input].end());
    append(points, third.nonce_sums[input]);
    record.own_nonces.push_back(wire::PubNonce::from(points).value_or(wire::PubNonce{}));
  }
  connections.at(id).sessions.erase(digest);

  const RetryKey retry{digest, record.withdrawal_id, record.payload_digest};
  KeptAnswer answer = bind(id, std::move(record), out);
  answer.response.used_nonces = answer.release.nonces;
  const std::size_t size = read_context.scheme.share_size;
  for (std::size_t at = 0; at < third.share.size(); at += size) {
    const auto share = wire::PartialSignature::from(ByteSpan(third.share).subspan(at, size));
    ROULETTE_ASSERT(share.has_value());  // limits::kMaxShareBytes holds every scheme's
    answer.response.shares.push_back(*share);
    counted.shares += 1;
  }
  kept.keep(retry, answer);
  send_answer(id, answer, false, out);
}

// The library has already erased the seeds that the check concerns (rule seeds-in-ram).
void Signer::State::fail(ConnectionId id, const OpenSession& open, const dkls::Abort& abort,
                         Effects& out) {
  const Hash32 digest = open.record.session_digest;
  if (abort.check == dkls::Check::Seeds) return end_session(id, digest, seeds_missing(), out);
  const std::string_view check = dkls::check_name(abort.check);
  out.emplace_back(Fact{CheckFailed{check, abort.peer, digest, seeds_affected(open, abort)}});
  Denied no = denied(wire::RefusalReason::CheckFailed, "a check failed: " + std::string(check));
  no.blamed = abort.culprit();
  connections.at(id).sessions.erase(digest);
  if (abort.cheating()) announce_seeds(out);
  if (connections.contains(id)) refuse(id, digest, std::move(no), out);
}

void Signer::State::on_session_cancel(ConnectionId id, const wire::SessionCancel& cancel,
                                      Effects& out) {
  end_session(id, cancel.session_digest,
              denied(wire::RefusalReason::SessionEnded, "the coordinator cancelled it"), out);
}

void Signer::State::work_on_setup(Effects& out) {
  PairSeeds::Worked worked = seeds.work(last_step, out);
  if (worked.send) push(*std::move(worked.send), out);
  if (worked.replaced) announce_seeds(out);
}

void Signer::State::work_on_rounds(Effects& out) {
  work_on_setup(out);
  end_sessions([this](const OpenSession& open) { return open.expires <= last_step; },
               denied(wire::RefusalReason::SessionEnded, "no message came in time"), out);
}

std::optional<Instant> Signer::State::rounds_deadline() const {
  if (seeds.has_work()) return last_step + microseconds(1);
  std::optional<Instant> due;
  for (const auto& [id, connection] : connections) {
    for (const auto& [digest, open] : connection.sessions)
      due = std::min(due.value_or(open.expires), open.expires);
  }
  return due;
}

void Signer::State::stop_rounds(const Denied& why, Effects& out) {
  seeds.erase_all();
  end_sessions([](const OpenSession& /*open*/) { return true; }, why, out);
}

// The status goes first, so that no coordinator answers a refusal with the same pair again.
void Signer::State::announce_seeds(Effects& out) {
  send_status_to_all(out);
  end_sessions([](const OpenSession& open) { return !open.session.open(); }, seeds_missing(), out);
}

OpenSession* Signer::State::find_session(ConnectionId id, const Hash32& digest) {
  const auto connection = connections.find(id);
  if (connection == connections.end()) return nullptr;
  const auto found = connection->second.sessions.find(digest);
  return found == connection->second.sessions.end() ? nullptr : &found->second;
}

void Signer::State::end_session(ConnectionId id, const Hash32& digest, Denied why, Effects& out) {
  if (find_session(id, digest) == nullptr) return;
  connections.at(id).sessions.erase(digest);
  refuse(id, digest, std::move(why), out);
}

void Signer::State::end_sessions(const std::function<bool(const OpenSession&)>& ends,
                                 const Denied& why, Effects& out) {
  std::vector<std::pair<ConnectionId, Hash32>> ending;
  for (const auto& [id, connection] : connections) {
    for (const auto& [digest, open] : connection.sessions)
      if (ends(open)) ending.emplace_back(id, digest);
  }
  for (const auto& [id, digest] : ending) end_session(id, digest, why, out);
}

void Signer::State::send_round(ConnectionId id, const Hash32& digest, std::uint8_t round,
                               std::vector<dkls::Envelope> messages, Effects& out) {
  for (dkls::Envelope& message : messages) {
    if (!connections.contains(id)) return;
    send(id, wire::RoundMessage{digest, round, message.to, std::move(message.sealed)}, out);
  }
}

}  // namespace roulette::signer
