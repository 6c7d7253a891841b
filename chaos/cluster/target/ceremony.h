// The signers of a new cluster make their key themselves, with its first coordinator to carry their
// words (docs/cluster/keys.md): the tool starts their own commands and waits for them.
//
// Invariant: no share passes through the tool. All processes are gone when it returns, and die with
// the tool.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/crypto/renewal.h"

namespace roulette::chaos::cluster {

struct CeremonyProcess {
  std::string name;  // "signer-0"
  std::vector<std::string> argv;
  std::filesystem::path output;           // of both streams
  std::optional<int> passphrase_fd = {};  // stays the caller's to close
};

// Until each ended with 0; the first that does not ends the others, and its last words are the
// error. Signers take part only if their members file says what `plan` does.
[[nodiscard]] Status run_ceremony(const std::vector<CeremonyProcess>& processes,
                                  const crypto::KeyPlan& plan);

}  // namespace roulette::chaos::cluster
