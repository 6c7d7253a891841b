// A part that is a set of pods.
#pragma once

#include <memory>

#include "chaos/targets/system/keeper.h"

namespace roulette::chaos::targets {

// `places` is not open yet when this is called.
[[nodiscard]] std::unique_ptr<Keeper> pod_keeper(const experiment::PartPlan& part, Places& places);

}  // namespace roulette::chaos::targets
