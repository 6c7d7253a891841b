// See share_seal.h.
#include "chaos/cluster/provision/share_seal.h"

#include "chaos/base/process/program_answer.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

Result<Secret<32>> read_share_key(const json& config) {
  const std::string file = config.value("share_key", "");
  if (file.empty())
    return Error{ErrorKind::Usage, "the share is sealed with a key file: share_key is missing"};
  const auto bytes = runtime::read_whole_file(file, 33);
  if (!bytes) return Error{ErrorKind::Preflight, file + ": " + bytes.error().message};
  const auto key = to_array<32>(*bytes);
  if (!key) return Error{ErrorKind::Preflight, file + ": is not a 32-byte key"};
  return Secret<32>(*key);
}

}  // namespace

crypto::ShareProtection seal_of(const json& config) {
  for (const char* key : {"share", "host_key"}) {
    const std::string file = config.value(key, "");
    // A host key of another size is not sealed, and must not be read here.
    std::error_code unused;
    if (std::filesystem::file_size(file, unused) != crypto::kSealedShareSize) continue;
    const auto sealed = runtime::read_whole_file(file, crypto::kSealedShareSize);
    if (!sealed) continue;
    if (const auto kind = crypto::sealed_protection(*sealed)) return *kind;
  }
  if (config.contains("token")) return crypto::ShareProtection::Token;
  return config.contains("share_key") ? crypto::ShareProtection::KeyFile
                                      : crypto::ShareProtection::Passphrase;
}

Result<Secret<32>> open_dealt_share(const json& config, const crypto::ShareLabel& label,
                                    const runtime::Passphrase* passphrase) {
  const auto sealed =
      runtime::read_whole_file(config.value("share", ""), crypto::kSealedShareSize + 1);
  if (!sealed) return sealed.error();
  if (passphrase != nullptr) {
    auto share = crypto::unseal_with_passphrase(*sealed, label, passphrase->bytes());
    if (share) return share;
    return Error{ErrorKind::Preflight, "its share cannot be decrypted with the passphrase given: " +
                                           share.error().message};
  }
  const auto key = read_share_key(config);
  if (!key) return key.error();
  return crypto::unseal_with_key_file(*sealed, label, *key);
}

Result<Bytes> seal_dealt_share(const json& config, const Secret<32>& share,
                               const crypto::ShareLabel& label,
                               const runtime::Passphrase* passphrase, EntropySource& entropy) {
  if (passphrase != nullptr)
    return crypto::seal_with_passphrase(share, label, passphrase->bytes(), entropy);
  const auto key = read_share_key(config);
  if (!key) return key.error();
  return crypto::seal_with_key_file(share, label, *key, entropy);
}

Status run_with_passphrase(std::vector<std::string> argv, const runtime::Passphrase* passphrase,
                           const std::filesystem::path& out) {
  if (passphrase == nullptr) return run_into(argv, out);
  const auto pipe = runtime::PassphrasePipe::open(*passphrase);
  if (!pipe) return pipe.error();
  argv.insert(argv.end(), {"--passphrase-fd", std::to_string(pipe->fd())});
  return run_into(argv, out);
}

}  // namespace roulette::chaos::cluster
