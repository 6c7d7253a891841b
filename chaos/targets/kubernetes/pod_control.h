// A part that is a set of pods.
#pragma once

#include <memory>

#include "chaos/targets/system/part_control.h"

namespace roulette::chaos::targets::kubernetes {

[[nodiscard]] std::unique_ptr<PartControl> pod_control(const PartContext& context);

}  // namespace roulette::chaos::targets::kubernetes
