// The coordinator's steps of a ChillDKG session: see chilldkg.h. It adds up what it cannot read.
#include <utility>

#include "common/crypto/chilldkg_session.h"
#include "common/crypto/polynomial.h"

namespace roulette::crypto::chilldkg {

using Kind = Failure::Kind;

Outcome<Coordinator::Begun> Coordinator::begin(std::span<const Bytes> messages,
                                               const Params& params) {
  if (auto failure = check(params)) return std::move(*failure);
  auto parsed = parse_members(messages, params);
  if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
  const auto& members = std::get<std::vector<FromMember>>(parsed);
  const std::size_t n = members.size();

  std::vector<MaybePoint> constants, others(params.t - 1U);
  std::vector<PubKey33> nonces;
  std::vector<Scalar> shares(n);
  for (const FromMember& member : members) {
    constants.push_back(member.commitments.front());
    nonces.push_back(member.nonce);
    for (std::size_t j = 0; j < others.size(); ++j)
      others[j] = sum(others[j], member.commitments[j + 1]);
    for (std::size_t i = 0; i < n; ++i) shares[i] = add(shares[i], member.shares[i]);
  }
  Bytes message;
  for (const MaybePoint& point : constants) append_point(message, point);
  for (const MaybePoint& point : others) append_point(message, point);
  for (const FromMember& member : members) append(message, member.proof);
  append_all(message, nonces);
  append_all(message, shares);
  Coordinator out;
  out.params_ = params;
  out.commitments_ = summed(constants, others);
  out.seen_ = seen_of(params, out.commitments_, nonces, shares);
  return Begun{std::move(out), std::move(message)};
}

Outcome<Coordinator::Closed> Coordinator::finish(std::span<const Bytes> messages) const {
  const std::size_t n = params_.host_keys.size();
  std::vector<Signature> words;
  for (const Bytes& message : messages) {
    const auto word = to_array<kSignature>(message);
    if (!word) return Failure{Kind::Form, "a member's second message has the wrong length"};
    words.push_back(*word);
  }
  if (words.size() != n)
    return Failure{Kind::Form, "expected exactly one message from each member"};
  const std::size_t liar = first_invalid(kSeen, params_, seen_, words);
  if (liar != n) return blame(Kind::Participant, "its signature on the session is invalid", liar);
  const auto tweaked = commit_to_no_script(commitments_);
  auto output = tweaked ? output_of(params_.t, n, *tweaked) : std::nullopt;
  if (!output) return Failure{Kind::Unknown, "a public share is not a valid curve point"};
  Closed out;
  append_all(out.message, words);
  out.finished.output = std::move(*output);
  out.finished.recovery = seen_;
  append(out.finished.recovery, out.message);
  return out;
}

Outcome<std::vector<Bytes>> Coordinator::investigate(std::span<const Bytes> messages,
                                                     const Params& params) {
  auto parsed = parse_members(messages, params);
  if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
  const auto& members = std::get<std::vector<FromMember>>(parsed);
  std::vector<Bytes> out(members.size());
  for (std::size_t i = 0; i < members.size(); ++i) {
    for (const FromMember& member : members) append(out[i], member.shares[i]);
    for (const FromMember& member : members)
      append_point(out[i], evaluate(std::span<const MaybePoint>(member.commitments),
                                    static_cast<std::uint32_t>(i + 1)));
  }
  return out;
}

}  // namespace roulette::crypto::chilldkg
