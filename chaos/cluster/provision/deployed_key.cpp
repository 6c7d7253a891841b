// See deployed_key.h.
#include "chaos/cluster/provision/deployed_key.h"

#include <map>
#include <sstream>
#include <string_view>

#include "chaos/base/text/exit_code.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/experiment/desktop_files.h"
#include "common/base/saved_text.h"
#include "common/bitcoin/address.h"
#include "common/crypto/schemes.h"
#include "common/runtime/config_file.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/runtime/key_proof_file.h"
#include "common/runtime/limits.h"
#include "common/runtime/members_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr const char* kFormat = "roulette-key-wanted";
constexpr int kVersion = 1;

fs::path key_folder(const fs::path& deployment) {
  return deployment / "key";
}

struct Wish {
  std::string scheme;
  std::uint16_t threshold = 0, signers = 0;
};
Result<Wish> read_wish(const fs::path& deployment) {
  const fs::path file = key_folder(deployment) / "wanted.json";
  if (std::error_code unused; !fs::exists(file, unused))
    return usage_error(deployment.string() +
                       ": not a deployment that was started with `--keys dkg`");
  auto loaded = runtime::ConfigFile::load(file);
  if (!loaded) return loaded.error();
  runtime::ConfigObject root = loaded->root();
  root.expect_format(kFormat, kVersion);
  Wish out;
  out.scheme = root.text("scheme");
  out.threshold = static_cast<std::uint16_t>(root.integer("threshold", 1, 128));
  out.signers = static_cast<std::uint16_t>(root.integer("signers", 1, 128));
  if (const Status complete = loaded->finish(); !complete) return complete.error();
  return out;
}

// hosts/ADDRESS/ROLE-<i> of all machines.
Result<std::vector<fs::path>> folders_of(const fs::path& deployment, std::string_view role) {
  std::vector<fs::path> out;
  std::error_code failed;
  for (const auto& host : fs::directory_iterator(deployment / "hosts", failed)) {
    if (experiment::is_desktop_file(host.path().filename().string())) continue;
    for (const auto& process : fs::directory_iterator(host.path(), failed))
      if (process.path().filename().string().starts_with(std::string(role) + "-"))
        out.push_back(process.path());
  }
  if (failed || out.empty())
    return Error{ErrorKind::Preflight, (deployment / "hosts").string() +
                                           ": contains no folder for a " + std::string(role)};
  return out;
}

using HostKeys = std::map<std::string, crypto::PubKey33>;  // by signer's name

Status read_host_keys(const std::string& file, HostKeys& out) {
  const Result<Bytes> content = runtime::read_whole_file(file, runtime::kMaxConfigFileBytes);
  if (!content) return Error{ErrorKind::Preflight, content.error().message};
  std::istringstream in(text_of_file(*content));
  int number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const std::string where = file + ":" + std::to_string(number) + ": ";
    const json output = json::parse(line, nullptr, false);
    const bool text = output.is_object() && output.value("name", json()).is_string() &&
                      output.value("host_key", json()).is_string();
    const auto key =
        text ? array_from_hex<33>(output.at("host_key").get<std::string>()) : std::nullopt;
    if (!key) return usage_error(where + "is not output of `roulette-signer make-host-key`");
    const auto name = output.at("name").get<std::string>();
    const auto [kept, is_new] = out.emplace(name, *key);
    if (!is_new && kept->second != *key)
      return usage_error(where + name + " is listed twice, with different keys");
  }
  return {};
}

Result<crypto::KeyPlan> key_plan_of(const Wish& wish, HostKeys keys) {
  crypto::KeyPlan plan;
  plan.scheme = wish.scheme;
  plan.params.t = wish.threshold;
  for (std::uint16_t i = 0; i < wish.signers; ++i) {
    const std::string name = ProcessName{Role::Signer, i}.text();
    const auto key = keys.extract(name);
    if (key.empty()) return usage_error("the host key of " + name + " is missing");
    plan.params.host_keys.push_back(key.mapped());
  }
  if (keys.empty()) return plan;
  return usage_error(keys.begin()->first + " is not a signer of this deployment");
}

}  // namespace

Status write_key_wish(const fs::path& deployment, const ClusterPlan& plan) {
  if (const Status made = runtime::create_folder_durably(key_folder(deployment)); !made)
    return made;
  return write_json(key_folder(deployment) / "wanted.json", {{"format", kFormat},
                                                             {"version", kVersion},
                                                             {"scheme", plan.scheme},
                                                             {"threshold", plan.threshold},
                                                             {"signers", plan.signers}});
}

Result<Hash32> give_members(const fs::path& deployment, const std::vector<std::string>& files) {
  const auto wish = read_wish(deployment);
  if (!wish) return wish.error();
  if (std::error_code unused; fs::exists(key_folder(deployment) / "group.json", unused))
    return usage_error(deployment.string() + ": already has its key, which cannot be replaced");
  HostKeys keys;
  for (const std::string& file : files)
    if (const Status read = read_host_keys(file, keys); !read) return read.error();
  const auto plan = key_plan_of(*wish, std::move(keys));
  if (!plan) return plan.error();
  // Two signers with one key, or a key that is none.
  const auto hash = crypto::plan_hash(*plan);
  if (const auto* failure = std::get_if<crypto::chilldkg::Failure>(&hash))
    return usage_error("signer-" + std::to_string(failure->participant.value_or(0)) + ": " +
                       failure->what);
  const fs::path own = key_folder(deployment) / "members.json";
  if (const Status written = runtime::write_members_file(own, *plan); !written)
    return written.error();
  for (const char* role : {"signer", "coordinator"}) {
    const auto folders = folders_of(deployment, role);
    if (!folders) return folders.error();
    for (const fs::path& folder : *folders)
      if (const Status written = runtime::write_members_file(folder / "members.json", *plan);
          !written)
        return written.error();
  }
  return std::get<Hash32>(hash);
}

Result<std::string> take_key(const fs::path& deployment, const fs::path& proof) {
  const auto wish = read_wish(deployment);
  if (!wish) return wish.error();
  const auto members = runtime::read_members_file(key_folder(deployment) / "members.json");
  if (!members) return members.error();
  const auto output = runtime::read_key_proof(proof);
  if (!output) return output.error();
  const auto proven = crypto::proven_group(*members, *output);
  if (!proven) return Error{ErrorKind::Preflight, proof.string() + ": " + proven.error().message};
  const auto group =
      crypto::scheme_by_name(members->scheme)
          ->group({proven->n(), proven->t(), proven->threshold_key(), proven->public_shares()});
  if (!group) return group.error();
  const fs::path own = key_folder(deployment) / "group.json";
  if (std::error_code unused; fs::exists(own, unused)) {
    const auto before = runtime::read_group_file(own);
    if (!before) return before.error();
    if ((*before)->id() != (*group)->id())
      return usage_error(deployment.string() +
                         ": already has a different key, which cannot be replaced");
  }
  const Bytes script = runtime::wallet_script_of(**group);
  const auto address = bitcoin::address_from_script(script);
  if (!address) return address.error();

  const auto ledgers = folders_of(deployment, "ledger");
  const auto coordinators = folders_of(deployment, "coordinator");
  if (!ledgers || !coordinators) return (ledgers ? coordinators : ledgers).error();
  std::vector<std::pair<fs::path, json>> changed;
  for (const fs::path& folder : *ledgers) {
    auto config = read_json(folder / "config.json");
    if (!config) return config.error();
    (*config)["genesis"]["wallet_output_key"] = to_hex((*group)->wallet_key());
    changed.emplace_back(folder / "config.json", std::move(config).value());
  }
  auto client = read_json(deployment / "client/client.json");
  if (!client) return client.error();
  (*client)["wallet_script"] = to_hex(script);
  changed.emplace_back(deployment / "client/client.json", std::move(client).value());
  for (const auto& [file, value] : changed)
    if (const Status written = write_json(file, value); !written) return written.error();
  for (const fs::path& folder : *coordinators)
    if (const Status written = runtime::write_group_file(folder / "group.json", **group); !written)
      return written.error();
  const Status kept = runtime::write_key_proof(key_folder(deployment) / "key-proof.json", *output);
  if (!kept) return kept.error();
  if (const Status written = runtime::write_group_file(own, **group); !written)
    return written.error();
  return *address;
}

}  // namespace roulette::chaos::cluster
