// A run's records signed with a key that nobody dealt: t of its signers, each in a process of its
// own, sign as they do for payments (signer/app/vouch.h), and the tool adds their shares up.
//
// Invariant: no share of the key passes through the tool. All processes are gone when it returns,
// and die with the tool. Wants signers that serve no more.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::cluster {

struct Vouched {
  Bytes key;        // x-only, of the wallet
  Bytes signature;  // BIP 340, over the message hashed under crypto::kRecordsTag
};

// `program`: roulette-signer; `homes`: each signer's folder with its config.json, by number. One
// that cannot sign is left out.
[[nodiscard]] Result<Vouched> vouch_together(const std::string& program,
                                             const std::vector<std::filesystem::path>& homes,
                                             const std::string& message);

}  // namespace roulette::chaos::cluster
