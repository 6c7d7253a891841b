// The resolved model of a Compose file (`compose config`), changed so that it can run beside the
// developer's own stack. Its mounts are left to private_data.h.
//
// Invariant: nothing here asks an engine. What a service runs and is called stays as it is.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/container_facts.h"

namespace roulette::chaos::targets::compose {

// In a model, "$$" stands for a dollar sign.
void unescape_dollars(json& value);
[[nodiscard]] std::string escaped_dollars(const std::string& text);
// Of a volume or a network.
[[nodiscard]] bool is_external(const json& resource);
[[nodiscard]] Error unreadable_model(const json::exception& error);

// The name of the image of a service with `build`.
[[nodiscard]] std::string built_image(const std::string& project, const std::string& service);

// Without published ports, fixed container names and the services of `without`, and with networks
// and built images of its own. `model` was resolved for `project`. Usage for what cannot run that
// way.
[[nodiscard]] Result<json> private_model(json model, const std::string& project,
                                         const ComposePlan& plan);
// With the mount of project_guard.h's marker in each service.
[[nodiscard]] json with_boot_marker(json model, const std::string& project);

// The rest is for a private model.
[[nodiscard]] bool has_guarded_network(const json& model);
// `allowed`, with the names that only its containers know replaced.
[[nodiscard]] std::set<std::string> allowed_destinations(const json& model,
                                                         const std::vector<std::string>& allowed);
// The shared network in which `container`, from the response to GET /containers/json, has the name
// of one of its services. Empty if there is none.
[[nodiscard]] std::string network_of_namesake(const json& container, const json& model);
// Why two projects of this model would not be independent. Empty if they would. `shared` is what
// both would write.
[[nodiscard]] std::string why_not_copied(const json& model, const std::set<std::string>& shared);

// By the port of this machine that the model publishes: "api:8080".
[[nodiscard]] std::map<std::uint16_t, std::string> published_in(const json& model);

}  // namespace roulette::chaos::targets::compose
