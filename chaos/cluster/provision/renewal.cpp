// See renewal.h.
//
//   work/renewal/epoch-E/   plan.json; members.json; <process>.json and folder <process>/ of the
//                           ceremony; group.json; exports; done.json
//   work/signer-i/          share.epoch-E.sealed; config.epoch-<old>.json; of a lost one
//                           journal.epoch-E.sqlite
//   plan -> ceremony (group.json) -> signers that have shares and coordinators go over ->
//   who has none (lost it, replaces somebody, joins) -> done
#include "chaos/cluster/provision/renewal.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/exit_code.h"
#include "chaos/cluster/plan/process_role.h"
#include "chaos/cluster/provision/new_member.h"
#include "chaos/cluster/provision/process_of_folder.h"
#include "chaos/cluster/provision/share_seal.h"
#include "chaos/cluster/target/ceremony.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/cluster/target/soft_token.h"
#include "chaos/cluster/target/token_command.h"
#include "common/crypto/dealer.h"
#include "common/crypto/schemes.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/runtime/members_file.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

std::string signer_name(std::uint16_t i) {
  return ProcessName{Role::Signer, i}.text();
}

// As they were typed.
std::string flags_of(const json& wish) {
  std::string out;
  for (const auto& lost : wish.value("lost", std::vector<std::uint16_t>()))
    out += " --lost " + std::to_string(lost);
  for (const auto& gone : wish.value("replaced", std::vector<std::uint16_t>()))
    out += " --replace " + std::to_string(gone);
  if (const auto n = wish.value("signers", 0); n > 0) out += " --signers " + std::to_string(n);
  if (const auto t = wish.value("threshold", 0); t > 0) out += " --threshold " + std::to_string(t);
  return out.empty() ? "no flags" : out.substr(1);
}

class Renewer {
 public:
  explicit Renewer(const RenewalPlan& plan) : plan_(plan), work_(work_of(plan.run_dir)) {}

  Result<RenewalReport> run() {
    for (const auto step :
         {&Renewer::read_processes, &Renewer::read_seals, &Renewer::choose_epoch,
          &Renewer::meet_members, &Renewer::make_shares, &Renewer::go_over, &Renewer::bring_in}) {
      if (const Status status = (this->*step)(); !status) return status.error();
    }
    plan_.on_step("done");
    const Status done = write_json(folder() / "done.json", json{{"share_epoch", epoch_}});
    if (!done) return done.error();
    report_.share_epoch = epoch_;
    return report_;
  }

 private:
  // ---- what is there ----

  Status read_processes() {
    std::error_code failed;
    for (const auto& entry : fs::directory_iterator(work_, failed)) {
      const std::string name = entry.path().filename().string();
      const bool moves = has_role(name, Role::Signer) || has_role(name, Role::Coordinator);
      if (!moves && !has_role(name, Role::Ledger)) continue;
      if (!has_joined(entry.path())) continue;
      auto config = read_json(entry.path() / "config.json");
      if (!config) return config.error();
      configs_[name] = std::move(config).value();
      const Status right = set_token_right(work_.parent_path() / "secrets", name);
      if (!right) return right;
    }
    if (failed || !configs_.contains("coordinator-0"))
      return Error{ErrorKind::Preflight,
                   work_.string() + ": no cluster found: give the run folder of `roulette up`"};
    if (const Status come_back = check_restarts(); !come_back) return come_back;
    while (configs_.contains(signer_name(n_))) ++n_;
    shareless_.insert(plan_.lost.begin(), plan_.lost.end());
    shareless_.insert(plan_.replaced.begin(), plan_.replaced.end());
    if (!shareless_.empty() && *shareless_.rbegin() >= n_)
      return usage_error("there is no " + signer_name(*shareless_.rbegin()));
    if (plan_.signers.value_or(n_) < n_)
      return usage_error("--signers " + std::to_string(*plan_.signers) + ": the cluster has " +
                         std::to_string(n_) +
                         ", and this command cannot remove signers (see docs/cluster/keys.md)");
    return {};
  }

  // A new share has the kind of seal that the old one had; that of a signer who joins, signer 0's.
  Status read_seals() {
    const std::uint16_t signers = plan_.signers.value_or(n_);
    std::set<std::uint16_t> wanted;
    for (std::uint16_t i = 0; n_ > 0 && i < signers; ++i) {
      const auto seal = seal_of(configs_.at(signer_name(i < n_ ? i : std::uint16_t{0})));
      seals_[signer_name(i)] = seal;
      if (seal == crypto::ShareProtection::Passphrase) wanted.insert(i);
    }
    // A mistyped passphrase fails at a share in force, but would seal that of a signer without one.
    const bool all_checked = shareless_.empty() && signers == n_;
    auto read = runtime::read_signer_passphrases(
        plan_.passphrase_fd, signers, wanted,
        all_checked ? runtime::PassphraseUse::Opens : runtime::PassphraseUse::Seals);
    if (!read) return read.error();
    for (auto& [signer, passphrase] : *read)
      passphrases_.emplace(signer_name(signer), std::move(passphrase));
    return {};
  }
  [[nodiscard]] const runtime::Passphrase* passphrase_of(const std::string& name) const {
    const auto found = passphrases_.find(name);
    return found == passphrases_.end() ? nullptr : &found->second;
  }

  // Each process is stopped once: nothing is, where nobody starts it again.
  Status check_restarts() {
    runs_ = plan_.restart || std::any_of(configs_.begin(), configs_.end(), [&](const auto& one) {
              return !has_role(one.first, Role::Ledger) && process_of_folder(work_ / one.first);
            });
    if (!runs_ || plan_.restart) return {};
    const auto up = read_json(work_ / "up.json");
    if (!up) return Error{ErrorKind::Preflight, plan_.run_dir + ": the cluster is not ready yet"};
    if (up->value("restarts", true)) return {};
    return Error{ErrorKind::Preflight,
                 plan_.run_dir +
                     ": this cluster does not restart its processes (--no-restart): stop all "
                     "signers and coordinators, run this, and start them again"};
  }

  [[nodiscard]] std::uint32_t epoch_of(const std::string& name) const {
    return configs_.at(name).value("share_epoch", std::uint32_t{1});
  }
  [[nodiscard]] fs::path renewals() const { return work_ / "renewal"; }
  [[nodiscard]] fs::path folder() const { return renewals() / epoch_name(epoch_); }
  [[nodiscard]] json wish() const {
    json out{{"lost", std::set(plan_.lost.begin(), plan_.lost.end())},
             {"threshold", plan_.threshold.value_or(0)}};
    if (!plan_.replaced.empty())
      out["replaced"] = std::set(plan_.replaced.begin(), plan_.replaced.end());
    if (plan_.signers) out["signers"] = *plan_.signers;
    return out;
  }

  // One whose shares some process uses already is finished, whatever is asked for now. Before that
  // another epoch begins: nobody signs with the one that was given up, and who copied its files
  // since would have a share of what was to be made now.
  Status choose_epoch() {
    std::uint32_t in_force = 0;
    for (std::uint16_t i = 0; i < n_; ++i) in_force = std::max(in_force, epoch_of(signer_name(i)));
    epoch_ = in_force;
    if (const auto begun = read_json(folder() / "plan.json");
        begun && !fs::exists(folder() / "done.json")) {
      if (begun->at("wish") != wish())
        return usage_error(epoch_name(epoch_) + " was started with " + flags_of(begun->at("wish")) +
                           " and is in use: run this again with the same flags");
      old_group_ = begun->at("old_group").get<std::string>();
      return {};
    }
    const fs::path dealing = work_ / "reprovision" / epoch_name(epoch_);
    if (fs::exists(dealing / "plan.json") && !fs::exists(dealing / "done.json"))
      return usage_error(dealing.string() +
                         ": an earlier `roulette reprovision` is not finished: finish it first");
    old_group_ = configs_.at("coordinator-0").value("group", "");
    if (const Status fits = check_wish(); !fits) return fits;
    do ++epoch_;
    while (epoch_taken(work_, epoch_));
    plan_.on_step("plan");
    if (const Status made = runtime::create_folder_durably(folder()); !made) return made;
    return write_json(folder() / "plan.json", json{{"wish", wish()}, {"old_group", old_group_}});
  }

  // Before an epoch is begun: one that can never end would be in the way of --retire.
  [[nodiscard]] Status check_wish() const {
    const auto group = runtime::read_group_file(old_group_);
    if (!group) return group.error();
    const std::uint16_t t = (*group)->t();
    const std::uint16_t next = plan_.signers.value_or(n_);
    Status fits = crypto::check_quorum_shape(plan_.threshold.value_or(t), next);
    if (fits) fits = crypto::check_succession((*group)->n(), next);
    if (!fits) return fits;
    if (!crypto::shares_one_key((*group)->scheme().facts().name))
      return usage_error("only frost and frost-tr shares can be renewed; this cluster uses " +
                         std::string((*group)->scheme().facts().name));
    for (std::uint16_t i = 0; i < n_; ++i) {
      const std::string name = signer_name(i);
      if (configs_.at(name).value("format", "") == "roulette-own-signer")
        return usage_error(name +
                           " is an external program (--signer), which cannot renew its share");
    }
    if (n_ - shareless_.size() >= t) return {};
    return Error{ErrorKind::Preflight, "too few signers have a share of the key: " +
                                           std::to_string(n_ - shareless_.size()) +
                                           ", and the threshold is " + std::to_string(t)};
  }

  // Who joins, and who takes the number of one that goes: as the others, with a certificate of its
  // own. Before the first of them is started one configuration of each stands in this epoch's
  // folder.
  Status meet_members() {
    const auto group = runtime::read_group_file(old_group_);
    if (!group) return group.error();
    n_ = plan_.signers.value_or(n_);
    for (std::uint16_t i = (*group)->n(); i < n_; ++i) shareless_.insert(i);
    for (const std::uint16_t i : shareless_) {
      const std::string name = signer_name(i);
      const bool joins = i >= (*group)->n();
      if (!joins && std::count(plan_.replaced.begin(), plan_.replaced.end(), i) == 0) continue;
      plan_.on_step("files of " + name);
      auto made = make_member({{Role::Signer, i}, work_, folder() / (name + ".joins.json"), epoch_},
                              configs_.at(joins ? signer_name(0) : name));
      if (!made) return made.error().with_context(name);
      newcomers_[name] = std::move(made).value();
      configs_.try_emplace(name, newcomers_.at(name));
    }
    return {};
  }

  // ---- the ceremony, beside what runs ----

  [[nodiscard]] fs::path share_file(const std::string& name) const {
    return work_ / name / ("share." + epoch_name(epoch_) + ".sealed");
  }
  [[nodiscard]] fs::path secret_file(const std::string& name, const char* what) const {
    return work_.parent_path() / "secrets" / (name + "." + epoch_name(epoch_) + "." + what);
  }
  [[nodiscard]] fs::path group_file(const std::string& name) const {
    return folder() / (name + ".group.json");
  }
  [[nodiscard]] fs::path kept_config(const std::string& name) const {
    return work_ / name / ("config." + epoch_name(epoch_of(name)) + ".json");
  }

  Status make_shares() {
    if (fs::exists(folder() / "group.json")) return {};  // written last, when all have theirs
    const auto group = runtime::read_group_file(old_group_);
    if (!group) return group.error();
    const auto ports = runtime::free_ports(n_ + 1U);
    if (!ports) return ports.error();
    crypto::KeyPlan keys;
    keys.scheme = (*group)->scheme().facts().name;
    keys.params.t = plan_.threshold.value_or((*group)->t());
    keys.renews = crypto::Renewed{crypto::keys_of(**group).threshold_key, epoch_};
    std::vector<CeremonyProcess> processes;
    json addresses = json::array();
    for (std::uint16_t i = 0; i < n_; ++i) {
      const std::string name = signer_name(i), address = address_at((*ports)[i]);
      if (const Status written = write_part(name, address); !written) return written;
      const auto key = host_key_of(name);
      if (!key) return key.error();
      keys.params.host_keys.push_back(*key);
      addresses.push_back({{"name", name}, {"address", address}});
      processes.push_back(part(plan_.signer, name));
    }
    plan_.on_step("members");
    if (const Status written = runtime::write_members_file(members_file(), keys); !written)
      return written;
    if (const Status written = write_carrier(addresses, address_at(ports->back())); !written)
      return written;
    processes.push_back(part(plan_.coordinator, "coordinator-0"));
    plan_.on_step("ceremony");
    std::vector<runtime::PassphrasePipe> pipes;
    for (CeremonyProcess& process : processes) {
      const runtime::Passphrase* passphrase = passphrase_of(process.name);
      if (passphrase == nullptr) continue;
      auto pipe = runtime::PassphrasePipe::open(*passphrase);
      if (!pipe) return pipe.error();
      process.passphrase_fd = pipes.emplace_back(std::move(pipe).value()).fd();
    }
    return run_ceremony(processes, keys);
  }

  static std::string address_at(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
  [[nodiscard]] fs::path members_file() const { return folder() / "members.json"; }
  [[nodiscard]] fs::path part_config(const std::string& name) const {
    return folder() / (name + ".json");
  }
  // A command of a process' own, which finds its token where its share is sealed in one.
  [[nodiscard]] std::vector<std::string> own(const std::string& name,
                                             const std::vector<std::string>& argv) const {
    if (!in_token(name)) return argv;
    const fs::path token = softhsm_config(work_.parent_path() / "secrets", name);
    return beside_signer(work_ / name, {"SOFTHSM2_CONF=" + token.string()}, argv);
  }
  // A coordinator's `token` is its API's.
  [[nodiscard]] bool in_token(const std::string& name) const {
    return has_role(name, Role::Signer) && configs_.at(name).contains("token");
  }
  [[nodiscard]] CeremonyProcess part(const std::string& program, const std::string& name) const {
    return {name, own(name, {program, "ceremony", "--config", part_config(name).string()}),
            folder() / (name + ".log")};
  }

  // A signer's configuration of the ceremony: as the one in force, but for what is new.
  Status write_part(const std::string& name, const std::string& address) {
    json config = configs_.at(name);
    if (has_joined(work_ / name)) {
      plan_.on_step("old config of " + name);
      if (const Status kept = write_json(kept_config(name), config); !kept) return kept;
    }
    config["folder"] = (folder() / name).string();
    config["listen"] = address;
    config["group"] = group_file(name).string();
    config["members"] = members_file().string();
    config["share"] = share_file(name).string();
    config["share_epoch"] = epoch_;
    config.erase("share_key");
    if (seals_.at(name) == crypto::ShareProtection::KeyFile)
      config["share_key"] = secret_file(name, "share-key").string();
    config["host_key"] = secret_file(name, "host-key").string();
    if (!is_shareless(name)) config["renews"] = kept_config(name).string();
    take_identity(name, config);
    return write_json(part_config(name), config);
  }
  [[nodiscard]] bool is_shareless(const std::string& name) const {
    return std::any_of(shareless_.begin(), shareless_.end(),
                       [&](std::uint16_t one) { return signer_name(one) == name; });
  }
  void take_identity(const std::string& name, json& config) const {
    const auto newcomer = newcomers_.find(name);
    if (newcomer == newcomers_.end()) return;
    for (const char* key : {"cert", "key"}) config[key] = newcomer->second.at(key);
  }

  Result<crypto::PubKey33> host_key_of(const std::string& name) {
    const fs::path output = folder() / (name + ".host-key.json");
    plan_.on_step("host key of " + name);
    const Status made = run_with_passphrase(
        own(name, {plan_.signer, "make-host-key", "--config", part_config(name).string()}),
        passphrase_of(name), output);
    if (!made) return made.error().with_context(name);
    const auto read = read_json(output);
    const auto key = read ? array_from_hex<33>(read->value("host_key", "")) : std::nullopt;
    if (!key) return Error{ErrorKind::Internal, output.string() + ": contains no host key"};
    return *key;
  }

  Status write_carrier(const json& signers, const std::string& address) {
    json config = configs_.at("coordinator-0");
    config["folder"] = (folder() / "coordinator-0").string();
    config["listen"] = address;
    config["signers"] = signers;
    config["members"] = members_file().string();
    config["group"] = (folder() / "group.json").string();
    config["renews"] = old_group_;
    return write_json(part_config("coordinator-0"), config);
  }

  // ---- one process after the other ----

  // The old shares sign until fewer than their threshold are left, the new ones from theirs on. In
  // between the last coordinator goes over, then a signer, then the other coordinators.
  Status go_over() {
    const auto group = runtime::read_group_file(old_group_);
    if (!group) return group.error();
    std::vector<std::string> signers, coordinators;
    for (std::uint16_t i = 0; i < n_; ++i)
      if (!shareless_.contains(i)) signers.push_back(signer_name(i));
    for (const auto& [name, config] : configs_)
      if (has_role(name, Role::Coordinator)) coordinators.push_back(name);
    const std::size_t spare = signers.size() - std::min<std::size_t>((*group)->t(), signers.size());
    for (std::size_t i = 0; i < signers.size(); ++i) {
      if (i == spare)
        if (const Status moved = move(coordinators.back()); !moved) return moved;
      if (const Status moved = move(signers[i]); !moved) return moved;
    }
    for (const std::string& name : coordinators)
      if (const Status moved = move(name); !moved) return moved;
    return {};
  }

  Status move(const std::string& name) {
    if (!over_.insert(name).second) return {};
    const fs::path home = work_ / name;
    json next = configs_.at(name);
    if (has_role(name, Role::Coordinator)) {
      next["group"] = (folder() / "group.json").string();
      introduce(next["signers"]);
    } else {
      const auto made = read_json(part_config(name));
      if (!made) return made.error();
      next.erase("share_key");
      for (const char* key : {"group", "members", "share", "share_epoch", "share_key", "host_key"})
        if (made->contains(key)) next[key] = made->at(key);
      if (is_shareless(name)) next["journal"] = "journal." + epoch_name(epoch_) + ".sqlite";
      take_identity(name, next);
    }
    // Nobody runs there yet: it is started when this file is there, and with it.
    const bool first = !has_joined(home);
    if (first || next != configs_.at(name)) {
      plan_.on_step("config of " + name);
      if (const Status written = write_json(home / "config.json", next); !written) return written;
      report_.moved.push_back(name);
    }
    if (!runs_) return {};
    plan_.on_step("restart of " + name);
    const Status ended = first           ? Status()
                         : plan_.restart ? plan_.restart(name, epoch_)
                                         : end_next(home);
    return ended ? await_answer(home, home / "config.json") : ended;
  }

  // To a coordinator's signers, those that join.
  void introduce(json& signers) const {
    for (const auto& [name, config] : newcomers_) {
      const std::string& wanted = name;  // clang 14 lets no lambda capture a binding
      const bool known = std::any_of(signers.begin(), signers.end(), [&](const json& one) {
        return one.value("name", "") == wanted;
      });
      if (!known) signers.push_back({{"name", name}, {"address", config.at("listen")}});
    }
  }

  // ---- signers that have no share yet ----

  // Every other signer has gone over by now, and signs nothing under the old shares any more: what
  // their journals hold is all that this one could have signed with them (rule lost-journal).
  Status bring_in() {
    if (shareless_.empty()) return {};
    // Before the journals: they grow meanwhile, and would seem to miss what the ledger has later.
    const auto ledger = exported(plan_.ledger, "ledger-0");
    if (!ledger) return ledger.error();
    std::vector<std::string> sources;
    for (std::uint16_t i = 0; i < n_; ++i) {
      if (shareless_.contains(i)) continue;
      const auto out = exported(plan_.signer, signer_name(i));
      if (!out) return out.error();
      sources.push_back(out->string());
    }
    for (const std::uint16_t one : shareless_)
      if (const Status there = create_journal(signer_name(one), sources, *ledger); !there)
        return there;
    return {};
  }

  Result<fs::path> exported(const std::string& program, const std::string& name) {
    const fs::path out = folder() / (name + ".ndjson");
    plan_.on_step("export of " + name);
    const Status made =
        run_into({program, "export", "--config", (work_ / name / "config.json").string()}, out);
    if (!made) return made.error().with_context(name);
    return out;
  }

  // Founded in the ceremony's folder, for its own is in use; one rename brings it there.
  Status create_journal(const std::string& name, const std::vector<std::string>& sources,
                        const fs::path& ledger) {
    const std::string journal = "journal." + epoch_name(epoch_) + ".sqlite";
    if (!fs::exists(work_ / name / journal)) {
      auto config = read_json(part_config(name));
      if (!config) return config.error();
      (*config)["journal"] = journal;
      const fs::path file = folder() / (name + ".founding.json");
      if (const Status written = write_json(file, *config); !written) return written;
      std::vector<std::string> argv{plan_.signer,       "reprovision",
                                    "--config",         file.string(),
                                    "--previous-epoch", std::to_string(epoch_ - 1),
                                    "--previous-group", old_group_,
                                    "--ledger",         ledger.string()};
      for (const std::string& source : sources) argv.insert(argv.end(), {"--from", source});
      const fs::path said = folder() / (name + ".founded.json");
      plan_.on_step("journal of " + name);
      const Status created = run_with_passphrase(own(name, argv), passphrase_of(name), said);
      if (!created) return created.error().with_context(name);
      const auto output = read_json(said);
      if (!output) return output.error();
      report_.journals.push_back(output->dump());
      std::error_code failed;
      fs::rename(folder() / name / journal, work_ / name / journal, failed);
      if (failed) return Error{ErrorKind::Io, name + ": its journal: " + failed.message()};
      if (const Status synced = runtime::sync_folder(work_ / name); !synced) return synced;
    }
    return move(name);
  }

  const RenewalPlan& plan_;
  fs::path work_;
  std::map<std::string, json> configs_;  // as they were in force when this began
  std::set<std::uint16_t> shareless_;    // lost theirs, take a number, or join
  std::map<std::string, json> newcomers_;
  std::map<std::string, crypto::ShareProtection> seals_;
  std::map<std::string, runtime::Passphrase> passphrases_;
  bool runs_ = false;  // the cluster, as a whole: who is not there is on its way
  std::uint16_t n_ = 0;
  std::uint32_t epoch_ = 0;
  std::string old_group_;
  std::set<std::string> over_;  // who was started with the new shares in this run
  RenewalReport report_;
};

}  // namespace

Result<RenewalReport> renew_shares(const RenewalPlan& plan) {
  return Renewer(plan).run();
}

}  // namespace roulette::chaos::cluster
