// What a coordinator in wrong hands asks of signers: requests that are right but for one thing.
//
// Invariant: CoordinatorLie::OwnPayment is signed by whoever is asked: its coins are bound to
// nothing and, where clients sign, a client's stolen key asked for it. Every other lie differs from
// it in what its name says, so that the rule against that is the only one that refuses it, and a
// signer without that rule is caught with a signature. Pure; who is asked, and with which nonces,
// is the world's business (world_forgers.cpp).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/cluster/sim/schedule.h"
#include "common/crypto/scheme.h"
#include "common/wire/messages.h"
#include "signer/core/signer.h"

namespace roulette::chaos::cluster::sim {

// What liars number their requests from: no machine counts that far.
inline constexpr std::uint64_t kForgedRequests = std::uint64_t{1} << 40;

// What a coordinator knows of the others' configurations.
struct Insider {
  std::string cluster_id;
  crypto::SchemeFacts scheme;
  signer::Policy policy;
  std::uint16_t signers = 0;
  std::uint16_t threshold = 0;
  bool clients_sign = false;
};

// Whether it is about what `heard` bound: only who signed that has a reason to refuse it.
[[nodiscard]] bool about_bound(CoordinatorLie as);

// The request without signers. Nothing: the lie does not fit this cluster, or not this `heard`.
// `number` makes its coins and key its own.
[[nodiscard]] std::optional<wire::SignRequest> forged_payment(const Insider& insider,
                                                              CoordinatorLie as,
                                                              const wire::SignRequest& heard,
                                                              std::uint64_t number);

// What is wrong with signers and nonces, once they are right. False: it does not fit this cluster.
[[nodiscard]] bool forge_session(const Insider& insider, CoordinatorLie as, SignerId target,
                                 wire::SignRequest& request);

}  // namespace roulette::chaos::cluster::sim
