// What a signer makes for itself and nobody else ever sees: its host key in its group, and the
// shares of ceremonies (docs/cluster/keys.md).
//
// Invariant: a host key and the public recovery data give the share, so both have the same kind of
// seal. Under a passphrase or a token both are sealed; with a key file the host key is a 0600 file
// like the key file itself. What is sealed is seen to open before it counts.
#pragma once

#include <filesystem>

#include "common/base/entropy.h"
#include "common/base/result.h"
#include "common/crypto/schnorr.h"
#include "common/crypto/sealed_share.h"
#include "common/runtime/passphrase.h"
#include "signer/app/settings.h"

namespace roulette::signer {

// How secrets are sealed. Key file and token are those of the configuration.
struct Seal {
  crypto::ShareProtection kind = crypto::ShareProtection::KeyFile;
  const runtime::Passphrase* passphrase = nullptr;  // set if `kind` is Passphrase
};

struct HostKey {
  Secret<32> secret;
  Seal seal;  // of this key, and of the shares that are made with it
};

// Makes the host key where there is none, and the key file that shares will be sealed under. With
// `passphrase`, that seals the host key and those shares.
[[nodiscard]] Result<crypto::PubKey33> make_host_key(const Settings& settings,
                                                     const runtime::Passphrase* passphrase,
                                                     EntropySource& entropy);
// `passphrase` may be null; it must outlive the result.
[[nodiscard]] Result<HostKey> read_host_key(const Settings& settings,
                                            const runtime::Passphrase* passphrase);
// Refuses a host key that is not sealed where a passphrase is expected or no key file is named.
[[nodiscard]] Status check_seal(const Settings& settings, const Seal& seal, bool wants_passphrase);
// Makes the key file that shares are sealed under, if `seal` needs one and there is none.
[[nodiscard]] Status make_share_key(const Settings& settings, const Seal& seal,
                                    EntropySource& entropy);
// The content of the file `share`; open_share() opens it (key_material.h).
[[nodiscard]] Result<Bytes> seal_own_share(const Settings& settings, const Seal& seal,
                                           const Secret<32>& share, const crypto::ShareLabel& label,
                                           EntropySource& entropy);
// Writes `key` to `file` by one rename; read_host_key() opens it.
[[nodiscard]] Status write_host_key(const Settings& settings, const std::filesystem::path& file,
                                    const Seal& seal, const Secret<32>& key,
                                    EntropySource& entropy);

}  // namespace roulette::signer
