// Starts the agent where it can signal a project's processes and enter its networks.
//
// Invariant: it uses no privilege but those of this user and of the engine that the user may call.
#pragma once

#include <memory>

#include "chaos/targets/agent/link.h"
#include "chaos/targets/compose/compose_plan.h"
#include "chaos/targets/compose/engine_api.h"

namespace roulette::chaos::targets::compose {

// Root runs it directly, rootless Podman in its user namespace, and everybody else in a privileged
// container that ends with the agent. Blocks.
[[nodiscard]] Result<std::unique_ptr<agent::Link>> open_agent(runtime::EventLoop& loop,
                                                              const ComposePlan& plan,
                                                              const EngineApi& engine,
                                                              const Containers& containers);
// The Compose model of that container. It has the engine's socket at the same path.
[[nodiscard]] json agent_container_model(const std::string& image, const std::string& socket);

}  // namespace roulette::chaos::targets::compose
