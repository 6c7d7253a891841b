// The keys of a rule under `faults` that come from the kinds of fault: their names and parameters.
#pragma once

#include "common/json/json.h"

namespace roulette::chaos::experiment {

// Each sets these keys in a schema, for the kinds that apply to a user's system or to the built-in
// cluster. A parameter that several kinds have gets the widest limits; each kind checks its own.
void set_system_fault_keys(json& schema);
void set_cluster_fault_keys(json& schema);

}  // namespace roulette::chaos::experiment
