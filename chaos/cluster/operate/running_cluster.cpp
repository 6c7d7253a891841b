// work/up.json, written by `up` and read by its clients: see running_cluster.h.
#include "chaos/cluster/operate/running_cluster.h"

#include <algorithm>
#include <filesystem>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/text/shell_word.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostUpFileBytes = 1 << 20;

fs::path file_of(const fs::path& run_dir) {
  return run_dir / "work" / "up.json";
}

bool runs(const fs::path& run_dir) {
  std::error_code unused;
  return fs::exists(file_of(run_dir), unused) && !runtime::FolderLock::take(run_dir / "work").ok();
}

Result<RunningCluster> parse(const std::string& run_dir, const json& up) {
  RunningCluster out;
  out.run_dir = run_dir;
  for (const json& text : up.at("coordinators")) {
    auto url = runtime::parse_http_url(text.get<std::string>());
    if (!url) return url.error();
    out.coordinators.push_back(std::move(url).value());
  }
  out.accounts = up.at("accounts").get<std::vector<std::string>>();
  out.withdrawal_fee_sat = up.at("withdrawal_fee_sat").get<std::int64_t>();
  out.token_file = up.at("token_file").get<std::string>();
  if (const json& client = up.at("client"); client.is_object())
    out.client = {client.at("name").get<std::string>(), client.at("key_file").get<std::string>(),
                  client.at("cluster_id").get<std::string>()};
  if (out.coordinators.empty() || out.accounts.empty())
    return Error{ErrorKind::Corrupt, "it lists no coordinator or no account"};
  return out;
}

Result<RunningCluster> read_up_file(const fs::path& run_dir) {
  const fs::path file = file_of(run_dir);
  const Result<Bytes> text = runtime::read_whole_file(file, kMostUpFileBytes);
  if (!text) return text.error();
  const json up = json::parse(*text, nullptr, false);
  try {
    auto out = parse(run_dir.string(), up);
    return out ? std::move(out) : out.error().with_context(file.string());
  } catch (const json::exception& error) {
    return Error{ErrorKind::Preflight, file.string() + ": " + error.what()};
  }
}

}  // namespace

Status announce(const std::string& run_dir, const std::string& up_json, bool restarts) {
  json up = json::parse(up_json);
  up["restarts"] = restarts;
  up.erase("pids");  // a process that comes back has another one, and this number somebody else
  return runtime::write_file_durably(file_of(run_dir), as_bytes(up.dump(1) + "\n"));
}

Result<RunningCluster> find_running(const std::string& run_dir, const std::string& runs_dir) {
  const std::string remedy = ": start one with `roulette up` and wait for `ready`";
  if (!run_dir.empty()) {
    if (runs(run_dir)) return read_up_file(run_dir);
    return Error{ErrorKind::Preflight,
                 "no `roulette up` cluster is running in " + run_dir + remedy};
  }
  std::vector<fs::path> found;
  std::error_code failed;
  for (fs::directory_iterator at(runs_dir, failed), end; !failed && at != end; at.increment(failed))
    if (runs(at->path())) found.push_back(at->path());
  if (found.empty())
    return Error{ErrorKind::Preflight, "no `roulette up` cluster is running under " + runs_dir +
                                           "/ (use --runs or --run to look elsewhere)" + remedy};
  if (found.size() == 1) return read_up_file(found.front());
  std::sort(found.begin(), found.end());
  std::string folders;
  for (const fs::path& folder : found) folders += "\n  --run " + shell_word(folder.string());
  return Error{ErrorKind::Usage, "several clusters are running: choose one with" + folders};
}

Result<RequestSigner> request_signer(const RunningCluster::Client& client) {
  if (std::error_code unused; !fs::exists(client.key_file, unused))
    return Error{ErrorKind::Preflight, "the client key does not exist: " + client.key_file};
  Result<crypto::Ed25519Key> key = read_operator_key(client.key_file);
  if (!key) return key.error();
  return RequestSigner(client.cluster_id, client.name, client.key_file, std::move(key).value());
}

}  // namespace roulette::chaos::cluster
