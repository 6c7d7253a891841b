// What Signing does differently in an interactive scheme (docs/cluster/threshold-ecdsa.md).
//
// Every member waits for all others in each round. A session therefore holds up only the members
// that are behind, and the others can join another session of the same job. A session that cannot
// complete is cancelled, so that its members erase it.
//
// Invariant: a job has at most n-t+1 live sessions, and gets a further one only from signers that
// are much quicker than those that it waits for. A wrong signature blames nobody (rule
// blame-by-proof): the job tries the other signer sets first.
#include <algorithm>

#include "common/base/mutants.h"
#include "common/crypto/dkls_scheme.h"
#include "common/wire/limits.h"
#include "coordinator/core/signing.h"

namespace roulette::coordinator {
namespace {

constexpr std::size_t kRelayedRounds = 2;  // the third round's message is the share
constexpr std::int64_t kMuchLonger = 2;    // a silence of so many rounds is more than overload

}  // namespace

// ---- opening ----

// Depth first, so the result is the most preferred set that extends `chosen`.
bool Signing::extend_set(const Job& job, std::span<const SignerId> preferred,
                         std::vector<SignerId>& chosen) const {
  if (chosen.size() == config_.group->t())
    return !job.failed_sets.contains({chosen.begin(), chosen.end()});
  for (std::size_t i = 0; i < preferred.size(); ++i) {
    const auto linked = [&](SignerId other) { return links_.linked(preferred[i], other); };
    if (!std::ranges::all_of(chosen, linked)) continue;
    chosen.push_back(preferred[i]);
    if (extend_set(job, preferred.subspan(i + 1), chosen)) return true;
    chosen.pop_back();
  }
  return false;
}

std::optional<Duration> Signing::silence(const Job& job, Instant now) const {
  std::optional<Duration> shortest;
  for (const Hash32& digest : job.sessions) {
    const Session& session = sessions_.at(digest);
    const Duration silent = now - session.heard;
    if (session.alive) shortest = std::min(shortest.value_or(silent), silent);
  }
  return shortest;
}

std::vector<SignerId> Signing::choose_linked(Job& job, Instant now) const {
  const auto live = std::ranges::count_if(
      job.sessions, [this](const Hash32& digest) { return sessions_.at(digest).alive; });
  if (live > config_.group->n() - config_.group->t()) return {};
  const std::optional<Duration> silent = silence(job, now);
  if (silent && *silent < patience_.now()) return {};
  std::vector<SignerId> preferred = candidates(job, now);
  // Where all signers are slow, a second session would only make them slower.
  std::erase_if(preferred, [&](SignerId id) {
    return silent && signers_.lag(id, now) * kMuchLonger > *silent;
  });
  std::vector<SignerId> chosen;
  if (!extend_set(job, preferred, chosen) && now - job.failed_at >= limits::kFailedSetRetry)
    job.failed_sets.clear();  // no other set is left, so the next attempt starts over
  std::ranges::sort(chosen);
  return chosen;
}

// Different for every session of every start of a coordinator.
Hash32 Signing::next_attempt() const {
  Hash32 attempt{};
  std::ranges::copy(config_.boot.value(), attempt.begin());
  for (std::size_t i = 0; i < 8; ++i)
    attempt[attempt.size() - 1 - i] = static_cast<std::uint8_t>((opened_ + 1) >> (8 * i));
  return attempt;
}

// ---- rounds ----

std::size_t Signing::Session::rounds_of(const Member& member) const {
  if (member.standing == Standing::Answered) return kRelayedRounds + 1;
  return member.relayed / (members.size() - 1);
}

bool Signing::Session::relayed_all(const Member& member) const {
  return member.relayed == kRelayedRounds * (members.size() - 1);
}

std::size_t Signing::Session::rounds_of_all() const {
  std::size_t least = kRelayedRounds + 1;
  for (const Member& member : members) least = std::min(least, rounds_of(member));
  return least;
}

// A member sends each round to its peers in ascending order. Anything else is dropped.
void Signing::relay(Step& s, SignerId from, const wire::RoundMessage& message) {
  const auto at = sessions_.find(message.session_digest);
  if (!interactive_ || at == sessions_.end() || !at->second.alive) return;
  Session& session = at->second;
  const auto index = member_of(session, from);
  if (!index) return;
  Member& member = session.members[*index];
  const std::size_t rounds = session.rounds_of(member), all = session.rounds_of_all();
  const std::size_t turn = member.relayed % (session.members.size() - 1);
  if (rounds >= kRelayedRounds || message.round != rounds + 1 ||
      message.peer != session.signers[turn < *index ? turn : turn + 1].id ||
      message.body.size() > session.messages * limits::kMaxRoundBytesPerInput)
    return;
  signers_.send(s, message.peer, wire::RoundMessage{at->first, message.round, from, message.body});
  ++member.relayed;
  if (session.rounds_of(member) == rounds) return;
  patience_.took(s.now - session.round_began);
  signers_.round_took(from, s.now - session.round_began, s.now);
  session.heard = s.now;
  signers_.awaited_since(from, at->first, std::nullopt);
  if (session.rounds_of_all() == all) return;
  session.round_began = s.now;
  for (std::size_t i = 0; i < session.members.size(); ++i) {
    if (session.awaits(session.members[i]))
      signers_.awaited_since(session.signers[i].id, at->first, s.now);
  }
}

std::optional<std::vector<Bytes>> Signing::combine(Step& s, Session& session, Job& job) {
  crypto::dkls::Request request{session.digest, {}, job.sighashes};
  std::vector<Bytes> shares(session.members.size());
  for (std::size_t i = 0; i < shares.size(); ++i) {
    request.signers.push_back(session.signers[i].id);
    for (const wire::PartialSignature& part : session.members[i].shares) append(shares[i], part);
  }
  auto outcome = crypto::dkls::aggregate(crypto::dkls_keys(*config_.group), request, shares);
  if (auto* signatures = std::get_if<std::vector<Bytes>>(&outcome)) return std::move(*signatures);
  const auto& abort = std::get<crypto::dkls::Abort>(outcome);
  if (const auto index = abort.peer ? member_of(session, *abort.peer) : std::nullopt) {
    blame(s, session.digest, session, *index, "a malformed share", std::move(shares[*index]));
    return std::nullopt;
  }
  avoid_set(s, job, session);
  kill(s, session, crypto::dkls::check_name(abort.check));
  return std::nullopt;
}

// ---- ending ----

void Signing::avoid_set(const Step& s, Job& job, const Session& session) {
  std::set<SignerId> ids;
  for (const wire::SessionSigner& signer : session.signers) ids.insert(signer.id);
  job.failed_sets.insert(std::move(ids));
  job.failed_at = s.now;
}

// The members are free at once, because the cancellation reaches each before its next request.
// Those that made the session overdue still owe an answer, and are not asked again until then.
void Signing::cancel(Step& s, Session& session, std::string_view why) {
  s.fact(SessionCancelled{session.job, session.digest, std::string(why)});
  for (std::size_t i = 0; i < session.members.size(); ++i) {
    Member& member = session.members[i];
    if (member.standing != Standing::Asked) continue;
    signers_.send(s, session.signers[i].id, wire::SessionCancel{session.digest});
    if (session.overdue && session.awaits(member)) continue;
    member.standing = Standing::Gone;
    signers_.answered(session.signers[i].id, session.digest);
  }
}

void Signing::cancel_all(Step& s, const Job& job) {
  for (const Hash32& digest : job.sessions) {
    kill(s, sessions_.at(digest), "not-needed");
    release(digest);
  }
}

// It doubles each time, so that a job also completes where every round is slower than the first
// timeout. Once the members are known to be that slow, their other sessions are not cut short.
Duration Signing::round_timeout(const Session& session, std::size_t doublings, Instant now) const {
  const Duration first = limits::kRoundTimeout + config_.cadence.round_trip;
  Duration timeout = first * (std::int64_t{1} << doublings);
  for (const wire::SessionSigner& signer : session.signers)
    timeout = std::max(timeout, signers_.longest_round(signer.id, now) * kMuchLonger);
  return std::min(timeout, first * (std::int64_t{1} << limits::kRoundTimeoutDoublings));
}

// An overdue session may still complete, until it has been silent for its timeout.
void Signing::watch_overdue(Step& s, Session& session) {
  if (!session.alive || ROULETTE_MUTANT("dead-member-awaited")) return;
  const Hash32 digest = session.digest;
  const auto job = jobs_.find(session.job);
  const std::size_t doublings = job == jobs_.end() ? 0 : job->second.timed_out;
  const Instant end = session.heard + round_timeout(session, doublings, s.now);
  if (end > s.now) return expect(digest, end);
  if (job != jobs_.end()) avoid_set(s, job->second, session);
  kill(s, session, "timeout");
  release(digest);
  if (job == jobs_.end()) return;
  job->second.timed_out = std::min(doublings + 1, limits::kRoundTimeoutDoublings);
  want(job->second);
}

}  // namespace roulette::coordinator
