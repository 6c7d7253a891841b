// The coordinator's part of signing.h, with the output checks of ePrint 2026/929.
//
// Invariant: every value here is public, and every returned signature has been verified.
//
// The notation is in hashes.cpp.
//
// The coordinator needs one well-formed share from each signer ([delivery], [format]). All must
// have the same session id ([session-id]) and the same R ([same-nonce]). It computes
// s = Σ w_i / Σ u_i and takes the lower of s and q − s. It returns (r, s) in strict DER only if
// that verifies under X ([signature]).
#include "common/crypto/dkls/messages.h"
#include "common/crypto/dkls/signing.h"
#include "common/crypto/ecdsa.h"

namespace roulette::crypto::dkls {
namespace {

SharePart part_of(const Bytes& share, std::size_t index) {
  SharePart out;
  memcpy(&out, &share[index * sizeof out], sizeof out);
  return out;
}

bool well_formed(const Bytes& share, std::size_t digests) {
  if (share.size() != digests * sizeof(SharePart)) return false;
  for (std::size_t index = 0; index < digests; ++index) {
    const SharePart part = part_of(share, index);
    if (!is_point(part.nonce_sum) || !in_range(part.denominator) || !in_range(part.numerator))
      return false;
  }
  return true;
}

Outcome<Bytes> combine(const PubKey33& key, const Hash32& digest, std::span<const Bytes> shares,
                       std::size_t index) {
  const Hash32 session_id = part_of(shares.front(), 0).session_id;
  const PubKey33 nonce_sum = part_of(shares.front(), index).nonce_sum;
  Scalar denominator{}, numerator{};
  for (const Bytes& share : shares) {
    const SharePart part = part_of(share, index);
    if (part.session_id != session_id) return Abort{Check::SessionId};
    if (part.nonce_sum != nonce_sum) return Abort{Check::SameNonce};
    denominator = add(denominator, part.denominator);
    numerator = add(numerator, part.numerator);
  }
  Scalar r = xonly(nonce_sum);
  reduce_mod_order(r);
  const Scalar s = mul(numerator, invert(denominator));  // zero does not verify
  const auto low = with_low_s(std::bit_cast<CompactEcdsa>(std::array{r, s}));
  auto der = low ? der_of(*low) : std::nullopt;
  if (!der || !ecdsa_verify(key, digest, *der)) return Abort{Check::FinalSignature};
  return *std::move(der);
}

}  // namespace

Outcome<std::vector<Bytes>> aggregate(const frost::Group& group, const Request& request,
                                      std::span<const Bytes> shares) {
  if (!request.valid_for(group)) return Abort{Check::Request};
  if (shares.size() != request.signers.size()) return Abort{Check::Delivery};
  for (std::size_t i = 0; i < shares.size(); ++i) {
    if (!well_formed(shares[i], request.digests.size()))
      return Abort{Check::Format, request.signers[i]};
  }
  std::vector<Bytes> signatures;
  for (std::size_t index = 0; index < request.digests.size(); ++index) {
    auto combined = combine(group.threshold_key(), request.digests[index], shares, index);
    if (const auto* abort = std::get_if<Abort>(&combined)) return *abort;
    signatures.push_back(std::get<Bytes>(std::move(combined)));
  }
  return signatures;
}

}  // namespace roulette::crypto::dkls
