// See reseal.h.
#include "signer/app/reseal.h"

#include <cstdio>
#include <optional>
#include <utility>
#include <vector>

#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "signer/app/key_material.h"

namespace roulette::signer {
namespace {

namespace fs = std::filesystem;
using crypto::ShareProtection;

struct OpenedFile {
  fs::path path;
  Secret<32> secret;
  std::optional<crypto::ShareLabel> label;  // none: the host key
  bool done = false;                        // it has the new seal already
};

// Where the file really is: replacing a symbolic link would leave the old seal on the disk. Empty
// if there is no such file.
Result<fs::path> real_path_of(const fs::path& file) {
  std::error_code failed;
  const fs::path real = fs::exists(file, failed) ? fs::canonical(file, failed) : fs::path();
  if (failed) return Error{ErrorKind::Preflight, file.string() + ": " + failed.message()};
  return real;
}

class Resealer {
 public:
  Resealer(const Settings& settings, const ResealOrder& order, EntropySource& entropy)
      : settings_(settings), order_(order), entropy_(entropy) {}

  Status run() {
    for (const auto step : {&Resealer::check_settings, &Resealer::open_host_key,
                            &Resealer::open_own_share, &Resealer::write_files})
      if (const Status done = (this->*step)(); !done) return done;
    report_old_secrets();
    return {};
  }

 private:
  Status check_settings() {
    const auto missing = [](const char* key) {
      return Error{ErrorKind::Usage, std::string(key) + " is missing from the configuration"};
    };
    if (order_.to.kind == ShareProtection::Token && !settings_.token) return missing("token");
    if (order_.to.kind == ShareProtection::KeyFile && settings_.share_key.empty())
      return missing("share_key");
    return settings_.share.empty() ? Status(missing("share")) : Status();
  }

  Status open_host_key() {
    const auto path = real_path_of(settings_.host_key);
    if (!path) return path.error();
    if (path->empty()) return {};
    auto with_new = read_host_key(settings_, order_.to.passphrase);
    const bool done = with_new && with_new->seal.kind == order_.to.kind;
    auto key = with_new || order_.current == nullptr ? std::move(with_new)
                                                     : read_host_key(settings_, order_.current);
    if (!key) return explained(key.error(), *path);
    files_.push_back({*path, std::move(key->secret), std::nullopt, done});
    return {};
  }

  // A signer has a host key and no share before its ceremony, and before `restore`.
  Status open_own_share() {
    const auto path = real_path_of(settings_.share);
    if (!path) return path.error();
    if (path->empty() && !files_.empty()) {
      say(settings_.share.string() +
          ": there is no share yet; it will be sealed as the host key is");
      return {};
    }
    const auto kind = protection_of(settings_.share);
    if (!kind) return kind.error();
    const auto group = runtime::read_group_file(settings_.group);
    if (!group) return group.error();
    const crypto::ShareLabel label{SignerId(settings_.name.index), (*group)->id(),
                                   settings_.share_epoch};
    auto with_new = open_share(settings_, label, order_.to.passphrase);
    const bool done = with_new && *kind == order_.to.kind;
    const bool try_current =
        !with_new && *kind == ShareProtection::Passphrase && order_.current != nullptr;
    auto share = try_current ? open_share(settings_, label, order_.current) : std::move(with_new);
    if (!share) return explained(share.error(), *path);
    files_.push_back({*path, std::move(share).value(), label, done});
    return {};
  }

  [[nodiscard]] Error explained(const Error& error, const fs::path& file) const {
    const auto kind = protection_of(file);
    if (order_.current != nullptr || !kind || *kind != ShareProtection::Passphrase) return error;
    return Error{ErrorKind::Preflight,
                 file.string() + ": is sealed with a passphrase: give it with --passphrase-fd N"};
  }

  Status write_files() {
    for (const OpenedFile& file : files_) {
      // The old secret is thrown away after this answer, so the new file must be there for good.
      const Status written = file.done ? runtime::settle_file(file.path) : write(file);
      if (!written) return written;
      say(file.path.string() +
          (file.done ? ": is already sealed this way" : ": is now sealed with the new secret"));
    }
    return {};
  }

  Status write(const OpenedFile& file) {
    if (!order_.so_pin_file.empty() && !std::exchange(token_made_, true))
      if (const Status made = Token::initialize(*settings_.token, order_.so_pin_file); !made)
        return made;
    if (const Status made = make_share_key(settings_, order_.to, entropy_); !made) return made;
    if (!file.label) return write_host_key(settings_, file.path, order_.to, file.secret, entropy_);
    const auto sealed = seal_own_share(settings_, order_.to, file.secret, *file.label, entropy_);
    if (!sealed) return sealed.error();
    return runtime::write_file_durably(file.path, *sealed);
  }

  void report_old_secrets() const {
    if (order_.to.kind != ShareProtection::KeyFile && !settings_.share_key.empty())
      say("remove share_key from the configuration, and erase " + settings_.share_key.string());
    if (order_.to.kind == ShareProtection::Passphrase && settings_.token)
      say("remove token from the configuration");
    say("older copies of these files still open with the old secret: replace your backups");
  }

  void say(const std::string& what) const {
    std::fprintf(stderr, "%s: %s\n", settings_.name.text().c_str(), what.c_str());
  }

  const Settings& settings_;
  const ResealOrder& order_;
  EntropySource& entropy_;
  std::vector<OpenedFile> files_;  // the host key first: a sealed share beside it would mislead
  bool token_made_ = false;
};

}  // namespace

Status reseal(const Settings& settings, const ResealOrder& order, EntropySource& entropy) {
  return Resealer(settings, order, entropy).run();
}

}  // namespace roulette::signer
