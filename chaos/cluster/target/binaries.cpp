// Finding the programs of a run: see Binaries in cluster.h.
#include <filesystem>

#include "chaos/base/process/outside_program.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/regtest/bitcoind.h"
#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr char kBuildAll[] =
    "it must be in the same folder as the `roulette` executable; build all targets";

// "etcd Version: 3.5.30"
bool is_etcd(const std::string& version) {
  return version.starts_with("etcd Version");
}

Result<std::string> own_program(const std::string& program) {
  const fs::path path = own_folder() / program;
  if (is_executable_file(path)) return path.string();
  return program_not_found(program, kBuildAll);
}

}  // namespace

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
    const auto etcd = find_outside_program("etcd", options.etcd, is_etcd);
    if (!etcd) return etcd.error();
    out.etcd = etcd->front();
  }
  if (std::error_code unused; !options.pkcs11.empty()) {
    if (!fs::exists(options.pkcs11, unused))
      return program_not_found("the PKCS#11 module",
                               "'" + options.pkcs11 + "' (--pkcs11) does not exist");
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
  const auto bitcoind = regtest::find_bitcoind(options.bitcoind);
  if (!bitcoind) return bitcoind.error();
  out.bitcoind = *bitcoind;
  return out;
}

Status can_run(const ClusterPlan& plan, const Binaries& binaries) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  const bool token = plan.vault == "token" || (kind != nullptr && kind->in_token);
  if (plan.faulty_tokens && binaries.faulty_token.empty())
    return program_not_found("roulette-faulty-token.so", kBuildAll);
  if (!token || !binaries.pkcs11.empty()) return {};
  return Error{ErrorKind::Preflight, "it needs a PKCS#11 token, and libsofthsm2.so was not found: "
                                     "install softhsm2, or name a module with --pkcs11"};
}

}  // namespace roulette::chaos::cluster
