// The keys of an experiment file that describe the network: sites, targets that are a site or a
// host, and the `from` of a network fault.
//
// Invariant: after reading, a rule names only processes, parts and the clients, never a group.
#pragma once

#include <optional>

#include "chaos/experiment/experiment.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// `object`: the `cluster` or `system` of a file, whose `sites` list their members.
[[nodiscard]] SitePlan read_sites(const json& object);
// Completes a rule whose kind and other targets are read. `experiment` has its cluster or system.
void read_network_keys(const json& object, const Experiment& experiment, FaultRule& rule);
// What is wrong with those keys. The pointer starts at the extension.
[[nodiscard]] std::optional<PlanDefect> network_defect(const json& extension,
                                                       const Experiment& experiment);

// Every process of the cluster, or every part of the system.
[[nodiscard]] std::vector<std::string> member_names(const Experiment& experiment);
// Whether the run needs control of the network: for a network fault, or for distances.
[[nodiscard]] bool shapes_network(const Experiment& experiment);

}  // namespace roulette::chaos::experiment
