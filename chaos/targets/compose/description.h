// The keys of an experiment that follow from a project's containers.
//
// Invariant: nothing here asks an engine, and no result has a container's name, id or address.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "chaos/experiment/stack_kind.h"
#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/container_facts.h"

namespace roulette::chaos::targets::compose {

// `parts`: one for each service that runs, or for each of its containers if `written` names one as
// SERVICE-N. None for a service that `written` has a part for.
[[nodiscard]] Result<json> parts_of_containers(const Containers& containers,
                                               const ComposePlan& plan, const json& written);

// `written`, with the URLs and probes that name a published port of this machine changed to name
// the service.
[[nodiscard]] json with_service_addresses(json written,
                                          const std::map<std::uint16_t, std::string>& published);
// By the port of this machine: "api:8080".
[[nodiscard]] std::map<std::uint16_t, std::string> published_by(const Containers& containers);

// What the run's own requests may call it: its aliases, and SERVICE-N.
[[nodiscard]] std::set<std::string> names_of_container(const ContainerFacts& container);
// Null if no container has this name.
[[nodiscard]] const ContainerFacts* container_called(const Containers& containers,
                                                     const std::string& host);
[[nodiscard]] bool has_container(const ServicePlan& service, const ContainerFacts& container);
// The container as a server, by the one of `parts` that has it. Nothing if none has.
[[nodiscard]] std::optional<experiment::StackServer> server_of(const ContainerFacts& container,
                                                               std::uint16_t port,
                                                               const json& parts);

}  // namespace roulette::chaos::targets::compose
