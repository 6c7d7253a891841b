// The regtest addresses that a payment order can have: those of address.h, P2PKH and P2SH.
//
// Invariant: no address of mainnet is read or written. The built-in cluster pays only those of
// address.h.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/bitcoin/script.h"

namespace roulette::bitcoin {

[[nodiscard]] Bytes p2pkh_script(const ByteArray<20>& key_hash);
[[nodiscard]] Bytes p2sh_script(const ByteArray<20>& script_hash);

// Errors are those of script_from_address() and address_from_script().
[[nodiscard]] Result<Bytes> order_script(std::string_view address);
[[nodiscard]] Result<std::string> order_address(ByteSpan script);

}  // namespace roulette::bitcoin
