// The kinds of target that are plain processes. Outside this folder, only chaos/registry.cpp
// includes this.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets::local {

void register_pid_file(experiment::Registry& registry);
void register_systemd(experiment::Registry& registry);
void register_command(experiment::Registry& registry);

}  // namespace roulette::chaos::targets::local
