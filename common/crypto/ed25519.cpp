// See ed25519.h.
#include "common/crypto/ed25519.h"

#include <algorithm>
#include <memory>
#include <string>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <sodium.h>

#include "common/base/assert.h"
#include "common/base/freed_by.h"

namespace roulette::crypto {
namespace {

using Key = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;
using Bio = std::unique_ptr<BIO, FreedBy<BIO_free_all>>;

void ready_sodium() {
  static const bool ready = sodium_init() >= 0;
  ROULETTE_ASSERT(ready);
}

Error openssl_failed(const char* what) {
  return Error{ErrorKind::Internal, std::string("OpenSSL cannot ") + what};
}

Key private_key(const Secret<32>& seed) {
  return Key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()));
}

}  // namespace

Result<Ed25519Key> Ed25519Key::from_seed(Secret<32> seed) {
  const Key key = private_key(seed);
  Ed25519Key made;
  std::size_t size = made.public_key_.size();
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), made.public_key_.data(), &size) != 1 ||
      size != made.public_key_.size())
    return openssl_failed("make an Ed25519 key");
  made.seed_ = std::move(seed);
  return made;
}

// OpenSSL would derive the public key anew for each signature. libsodium takes it on trust, and two
// signatures under different ones give the key away: only from_seed() sets it.
Result<Ed25519Signature> Ed25519Key::sign(ByteSpan message) const {
  ready_sodium();
  Secret<crypto_sign_SECRETKEYBYTES> key;
  std::ranges::copy(public_key_, std::ranges::copy(seed_.span(), key.data()).out);
  Ed25519Signature made{};
  if (crypto_sign_detached(made.data(), nullptr, message.data(), message.size(), key.data()) != 0)
    return Error{ErrorKind::Internal, "libsodium cannot sign with an Ed25519 key"};
  return made;
}

Result<std::string> private_key_pem(const Ed25519Key& key) {
  const Key raw = private_key(key.seed());
  const Bio out(BIO_new(BIO_s_secmem()));
  char* data = nullptr;
  if (!raw || !out ||
      PEM_write_bio_PKCS8PrivateKey(out.get(), raw.get(), nullptr, nullptr, 0, nullptr,
                                    nullptr) != 1)
    return openssl_failed("write an Ed25519 key");
  const long size = BIO_get_mem_data(out.get(), &data);
  return std::string(data, size > 0 ? static_cast<std::size_t>(size) : 0);
}

Result<Ed25519Key> private_key_from_pem(std::string_view pem) {
  const Bio in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const Key key(in ? PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr) : nullptr);
  Secret<32> seed;
  std::size_t size = seed.size();
  if (!key || EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_private_key(key.get(), seed.data(), &size) != 1 || size != seed.size())
    return Error{ErrorKind::Usage, "not an Ed25519 private key in PEM format"};
  return Ed25519Key::from_seed(std::move(seed));
}

// Five processes do this for a withdrawal; libsodium needs less than half of OpenSSL's time.
bool verify_ed25519(const Ed25519PublicKey& key, ByteSpan message, ByteSpan signature) {
  ready_sodium();
  return signature.size() == Ed25519Signature().size() &&
         crypto_sign_verify_detached(signature.data(), message.data(), message.size(),
                                     key.data()) == 0;
}

}  // namespace roulette::crypto
