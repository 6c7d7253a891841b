// The SoftHSM token of a signer of our own cluster, whole again after a kill.
//
// SoftHSM 2 writes the file that makes a folder a token anew at each login, in place and first to
// nothing: a process that is killed there leaves no token to the next one. An HSM forgets nothing
// when a client dies, and it is not SoftHSM that a run judges. A copy is kept at the first start.
#pragma once

#include <filesystem>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

// Before each process that uses this signer's token; `secrets` is the run's. Nothing where it has
// none. Safe beside a process that is logging in: what both write is equally whole.
[[nodiscard]] Status set_token_right(const std::filesystem::path& secrets,
                                     const std::string& signer);

}  // namespace roulette::chaos::cluster
