// Which containers run here, by the Docker Engine API; Podman serves it, too.
//
// Invariant: one question, which changes nothing, to a socket file of this machine.
#pragma once

#include <map>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos {

// id (64 hex digits) -> name
[[nodiscard]] Result<std::map<std::string, std::string>> container_names(const std::string& socket);

}  // namespace roulette::chaos
