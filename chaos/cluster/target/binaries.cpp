// Finding the programs of a run: see Binaries in cluster.h.
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

bool runnable(const fs::path& path) {
  return access(path.c_str(), X_OK) == 0 && fs::is_regular_file(path);
}

// A program of the manifest as argv prefix: through its own loader where it needs another libc.
std::optional<std::vector<std::string>> from_manifest(const fs::path& deps,
                                                      const std::string& program) {
  std::ifstream file(deps / "manifest.json");
  const json manifest = json::parse(file, nullptr, false);
  if (!manifest.is_object() || !manifest.contains("programs") ||
      !manifest["programs"].contains(program)) {
    return std::nullopt;
  }
  const json& entry = manifest["programs"][program];
  const fs::path path = deps / entry.value("path", "");
  if (!runnable(path)) return std::nullopt;
  if (!entry.contains("loader")) return std::vector<std::string>{path.string()};
  return std::vector<std::string>{(deps / entry.value("loader", "")).string(), "--library-path",
                                  (deps / entry.value("library_path", "")).string(),
                                  path.string()};
}

Error missing(const std::string& program, const std::string& remedy) {
  return Error{ErrorKind::Preflight, program + " was not found: " + remedy};
}

// The first line of what it says when it is asked for its version, errors too.
std::string first_words(std::vector<std::string> argv) {
  argv.emplace_back("--version");
  std::string out = program_output(argv, seconds(10), Stderr::Keep).first_line();
  while (!out.empty() && std::isspace(static_cast<unsigned char>(out.back())) != 0) out.pop_back();
  return out;
}

// "Bitcoin Core daemon version v28.1.0", of older ones without "daemon"; "etcd Version: 3.5.30".
// Its command-line client calls itself "Bitcoin Core RPC client".
bool is_called(const std::string& words, const std::string& program) {
  const auto has = [&](const char* part) { return words.find(part) != std::string::npos; };
  if (program == "etcd") return words.starts_with("etcd Version");
  return has("Bitcoin") && has("version") && !has("client") && !has("utility");
}

// A program that a flag names: by its path, or by a name on PATH; one that another set-up unpacked
// needs the loader that lies beside it.
Result<std::vector<std::string>> named_program(const std::string& program,
                                               const std::string& configured,
                                               const std::string& flag) {
  const bool name = configured.find('/') == std::string::npos && !fs::exists(configured);
  const fs::path path =
      name ? program_on_path(configured).value_or(fs::path(configured))
           : fs::path(configured);
  const std::string given = "'" + configured + "' (given by " + flag + ") ";
  if (!runnable(path)) return missing(program, given + "is not an executable file");
  const std::vector<std::string> plain{fs::absolute(path).lexically_normal().string()};
  const std::string words = first_words(plain);
  if (is_called(words, program)) return plain;
  for (fs::path above = fs::path(plain[0]).parent_path(); above.has_relative_path();
       above = above.parent_path()) {
    const auto loaded = from_manifest(above, program);
    if (loaded && loaded->back() == plain[0] && is_called(first_words(*loaded), program))
      return *loaded;
  }
  return Error{ErrorKind::Preflight,
               given + "is not a working " + program + ": when asked for its version it " +
                   (words.empty() ? "prints nothing" : "prints '" + words + "'")};
}

Result<std::vector<std::string>> outside_program(const std::string& program,
                                                 const std::string& configured,
                                                 const std::string& flag) {
  if (!configured.empty()) return named_program(program, configured, flag);
  if (const fs::path beside = own_folder() / program; runnable(beside))
    return std::vector<std::string>{beside.string()};
  for (const fs::path& deps : deps_folders())
    if (const auto found = from_manifest(deps, program)) return *found;
  if (const auto found = program_on_path(program))
    return std::vector<std::string>{found->string()};
  return missing(program,
                 "`roulette setup` fetches it; or put it on PATH, or name it with " + flag);
}

Result<std::string> own_program(const std::string& program) {
  const fs::path path = own_folder() / program;
  if (runnable(path)) return path.string();
  return missing(program,
                 "it must be in the same folder as the `roulette` executable; build all targets");
}

}  // namespace

Result<std::vector<std::string>> find_bitcoind(const std::string& configured) {
  return outside_program("bitcoind", configured, "--bitcoind");
}

Result<Binaries> find_binaries(const BinaryOptions& options, bool want_node) {
  Binaries out;
  for (auto [program, slot] : {std::pair{"roulette-signer", &out.signer},
                               std::pair{"roulette-coordinator", &out.coordinator},
                               std::pair{"roulette-ledger", &out.ledger}}) {
    const Result<std::string> found = own_program(program);
    if (!found) return found.error();
    *slot = *found;
  }
  auto remote = read_etcd_access(options);
  if (!remote) return remote.error();
  out.remote_etcd = std::move(remote).value();
  if (out.remote_etcd.members.empty()) {
    const auto etcd = outside_program("etcd", options.etcd, "--etcd");
    if (!etcd) return etcd.error();
    out.etcd = etcd->front();
  }
  if (std::error_code unused; !options.pkcs11.empty()) {
    if (!fs::exists(options.pkcs11, unused))
      return missing("the PKCS#11 module", "'" + options.pkcs11 + "' (--pkcs11) does not exist");
    out.pkcs11 = fs::absolute(options.pkcs11).string();
  }
  for (const char* module : {"/usr/lib/softhsm/libsofthsm2.so", "/usr/lib64/libsofthsm2.so",
                             "/usr/local/lib/softhsm/libsofthsm2.so"})
    if (std::error_code unused; out.pkcs11.empty() && fs::exists(module, unused))
      out.pkcs11 = module;
  for (const char* faulty : {"roulette-faulty-token.so", "lib/roulette-faulty-token.so"})
    if (std::error_code unused; fs::exists(own_folder() / faulty, unused))
      out.faulty_token = (own_folder() / faulty).string();
  out.guest_signer = options.guest_signer;
  if (!want_node) return out;
  const auto bitcoind = find_bitcoind(options.bitcoind);
  if (!bitcoind) return bitcoind.error();
  out.bitcoind = *bitcoind;
  return out;
}

Status can_run(const experiment::ClusterPlan& plan, const Binaries& binaries) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  const bool token = plan.vault == "token" || (kind != nullptr && kind->in_token);
  if (plan.faulty_tokens && binaries.faulty_token.empty())
    return missing("roulette-faulty-token.so",
                   "it must be in the same folder as the `roulette` executable; build all targets");
  if (!token || !binaries.pkcs11.empty()) return {};
  return Error{ErrorKind::Preflight, "it needs a PKCS#11 token, and libsofthsm2.so was not found: "
                                     "install softhsm2, or name a module with --pkcs11"};
}

}  // namespace roulette::chaos::cluster
