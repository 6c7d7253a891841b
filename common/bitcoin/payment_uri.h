// Who is paid, as people paste it: an address, or a `bitcoin:` URI (BIP 21) as wallets make them.
//
// Invariant: what the URI asks for is what comes back, to the satoshi, or it is refused by name: an
// amount that cannot be read, a requirement that is not known (`req-`). It does not judge the
// address: script_from_address() does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette::bitcoin {

struct Payee {
  std::string address;
  std::optional<std::int64_t> amount_sat;  // of a URI that names one
  // Without an amount: what suggests that the URI had one and was damaged. No default amount may
  // be paid unless this is empty.
  std::string doubt = {};
};

// Errors are of kind Usage and name the part that is wrong.
[[nodiscard]] Result<Payee> read_payee(std::string_view text);

}  // namespace roulette::bitcoin
