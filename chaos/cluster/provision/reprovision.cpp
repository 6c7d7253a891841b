// Files of a new share epoch, and the switch to them: see reprovision.h.
//
//   work/reprovision/epoch-E/   group.json, exports of signers and ledger, plan.json (written last)
//   work/signer-i/              share.epoch-E.sealed, config.epoch-E.json, config.epoch-<old>.json;
//                               of a lost one: journal.epoch-E.sqlite
//   prepared (plan.json) -> journals founded -> each config.json replaced -> done.json
#include "chaos/cluster/provision/reprovision.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "chaos/base/process/program_answer.h"
#include "chaos/cluster/provision/share_seal.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "common/base/whole_number.h"
#include "common/crypto/hash.h"
#include "common/crypto/schemes.h"
#include "common/crypto/sealed_share.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/folder_lock.h"
#include "common/runtime/group_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

Result<std::string> digest_of(const fs::path& file) {
  const auto bytes = runtime::read_whole_file(file, kMostConfigBytes);
  if (!bytes) return bytes.error();
  return to_hex(crypto::sha256(*bytes));
}

Status export_process_records(const std::string& program, const fs::path& folder,
                              const fs::path& out) {
  const std::string config = (folder / "config.json").string();
  return run_into({program, "export", "--config", config}, out);
}

std::uint32_t epoch_of(const json& config) { return config.value("share_epoch", std::uint32_t{1}); }

bool begun_and_unfinished(const fs::path& epoch) {
  return fs::exists(epoch / "plan.json") && !fs::exists(epoch / "done.json");
}

class Mover {
 public:
  Mover(const ReprovisionPlan& plan, EntropySource& entropy)
      : plan_(plan), entropy_(entropy), work_(work_of(plan.run_dir)) {}

  Result<ReprovisionReport> run() {
    for (const auto step : {&Mover::read_processes, &Mover::choose_epoch, &Mover::read_passphrases,
                            &Mover::prepare, &Mover::found_journals, &Mover::switch_over}) {
      if (const Status status = (this->*step)(); !status) return status.error();
    }
    report_.share_epoch = epoch_;
    return report_;
  }

 private:
  // ---- what is there ----

  Status read_processes() {
    std::error_code failed;
    for (const auto& entry : fs::directory_iterator(work_, failed)) {
      const std::string name = entry.path().filename().string();
      const bool signer = name.starts_with("signer-");
      if (!signer && !name.starts_with("coordinator-") && !name.starts_with("ledger-")) continue;
      if (!has_joined(entry.path())) continue;
      auto config = read_json(entry.path() / "config.json");
      if (!config) return config.error();
      if (signer) {
        if (const Status held = hold(name); !held) return held;
      }
      processes_[name] = std::move(config).value();
    }
    if (failed || processes_.empty())
      return Error{
          ErrorKind::Preflight,
          work_.string() + ": no stopped cluster found: give the run folder of `roulette up`"};
    return {};
  }

  [[nodiscard]] static std::string signer_name(std::uint16_t i) {
    return "signer-" + std::to_string(i);
  }

  // An epoch whose plan is there and which is not done is gone on with; else a new one begins.
  Status choose_epoch() {
    for (std::uint16_t i = 0; processes_.contains(signer_name(i)); ++i) {
      newest_ = std::max(newest_, epoch_of(processes_.at(signer_name(i))));
      ++n_;
    }
    lost_.insert(plan_.lost.begin(), plan_.lost.end());
    if (lost_.empty())
      return Error{ErrorKind::Usage, "--signer is missing: name each signer that lost its journal"};
    if (*lost_.rbegin() >= n_)
      return Error{ErrorKind::Usage, "there is no " + signer_name(*lost_.rbegin())};
    epoch_ = newest_;
    if (const Status settled = no_half_renewal(); !settled) return settled;
    if (!begun_and_unfinished(epoch_folder()))
      do ++epoch_;
      while (fs::exists(work_ / "renewal" / epoch_name(epoch_)));
    if (const fs::path done = epoch_folder() / "plan.json"; fs::exists(done)) return resume();
    return {};
  }

  Status read_passphrases() {
    std::set<std::uint16_t> wanted;
    for (std::uint16_t i = 0; i < n_; ++i)
      if (seal_of(processes_.at(signer_name(i))) == crypto::ShareProtection::Passphrase)
        wanted.insert(i);
    auto read = runtime::read_signer_passphrases(plan_.passphrase_fd, n_, wanted,
                                                 runtime::PassphraseUse::Opens);
    if (!read) return read.error();
    passphrases_ = std::move(read).value();
    return {};
  }
  [[nodiscard]] const runtime::Passphrase* passphrase_of(std::uint16_t signer) const {
    const auto found = passphrases_.find(signer);
    return found == passphrases_.end() ? nullptr : &found->second;
  }

  // Its shares are of two sharings, of which nothing can be dealt.
  [[nodiscard]] Status no_half_renewal() const {
    const fs::path renewal = work_ / "renewal" / epoch_name(newest_);
    if (!begun_and_unfinished(renewal)) return {};
    return Error{ErrorKind::Usage, renewal.string() +
                                       ": an earlier `roulette renew` is not finished: run it "
                                       "again with the same flags first"};
  }

  Status resume() {
    const auto planned = read_json(epoch_folder() / "plan.json");
    if (!planned) return planned.error();
    const auto lost = planned->value("lost", std::set<std::uint16_t>{});
    if (lost != lost_)
      return Error{ErrorKind::Usage, epoch_name(epoch_) + " was started for other signers (" +
                                         json(lost).dump() +
                                         ") and is not finished: name the same signers"};
    prepared_ = *planned;
    return {};
  }

  [[nodiscard]] fs::path epoch_folder() const {
    return work_ / "reprovision" / epoch_name(epoch_);
  }
  [[nodiscard]] fs::path share_file(const std::string& name) const {
    return work_ / name / ("share." + epoch_name(epoch_) + ".sealed");
  }
  [[nodiscard]] fs::path next_config(const std::string& name) const {
    return work_ / name / ("config." + epoch_name(epoch_) + ".json");
  }
  [[nodiscard]] bool moves(const std::string& name) const { return !name.starts_with("ledger-"); }

  // ---- everything of the new epoch, while the old one is in force everywhere ----

  Status prepare() {
    if (prepared_) return check_prepared();
    plan_.on_step("folder");
    if (const Status made = runtime::create_folder_durably(epoch_folder()); !made) return made;
    if (const Status dealt = deal_again(); !dealt) return dealt;
    for (const auto& [name, config] : processes_) {
      if (!moves(name)) continue;
      plan_.on_step("next config of " + name);
      if (const Status written = write_json(next_config(name), moved(name, config)); !written)
        return written;
    }
    json plan{{"share_epoch", epoch_}, {"lost", lost_}, {"files", json::object()}};
    for (const auto& file : files_of_epoch()) {
      const auto digest = digest_of(file);
      if (!digest) return digest.error();
      plan["files"][file.string()] = *digest;
    }
    plan_.on_step("plan");
    return write_json(epoch_folder() / "plan.json", plan);
  }

  [[nodiscard]] std::vector<fs::path> files_of_epoch() const {
    std::vector<fs::path> files{epoch_folder() / "group.json"};
    for (const auto& [name, config] : processes_) {
      if (moves(name)) files.push_back(next_config(name));
      if (name.starts_with("signer-")) files.push_back(share_file(name));
    }
    return files;
  }

  // A dealing belongs together: a file that is not the plan's would make shares that never sign.
  Status check_prepared() {
    for (const auto& file : files_of_epoch()) {
      const auto digest = digest_of(file);
      if (!digest) return digest.error();
      if (prepared_->at("files").value(file.string(), "") != *digest)
        return Error{ErrorKind::Corrupt,
                     file.string() + ": does not match the planned share epoch"};
    }
    return {};
  }

  Status deal_again() {
    const auto group = runtime::read_group_file(processes_.at(signer_name(0)).value("group", ""));
    if (!group) return group.error();
    const crypto::SigningGroup& old = **group;
    if (old.n() != n_)
      return Error{ErrorKind::Preflight, "the group has " + std::to_string(old.n()) +
                                             " signers, but there are " + std::to_string(n_) +
                                             " signer folders"};
    const auto* kind = crypto::scheme_by_name(old.scheme().facts().name);
    if (kind->in_token)
      return Error{
          ErrorKind::Usage,
          "the key of " + std::string(kind->facts().name) +
              " is stored in a single token: there are no other shares to restore it from"};
    for (std::uint16_t i = 0; i < n_; ++i)  // a coordinator's `token` is its API's
      if (processes_.at(signer_name(i)).contains("token"))
        return Error{ErrorKind::Usage, signer_name(i) +
                                           " keeps its share in a token, which this command cannot "
                                           "read: provision it manually (docs/cluster/keys.md)"};
    std::vector<Secret<32>> secrets;
    for (std::uint16_t i = 0; i < n_; ++i) {
      const json& config = processes_.at(signer_name(i));
      auto secret =
          open_dealt_share(config, {SignerId(i), old.id(), epoch_of(config)}, passphrase_of(i));
      if (!secret) return secret.error().with_context(signer_name(i));
      secrets.push_back(std::move(secret).value());
    }
    auto dealt = kind->refresh(crypto::keys_of(old), std::move(secrets), entropy_);
    if (!dealt) return dealt.error();
    plan_.on_step("group");
    if (const Status written =
            runtime::write_group_file(epoch_folder() / "group.json", *dealt->group);
        !written)
      return written;
    for (std::uint16_t i = 0; i < n_; ++i) {
      const crypto::ShareLabel label{SignerId(i), dealt->group->id(), epoch_};
      const auto sealed = seal_dealt_share(processes_.at(signer_name(i)), dealt->secrets[i],
                                           label, passphrase_of(i), entropy_);
      if (!sealed) return sealed.error();
      plan_.on_step("share of " + signer_name(i));
      if (const Status written =
              runtime::write_file_durably(share_file(signer_name(i)), *sealed);
          !written)
        return written;
    }
    return {};
  }

  [[nodiscard]] json moved(const std::string& name, json config) const {
    config["group"] = (epoch_folder() / "group.json").string();
    if (!name.starts_with("signer-")) return config;
    config.erase("host_key");  // of shares that the signers made: these are dealt
    config.erase("members");
    config["share"] = share_file(name).string();
    config["share_epoch"] = epoch_;
    for (const std::uint16_t lost : lost_)
      if (signer_name(lost) == name)
        config["journal"] = new_journal();
    return config;
  }
  [[nodiscard]] std::string new_journal() const {
    return "journal." + epoch_name(epoch_) + ".sqlite";
  }

  // ---- the journals that were lost ----

  Status found_journals() {
    std::vector<std::string> sources;
    std::string refused;
    for (std::uint16_t i = 0; i < n_; ++i) {
      if (lost_.contains(i)) continue;
      const fs::path out = epoch_folder() / (signer_name(i) + ".ndjson");
      plan_.on_step("export of " + signer_name(i));
      const Status exported = export_process_records(plan_.signer, work_ / signer_name(i), out);
      if (exported)
        sources.push_back(out.string());
      else
        refused += "; " + signer_name(i) + ": " + exported.error().message;
    }
    const Result<fs::path> ledger = export_ledger();
    if (!ledger) return ledger.error();
    for (const std::uint16_t lost : lost_) {
      if (const Status founded = found_journal(lost, sources, *ledger); !founded)
        return Error{founded.error().kind, founded.error().message + refused};
    }
    return {};
  }

  // Any replica's: it shows which journals went back, of signers that nobody named as well.
  Result<fs::path> export_ledger() {
    std::string refused;
    for (const auto& [name, config] : processes_) {
      if (!name.starts_with("ledger-")) continue;
      const fs::path out = epoch_folder() / (name + ".ndjson");
      const Status exported = export_process_records(plan_.ledger, work_ / name, out);
      if (exported) return out;
      refused += "; " + name + ": " + exported.error().message;
    }
    if (plan_.without_ledger) return fs::path();
    return Error{ErrorKind::Preflight,
                 "no ledger replica's database can be read, so a signer with a rolled-back journal "
                 "would not be detected; repair a replica, or continue with --without-ledger" +
                     refused};
  }

  Status found_journal(std::uint16_t lost, const std::vector<std::string>& sources,
                       const fs::path& ledger) {
    const std::string name = signer_name(lost);
    std::vector<std::string> argv{plan_.signer,         "reprovision",
                                  "--config",           next_config(name).string(),
                                  "--previous-epoch",   std::to_string(epoch_ - 1)};
    for (const std::string& source : sources) argv.insert(argv.end(), {"--from", source});
    if (ledger.empty())
      argv.emplace_back("--without-ledger");
    else
      argv.insert(argv.end(), {"--ledger", ledger.string()});
    const fs::path out = epoch_folder() / (name + ".founded.json");
    // Of an earlier try: until a signer goes over to it the old shares may have signed again.
    if (processes_.at(name).value("journal", "") != new_journal())
      if (const Status gone = remove_journal(name); !gone) return gone;
    plan_.on_step("journal of " + name);
    locks_.erase(name);  // roulette-signer takes the folder itself
    if (const Status founded = run_with_passphrase(argv, passphrase_of(lost), out); !founded)
      return founded.error().with_context(name);
    if (const Status taken = hold(name); !taken) return taken;
    std::ifstream said(out);
    std::string line;
    std::getline(said, line);
    report_.journals.push_back(line);
    return {};
  }

  Status remove_journal(const std::string& name) const {
    for (const char* part : {"-wal", "-shm", ""}) {
      std::error_code failed;
      const fs::path file = work_ / name / (new_journal() + part);
      fs::remove(file, failed);
      if (failed) return Error{ErrorKind::Io, file.string() + ": " + failed.message()};
    }
    return {};
  }

  Status hold(const std::string& name) {
    auto lock = runtime::FolderLock::take(work_ / name);
    if (!lock) return lock.error();
    locks_.emplace(name, std::move(lock).value());
    return {};
  }

  // ---- one rename a process ----

  Status switch_over() {
    for (const auto& [name, config] : processes_) {
      if (!moves(name)) continue;
      const auto next = read_json(next_config(name));
      if (!next) return next.error();
      if (config == *next) {
        // An earlier try renamed it into its place, and may not have got it to the disk.
        const Status settled = runtime::settle_file(work_ / name / "config.json");
        if (!settled) return settled;
        continue;
      }
      const fs::path kept = work_ / name / ("config." + epoch_name(epoch_ - 1) + ".json");
      plan_.on_step("old config of " + name);
      if (!fs::exists(kept))
        if (const Status written = write_json(kept, config); !written) return written;
      plan_.on_step("config of " + name);
      if (const Status written = write_json(work_ / name / "config.json", *next); !written)
        return written;
      report_.switched.push_back(name);
    }
    plan_.on_step("done");
    return write_json(epoch_folder() / "done.json", json{{"share_epoch", epoch_}});
  }

  const ReprovisionPlan& plan_;
  EntropySource& entropy_;
  fs::path work_;
  std::map<std::string, json> processes_;  // their configurations in force
  std::map<std::string, runtime::FolderLock> locks_;
  std::set<std::uint16_t> lost_;
  runtime::SignerPassphrases passphrases_;
  std::uint16_t n_ = 0;
  std::uint32_t newest_ = 0;
  std::uint32_t epoch_ = 0;
  std::optional<json> prepared_;  // the plan of an epoch that is resumed
  ReprovisionReport report_;
};

bool all_of_epoch(const json& signed_command, std::uint32_t epoch) {
  const json journals = signed_command.value("journals", json::array());
  return !journals.empty() && std::all_of(journals.begin(), journals.end(), [&](const json& head) {
    return head.value("share_epoch", 0U) == epoch;
  });
}

// The ledger applied it, so the signature was verified: t of the new shares made it. Where the log
// was trimmed the entry may be gone; what the state keeps of t signers' journals says the same:
// each head was told by a signature that was applied.
bool proves(const fs::path& ledger_export, std::uint32_t epoch, std::size_t threshold) {
  std::ifstream in(ledger_export);
  std::set<std::string> signers;
  for (std::string line; std::getline(in, line);) {
    const json object = json::parse(line, nullptr, false);
    if (!object.is_object()) continue;
    if (object.value("type", "") == "journal_head" && object.value("share_epoch", 0U) == epoch)
      signers.insert(object.value("signer", ""));
    if (object.value("type", "") != "entry") continue;
    for (const json& command : object.value("commands", json::array())) {
      if (command.value("command", "") == "signed" && command.value("outcome", "") == "applied" &&
          all_of_epoch(command, epoch))
        return true;
    }
  }
  return threshold > 0 && signers.size() >= threshold;
}

struct SignerShare {
  fs::path folder;
  fs::path in_force;
  // Each opens a share of another epoch: a host key from recovery data, which is no secret, a
  // share's key from any copy of its file.
  std::vector<fs::path> old_keys;
};
struct Shares {
  std::uint32_t epoch = 0;
  std::size_t threshold = 0;
  std::vector<SignerShare> signers;
  std::vector<fs::path> ledgers;
};

// By the file itself, not by its name, of which a file may have many: what is in force and was
// taken for an old one would be gone for ever.
Result<std::vector<fs::path>> old_shares(const SignerShare& signer) {
  std::vector<fs::path> old;
  bool there = false;
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(signer.folder)) {
    const std::string name = entry.path().filename().string();
    // ".new": a share whose writer was killed before it gave the file its name.
    const bool sealed = name.ends_with(".sealed") || name.ends_with(".sealed.new");
    if (!name.starts_with("share") || !sealed) continue;
    const bool same = fs::equivalent(entry.path(), signer.in_force, failed);
    if (failed) break;
    there = there || same;
    if (!same) old.push_back(entry.path());
  }
  if (failed || !there)
    return Error{ErrorKind::Preflight, signer.in_force.string() + ": the active share is not in " +
                                           signer.folder.string() + ": nothing was erased"};
  return old;
}

constexpr std::string_view kEpoch = "epoch-";

// The shares of a move that was begun are neither in force nor old. One before the epoch in force
// was given up: nobody goes on with it.
Status no_move_under_way(const fs::path& work, std::uint32_t in_force) {
  std::error_code none;
  for (const char* kind : {"reprovision", "renewal"}) {
    for (const auto& entry : fs::directory_iterator(work / kind, none)) {
      const fs::path& epoch = entry.path();
      if (!epoch.filename().string().starts_with(kEpoch)) continue;
      if (!begun_and_unfinished(epoch)) continue;
      const auto number =
          read_whole_number<std::uint32_t>(epoch.filename().string().substr(kEpoch.size()));
      if (number && *number < in_force) continue;
      return Error{ErrorKind::Usage,
                   epoch.string() + ": a change of share epoch is not finished: finish it first"};
    }
  }
  return {};
}

// As the configurations name them that were in force before, and those of ceremonies.
std::vector<fs::path> old_keys(const fs::path& signer, const json& in_force) {
  std::vector<fs::path> configs;
  std::error_code none;
  for (const auto& entry : fs::directory_iterator(signer, none)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with("config.epoch-") && name.ends_with(".json"))
      configs.push_back(entry.path());
  }
  for (const auto& epoch : fs::directory_iterator(signer.parent_path() / "renewal", none))
    configs.push_back(epoch.path() / (signer.filename().string() + ".json"));
  std::set<fs::path> out;
  for (const fs::path& file : configs) {
    const auto config = read_json(file);
    if (!config) continue;
    for (const char* what : {"host_key", "share_key"}) {
      const std::string key = config->value(what, "");
      if (!key.empty() && key != in_force.value(what, "")) out.insert(key);
    }
  }
  return {out.begin(), out.end()};
}

Result<Shares> shares_of(const fs::path& work) {
  Shares out;
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(work, failed)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with("ledger-")) out.ledgers.push_back(entry.path());
    if (!name.starts_with("signer-") || !has_joined(entry.path())) continue;
    const auto config = read_json(entry.path() / "config.json");
    if (!config) return config.error();
    const auto epoch = epoch_of(*config);
    if (!out.signers.empty() && epoch != out.epoch)
      return Error{
          ErrorKind::Usage,
          "the signers are in two different share epochs: finish the change of epoch first"};
    out.epoch = epoch;
    const auto group = runtime::read_group_file(config->value("group", ""));
    if (!group) return group.error();
    out.threshold = (*group)->t();
    out.signers.push_back(
        {entry.path(), config->value("share", ""), old_keys(entry.path(), *config)});
  }
  if (failed || out.signers.empty())
    return Error{
        ErrorKind::Preflight,
        work.string() + ": no stopped cluster found: give the run folder of `roulette up`"};
  return out;
}

}  // namespace

Result<std::vector<std::string>> retire_old_shares(const ReprovisionPlan& plan) {
  const fs::path work = work_of(plan.run_dir);
  const auto shares = shares_of(work);
  if (!shares) return shares.error();
  if (const Status moved = no_move_under_way(work, shares->epoch); !moved) return moved.error();
  bool proven = false;
  for (const fs::path& ledger : shares->ledgers) {
    const fs::path out = work / "reprovision" / (ledger.filename().string() + ".proof.ndjson");
    if (const Status made = runtime::create_folder_durably(out.parent_path()); !made)
      return made.error();
    proven = proven || (export_process_records(plan.ledger, ledger, out).ok() &&
                        proves(out, shares->epoch, shares->threshold));
  }
  if (!proven)
    return Error{ErrorKind::Refused, "no ledger replica has recorded a signature of share epoch " +
                                         std::to_string(shares->epoch) +
                                         ", so nothing was erased: make a payment first"};
  std::map<fs::path, std::vector<fs::path>> old;  // by folder; all are known before one goes
  for (const SignerShare& signer : shares->signers) {
    auto found = old_shares(signer);
    if (!found) return found.error();
    for (const fs::path& key : signer.old_keys)
      if (fs::exists(key)) found->push_back(key);
    for (const fs::path& file : *found) old[file.parent_path()].push_back(file);
  }
  std::vector<std::string> gone;
  for (const auto& [folder, files] : old) {
    for (const fs::path& file : files) {
      std::error_code failed;
      if (!fs::remove(file, failed))
        return Error{ErrorKind::Io, file.string() + ": " + failed.message()};
      gone.push_back(file.string());
    }
    if (const Status synced = runtime::sync_folder(folder); !synced) return synced.error();
  }
  return gone;
}

Result<ReprovisionReport> reprovision(const ReprovisionPlan& plan, EntropySource& entropy) {
  return Mover(plan, entropy).run();
}

}  // namespace roulette::chaos::cluster
