// Checks a canary's folder: its chain of links, and each bundle against its link.
//
// Invariant: a bundle may be absent only if its segment passed and the last link says that it was
// pruned. Links that were removed from the end show only against a head that is known elsewhere.
#pragma once

#include <map>
#include <vector>

#include "chaos/evidence/canary/chain.h"

namespace roulette::chaos::evidence::canary {

// What the verification of one bundle derived from its records.
struct BundleFacts {
  std::vector<std::string> findings;
  std::string run, signer, verdict;
  std::uint64_t seed = 0;
  bool complete = true;  // false: only a part could be checked
  std::string verdict_today;
  std::string against_earlier = {};  // a violation that only the earlier segments reveal
  bool is_unconfirmed = false;       // see judge::is_unconfirmed_pass()
};

struct ChainRequest {
  fs::path folder;
  std::string trusted;  // a fingerprint, or empty
  std::string head;     // the SHA-256 of a link that must be in the chain, or empty
  std::function<Result<BundleFacts>(const fs::path&)> verify_bundle;
  bool json = false;
};

// Prints the result, and returns the exit code of `roulette verify`.
[[nodiscard]] Result<int> verify_chain(const ChainRequest& request);

}  // namespace roulette::chaos::evidence::canary
