// See installation.h.
#include "chaos/cluster/installation.h"

#include <cerrno>
#include <cstring>

#include <sys/mman.h>

#include "chaos/base/process/outside_program.h"
#include "chaos/base/regtest/bitcoind.h"
#include "chaos/cluster/target/binary_flags.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "chaos/cluster/target/supervisor.h"
#include "common/base/mutants.h"
#include "common/crypto/schemes.h"
#include "common/etcd/version.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;
using cli::DoctorFinding;

DoctorFinding pidfd() {
  const Status status = Supervisor::check_kernel();
  return {"pidfd", status.ok(), true,
          status.ok() ? "signals reach only our own processes" : status.error().message};
}

DoctorFinding memory_lock() {
  static char page[4096];
  const bool ok = mlock(page, sizeof page) == 0;
  if (ok) munlock(page, sizeof page);
  return {"mlock", ok, false,
          ok ? "signers can lock their memory"
             : std::string("refused (") + strerror(errno) +
                   "): signers warn and record memory_locked: false"};
}

DoctorFinding bitcoind_program(const std::vector<std::string>& argv) {
  const std::string line = version_line(argv);
  const auto version = regtest::read_node_version(line);
  if (!version) return {"bitcoind", false, true, argv.back() + " does not report its version"};
  const std::string which = line + " (" + argv.back() + ")";
  const auto needs = [&](const char* what, const regtest::NodeVersion& oldest) {
    return which + ": " + what + " " + regtest::node_version_text(oldest) +
           " or later: `roulette setup` fetches one, --bitcoind names another";
  };
  if (*version < regtest::kOldestNode)
    return {"bitcoind", false, true, needs("a run needs", regtest::kOldestNode)};
  if (*version < regtest::kOldestOfTwoNodes)
    return {"bitcoind", false, false,
            needs("enough for one node; two (`nodes: 2`) need", regtest::kOldestOfTwoNodes)};
  return {"bitcoind", true, true, which};
}

DoctorFinding check_etcd_program(const std::string& program) {
  const std::string line = version_line({program});  // "etcd Version: 3.5.30"
  if (line.empty()) return {"etcd", false, true, program + " does not run"};
  const auto warning = etcd_api::version_warning(line.substr(line.rfind(' ') + 1));
  if (!warning) return {"etcd", true, true, line + " (" + program + ")"};
  return {"etcd", false, false, program + ": " + *warning + " (--etcd names another program)"};
}

void etcd_members(const EtcdAccess& etcd, std::vector<DoctorFinding>& out) {
  const auto warnings = examine_members(etcd);
  if (!warnings) {
    out.push_back({"etcd", false, true, warnings.error().message});
    return;
  }
  out.push_back({"etcd", true, true, "every member answers and accepts writes"});
  for (const std::string& warning : *warnings)
    out.push_back({"etcd version", false, false, warning});
}

std::vector<DoctorFinding> check_programs(const engine::FlagValues& flags) {
  const Result<Binaries> found = find_binaries(binary_options(flags), true);
  if (!found) return {{"programs", false, true, found.error().message}};
  std::vector<DoctorFinding> out;
  out.push_back({"roulette-*", true, true, fs::path(found->signer).parent_path().string()});
  out.push_back({"softhsm2", !found->pkcs11.empty(), false,
                 found->pkcs11.empty() ? "not installed: no hsm scheme, no shares in tokens"
                                       : found->pkcs11});
  if (found->remote_etcd.members.empty())
    out.push_back(check_etcd_program(found->etcd));
  else
    etcd_members(found->remote_etcd, out);
  out.push_back(bitcoind_program(found->bitcoind));
  return out;
}

// Somebody else's, in a version that will do: empty where there is anything to fetch or to check.
std::string programs_of_the_machine(const std::filesystem::path& fetched) {
  const Result<Binaries> found = find_binaries({}, true);
  if (!found) return "";
  std::string words;
  for (const auto& argv : {std::vector{found->etcd}, found->bitcoind}) {
    const std::string version = version_line(argv);
    if (version.empty() || argv.back().starts_with(fetched.string() + "/")) return "";
    words += "  " + version + " (" + argv.back() + ")\n";
  }
  const auto node = regtest::read_node_version(version_line(found->bitcoind));
  return node && *node >= regtest::kOldestNode ? words : "";
}

cli::PlugInVersions versions() {
#ifdef ROULETTE_MUTANTS
  const std::size_t bugs = mutants::all().size();
#else
  const std::size_t bugs = 0;
#endif
  const std::string frost(crypto::frost_scheme().facts().standard);
  json out{{"scheme", frost}, {"mutants", bugs}};
  for (const crypto::SchemeKind& kind : crypto::all_schemes())
    out["schemes"][std::string(kind.facts().name)] = kind.facts().standard;
  return {out.dump(), "schemes: " + crypto::scheme_names() + " (frost: " + frost +
                          ")\nmutants: " + (bugs == 0 ? "none" : std::to_string(bugs)) + "\n"};
}

}  // namespace

cli::Installation cluster_installation() {
  return {.check_kernel =
              [] {
                return std::vector{pidfd(), memory_lock()};
              },
          .check_programs = check_programs,
          .programs_of_the_machine = programs_of_the_machine,
          .versions = versions};
}

}  // namespace roulette::chaos::cluster
