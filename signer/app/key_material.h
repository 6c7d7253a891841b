// From files to a machine's configuration: group file, sealed share, and what unseals it, or the
// token that signs.
//
// Invariant: the share is unsealed straight into a Secret and from there into the KeyShare; the key
// or passphrase is erased before load_config() returns. Nothing secret is logged, and no secret
// comes from argv or the environment (rule sealed-at-rest).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/crypto/sealed_share.h"
#include "common/runtime/daemon_command.h"
#include "common/runtime/passphrase.h"
#include "signer/app/settings.h"
#include "signer/core/signer.h"

namespace roulette::signer {

// Asks a key's token, unless it signed a moment ago: why it does not sign now, or nothing. May take
// as long as a signature. No function: the key lies in no token.
using KeyProbe = std::function<std::string()>;

// 32 bytes that nobody else may read; `what` it is, for errors.
[[nodiscard]] Result<Secret<32>> read_key_file(const std::filesystem::path& file, const char* what);

// What seals this file.
[[nodiscard]] Result<crypto::ShareProtection> protection_of(const std::filesystem::path& file);

// The secret in a sealed file, whatever seals it. `passphrase` is null if none was given.
[[nodiscard]] Result<Secret<32>> open_sealed(const Settings& settings,
                                             const std::filesystem::path& file,
                                             const crypto::ShareLabel& label,
                                             const runtime::Passphrase* passphrase);
// The same for the share of these settings.
[[nodiscard]] Result<Secret<32>> open_share(const Settings& settings,
                                            const crypto::ShareLabel& label,
                                            const runtime::Passphrase* passphrase);

// Every failure names the file. The passphrase's descriptor is read to its end when the share wants
// one. Group and share are on the disk before this returns.
[[nodiscard]] Result<SignerConfig> load_config(const Settings& settings,
                                               const runtime::DaemonArguments& arguments,
                                               EntropySource& entropy, KeyProbe& probe);

// `hsm`: the key in the token of the configuration, made there if there is none; with `so_pin_file`
// the token itself, too. Where a group file names a wallet already, no key is made: the token must
// hold that wallet's. Killed at any moment, a second run finishes it or finds it done.
[[nodiscard]] Result<crypto::PubKey33> make_token_key(const Settings& settings,
                                                      const std::filesystem::path& so_pin_file,
                                                      EntropySource& entropy);

}  // namespace roulette::signer
