// See own_secrets.h.
#include "signer/app/own_secrets.h"

#include <utility>

#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"
#include "signer/app/key_material.h"

namespace roulette::signer {
namespace {

namespace fs = std::filesystem;
using crypto::ShareProtection;

constexpr std::uintmax_t kPlainKeyBytes = 32;

Error usage(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

// Of no group: a host key is older than the first.
crypto::ShareLabel host_key_label(const Settings& settings) {
  static const Hash32 purpose = crypto::sha256(as_bytes("Quorum Roulette/host key"));
  return {SignerId(settings.name.index), purpose, 0};
}

Result<Bytes> seal_in_token(const Settings& settings, const Secret<32>& secret,
                            const crypto::ShareLabel& label, EntropySource& entropy) {
  const auto token = Token::open(*settings.token);
  if (!token) return token.error();
  if (const Status made = (*token)->ensure_key(); !made) return made.error();
  auto sealed = crypto::seal_with_vault(secret, label, **token, entropy);
  if (!sealed) return sealed.error();
  const auto again = crypto::unseal_with_vault(*sealed, label, **token);
  if (!again) return again.error().with_context("verifying the secret sealed by the token");
  const auto before = crypto::public_key(secret), after = crypto::public_key(*again);
  if (!before || !after || *before != *after)
    return Error{ErrorKind::Internal, "the token returned a different secret than it sealed"};
  return sealed;
}

Result<Bytes> seal_by_passphrase(const runtime::Passphrase& passphrase, const Secret<32>& secret,
                                 const crypto::ShareLabel& label, EntropySource& entropy) {
  auto sealed = crypto::seal_with_passphrase(secret, label, passphrase.bytes(), entropy);
  if (!sealed) return sealed.error();
  // scrypt runs through 32 MiB: one flipped bit there would lock the secret away for ever.
  const auto again = crypto::unseal_with_passphrase(*sealed, label, passphrase.bytes());
  if (!again) return again.error().with_context("verifying the secret sealed with the passphrase");
  return sealed;
}

Secret<32> draw_key(EntropySource& entropy) {
  Secret<32> key;
  do entropy.fill(std::span<std::uint8_t>(key.data(), key.size()));
  while (!crypto::public_key(key));
  return key;
}

Result<Seal> seal_of_new_key(const Settings& settings, const runtime::Passphrase* passphrase) {
  if (passphrase != nullptr) return Seal{ShareProtection::Passphrase, passphrase};
  if (!settings.share_key.empty()) return Seal{ShareProtection::KeyFile};
  if (settings.token) return Seal{ShareProtection::Token};
  return usage(
      "no way to seal the host key and the share is configured: give --passphrase-fd N, or name "
      "share_key or token in the configuration");
}

}  // namespace

Result<crypto::PubKey33> make_host_key(const Settings& settings,
                                       const runtime::Passphrase* passphrase,
                                       EntropySource& entropy) {
  if (settings.host_key.empty()) return usage("host_key is missing from the configuration");
  if (std::error_code unused; !fs::exists(settings.host_key, unused)) {
    const auto seal = seal_of_new_key(settings, passphrase);
    if (!seal) return seal.error();
    const Status kept =
        write_host_key(settings, settings.host_key, *seal, draw_key(entropy), entropy);
    if (!kept) return kept.error();
  }
  if (const Status settled = runtime::settle_file(settings.host_key); !settled)
    return settled.error();
  const auto key = read_host_key(settings, passphrase);
  if (!key) return key.error();
  if (const Status fits = check_seal(settings, key->seal, passphrase != nullptr); !fits)
    return fits.error();
  if (const Status made = make_share_key(settings, key->seal, entropy); !made) return made.error();
  return crypto::public_key(key->secret);
}

Result<HostKey> read_host_key(const Settings& settings, const runtime::Passphrase* passphrase) {
  std::error_code failed;
  const std::uintmax_t size = fs::file_size(settings.host_key, failed);
  if (failed || size <= kPlainKeyBytes + 2) {  // also a key to which an editor added a line end
    auto key = read_key_file(settings.host_key, "host key");
    if (!key) return key.error();
    return HostKey{std::move(key).value(), Seal{}};
  }
  const auto kind = protection_of(settings.host_key);
  if (!kind) return kind.error();
  auto key = open_sealed(settings, settings.host_key, host_key_label(settings), passphrase);
  if (!key) return key.error();
  return HostKey{std::move(key).value(), Seal{*kind, passphrase}};
}

Status check_seal(const Settings& settings, const Seal& seal, bool wants_passphrase) {
  if (seal.kind != ShareProtection::KeyFile) return {};
  if (!wants_passphrase && !settings.share_key.empty()) return {};
  const bool token = !wants_passphrase && settings.token;
  return usage(settings.host_key.string() +
               ": the host key is not sealed, and the share can be derived from it: seal it first "
               "with `roulette-signer " +
               (token ? "seal-into-token`" : "seal-with-passphrase`") +
               (wants_passphrase ? "" : ", or name share_key in the configuration"));
}

Status make_share_key(const Settings& settings, const Seal& seal, EntropySource& entropy) {
  if (seal.kind != ShareProtection::KeyFile) return {};
  if (std::error_code unused; fs::exists(settings.share_key, unused))
    return runtime::settle_file(settings.share_key);
  return runtime::write_file_durably(settings.share_key, draw_key(entropy).span());
}

Result<Bytes> seal_own_share(const Settings& settings, const Seal& seal, const Secret<32>& share,
                             const crypto::ShareLabel& label, EntropySource& entropy) {
  if (seal.kind == ShareProtection::Token) return seal_in_token(settings, share, label, entropy);
  if (seal.kind == ShareProtection::Passphrase)
    return seal_by_passphrase(*seal.passphrase, share, label, entropy);
  const auto key = read_key_file(settings.share_key, "share's key file");
  if (!key) return key.error();
  return crypto::seal_with_key_file(share, label, *key, entropy);
}

Status write_host_key(const Settings& settings, const fs::path& file, const Seal& seal,
                      const Secret<32>& key, EntropySource& entropy) {
  if (seal.kind == ShareProtection::KeyFile) return runtime::write_file_durably(file, key.span());
  const auto sealed = seal_own_share(settings, seal, key, host_key_label(settings), entropy);
  if (!sealed) return sealed.error();
  return runtime::write_file_durably(file, *sealed);
}

}  // namespace roulette::signer
