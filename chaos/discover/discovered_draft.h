// The draft of an experiment, from what runs on this machine.
//
// Invariant: it only looks. The user decides which program takes payments: the likeliest ones
// become parts, and all others are listed in comments.
#pragma once

#include <string>
#include <vector>

#include "chaos/discover/system_draft.h"
#include "common/base/result.h"

namespace roulette::chaos {

struct Discovery {
  SystemDraft draft;
  std::vector<std::string> warnings;
  std::string summary;
};
// `engine` is a container engine's socket; empty: the usual ones.
[[nodiscard]] Result<Discovery> discover_draft(const std::string& proc, const std::string& engine);

}  // namespace roulette::chaos
