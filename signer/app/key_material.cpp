// Opening the sealed share: see key_material.h.
//
// Invariant: a key file that others may read is refused, as is one of another length.
#include "signer/app/key_material.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <string>
#include <utility>

#include "common/crypto/hsm_scheme.h"
#include "common/crypto/schemes.h"
#include "common/crypto/sealed_share.h"
#include "common/runtime/clients_file.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/runtime/process.h"

namespace roulette::signer {
namespace {

Error preflight(const std::filesystem::path& file, const std::string& what) {
  return Error{ErrorKind::Preflight, file.string() + ": " + what};
}

// Reads until `limit` bytes or the end; -1 with errno on failure.
ssize_t read_up_to(int fd, std::uint8_t* out, std::size_t limit) {
  std::size_t have = 0;
  while (have < limit) {
    const ssize_t n = ::read(fd, out + have, limit - have);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return -1;
    if (n == 0) break;
    have += static_cast<std::size_t>(n);
  }
  return static_cast<ssize_t>(have);
}

Result<Bytes> read_sealed(const std::filesystem::path& file) {
  auto sealed = runtime::read_whole_file(file, crypto::kSealedShareSize + 1);
  if (!sealed) return preflight(file, "the sealed share: " + sealed.error().message);
  return sealed;
}

// A token that signed so short a while ago need not be tried.
constexpr auto kTokenRest = std::chrono::milliseconds(200);

// What the machine signs with where the key lies in a token. One thread uses it. A token that
// failed is away until a trial succeeds: each request that tried instead would cost a record.
class TokenSigns {
 public:
  TokenSigns(std::unique_ptr<Token> token, int hung_code)
      : token_(std::move(token)), hung_code_(hung_code) {}

  Result<crypto::CompactEcdsa> sign(const Hash32& digest) {
    auto made = token_->sign(digest);
    if (made) {
      if (!failure_.empty()) std::fprintf(stderr, "the token signs again\n");
      failure_.clear();
      signed_at_ = std::chrono::steady_clock::now();
      return made;
    }
    // Nothing can be asked of a module that hangs, and a signer without its key is none: it ends,
    // as safe as by SIGKILL, and its supervisor's next start says what it finds.
    if (token_->hangs()) {
      std::fprintf(stderr, "%s; the signer exits\n", made.error().message.c_str());
      ::_exit(hung_code_);
    }
    if (failure_.empty()) std::fprintf(stderr, "%s\n", made.error().message.c_str());
    failure_ = made.error().message;
    return Error{ErrorKind::Refused, made.error().message};
  }
  std::string unavailable() const { return failure_; }
  // As at the start: random bytes are signed, which are no transaction's.
  std::string probe() {
    if (failure_.empty() && std::chrono::steady_clock::now() - signed_at_ < kTokenRest)
      return failure_;
    runtime::KernelEntropy entropy;
    Hash32 digest{};
    entropy.fill(digest);
    (void)sign(digest);
    return failure_;
  }

 private:
  std::unique_ptr<Token> token_;
  int hung_code_;        // of the process's end
  std::string failure_;  // of the last attempt
  std::chrono::steady_clock::time_point signed_at_;
};

Error other_key(const TokenPlace& place, const crypto::PubKey33& is, ByteSpan wants) {
  return Error{ErrorKind::Refused, "token '" + place.label + "': its signing key is " + to_hex(is) +
                                       ", the group's is " + to_hex(wants) +
                                       ": the token belongs to another signer or group"};
}

Result<crypto::KeySharePtr> token_share(const Settings& settings, const crypto::SigningGroup& group,
                                        int hung_code, EntropySource& entropy, KeyProbe& probe) {
  if (!settings.token)
    return Error{ErrorKind::Usage,
                 "scheme hsm keeps its key in a token: add `token` to the configuration"};
  if (!settings.share.empty())
    return Error{ErrorKind::Usage,
                 "scheme hsm keeps its key in a token: remove `share` from the configuration"};
  auto token = Token::open(*settings.token);
  if (!token) return token.error();
  const auto key = (*token)->signing_key(entropy);
  if (!key) return key.error();
  if (*key != group.threshold_key())
    return other_key(*settings.token, *key, group.threshold_key());
  const auto signs = std::make_shared<TokenSigns>(std::move(*token), hung_code);
  probe = [signs] { return signs->probe(); };
  return crypto::hsm_share({*key, [signs](const Hash32& digest) { return signs->sign(digest); },
                            [signs] { return signs->unavailable(); }});
}

Result<crypto::KeySharePtr> sealed_share(const Settings& settings,
                                         const crypto::SigningGroup& group, SignerId id,
                                         std::optional<int> passphrase_fd) {
  std::optional<runtime::Passphrase> passphrase;
  const auto protection = protection_of(settings.share);
  if (passphrase_fd && protection && *protection == crypto::ShareProtection::Passphrase) {
    auto read = runtime::read_passphrase(*passphrase_fd, settings.name.text(),
                                         runtime::PassphraseUse::Opens);
    if (!read) return preflight(settings.share, read.error().message);
    passphrase.emplace(std::move(read).value());
  }
  auto secret = open_share(settings, {id, group.id(), settings.share_epoch},
                           passphrase ? &*passphrase : nullptr);
  if (!secret) return secret.error();
  const auto* kind = crypto::scheme_by_name(group.scheme().facts().name);
  auto share = kind->share(id, std::move(secret).value());
  if (!share) return share.error().with_context(settings.share.string());
  return share;
}

}  // namespace

Result<crypto::ShareProtection> protection_of(const std::filesystem::path& file) {
  const auto sealed = read_sealed(file);
  if (!sealed) return sealed.error();
  auto protection = crypto::sealed_protection(*sealed);
  if (!protection) return protection.error().with_context(file.string());
  return protection;
}

Result<Secret<32>> open_share(const Settings& settings, const crypto::ShareLabel& label,
                              const runtime::Passphrase* passphrase) {
  if (settings.share.empty())
    return Error{ErrorKind::Usage,
                 "share is missing from the configuration, and this scheme needs one"};
  return open_sealed(settings, settings.share, label, passphrase);
}

Result<Secret<32>> open_sealed(const Settings& settings, const std::filesystem::path& file,
                               const crypto::ShareLabel& label,
                               const runtime::Passphrase* passphrase) {
  const auto sealed = read_sealed(file);
  if (!sealed) return sealed.error();
  const auto protection = crypto::sealed_protection(*sealed);
  if (!protection) return protection.error().with_context(file.string());
  if (*protection == crypto::ShareProtection::Passphrase) {
    if (passphrase == nullptr)
      return preflight(file, "is sealed with a passphrase: give it with --passphrase-fd N");
    auto share = crypto::unseal_with_passphrase(*sealed, label, passphrase->bytes());
    if (!share) return share.error().with_context(file.string() + " (with the passphrase given)");
    return share;
  }
  if (*protection == crypto::ShareProtection::Token) {
    if (!settings.token)
      return Error{ErrorKind::Usage, "the share is sealed in a token: token is missing"};
    const auto token = Token::open(*settings.token);
    if (!token) return token.error();
    auto share = crypto::unseal_with_vault(*sealed, label, **token);
    if (!share) return share.error().with_context(file.string());
    return share;
  }
  if (settings.share_key.empty())
    return Error{ErrorKind::Usage, "the share is sealed with a key file: share_key is missing"};
  const auto key = read_key_file(settings.share_key, "share's key file");
  if (!key) return key.error();
  auto share = crypto::unseal_with_key_file(*sealed, label, *key);
  if (!share) return share.error().with_context(file.string());
  return share;
}

Result<Secret<32>> read_key_file(const std::filesystem::path& file, const char* what) {
  const std::string name = std::string("the ") + what;
  const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return preflight(file, name + ": " + ::strerror(errno));
  struct stat facts {};
  Secret<33> read;  // one more than wanted shows a longer file
  const bool known = ::fstat(fd, &facts) == 0;
  const ssize_t n = read_up_to(fd, read.data(), read.size());
  ::close(fd);
  if (!known || n < 0) return preflight(file, name + " cannot be read");
  if ((facts.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return preflight(file, name + " is accessible to other users; set its mode to 0600");
  if (n != 32) return preflight(file, name + " does not contain exactly 32 bytes");
  return Secret<32>(read.span().first<32>());
}

Result<crypto::PubKey33> make_token_key(const Settings& settings,
                                        const std::filesystem::path& so_pin_file,
                                        EntropySource& entropy) {
  if (!settings.token) return Error{ErrorKind::Usage, "token is missing from the configuration"};
  if (std::error_code unused; std::filesystem::exists(settings.group, unused)) {
    const auto group = runtime::read_group_file(settings.group);
    if (!group) return group.error();
    if (!crypto::scheme_by_name((*group)->scheme().facts().name)->in_token)
      return Error{ErrorKind::Usage,
                   settings.group.string() + ": this scheme does not keep its key in a token"};
    const auto token = Token::open(*settings.token);
    if (!token) return token.error();
    const auto key = (*token)->signing_key(entropy);
    if (!key) return key.error();
    if (*key != (*group)->threshold_key())
      return other_key(*settings.token, *key, (*group)->threshold_key());
    return key;
  }
  if (!so_pin_file.empty())
    if (const Status made = Token::initialize(*settings.token, so_pin_file); !made)
      return made.error();
  const auto token = Token::open(*settings.token);
  if (!token) return token.error();
  return (*token)->ensure_signing_key(entropy);
}

Result<SignerConfig> load_config(const Settings& settings,
                                 const runtime::DaemonArguments& arguments, EntropySource& entropy,
                                 KeyProbe& probe) {
  for (const std::filesystem::path& file : {settings.group, settings.share})
    if (const Status settled = runtime::settle_file(file); !settled) return settled.error();
  auto group = runtime::read_group_file(settings.group);
  if (!group) return group.error();
  const crypto::SigningGroupPtr signing = std::move(group).value();
  auto clients = runtime::configured_clients(settings.clients, settings.cluster_id);
  if (!clients) return clients.error();
  const SignerId id(settings.name.index);
  const auto* kind = crypto::scheme_by_name(signing->scheme().facts().name);
  const int hung_code = arguments.try_again(exit_code(ErrorKind::Preflight));
  auto share = kind->in_token ? token_share(settings, *signing, hung_code, entropy, probe)
                              : sealed_share(settings, *signing, id, arguments.passphrase_fd);
  if (!share) return share.error();
  return SignerConfig{id,
                      settings.cluster_id,
                      settings.share_epoch,
                      signing,
                      std::move(share).value(),
                      Policy{runtime::wallet_script_of(*signing), settings.max_fee_sat,
                             settings.max_fee_rate_sat_per_vb, settings.max_amount_sat},
                      settings.verify_own_share,
                      std::move(clients).value()};
}

}  // namespace roulette::signer
