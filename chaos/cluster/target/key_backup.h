// The backup of a signer's key in a run: host key and recovery data, copied when the signers had
// made their key, and the share that comes back by them alone (docs/cluster/keys.md, "A lost
// share").
//
// Invariant: the signer's own command makes the share; none passes through the tool. What is lost
// is all on a signer's disk that leads to its share; its journal and configuration stay.
#pragma once

#include <filesystem>
#include <string>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

struct KeyBackup {
  std::filesystem::path home;    // the signer's folder, with its config.json
  std::filesystem::path folder;  // the copies, outside of it

  // Each wants a signer that does not run.
  [[nodiscard]] Status make() const;
  [[nodiscard]] Status lose_share() const;
  // `program`: roulette-signer. An error where the share was still there, too.
  [[nodiscard]] Status restore(const std::string& program) const;
};

}  // namespace roulette::chaos::cluster
