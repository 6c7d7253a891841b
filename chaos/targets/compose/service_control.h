// The control of a part with `service`: the containers of one Compose service, or one of them.
#pragma once

#include <memory>

#include "chaos/targets/system/part_control.h"

namespace roulette::chaos::targets::compose {

[[nodiscard]] std::unique_ptr<PartControl> service_control(const PartContext& context);

}  // namespace roulette::chaos::targets::compose
