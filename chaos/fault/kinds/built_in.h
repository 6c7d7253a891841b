// The one function of each file in this folder. chaos/registry.cpp calls them.
#pragma once

#include "chaos/experiment/registry.h"

namespace roulette::chaos::fault {

void register_client_faults(experiment::Registry& registry);
void register_data_loss(experiment::Registry& registry);
void register_delay(experiment::Registry& registry);
void register_error_answers(experiment::Registry& registry);
void register_fill_disk(experiment::Registry& registry);
void register_kill(experiment::Registry& registry);
void register_lose_message(experiment::Registry& registry);
void register_network_faults(experiment::Registry& registry);
void register_overtake(experiment::Registry& registry);
void register_pause(experiment::Registry& registry);
void register_pod_removal(experiment::Registry& registry);
void register_power_loss(experiment::Registry& registry);
void register_rolling_restart(experiment::Registry& registry);
void register_slow_cpu(experiment::Registry& registry);
void register_terminate(experiment::Registry& registry);

}  // namespace roulette::chaos::fault
