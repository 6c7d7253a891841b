// What the live page shows of the cluster, from its daemons' events and its working files.
#pragma once

#include "chaos/view/serve/live_source.h"

namespace roulette::chaos::cluster {

[[nodiscard]] view::serve::LiveSource cluster_live_source();

}  // namespace roulette::chaos::cluster
