// `roulette-signer ceremony`: a signer's part in making its group's key, or new shares of it
// (signer/core/ceremony.h), before it serves with them.
//
// Invariant: the members are authenticated before a secret is read (members.h). The host key leaves
// its file for no other place; recovery data is on the disk before anybody hears of it, the sealed
// share and the group file before the key counts as established.
// Killed at any moment and run again it goes on from its files. It takes no key where a share is.
#pragma once

#include <optional>
#include <string>

#include "common/base/entropy.h"
#include "common/base/result.h"
#include "common/runtime/passphrase.h"
#include "signer/app/settings.h"

namespace roulette::signer {

struct CeremonyOrder {
  std::optional<std::string> members_hash;  // that the operators agreed on; refused without it
  // Of the host key and the new share, and of the share in force; null if none was given.
  const runtime::Passphrase* passphrase = nullptr;
  // The tool's end may stop it at list_ceremony_points() (runtime/kill_points.h).
  std::optional<int> control_fd;
};

// Until every member has the key established. Says on standard error whom it waits for.
[[nodiscard]] Status take_part(const Settings& settings, const CeremonyOrder& order,
                               EntropySource& entropy);

}  // namespace roulette::signer
