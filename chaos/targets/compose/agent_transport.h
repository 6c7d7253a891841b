// Starts the agent where it can signal a project's processes and enter its networks.
//
// Invariant: it uses no privilege but those of this user and of the engine that the user may call.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/agent/link.h"
#include "chaos/targets/compose/engine_api.h"

namespace roulette::chaos::targets::compose {

// For the case that the agent runs in a container.
struct AgentContainer {
  std::string image;                // `compose.agent_image`: then it always does
  std::vector<std::string> images;  // otherwise it has the first of these in which it starts
  // Paths of the engine's machine, each with whether it is writable. See kMountsVariable.
  std::map<std::string, bool> mounts = {};
};
[[nodiscard]] AgentContainer agent_container_for(const std::string& image,
                                                 const Containers& containers);

// Root runs it directly, rootless Podman in its user namespace, and everybody else in a privileged
// container that ends with the agent. Blocks.
[[nodiscard]] Result<std::unique_ptr<agent::Link>> open_agent(runtime::EventLoop& loop,
                                                              const EngineApi& engine,
                                                              const AgentContainer& container);

}  // namespace roulette::chaos::targets::compose
