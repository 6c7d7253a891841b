// Finds the public files of ceremonies by their names, in any layout: see key_history.h.
#include <algorithm>

#include "chaos/cluster/ceremony/key_history.h"
#include "common/runtime/config_file.h"
#include "common/runtime/key_proof_file.h"
#include "common/runtime/members_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxSearchedFiles = 1'000'000;

Error not_collected(const fs::path& path, const std::string& why) {
  return {ErrorKind::Preflight, path.string() + ": " + why};
}

class CeremonyCollector {
 public:
  Result<KeyHistory> collect(const fs::path& folder) {
    if (const Status searched = search(folder); !searched)
      return Error{ErrorKind::Preflight, searched.error().message};
    if (proofs_.empty())
      return not_collected(folder,
                           "it contains no key-proof.json. A dealt key has no ceremony until it is "
                           "renewed; otherwise, copy that file from the ceremony's coordinator");
    for (const fs::path& path : proofs_) {
      if (const Status added = add_proof(path); !added) return added.error();
    }
    return history_;
  }

 private:
  Status search(const fs::path& folder) {
    std::error_code error;
    for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error)) {
      if (++searched_ > kMaxSearchedFiles)
        return not_collected(folder, "over a million files: name the folder of one cluster");
      std::error_code gone;  // the cluster may be running
      const bool descend =
          fs::is_directory(i->symlink_status(gone)) && i->path().filename() != "secrets";
      if (!descend && !i->is_regular_file(gone)) continue;
      if (Status read = descend ? search(i->path()) : add_file(i->path()); !read) return read;
    }
    return error ? not_collected(folder, error.message()) : Status{};
  }

  Status add_file(const fs::path& path) {
    const std::string name = path.filename();
    if (name == "key-proof.json") proofs_.insert(path);
    if (name == "members.json") return add_members(path);
    if (name == "config.json" && path.parent_path().filename().string().starts_with("signer-"))
      return add_configuration(path);
    if (!name.starts_with(runtime::kRestoreReceiptPrefix) || !name.ends_with(".json")) return {};
    const auto receipt = runtime::read_restore_receipt(path);
    if (!receipt) return receipt.error();
    history_.restores.insert(*receipt);
    return {};
  }

  Status add_members(const fs::path& path) {
    const auto plan = runtime::read_members_file(path);
    if (!plan) return plan.error();
    if (std::ranges::count(plans_, *plan) == 0) plans_.push_back(*plan);
    return check_epoch(path, plan->renews ? plan->renews->share_epoch : 1);
  }

  Status add_configuration(const fs::path& path) {
    auto file = runtime::ConfigFile::load(path);
    if (!file) return file.error();
    runtime::ConfigObject root = file->root();
    // An invalid value reads as 0.
    const std::int64_t epoch =
        root.has("share_epoch") ? root.integer("share_epoch", 0, UINT32_MAX) : 1;
    history_.configured_epochs.insert(static_cast<std::uint32_t>(epoch));
    return check_epoch(path, epoch);
  }

  static Status check_epoch(const fs::path& path, std::int64_t epoch) {
    if (epoch >= 1 && epoch <= kMaxShareEpoch) return {};
    return not_collected(path, "share_epoch must be 1 to " + std::to_string(kMaxShareEpoch));
  }

  // A proof does not name its share epoch. Where several members files fit, because host keys were
  // used again, the one beside it decides.
  Result<crypto::KeyPlan> plan_for(const fs::path& path, const crypto::KeyProof& proof) const {
    const std::string kept = to_hex(proof.kept);
    std::vector<crypto::KeyPlan> fitting;
    for (const crypto::KeyPlan& plan : plans_) {
      const bool named = kept.find(to_hex(plan.params.host_keys.front())) != std::string::npos;
      if (named && crypto::proven_group(plan, proof)) fitting.push_back(plan);
    }
    if (fitting.empty())
      return not_collected(path,
                           "it does not verify with any members.json here: it is damaged, or the "
                           "members file of its ceremony is missing");
    if (fitting.size() == 1) return fitting.front();
    auto beside = runtime::read_members_file(path.parent_path() / "members.json");
    if (beside && std::ranges::count(fitting, *beside) > 0) return beside;
    return not_collected(path, "several members files fit: put its own members.json beside it");
  }

  Status add_proof(const fs::path& path) {
    const auto proof = runtime::read_key_proof(path);
    if (!proof) return Error{ErrorKind::Preflight, proof.error().message};
    const Result<crypto::KeyPlan> plan = plan_for(path, *proof);
    if (!plan) return plan.error();
    const crypto::PubKey33 key = crypto::proven_group(*plan, *proof)->threshold_key();
    if (history_.ceremonies.empty()) history_.key = key;
    if (key != history_.key)
      return not_collected(path, "it is of another key than " + proofs_.begin()->string() +
                                     ": name the folder of one cluster");
    const std::uint32_t epoch = plan->renews ? plan->renews->share_epoch : 1;
    if (history_.ceremonies.try_emplace(epoch, *proof).first->second.kept == proof->kept) return {};
    return not_collected(path, "another ceremony also has share epoch " + std::to_string(epoch) +
                                   ": put the members.json of each ceremony beside its proof");
  }

  std::size_t searched_ = 0;
  std::vector<crypto::KeyPlan> plans_;
  std::set<fs::path> proofs_;
  KeyHistory history_;
};

}  // namespace

Result<KeyHistory> collect_ceremonies(const fs::path& folder) {
  return CeremonyCollector().collect(folder);
}

}  // namespace roulette::chaos::cluster
