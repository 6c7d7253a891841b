// `roulette pay`: one payment at a running `up`, asked for until it is answered and followed until
// it stands in a block.
//
// Invariant: all attempts of a call carry one idempotency key and one payload, and so do all calls
// with that key: whatever is lost on the way, it is paid once. What is not known to be paid is
// never said to be.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

inline constexpr std::int64_t kUsualAmountSat = 50'000;

struct PayOptions {
  std::string run_dir, runs_dir = "runs", to, account, idempotency_key;
  std::optional<std::int64_t> amount_sat;
  std::uint32_t seconds = 60;
  std::string program;  // as it was called, for the command that repeats the payment
  bool json = false;
};

// Prints the result. 1: rejected for good. 2: the outcome is unknown, and the key may be used
// again.
[[nodiscard]] Result<int> pay_command(const PayOptions& options);

}  // namespace roulette::chaos::cluster
