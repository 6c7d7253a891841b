// See operator_key.h.
#include "chaos/base/attestation/operator_key.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/attestation/key_file.h"
#include "chaos/base/attestation/memory_bio.h"
#include "chaos/base/attestation/wipe_on_exit.h"
#include "chaos/base/text/configuration_folder.h"
#include "common/base/freed_by.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxKeyFile = 4096;

using Key = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;

std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return size <= 0 ? std::string() : std::string(data, static_cast<std::size_t>(size));
}

Result<std::string> key_file(const fs::path& path) {
  struct stat facts {};
  if (::stat(path.c_str(), &facts) != 0)
    return Error{ErrorKind::Preflight,
                 "no operator key at " + path.string() + "; create one with `roulette key new`"};
  if ((facts.st_mode & 077U) != 0)
    return Error{ErrorKind::Usage,
                 path.string() + ": other users can read or write this key; run chmod 600 on it"};
  Result<Bytes> content = runtime::read_whole_file(path, kMaxKeyFile);
  if (!content) return content.error();
  const WipeOnExit wipe(content->data(), content->size());
  return text_of_file(*content);
}

Error taken(const fs::path& path) {
  return Error{ErrorKind::Usage, path.string() + " already exists; a key is never overwritten"};
}

// Whole or not at all, and never over another one: who comes second, however close, finds the name
// taken by a key that is complete. `own` is a name that nobody else uses.
Status place_new_file(const fs::path& path, const fs::path& own, ByteSpan content) {
  if (const Status written = runtime::write_file_durably(own, content, 0600); !written)
    return written;
  const bool placed = ::link(own.c_str(), path.c_str()) == 0;
  const int why = errno;
  ::unlink(own.c_str());
  if (!placed && why == EEXIST) return taken(path);
  if (!placed)
    return Error{ErrorKind::Io, path.string() + ": cannot be created: " + std::strerror(why) +
                                    "; name another file with --key"};
  return runtime::sync_folder(path.parent_path());
}

}  // namespace

Result<fs::path> default_key_path() {
  if (const auto folder = configuration_folder()) return *folder / kOperatorKeyFile;
  return Error{ErrorKind::Preflight,
               "neither HOME nor XDG_CONFIG_HOME is set: name the key's file with --key"};
}

Result<OperatorKey> make_operator_key(const fs::path& path, EntropySource& entropy) {
  std::error_code error;
  if (fs::exists(fs::symlink_status(path, error))) return taken(path);
  Secret<32> seed;
  entropy.fill({seed.data(), seed.size()});
  Result<OperatorKey> key = OperatorKey::from_seed(std::move(seed));
  if (!key) return key;
  Result<std::string> pem = crypto::private_key_pem(*key);
  if (!pem) return pem.error();
  const WipeOnExit wipe(pem->data(), pem->size());
  if (const Status made = runtime::create_folder_durably(path.parent_path()); !made)
    return made.error();
  ByteArray<8> drawn{};
  entropy.fill(drawn);
  const Status placed =
      place_new_file(path, path.string() + "." + to_hex(drawn) + ".new", as_bytes(*pem));
  if (!placed) return placed.error();
  return key;
}

Result<OperatorKey> read_operator_key(const fs::path& path) {
  Result<std::string> pem = key_file(path);
  if (!pem) return pem.error();
  const WipeOnExit wipe(pem->data(), pem->size());
  Result<OperatorKey> key = crypto::private_key_from_pem(*pem);
  if (!key) return Error{ErrorKind::Usage, path.string() + ": " + key.error().message};
  return key;
}

Result<std::string> public_key_pem(const PublicKey& key) {
  const Key raw(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, key.data(), key.size()));
  const Bio out(BIO_new(BIO_s_mem()));
  if (!raw || !out || PEM_write_bio_PUBKEY(out.get(), raw.get()) != 1)
    return Error{ErrorKind::Internal, "OpenSSL cannot write an Ed25519 public key"};
  return text_of(out.get());
}

Result<PublicKey> public_key_from_pem(std::string_view pem) {
  const Bio in = memory_bio(pem);
  const Key key(in ? PEM_read_bio_PUBKEY(in.get(), nullptr, nullptr, nullptr) : nullptr);
  PublicKey out{};
  std::size_t size = out.size();
  if (!key || EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key.get(), out.data(), &size) != 1 || size != out.size())
    return Error{ErrorKind::Corrupt, "not an Ed25519 public key in PEM format"};
  return out;
}

Result<std::string> trusted_fingerprint(const std::string& trust) {
  constexpr std::string_view kPrefix = "SHA256:";
  if (trust.starts_with(kPrefix)) {
    const auto digest = array_from_hex<32>(std::string_view(trust).substr(kPrefix.size()));
    if (digest) return std::string(kPrefix) + to_hex(*digest);
    return Error{ErrorKind::Usage,
                 "--trust " + trust + ": not a valid fingerprint (SHA256: and 64 hex digits)"};
  }
  Result<Bytes> content = runtime::read_whole_file(trust, kMaxKeyFile);
  if (!content)
    return Error{ErrorKind::Usage, "--trust " + trust + ": neither a fingerprint nor a key file"};
  const WipeOnExit wipe(content->data(), content->size());
  const auto key = public_key_of_file(*content);
  if (!key) return Error{ErrorKind::Usage, "--trust " + trust + ": " + key.error().message};
  if (key->has_value()) return fingerprint(**key);
  const Result<OperatorKey> own = read_operator_key(trust);
  std::string text = text_of_file(*content);
  const WipeOnExit wipe_text(text.data(), text.size());
  if (!own && text.find("PRIVATE KEY-----") != std::string::npos)
    return Error{ErrorKind::Usage, "--trust " + own.error().message};
  if (!own)
    return Error{ErrorKind::Usage, "--trust " + trust + ": not an Ed25519 key in PEM format"};
  return fingerprint(own->public_key());
}

}  // namespace roulette::chaos::inline base
