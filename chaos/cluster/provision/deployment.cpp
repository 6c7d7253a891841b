// Carrying a cluster's files apart, host by host: see deployment.h.
#include "chaos/cluster/provision/deployment.h"

#include <map>
#include <set>
#include <vector>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "chaos/cluster/provision/deployed_key.h"
#include "chaos/cluster/provision/share_seal.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/group_file.h"
#include "common/runtime/http_url.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxFileBytes = 4 << 20;
constexpr char kRpcUser[] = "roulette";

// A configuration's keys that name a file, and what the file is called beside it.
const std::map<std::string, std::string> kFiles = {
    {"ca", "ca.pem"},           {"cert", "cert.pem"},           {"key", "key.pem"},
    {"group", "group.json"},    {"clients", "clients.json"},    {"share", "share.sealed"},
    {"share_key", "share.key"}, {"token", "token"},             {"etcd_ca", "etcd-ca.pem"},
    {"etcd_cert", "etcd-cert.pem"}, {"etcd_key", "etcd-key.pem"}, {"host_key", "host.key"},
    {"members", "members.json"}};
// Of them, those that signers who make their key themselves write on their own machines, or are
// given when all host keys are known.
const std::set<std::string> kMadeThere = {"group", "share", "share_key", "host_key", "members"};

// A copy with the mode that it had.
Status carry(const fs::path& from, const fs::path& to) {
  const auto bytes = runtime::read_whole_file(from, kMaxFileBytes);
  if (!bytes) return bytes.error();
  std::error_code failed;
  const auto mode = static_cast<mode_t>(fs::status(from, failed).permissions());
  if (failed) return Error{ErrorKind::Io, from.string() + ": " + failed.message()};
  return runtime::write_file_durably(to, *bytes, mode & 0777);
}

// "https://10.0.0.1:7122" becomes "https://0.0.0.0:7122".
std::string on_any_address(std::string place, const std::string& address) {
  const std::size_t at = place.find(address);
  return at == std::string::npos ? place : place.replace(at, address.size(), "0.0.0.0");
}

// Neither etcd nor a node can check a caller's address there. The caller's certificate or password
// is still checked, and network policies limit who can call.
ProcessSpec behind_service(ProcessSpec spec, const std::string& address) {
  std::vector<std::string> words;
  for (const std::string& word : spec.argv) {
    if (word.starts_with("-rpcallowip=") || word.starts_with("-whitelist=") ||
        word.starts_with("-printtoconsole="))
      continue;
    const bool listens = word.starts_with("-rpcbind=") || word.starts_with("-bind=") ||
                         (!words.empty() && words.back().starts_with("--listen-"));
    words.push_back(listens ? on_any_address(word, address) : word);
  }
  if (spec.name.role == Role::Etcd) {
    words.emplace_back("--experimental-peer-skip-client-san-verification");
    words.push_back("--listen-metrics-urls=http://0.0.0.0:" + std::to_string(kEtcdProbePort));
  } else {
    for (const char* flag : {"-rpcallowip=0.0.0.0/0", "-whitelist=in,out,noban@0.0.0.0/0",
                             "-printtoconsole=1", "-nodebuglogfile"})
      words.emplace_back(flag);
  }
  spec.argv = std::move(words);
  return spec;
}

class Carrier {
 public:
  Carrier(const ClusterPlan& plan, const ClusterFiles& files, const Hosts& hosts,
          fs::path out, const runtime::SignerPassphrases& passphrases, EntropySource& entropy,
          Reached reached)
      : dealt_(plan.keys == "dealt"),
        through_services_(reached == Reached::ThroughServices),
        files_(files),
        hosts_(hosts),
        out_(std::move(out)),
        passphrases_(passphrases),
        entropy_(entropy) {}

  Status carry_all() {
    if (const Status made = make_node_password(); !made) return made;
    for (const ProcessSpec& spec : files_.specs) {
      const fs::path folder = out_ / "hosts" / hosts_.of(spec.name.index) / spec.name.text();
      if (const Status made = runtime::create_folder_durably(folder); !made) return made;
      Status carried;
      switch (spec.name.role) {
        case Role::Etcd: carried = carry_etcd(as_reached(spec), folder); break;
        case Role::Bitcoind: carried = carry_node(as_reached(spec), folder); break;
        default: carried = carry_daemon(spec.name, folder); break;
      }
      if (!carried) return carried;
    }
    if (const Status kept = carry_authorities(); !kept) return kept;
    return carry_client();
  }

 private:
  ProcessSpec as_reached(const ProcessSpec& spec) const {
    return through_services_ ? behind_service(spec, hosts_.of(spec.name.index)) : spec;
  }

  // bitcoind's -rpcauth: user:salt$HMAC-SHA256(salt, password).
  Status make_node_password() {
    ByteArray<32> password{};
    ByteArray<16> salt{};
    entropy_.fill(password);
    entropy_.fill(salt);
    const std::string word = to_hex(password);
    const std::string grain = to_hex(salt);
    ByteArray<32> mac{};
    unsigned size = 0;
    if (HMAC(EVP_sha256(), grain.data(), static_cast<int>(grain.size()),
             reinterpret_cast<const unsigned char*>(word.data()), word.size(), mac.data(),
             &size) == nullptr)
      return Error{ErrorKind::Internal, "HMAC"};
    node_login_ = std::string(kRpcUser) + ":" + word;
    // For Bitcoin Knots. Bitcoin Core ignores a key in its file that it does not know.
    node_configuration_ =
        "corepolicy=1\nrpcauth=" + std::string(kRpcUser) + ":" + grain + "$" + to_hex(mac) + "\n";
    return {};
  }

  Status carry_daemon(const ProcessName& name, const fs::path& folder) {
    auto read = read_json(files_.work / name.text() / "config.json");
    if (!read) return read.error();
    json& config = *read;
    if (name.role == Role::Signer && passphrases_.contains(name.index))
      if (const Status sealed = seal_with_passphrase(name.index, config); !sealed) return sealed;
    for (const auto& [key, file] : kFiles) {
      if (!config.contains(key)) continue;
      if (dealt_ || !kMadeThere.contains(key))
        if (const Status put = carry(config[key].get<std::string>(), folder / file); !put)
          return put;
      config[key] = file;
    }
    for (const char* node : {"node", "fallback_node"}) {
      if (!config.contains(node)) continue;
      config[node]["cookie"] = "node-login";
      const Status written =
          runtime::write_file_durably(folder / "node-login", as_bytes(node_login_), 0600);
      if (!written) return written;
    }
    if (through_services_)
      for (const char* key : {"listen", "http"})
        config[key] = on_any_address(config.value(key, ""), hosts_.of(name.index));
    config["folder"] = (fs::path(hosts_.state_dir) / name.text()).string();
    return write_json(folder / "config.json", config);
  }

  Status seal_with_passphrase(std::uint16_t signer, json& config) {
    const auto group = runtime::read_group_file(config.value("group", ""));
    if (!group) return group.error();
    const crypto::ShareLabel label{SignerId(signer), (*group)->id(),
                                   config.value("share_epoch", std::uint32_t{1})};
    const auto share = open_dealt_share(config, label, nullptr);
    if (!share) return share.error();
    const auto sealed = seal_dealt_share(config, *share, label, &passphrases_.at(signer), entropy_);
    if (!sealed) return sealed.error();
    config.erase("share_key");
    return runtime::write_file_durably(config.value("share", ""), *sealed);
  }

  // Its words are our own, without a sign that a shell takes for more than itself.
  static Status write_command(const ProcessSpec& spec, const std::string& program,
                              std::size_t skip, const fs::path& folder) {
    std::string text = "#!/bin/sh\n# Starts " + spec.name.text() +
                       "; made by `roulette deploy`.\nhere=$(dirname \"$(readlink -f \"$0\")\")\n"
                       "exec " + program;
    for (std::size_t i = skip; i < spec.argv.size(); ++i) text += " \\\n  \"" + spec.argv[i] + "\"";
    return runtime::write_file_durably(folder / "command", as_bytes(text + "\n"), 0755);
  }

  Status carry_etcd(const ProcessSpec& spec, const fs::path& folder) {
    const fs::path from = files_.secrets / "etcd";
    Status carried = carry(from / "ca.pem", folder / "ca.pem");
    if (carried) carried = carry(from / (spec.name.text() + ".pem"), folder / "cert.pem");
    if (carried) carried = carry(from / (spec.name.text() + ".key"), folder / "key.pem");
    return carried ? write_command(spec, "${ETCD:-etcd}", 1, folder) : carried;
  }

  Status carry_node(const ProcessSpec& spec, const fs::path& folder) {
    const Status written = runtime::write_file_durably(folder / "bitcoin.conf",
                                                       as_bytes(node_configuration_), 0600);
    return written ? write_command(spec, "${BITCOIND:-bitcoind}", 0, folder) : written;
  }

  Status carry_authorities() {
    const fs::path to = out_ / "authority";
    if (const Status made = runtime::create_folder_durably(to / "etcd"); !made) return made;
    for (const char* file : {"ca.pem", "ca.key", "etcd/ca.pem", "etcd/ca.key"})
      if (const Status kept = carry(files_.secrets / file, to / file); !kept) return kept;
    return {};
  }

  // In the form of the line that `up --json` prints.
  Status carry_client() {
    const fs::path to = out_ / "client";
    if (const Status made = runtime::create_folder_durably(to); !made) return made;
    Status carried = carry(files_.token_file, to / "token");
    if (carried)
      carried = runtime::write_file_durably(to / "node-login", as_bytes(node_login_), 0600);
    json client{{"token_file", (to / "token").string()},
                {"accounts", files_.accounts},
                {"wallet_script", to_hex(files_.wallet_script)},
                {"client", nullptr}};
    if (carried && files_.client) {
      carried = carry(files_.client->key_file(), to / kClientKeyFile);
      client["client"] = {{"name", files_.client->client()},
                          {"key_file", (to / kClientKeyFile).string()},
                          {"cluster_id", files_.cluster_id}};
    }
    if (!carried) return carried;
    const auto url = [](const Endpoint& e) {
      return runtime::HttpUrl{false, e.host, e.port}.text();
    };
    for (const Endpoint& e : files_.coordinator_http) client["coordinators"].push_back(url(e));
    for (const auto& [rpc, cookie] : files_.nodes)
      client["nodes"].push_back({{"rpc", url(rpc)}, {"cookie", (to / "node-login").string()}});
    return write_json(to / "client.json", client);
  }

  bool dealt_;
  bool through_services_;
  const ClusterFiles& files_;
  const Hosts& hosts_;
  fs::path out_;
  const runtime::SignerPassphrases& passphrases_;
  EntropySource& entropy_;
  std::string node_login_, node_configuration_;
};

}  // namespace

Status write_deployment(const ClusterPlan& plan, const Hosts& hosts,
                        const runtime::SignerPassphrases& passphrases, const std::string& out,
                        EntropySource& entropy, Reached reached) {
  std::error_code failed;
  const fs::path folder = fs::absolute(out, failed);
  if (failed || fs::exists(folder, failed))
    return Error{ErrorKind::Usage,
                 out + ": already exists and is never overwritten: name a new folder"};
  const fs::path making = folder / "making";
  if (const Status made = runtime::create_folder_durably(making); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  const auto files = make_cluster_files(plan, making.string(), Binaries{}, entropy, &hosts);
  if (!files) return files.error();
  const Status carried =
      Carrier(plan, *files, hosts, folder, passphrases, entropy, reached).carry_all();
  if (!carried) return carried;
  if (plan.keys == "dkg")
    if (const Status wished = write_key_wish(folder, plan); !wished) return wished;
  fs::remove_all(making, failed);
  if (failed)
    return Error{ErrorKind::Io,
                 making.string() +
                     ": contains all secrets and could not be removed; delete it yourself: " +
                     failed.message()};
  return {};
}

}  // namespace roulette::chaos::cluster
