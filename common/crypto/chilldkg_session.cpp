// See chilldkg_session.h.
#include "common/crypto/chilldkg_session.h"

#include <algorithm>
#include <utility>

#include "common/crypto/frost.h"
#include "common/crypto/hash.h"
#include "common/crypto/polynomial.h"

namespace roulette::crypto::chilldkg {

using Kind = Failure::Kind;

std::optional<Failure> check(const Params& params) {
  const std::size_t n = params.host_keys.size();
  if (params.t < 1 || params.t > n || n > frost::kMaxParticipants)
    return Failure{Kind::Shape, "a group needs 1 <= threshold <= members <= 128"};
  for (std::size_t i = 0; i < n; ++i)
    if (!is_point(params.host_keys[i]))
      return blame(Kind::PeerHostKey, "its host key is not a valid public key", i);
  for (std::size_t i = 0; i < n; ++i) {
    const auto first =
        std::find(params.host_keys.begin(), params.host_keys.end(), params.host_keys[i]);
    if (first == params.host_keys.begin() + static_cast<std::ptrdiff_t>(i)) continue;
    Failure same = blame(Kind::DoubleHostKey, "two members have the same host key",
                         static_cast<std::size_t>(first - params.host_keys.begin()));
    same.other = static_cast<std::uint16_t>(i);
    return same;
  }
  return std::nullopt;
}

Outcome<std::uint16_t> find(const Secret<32>& host_key, const Params& params) {
  const auto own = public_key(host_key);
  if (!own) return Failure{Kind::HostKey, "the host key is out of range"};
  const auto found = std::find(params.host_keys.begin(), params.host_keys.end(), *own);
  if (found == params.host_keys.end())
    return Failure{Kind::HostKey, "the host key does not belong to any member"};
  return static_cast<std::uint16_t>(found - params.host_keys.begin());
}

const SchnorrTags& possession() {
  static const SchnorrTags tags("BIP DKG/pop message");
  return tags;
}

std::vector<MaybePoint> summed(const std::vector<MaybePoint>& constants,
                               const std::vector<MaybePoint>& others) {
  std::vector<MaybePoint> out(1);
  for (const MaybePoint& constant : constants) out.front() = sum(out.front(), constant);
  out.insert(out.end(), others.begin(), others.end());
  return out;
}

std::optional<Tweaked> commit_to_no_script(std::vector<MaybePoint> commitments) {
  static const Tag tag("TapTweak");
  if (!commitments.front()) return std::nullopt;
  Tweaked out{std::move(commitments), {}};
  out.tweak = Sha256(tag).update(out.commitments.front()->x()).finish();
  if (!in_range(out.tweak)) return std::nullopt;  // never, in 2^127 tries
  out.commitments.front() = sum(out.commitments.front(), multiply_generator(out.tweak));
  return out;
}

std::optional<Output> output_of(std::uint16_t t, std::size_t n, const Tweaked& tweaked) {
  Output out;
  out.t = t;
  out.tweak = tweaked.tweak;
  if (!tweaked.commitments.front()) return std::nullopt;
  out.threshold_key = tweaked.commitments.front()->serialize();
  for (std::size_t i = 0; i < n; ++i) {
    const MaybePoint share = evaluate(std::span<const MaybePoint>(tweaked.commitments),
                                      static_cast<std::uint32_t>(i + 1));
    if (!share) return std::nullopt;
    out.public_shares.push_back(share->serialize());
  }
  return out;
}

Bytes signed_message(std::string_view purpose, std::size_t participant, ByteSpan seen) {
  constexpr std::size_t kPurposeBytes = 33;  // zeros behind the text
  Bytes out(purpose.begin(), purpose.end());
  out.resize(kPurposeBytes);
  append(out, big_endian(participant));
  append(out, seen);
  return out;
}

std::size_t first_invalid(std::string_view purpose, const Params& params, ByteSpan seen,
                          std::span<const Signature> signatures) {
  std::size_t i = 0;
  while (
      i < params.host_keys.size() &&
      schnorr_verify(xonly(params.host_keys[i]), signed_message(purpose, i, seen), signatures[i]))
    ++i;
  return i;
}

Outcome<Hash32> params_hash(const Params& params) {
  static const Tag tag("BIP DKG/params_hash");
  if (auto failure = check(params)) return std::move(*failure);
  Sha256 hash(tag);
  hash.update(big_endian(params.t));
  for (const PubKey33& key : params.host_keys) hash.update(key);
  return hash.finish();
}

}  // namespace roulette::crypto::chilldkg
