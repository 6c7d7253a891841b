// The largest key and signature of any signing scheme.
#pragma once

#include <cstddef>

namespace roulette::limits {

inline constexpr std::size_t kMaxWalletKeyBytes = 33;  // ECDSA: compressed; BIP 340: 32
inline constexpr std::size_t kMaxSignatureBytes = 72;  // ECDSA: DER; BIP 340: 64

}  // namespace roulette::limits
