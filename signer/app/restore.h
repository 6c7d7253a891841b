// `roulette-signer restore`: a signer that lost its share, and kept host key and journal, has the
// same share again (signer/core/lost_share.h), with nobody's help.
//
// Invariant: no file that is there is written over, but by what it already says. Share and group
// file are each written whole or not at all, the group file last; killed at any moment, a second
// run finishes, and one that finds both changes nothing.
#pragma once

#include <cstddef>
#include <filesystem>

#include "common/base/entropy.h"
#include "common/base/result.h"
#include "common/runtime/passphrase.h"
#include "signer/app/settings.h"

namespace roulette::signer {

// What every member keeps of the making of its group's key, in its folder; not secret.
inline constexpr char kRecoveryFile[] = "recovery.bin";
inline constexpr std::size_t kMostRecoveryBytes = 64 * 1024;  // 128 members: 25 KB

// `recovery`: empty for the one in the signer's folder. Prints one JSON object about the share that
// is there, and whether it was before. The share is sealed as the host key is.
[[nodiscard]] Status restore_share(const Settings& settings, const std::filesystem::path& recovery,
                                   const runtime::Passphrase* passphrase, EntropySource& entropy);

}  // namespace roulette::signer
