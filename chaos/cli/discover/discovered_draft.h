// The draft of an experiment, from what runs on this machine.
//
// Invariant: it only looks. The user decides which programs pay or sign: the likeliest ones
// become parts, and all others are listed in comments.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::cli {

struct Discovery {
  std::string file;  // the text of the experiment
  std::vector<std::string> warnings;
  std::string summary;
};
// `engine` is a container engine's socket; empty: the usual ones.
[[nodiscard]] Result<Discovery> discover_payouts(const std::string& proc,
                                                 const std::string& engine);
[[nodiscard]] Result<Discovery> discover_signers(const std::string& proc,
                                                 const std::string& engine);

// The registry's entry, under kContextFlag, for `discover` in a cluster.
inline constexpr char kContextFlag[] = "--context";
struct ContextDiscovery {
  Result<Discovery> (*discover)(const std::string& context, const std::string& name_space,
                                bool signing) = nullptr;
};

}  // namespace roulette::chaos::cli
