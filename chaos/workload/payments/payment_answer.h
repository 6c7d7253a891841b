// What a user's service says about the state of a payment.
#pragma once

#include <optional>

#include "chaos/client/service_client.h"
#include "chaos/judge/system/who_was_paid.h"

namespace roulette::system {

// Nothing where the reply has no state: an HTTP error, no JSON, an error in place of the state.
[[nodiscard]] std::optional<Told> read_status(const chaos::StatusTemplate& status,
                                              const Reply& reply);

}  // namespace roulette::system
