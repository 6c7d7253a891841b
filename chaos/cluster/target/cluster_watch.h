// Violations that the built-in cluster's logs show at once, for the alarms of a run.
#pragma once

#include "chaos/record/line_check.h"

namespace roulette::chaos::cluster {

// Takes the client history and the daemons' event logs.
[[nodiscard]] record::LineCheck cluster_check();

}  // namespace roulette::chaos::cluster
