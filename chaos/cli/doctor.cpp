// `roulette doctor`: what a run needs, each line ok or the remedy.
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iostream>

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/cli/command.h"
#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/environment.h"
#include "chaos/cluster/target/node_version.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "chaos/cluster/target/supervisor.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/tap/standing_taps.h"
#include "chaos/targets/system/left_parts.h"
#include "common/etcd/version.h"
#include "common/runtime/ports.h"

#ifndef ROULETTE_SECP256K1_VERSION
#error "ROULETTE_SECP256K1_VERSION comes from the build"
#endif

namespace roulette::chaos::cli {
namespace {

using nlohmann::json;
namespace fs = std::filesystem;

struct DoctorOptions {
  std::string runs_dir = "runs";
  bool json = false;
  cluster::BinaryOptions binaries;
};

struct Finding {
  std::string what;
  bool ok = false;
  bool needed = true;  // a run cannot be without it
  std::string detail;  // the value, or the remedy
};

Finding kernel() {
  const Status status = cluster::Supervisor::check_kernel();
  return {"pidfd", status.ok(), true,
          status.ok() ? "signals reach only our own processes" : status.error().message};
}

Finding memory_lock() {
  static char page[4096];
  const bool ok = mlock(page, sizeof page) == 0;
  if (ok) munlock(page, sizeof page);
  return {"mlock", ok, false,
          ok ? "signers can lock their memory"
             : std::string("refused (") + strerror(errno) +
                   "): signers warn and record memory_locked: false"};
}

Finding ports() {
  const auto found = runtime::free_ports(8);
  return {"loopback ports", found.ok(), true, found.ok() ? "can be bound" : found.error().message};
}

Finding disk(const std::string& runs_dir) {
  const Result<std::string> folder = engine::runs_folder(runs_dir);
  if (!folder) return {"run folder", false, true, folder.error().message};
  std::error_code error;
  return {"disk", true, true,
          std::to_string(fs::space(*folder, error).available >> 20) + " MiB free in " + *folder};
}

Finding commit(const std::string& runs_dir) {
  const Result<std::string> folder = engine::runs_folder(runs_dir);
  const auto us = folder ? cluster::fdatasync_p50_us(*folder) : std::nullopt;
  if (!us) return {"fdatasync", false, true, "the run folder cannot be written"};
  return {"fdatasync", true, true,
          "p50 " + std::to_string(*us) + " us (a signature waits for one)"};
}

// Which library this process has loaded, of all that may lie about.
Finding signing_library() {
  std::string path;
  dl_iterate_phdr(
      [](dl_phdr_info* one, std::size_t, void* out) {
        const std::string name = one->dlpi_name;
        if (name.find("/libsecp256k1.so") == std::string::npos) return 0;
        *static_cast<std::string*>(out) = name;
        return 1;
      },
      &path);
  std::error_code error;
  const fs::path real = fs::canonical(path, error);
  return {"libsecp256k1", true, true,
          "built with " ROULETTE_SECP256K1_VERSION " (" + (error ? path : real.string()) + ")"};
}

Finding node(const std::vector<std::string>& argv) {
  const std::string line = cluster::version_line(argv);
  const auto version = cluster::read_node_version(line);
  if (!version) return {"bitcoind", false, true, argv.back() + " does not report its version"};
  const std::string which = line + " (" + argv.back() + ")";
  const auto needs = [&](const char* what, const cluster::NodeVersion& oldest) {
    return which + ": " + what + " " + cluster::node_version_text(oldest) +
           " or later: `roulette setup` fetches one, --bitcoind names another";
  };
  if (*version < cluster::kOldestNode)
    return {"bitcoind", false, true, needs("a run needs", cluster::kOldestNode)};
  if (*version < cluster::kOldestOfTwoNodes)
    return {"bitcoind", false, false,
            needs("enough for one node; two (`nodes: 2`) need", cluster::kOldestOfTwoNodes)};
  return {"bitcoind", true, true, which};
}

Finding etcd_program(const std::string& program) {
  const std::string line = cluster::version_line({program});  // "etcd Version: 3.5.30"
  if (line.empty()) return {"etcd", false, true, program + " does not run"};
  const auto warning = etcd_api::version_warning(line.substr(line.rfind(' ') + 1));
  if (!warning) return {"etcd", true, true, line + " (" + program + ")"};
  return {"etcd", false, false, program + ": " + *warning + " (--etcd names another program)"};
}

void etcd_members(const cluster::EtcdAccess& etcd, std::vector<Finding>& out) {
  const auto warnings = cluster::examine_members(etcd);
  if (!warnings) {
    out.push_back({"etcd", false, true, warnings.error().message});
    return;
  }
  out.push_back({"etcd", true, true, "every member answers and accepts writes"});
  for (const std::string& warning : *warnings)
    out.push_back({"etcd version", false, false, warning});
}

void programs(const cluster::BinaryOptions& options, std::vector<Finding>& out) {
  const Result<cluster::Binaries> found = cluster::find_binaries(options, true);
  if (!found) {
    out.push_back({"programs", false, true, found.error().message});
    return;
  }
  out.push_back({"roulette-*", true, true, fs::path(found->signer).parent_path().string()});
  out.push_back({"softhsm2", !found->pkcs11.empty(), false,
                 found->pkcs11.empty() ? "not installed: no hsm scheme, no shares in tokens"
                                       : found->pkcs11});
  if (found->remote_etcd.members.empty())
    out.push_back(etcd_program(found->etcd));
  else
    etcd_members(found->remote_etcd, out);
  out.push_back(node(found->bitcoind));
}

// Needed by `report` and for a bundle's page; a verdict does without it.
Finding page_maker() {
  const auto node = program_on_path("node");
  const std::string version = node ? cluster::version_line({node->string()}) : "";
  return {"Node.js", !version.empty(), false,
          version.empty() ? "not installed: no report.html (apt-get install nodejs)"
                          : version + " (" + node->string() + ")"};
}

Finding governance() {
  const auto folder = evidence::govern::folder_to_obey("");
  if (!folder) return {"governance", false, true, folder.error().message};
  return {"governance", true, false, folder->value_or("off: no folder is named or required")};
}

// Taps stand between a user's programs on purpose, also when no run does.
void left_by_runs(std::vector<Finding>& out) {
  for (const std::string& line : targets::left_parts())
    out.push_back({"left by a run", false, false, line});
  for (const tap::StandingTap& tap : tap::standing_taps())
    out.push_back({"tap", true, false,
                   tap.listen + " forwards to " + tap.to +
                       (tap.held ? ", in use by a run"
                                 : "; stop it when unused: roulette tap stop " + tap.listen)});
}

int doctor_command(const DoctorOptions& options) {
  std::vector<Finding> findings{kernel(), memory_lock(), ports(), disk(options.runs_dir),
                                commit(options.runs_dir)};
  findings.push_back(signing_library());
  programs(options.binaries, findings);
  findings.push_back(page_maker());
  if (const auto folder = shipped(Shipped::Experiments))
    findings.push_back({"experiments", true, false, folder->string()});
  findings.push_back(governance());
  left_by_runs(findings);
  bool ready = true;
  json lines = json::array();
  for (const Finding& f : findings) {
    if (f.needed && !f.ok) ready = false;
    lines.push_back({{"what", f.what}, {"ok", f.ok}, {"needed", f.needed}, {"detail", f.detail}});
    if (!options.json)
      std::cout << (f.ok       ? "ok      "
                    : f.needed ? "MISSING "
                               : "warning ")
                << f.what << ": " << f.detail << "\n";
  }
  if (options.json)
    std::cout << json{{"ready", ready}, {"findings", lines}}.dump() << std::endl;
  else
    std::cout << (ready ? "ready" : "not ready: fix the items marked MISSING") << std::endl;
  return ready ? kExitPass : kExitInconclusive;
}

const Registration kDoctorCommand(Task::Install, "doctor", [](Command& c) {
  c.summary = "Check that this machine has what a run needs, and suggest fixes";
  c.details = "Also lists the taps and processes that runs left behind.";
  c.example = "roulette doctor";
  c.reads_planted_bug = true;
  auto& o = c.runs(doctor_command);
  c.toggle("--json", o.json, "Print the result as JSON");
  add_runs_folder(c, o.runs_dir);
  add_binaries_or_remote_etcd(c, o.binaries);
});

}  // namespace
}  // namespace roulette::chaos::cli
