// The files of a signer that joins a cluster of `roulette up`, or takes the number of one that
// goes: certificate, addresses, configuration.
//
// Invariant: what was made for it once stays, so a renewal that is run again finds the same
// addresses and key. It has no share, and nobody starts it: its config.json is not there yet.
#pragma once

#include <cstdint>
#include <filesystem>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

struct NewMember {
  ProcessName name;
  std::filesystem::path work;  // of the cluster
  std::filesystem::path kept;  // its configuration, until it is in force
  std::uint32_t share_epoch = 0;
};
// `like`: of another signer of the cluster, or of the one whose number it takes. Preflight: this
// cluster has no authority's key left.
[[nodiscard]] Result<json> make_member(const NewMember& member, const json& like);

}  // namespace roulette::chaos::cluster
