// See chilldkg_messages.h.
#include "common/crypto/chilldkg_messages.h"

#include <algorithm>
#include <utility>

#include "common/crypto/frost.h"

namespace roulette::crypto::chilldkg {

using Kind = Failure::Kind;

Failure blame(Kind kind, std::string what, std::size_t participant) {
  return {kind, std::move(what), static_cast<std::uint16_t>(participant)};
}

Bytes big_endian(std::size_t value) {
  Bytes out;
  for (const int shift : {24, 16, 8, 0}) out.push_back(static_cast<std::uint8_t>(value >> shift));
  return out;
}

void append_point(Bytes& out, const MaybePoint& point) {
  append(out, point ? point->serialize() : PubKey33{});
}

bool take_points(ByteSpan& rest, std::size_t many, std::vector<MaybePoint>& out) {
  bool valid = true;
  for (std::size_t i = 0; i < many; ++i) {
    const auto bytes = take<kPoint>(rest);
    out.push_back(Point::parse(bytes));
    valid = valid && (out.back() || bytes == PubKey33{});
  }
  return valid;
}

bool take_scalars(ByteSpan& rest, std::size_t many, std::vector<Scalar>& out) {
  for (std::size_t i = 0; i < many; ++i) out.push_back(take<kScalar>(rest));
  return std::all_of(out.begin(), out.end(), in_range);
}

Bytes seen_of(const Params& params, const std::vector<MaybePoint>& commitments,
              const std::vector<PubKey33>& nonces, const std::vector<Scalar>& shares) {
  Bytes out = big_endian(params.t);
  for (const MaybePoint& point : commitments) append_point(out, point);
  append_all(out, params.host_keys);
  append_all(out, nonces);
  append_all(out, shares);
  return out;
}

namespace {

Outcome<FromMember> parse_member(ByteSpan bytes, const Params& params, std::size_t participant) {
  const std::size_t n = params.host_keys.size();
  if (bytes.size() != kPoint * params.t + kSignature + kPoint + kScalar * n)
    return blame(Kind::Form, "a member's first message has the wrong length", participant);
  FromMember out;
  if (!take_points(bytes, params.t, out.commitments))
    return blame(Kind::Participant, "invalid commitment", participant);
  out.proof = take<kSignature>(bytes);
  out.nonce = take<kPoint>(bytes);
  if (!take_scalars(bytes, n, out.shares))
    return blame(Kind::Participant, "invalid encrypted secret share", participant);
  return out;
}

}  // namespace

Outcome<std::vector<FromMember>> parse_members(std::span<const Bytes> messages,
                                               const Params& params) {
  if (messages.size() != params.host_keys.size())
    return Failure{Kind::Form, "expected exactly one message from each member"};
  std::vector<FromMember> out;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    auto parsed = parse_member(messages[i], params, i);
    if (auto* failure = std::get_if<Failure>(&parsed)) return std::move(*failure);
    out.push_back(std::move(std::get<FromMember>(parsed)));
  }
  return out;
}

Outcome<FromCoordinator> parse_coordinator(ByteSpan bytes, const Params& params) {
  const std::size_t n = params.host_keys.size();
  const std::size_t others = params.t - 1U;
  if (bytes.size() != (2 * kPoint + kSignature + kScalar) * n + kPoint * others)
    return Failure{Kind::Form, "the coordinator's first message has the wrong length"};
  FromCoordinator out;
  if (!take_points(bytes, n, out.constants))
    return Failure{Kind::Coordinator, "invalid commitment to a secret"};
  if (!take_points(bytes, others, out.others))
    return Failure{Kind::Coordinator, "invalid sum of commitments"};
  out.proofs = take_arrays<kSignature>(bytes, n);
  out.nonces = take_arrays<kPoint>(bytes, n);
  if (!take_scalars(bytes, n, out.shares))
    return Failure{Kind::Coordinator, "invalid encrypted secret shares"};
  return out;
}

Outcome<Recovery> parse_recovery(ByteSpan bytes) {
  const Failure broken{Kind::RecoveryData, "the recovery data does not parse"};
  constexpr std::size_t kMember = 2 * kPoint + kScalar + kSignature;
  const ByteSpan whole = bytes;
  if (bytes.size() < 4) return broken;
  std::size_t t = 0;
  for (std::size_t i = 0; i < 4; ++i) t = t << 8 | bytes[i];
  bytes = bytes.subspan(4);
  // More than any group's is refused below; here it must not wrap.
  if (t > bytes.size() / kPoint || (bytes.size() - t * kPoint) % kMember != 0) return broken;
  Recovery out;
  const std::size_t n = (bytes.size() - t * kPoint) / kMember;
  if (n > frost::kMaxParticipants || t > frost::kMaxParticipants)
    return Failure{Kind::RecoveryData, "the recovery data has an invalid group size or threshold"};
  out.params.t = static_cast<std::uint16_t>(t);
  if (!take_points(bytes, t, out.commitments)) return broken;
  out.params.host_keys = take_arrays<kPoint>(bytes, n);
  out.nonces = take_arrays<kPoint>(bytes, n);
  if (!take_scalars(bytes, n, out.shares)) return broken;
  out.seen = whole.first(whole.size() - kSignature * n);
  out.words = take_arrays<kSignature>(bytes, n);
  return out;
}

}  // namespace roulette::crypto::chilldkg
