// See new_member.h.
#include "chaos/cluster/provision/new_member.h"

#include "chaos/cluster/target/cluster_folder.h"
#include "common/runtime/certificates.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

std::string local(std::uint16_t port) {
  return "127.0.0.1:" + std::to_string(port);
}

// In a folder of this epoch: of one that goes, the certificate may still be in use.
Status certify(const NewMember& member, json& config) {
  const fs::path secrets = member.work.parent_path() / "secrets";
  const auto authority = runtime::ClusterAuthority::load(config.value("cluster_id", ""), secrets);
  if (!authority) return authority.error();
  const fs::path own = secrets / epoch_name(member.share_epoch);
  if (const Status made = runtime::create_folder_durably(own); !made) return made;
  config["cert"] = (own / (member.name.text() + ".pem")).string();
  config["key"] = (own / (member.name.text() + ".key")).string();
  return authority->issue_into(own, member.name);
}

// A place of its own, where it takes nobody's.
Status settle_down(const NewMember& member, json& config) {
  const fs::path home = member.work / member.name.text();
  if (const Status made = runtime::create_folder_durably(home); !made) return made;
  const auto ports = runtime::free_ports(2);
  if (!ports) return ports.error();
  config["name"] = member.name.text();
  config["folder"] = home.string();
  config["listen"] = local((*ports)[0]);
  config["http"] = local((*ports)[1]);
  if (!config.contains("clients")) return {};
  const auto clients = runtime::read_whole_file(config.value("clients", ""), kMostConfigBytes);
  if (!clients) return clients.error();
  config["clients"] = (home / "clients.json").string();
  return runtime::write_file_durably(home / "clients.json", *clients, 0644);
}

}  // namespace

Result<json> make_member(const NewMember& member, const json& like) {
  if (std::error_code unused; fs::exists(member.kept, unused)) return read_json(member.kept);
  json config = like;
  if (config.value("name", "") != member.name.text())
    if (const Status settled = settle_down(member, config); !settled) return settled.error();
  if (const Status certified = certify(member, config); !certified) return certified.error();
  if (const Status kept = write_json(member.kept, config); !kept) return kept.error();
  return config;
}

}  // namespace roulette::chaos::cluster
