// The seal of a signer's share, for commands that deal or renew the shares of a whole group.
//
// Invariant: a passphrase reaches a signer's command through a pipe, never through argv, the
// environment or a file. `config` is a signer's configuration with absolute paths.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "common/base/entropy.h"
#include "common/base/result.h"
#include "common/crypto/sealed_share.h"
#include "common/json/json.h"
#include "common/runtime/passphrase.h"

namespace roulette::chaos::cluster {

// What seals the share. If that is lost: what seals the host key, else what `config` names.
[[nodiscard]] crypto::ShareProtection seal_of(const json& config);

// With `passphrase`; if that is null, with the key file of `config`.
[[nodiscard]] Result<Secret<32>> open_dealt_share(const json& config,
                                                  const crypto::ShareLabel& label,
                                                  const runtime::Passphrase* passphrase);
[[nodiscard]] Result<Bytes> seal_dealt_share(const json& config, const Secret<32>& share,
                                             const crypto::ShareLabel& label,
                                             const runtime::Passphrase* passphrase,
                                             EntropySource& entropy);

// As run_into(); adds --passphrase-fd unless `passphrase` is null.
[[nodiscard]] Status run_with_passphrase(std::vector<std::string> argv,
                                         const runtime::Passphrase* passphrase,
                                         const std::filesystem::path& out);

}  // namespace roulette::chaos::cluster
