// The resolved model of a Compose file (`compose config`), changed so that it can run beside the
// developer's own stack.
//
// Invariant: nothing here asks an engine. What a service runs, mounts and is called stays as it is.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/container_facts.h"

namespace roulette::chaos::targets::compose {

// The name of the image of a service with `build`.
[[nodiscard]] std::string built_image(const std::string& project, const std::string& service);

// Without published ports, fixed container names and the services of `without`, and with networks
// and built images of its own. `model` was resolved for `project`. Usage for what cannot run that
// way.
[[nodiscard]] Result<json> private_model(json model, const std::string& project,
                                         const ComposePlan& plan);

// What a project has in common with others. It is never removed.
struct SharedResources {
  std::set<std::string> written;   // folders and named volumes that a service may write
  std::set<std::string> networks;  // external ones
  std::set<std::string> volumes;   // all that are not the project's own
};
[[nodiscard]] SharedResources shared_resources(const json& model, const std::string& project);

// Why the model must not start beside `running`, the response to GET /containers/json. `folder` is
// the project's directory. Empty if it may.
[[nodiscard]] std::string conflict_with(const json& running, const json& model,
                                        const std::string& project, const std::string& folder);
// Why two projects of this model would not be independent. Empty if they would.
[[nodiscard]] std::string why_not_copied(const json& model, const std::string& project);

// By the port of this machine that the model publishes: "api:8080".
[[nodiscard]] std::map<std::uint16_t, std::string> published_in(const json& model);

}  // namespace roulette::chaos::targets::compose
