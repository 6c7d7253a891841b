// A container of another image in place of one of the project's, for an upgrade. Compose itself
// would replace all replicas at once, needs the project's files, and removes the original.
//
// Invariants: the original is only stopped, and no volume is removed. The next container is
// returned only after the engine has reported that the last one has stopped.
#pragma once

#include <string>

#include "chaos/targets/compose/engine_api.h"

namespace roulette::chaos::targets::compose {

struct ReplacementPlan {
  json create;    // the body of POST /containers/create
  json networks;  // by name: the further endpoints, since older engines create only one
};

// Of the responses to GET /containers/ID/json and GET /images/ID/json for the original. A setting
// that equals the default of its image is left to the new image. Throws json::exception.
[[nodiscard]] ReplacementPlan plan_replacement(const json& original, const json& its_image,
                                               const std::string& image);

// Stops `current`, and removes it unless it is the original; both are ids. Returns the container to
// start: a new one of `image`, or the original if that is empty. Blocks.
[[nodiscard]] Result<ContainerFacts> replace_container(const EngineApi& engine,
                                                       const std::string& original,
                                                       const std::string& current,
                                                       const std::string& image);

// The command, for the name of the original.
[[nodiscard]] std::string undo_replacement(const std::string& original);

}  // namespace roulette::chaos::targets::compose
