// A `dkls` key share for the simulator. It signs with the real protocol, and can cheat.
//
// A real seed set-up takes as long as ten schedules. The quick one sends the same five messages in
// each direction, but derives both signers' seeds from their first messages, without any secrecy.
#pragma once

#include <functional>
#include <optional>

#include "chaos/cluster/sim/schedule.h"
#include "common/crypto/scheme.h"

namespace roulette::chaos::cluster::sim {

// One in so many schedules runs real set-ups.
inline constexpr std::uint64_t kRealSetupsEvery = 100;

// `lie` is asked whenever the signer opens a session.
[[nodiscard]] crypto::KeySharePtr simulated_dkls_share(
    crypto::KeySharePtr real, bool real_setups, std::function<std::optional<SignerLie>()> lie);

}  // namespace roulette::chaos::cluster::sim
