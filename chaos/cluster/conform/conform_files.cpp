// See conform_files.h.
#include "chaos/cluster/conform/conform_files.h"

#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/cluster/target/guest_signer.h"
#include "common/base/whole_number.h"
#include "common/bitcoin/address.h"
#include "common/crypto/sealed_share.h"
#include "common/json/json.h"
#include "common/runtime/certificates.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/runtime/process.h"

namespace roulette::chaos::cluster::conform {
namespace {

namespace fs = std::filesystem;

constexpr char kCluster[] = "conform";
constexpr std::uint16_t kSigners = 3;
constexpr std::uint16_t kThreshold = 2;
constexpr ProcessName kCoordinator{Role::Coordinator, 0};

ProcessName signer(std::uint16_t i) {
  return {Role::Signer, i};
}

Result<std::shared_ptr<RequestSigner>> client_of(const fs::path& file) {
  const auto pem = runtime::read_whole_file(file, 4096);
  if (!pem) return pem.error();
  auto key = crypto::private_key_from_pem(std::string(pem->begin(), pem->end()));
  if (!key) return key.error().with_context(file.string());
  return std::make_shared<RequestSigner>(kCluster, kClientName, file.string(),
                                         std::move(key).value());
}

Status write_client(const fs::path& folder, EntropySource& entropy) {
  Secret<32> seed;
  entropy.fill({seed.data(), seed.size()});
  const auto key = crypto::Ed25519Key::from_seed(std::move(seed));
  if (!key) return key.error();
  const auto pem = crypto::private_key_pem(*key);
  if (!pem) return pem.error();
  const Status written = runtime::write_file_durably(folder / kClientKeyFile, as_bytes(*pem), 0600);
  if (!written) return written;
  const auto allowed = bitcoin::address_from_script(payee(1));
  if (!allowed) return allowed.error();
  const json client{{"name", kClientName},
                    {"public_key", to_hex(key->public_key())},
                    {"accounts", json::array({kAccount, kRestrictedAccount})}};
  json accounts = json::array();
  for (const char* name : {kAccount, kForeignAccount})
    accounts.push_back({{"name", name}, {"max_amount_sat", 4 * kMostAmountSat}});
  accounts.push_back({{"name", kRestrictedAccount},
                      {"max_amount_sat", kRestrictedMostSat},
                      {"addresses", json::array({*allowed})}});
  return write_json(folder / "clients.json", {{"format", "roulette-clients"},
                                              {"version", 1},
                                              {"clients", json::array({client})},
                                              {"accounts", accounts}});
}

Status write_credentials(const fs::path& folder) {
  const auto authority = runtime::ClusterAuthority::create(kCluster);
  if (!authority) return authority.error();
  Status status = authority->write_certificate(folder);
  for (const ProcessName& name : {kExamined, kCoordinator, ProcessName{Role::Coordinator, 1}})
    if (status) status = authority->issue_into(folder, name);
  return status;
}

Status write_group(const fs::path& folder, const crypto::SchemeKind& kind, EntropySource& entropy) {
  const auto dealt = kind.deal(kSigners, kThreshold, entropy);
  if (!dealt) return dealt.error();
  Status status = runtime::write_group_file(folder / "group.json", *dealt->group);
  for (std::uint16_t i = 0; status && i < kSigners; ++i)
    status = write_guest_share(folder, signer(i), dealt->secrets[i]);
  return status;
}

}  // namespace

runtime::TlsIdentity Files::identity(ProcessName name) const {
  return {kCluster, name, folder / "ca.pem", folder / (name.text() + ".pem"),
          folder / (name.text() + ".key")};
}

runtime::TlsIdentity Files::coordinator(std::uint16_t index) const {
  return identity({Role::Coordinator, index});
}

Bytes payee(std::uint8_t number) {
  ByteArray<32> hash{};
  hash[0] = number;
  return bitcoin::p2wsh_script(hash);
}

Result<runtime::TlsIdentity> write_stranger(const Files& files) {
  const auto authority = runtime::ClusterAuthority::create(kCluster);
  if (!authority) return authority.error();
  Files other;
  other.folder = files.folder / "stranger";
  Status status = runtime::create_folder_durably(other.folder);
  if (status) status = authority->issue_into(other.folder, kCoordinator);
  if (!status) return status.error();
  runtime::TlsIdentity stranger = other.coordinator();
  stranger.authority_file = files.coordinator().authority_file;
  return stranger;
}

Result<Files> write_files(const fs::path& folder, const std::string& scheme,
                          const std::string& host, std::uint16_t port) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(scheme);
  if (kind == nullptr || kind->in_token || !kind->check_shape(kThreshold, kSigners))
    return Error{ErrorKind::Usage,
                 "--scheme " + scheme + ": use a scheme that supports 2-of-3 signing"};
  if (kind->facts().interactive)
    return Error{ErrorKind::Usage,
                 "--scheme " + scheme +
                     ": only schemes of two rounds have conformance rules. Test "
                     "such a signer with a signing experiment (docs/guides/signers.md)"};
  runtime::KernelEntropy entropy;
  Status status = runtime::create_folder_durably(folder / "work");
  if (status) status = write_credentials(folder);
  if (status) status = write_client(folder, entropy);
  if (status) status = write_group(folder, *kind, entropy);
  if (!status) return status.error();
  json config{{"cluster_id", kCluster},
              {"name", kExamined.text()},
              {"listen", host + ":" + std::to_string(port)},
              {"folder", (folder / "work").string()},
              {"ca", (folder / "ca.pem").string()},
              {"cert", (folder / "signer-0.pem").string()},
              {"key", (folder / "signer-0.key").string()},
              {"group", (folder / "group.json").string()},
              {"clients", (folder / "clients.json").string()},
              {"share_epoch", 1},
              {"policy",
               {{"max_fee_sat", kMostFeeSat},
                {"max_fee_rate_sat_per_vb", kMostFeeRate},
                {"max_amount_sat", kMostAmountSat}}}};
  make_guest_config(config, folder, kExamined);
  if (status = write_json(folder / "signer.json", config); !status) return status.error();
  return read_files(folder);
}

Status write_own_config(Files& files) {
  auto config = read_json(files.config);
  if (!config) return config.error();
  const auto text = runtime::read_whole_file(guest_share_file(files.folder, kExamined), 128);
  if (!text) return text.error();
  const auto share = array_from_hex<32>(std::string(text->begin(), text->end() - 1));
  runtime::KernelEntropy entropy;
  Secret<32> key;
  entropy.fill({key.data(), key.size()});
  const auto sealed = crypto::seal_with_key_file(Secret<32>(share.value()),
                                                 {SignerId(0), files.group->id(), 1}, key, entropy);
  if (!sealed) return sealed.error();
  const fs::path share_file = files.folder / "share.sealed", key_file = files.folder / "share-key";
  Status status = runtime::write_file_durably(share_file, *sealed);
  if (status) status = runtime::write_file_durably(key_file, key.span(), 0600);
  if (!status) return status;
  config->erase("format");
  config->erase("version");
  (*config)["share"] = share_file.string();
  (*config)["share_key"] = key_file.string();
  (*config)["http"] = "127.0.0.1:0";
  files.config = files.folder / "own.json";
  return write_json(files.config, *config);
}

Result<Files> read_files(const fs::path& folder) {
  Files out;
  out.folder = folder;
  out.config = folder / "signer.json";
  const auto config = read_json(out.config);
  if (!config) return config.error();
  const std::string listen = config->value("listen", "");
  const auto colon = listen.rfind(':');
  const auto port = read_whole_number<std::uint16_t>(listen.substr(colon + 1), 1);
  if (colon == std::string::npos || !port)
    return Error{ErrorKind::Usage, out.config.string() + ": listen is not a valid ADDRESS:PORT"};
  out.host = listen.substr(0, colon);
  out.port = *port;
  auto group = runtime::read_group_file(folder / "group.json");
  if (!group) return group.error();
  out.group = std::move(group).value();
  const auto* kind = crypto::scheme_by_name(out.group->scheme().facts().name);
  for (std::uint16_t i = 0; i < out.group->n(); ++i) {
    const fs::path file = guest_share_file(folder, signer(i));
    const auto text = runtime::read_whole_file(file, 128);
    const auto value = text && text->size() == 65
                           ? array_from_hex<32>(std::string(text->begin(), text->end() - 1))
                           : std::nullopt;
    if (!value) return Error{ErrorKind::Corrupt, file.string() + ": not a valid share file"};
    auto share = kind->share(SignerId(i), Secret<32>(*value));
    if (!share) return share.error();
    out.shares.push_back(std::move(share).value());
  }
  auto client = client_of(folder / kClientKeyFile);
  if (!client) return client.error();
  out.client = std::move(client).value();
  return out;
}

}  // namespace roulette::chaos::cluster::conform
