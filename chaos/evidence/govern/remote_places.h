// The hosts and the Kubernetes cluster that the names in an experiment file lead to from here.
//
// An ssh alias or a context can be pointed elsewhere without a change to the file, so an approval
// binds what they stand for. Only the local configuration is read; nothing is contacted.
#pragma once

#include <string>

#include "chaos/experiment/outline.h"

namespace roulette::chaos::evidence::govern {

// "; host a is deploy@10.0.0.1:22; context staging is https://..."; empty for a local system.
[[nodiscard]] std::string remote_places(const experiment::Outline& outline);

}  // namespace roulette::chaos::evidence::govern
