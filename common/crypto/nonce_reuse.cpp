// See nonce_reuse.h. From s = (m + r x) / k follow k = (m_a - m_b) / (s_a - s_b), and then x.
#include "common/crypto/nonce_reuse.h"

#include <array>
#include <bit>

#include "common/crypto/scalar.h"

namespace roulette::crypto {

bool reveals_private_key(const SignedDigest& a, const SignedDigest& b, const PubKey33& key) {
  const auto [r, s_a] = std::bit_cast<std::array<Scalar, 2>>(a.signature);
  const auto [r_b, s_b] = std::bit_cast<std::array<Scalar, 2>>(b.signature);
  if (r != r_b || !in_range(r) || !in_range(s_a) || !in_range(s_b)) return false;
  Scalar m_a = a.digest, m_b = b.digest;
  reduce_mod_order(m_a);
  reduce_mod_order(m_b);
  // Either signature may have been negated to make S low.
  for (const Scalar& s : {s_b, negate(s_b)}) {
    const Scalar k = mul(add(m_a, negate(m_b)), invert(add(s_a, negate(s))));
    const auto derived = public_key(Secret<32>(mul(add(mul(s_a, k), negate(m_a)), invert(r))));
    if (derived && *derived == key) return true;
  }
  return false;
}

}  // namespace roulette::crypto
