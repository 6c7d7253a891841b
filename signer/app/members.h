// Who takes part in a ceremony: the members file as this signer sees it, and its authentication.
//
// ChillDKG requires that every participant holds authentic host keys and the threshold before the
// session starts. Each operator runs `roulette-signer members`, which checks that the file has the
// signer's own host key in its place, and all compare its hash over a channel that they trust.
// Invariant: `ceremony` opens no secret and no port unless it is given the hash of its members
// file. Its refusals do not print that hash, so that nobody copies it unchecked.
#pragma once

#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/crypto/renewal.h"
#include "common/runtime/passphrase.h"
#include "signer/app/own_secrets.h"
#include "signer/app/settings.h"

namespace roulette::signer {

// The members file, if `agreed_hash` (hex) is its hash. The hash covers host keys and their order,
// threshold, scheme, and for a renewal the key and the new share epoch.
[[nodiscard]] Result<crypto::KeyPlan> read_agreed_members(
    const Settings& settings, const std::optional<std::string>& agreed_hash);

// The signer's host key, if `plan` has it in this signer's place and has its share epoch.
[[nodiscard]] Result<HostKey> read_member_key(const Settings& settings, const crypto::KeyPlan& plan,
                                              const runtime::Passphrase* passphrase);

// `roulette-signer members`: prints one JSON object with the hash and all that it covers.
[[nodiscard]] Status print_members(const Settings& settings, const runtime::Passphrase* passphrase);

}  // namespace roulette::signer
