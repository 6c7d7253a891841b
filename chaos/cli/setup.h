// The download of etcd and bitcoind, for `roulette setup` and `roulette demo`.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::cli {

// Prints where the programs will go, and returns the command that fetches them.
[[nodiscard]] Result<std::vector<std::string>> announce_fetch();

}  // namespace roulette::chaos::cli
