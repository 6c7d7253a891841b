// See restore.h.
#include "signer/app/restore.h"

#include <cstdio>
#include <ctime>
#include <string>
#include <utility>

#include "common/crypto/schnorr.h"
#include "common/crypto/sealed_share.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_log.h"
#include "common/runtime/group_file.h"
#include "common/runtime/members_file.h"
#include "common/runtime/restore_receipt.h"
#include "signer/app/journal_records.h"
#include "signer/app/key_material.h"
#include "signer/app/own_secrets.h"
#include "signer/core/lost_share.h"

namespace roulette::signer {
namespace {

namespace fs = std::filesystem;

Error refuse(const fs::path& file, const std::string& what) {
  return Error{ErrorKind::Refused, file.string() + ": " + what};
}

class Restoring {
 public:
  Restoring(const Settings& settings, fs::path recovery, const runtime::Passphrase* passphrase,
            EntropySource& entropy)
      : settings_(settings),
        recovery_(recovery.empty() ? settings.folder / kRecoveryFile : std::move(recovery)),
        passphrase_(passphrase),
        entropy_(entropy) {}

  Status run() {
    if (const Status checked = check_settings(); !checked) return checked;
    auto found = find();
    if (!found) return found.error();
    const auto has_group = holds_group(*found->group);
    if (!has_group) return has_group.error();
    const auto has_share = holds_share(*found);
    if (!has_share) return has_share.error();
    if (!*has_share)
      if (const Status written = write_share(*found); !written) return written;
    if (!*has_group)
      if (const Status written = runtime::write_group_file(settings_.group, *found->group);
          !written)
        return written;
    if (!*has_share)
      if (const Status written = write_receipt(*found); !written)
        return written.error().with_context("the share was restored, but has no receipt");
    return tell(*found->group, *has_share);
  }

 private:
  [[nodiscard]] Status check_settings() const {
    const auto missing = [](const char* what) {
      return Error{ErrorKind::Usage, std::string(what) +
                                         " is missing from the configuration: only a share from "
                                         "distributed key generation can be restored"};
    };
    if (settings_.host_key.empty()) return missing("host_key");
    if (settings_.members.empty()) return missing("members");
    if (settings_.share.empty()) return missing("share");
    return {};
  }

  Result<FoundShare> find() {
    auto plan = runtime::read_members_file(settings_.members);
    if (!plan) return plan.error();
    if (std::error_code unused; !fs::exists(settings_.host_key, unused))
      return Error{ErrorKind::Preflight,
                   settings_.host_key.string() +
                       ": the host key is missing: restore it from a backup, or have the other "
                       "signers create a new share: `roulette renew RUN_DIR --lost " +
                       std::to_string(settings_.name.index) + "`"};
    const auto host_key = read_host_key(settings_, passphrase_);
    if (!host_key) return host_key.error();
    seal_ = host_key->seal;
    if (const Status fits = check_seal(settings_, seal_, passphrase_ != nullptr); !fits)
      return fits.error();
    const auto data = runtime::read_whole_file(recovery_, kMostRecoveryBytes);
    if (!data)
      return Error{ErrorKind::Preflight,
                   "the recovery data: " + data.error().message +
                       ": copy it from another member (all copies are identical)"};
    if (const Status read = read_journal(); !read) return read.error();
    auto found = find_share({SignerId(settings_.name.index), settings_.cluster_id, *plan},
                            host_key->secret, *data, journal_);
    if (!found) return found.error().with_context(recovery_.string());
    const std::uint32_t epoch = plan->renews ? plan->renews->share_epoch : Settings().share_epoch;
    if (settings_.share_epoch == epoch) return found;
    return Error{ErrorKind::Usage, "share_epoch is " + std::to_string(settings_.share_epoch) +
                                       " in the configuration, but " + std::to_string(epoch) +
                                       " in " + settings_.members.string()};
  }

  // One that is not there is an empty one: find_share() says what follows.
  Status read_journal() {
    std::error_code failed;
    const bool there = fs::exists(settings_.journal_file(), failed);
    if (failed)
      return Error{ErrorKind::Io, settings_.journal_file().string() + ": " + failed.message()};
    if (!there) return {};
    auto journal = runtime::Journal::open({.path = settings_.journal_file(),
                                           .format = kJournalFormat,
                                           .must_exist = true,
                                           .read_only = true});
    if (!journal) return journal.error();
    auto records = load_records(**journal);
    if (!records) return records.error().with_context(settings_.journal_file().string());
    journal_ = std::move(records).value();
    return {};
  }

  // Each: whether the file is there, and says this.
  Result<bool> holds_group(const crypto::SigningGroup& group) const {
    if (const Status settled = runtime::settle_file(settings_.group); !settled)
      return settled.error();
    if (std::error_code unused; !fs::exists(settings_.group, unused)) return false;
    const std::string remedy =
        "use the recovery data of the active group, or move this file away and run this again";
    const auto there = runtime::read_group_file(settings_.group);
    if (!there) return refuse(settings_.group, "is not a valid group file: " + remedy);
    if (runtime::group_to_json(**there) == runtime::group_to_json(group)) return true;
    return refuse(settings_.group, "belongs to different shares than the recovery data: " + remedy);
  }

  Result<bool> holds_share(const FoundShare& found) const {
    const auto sealed = runtime::read_if_there(settings_.share, crypto::kSealedShareSize + 1);
    if (!sealed) return sealed.error();
    if (sealed->empty()) return false;
    const auto there = open_share(settings_, label_of(*found.group), passphrase_);
    const std::string remedy = ": move it away, and run this again";
    if (!there)
      return refuse(settings_.share, "a share already exists and cannot be decrypted (" +
                                         there.error().message + ")" + remedy);
    const auto now = crypto::public_key(*there), before = crypto::public_key(found.secret);
    if (now && before && *now == *before) return true;
    return refuse(settings_.share, "a different share already exists" + remedy);
  }

  [[nodiscard]] crypto::ShareLabel label_of(const crypto::SigningGroup& group) const {
    return {SignerId(settings_.name.index), group.id(), settings_.share_epoch};
  }

  Status write_share(const FoundShare& found) {
    if (const Status made = make_share_key(settings_, seal_, entropy_); !made) return made;
    const auto sealed =
        seal_own_share(settings_, seal_, found.secret, label_of(*found.group), entropy_);
    if (!sealed) return sealed.error();
    return runtime::write_file_durably(settings_.share, *sealed);
  }

  // Last, so that no receipt exists for a share that was not stored.
  Status write_receipt(const FoundShare& found) {
    runtime::RestoreReceipt receipt{std::time(nullptr), settings_.name.index,
                                    settings_.share_epoch};
    ByteArray<32> aux{};
    entropy_.fill(aux);
    const auto signature = crypto::schnorr_sign(found.secret, receipt.message(), aux);
    if (!signature) return signature.error();
    receipt.signature = *signature;
    return runtime::write_restore_receipt(settings_.folder, receipt);
  }

  [[nodiscard]] Status tell(const crypto::SigningGroup& group, bool was_there) const {
    runtime::EventFields fields;
    fields.add("signer", settings_.name.text())
        .add("share_epoch", settings_.share_epoch)
        .add_hex("group", group.id())
        .add("was_there", was_there)
        .add("journal_length", journal_.size())
        .add_hex("journal_head", journal_.back().head);
    std::printf("%s\n", fields.object().c_str());
    if (std::fflush(stdout) == 0) return {};
    return Error{ErrorKind::Io, "the result cannot be printed"};
  }

  const Settings& settings_;
  const fs::path recovery_;
  const runtime::Passphrase* passphrase_;
  EntropySource& entropy_;
  Seal seal_;
  std::vector<Record> journal_;
};

}  // namespace

Status restore_share(const Settings& settings, const fs::path& recovery,
                     const runtime::Passphrase* passphrase, EntropySource& entropy) {
  return Restoring(settings, recovery, passphrase, entropy).run();
}

}  // namespace roulette::signer
