// `roulette doctor`: what a run needs, each line ok or the remedy.
#include <filesystem>
#include <iostream>

#include <link.h>
#include <unistd.h>

#include "chaos/base/files/sync_time.h"
#include "chaos/base/process/outside_program.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/cli/command.h"
#include "chaos/cli/installation.h"
#include "chaos/cli/kernel_features.h"
#include "chaos/engine/folder/run_folder.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/experiment/registry.h"
#include "chaos/tap/running_taps.h"
#include "chaos/targets/system/left_parts.h"
#include "common/json/json.h"
#include "common/runtime/ports.h"

#ifndef ROULETTE_SECP256K1_VERSION
#error "ROULETTE_SECP256K1_VERSION comes from the build"
#endif

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct DoctorOptions {
  std::string runs_dir = "runs";
  bool json = false;
  engine::FlagValues subject_flags;
};

DoctorFinding ports() {
  const auto found = runtime::free_ports(8);
  return {"loopback ports", found.ok(), true, found.ok() ? "can be bound" : found.error().message};
}

DoctorFinding disk(const std::string& runs_dir) {
  const Result<std::string> folder = engine::runs_folder(runs_dir);
  if (!folder) return {"run folder", false, true, folder.error().message};
  std::error_code error;
  return {"disk", true, true,
          std::to_string(fs::space(*folder, error).available >> 20) + " MiB free in " + *folder};
}

DoctorFinding commit(const std::string& runs_dir) {
  const Result<std::string> folder = engine::runs_folder(runs_dir);
  const auto us = folder ? fdatasync_p50_us(*folder) : std::nullopt;
  if (!us) return {"fdatasync", false, true, "the run folder cannot be written"};
  return {"fdatasync", true, true,
          "p50 " + std::to_string(*us) + " us (a signature waits for one)"};
}

// Which library this process has loaded, of all that may lie about.
DoctorFinding signing_library() {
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

// Needed by `report` and for a bundle's page; a verdict does without it.
DoctorFinding page_maker() {
  const auto node = program_on_path("node");
  const std::string version = node ? version_line({node->string()}) : "";
  return {"Node.js", !version.empty(), false,
          version.empty() ? "not installed: no report.html (apt-get install nodejs)"
                          : version + " (" + node->string() + ")"};
}

DoctorFinding governance() {
  const auto folder = evidence::govern::folder_to_obey("");
  if (!folder) return {"governance", false, true, folder.error().message};
  return {"governance", true, false, folder->value_or("off: no folder is named or required")};
}

// Taps stand between a user's programs on purpose, also when no run does.
void left_by_runs(std::vector<DoctorFinding>& out) {
  for (const std::string& line : targets::left_parts())
    out.push_back({"left by a run", false, false, line});
  for (const tap::RunningTap& tap : tap::running_taps())
    out.push_back({"tap", true, false,
                   tap.listen + " forwards to " + tap.to +
                       (tap.held ? ", in use by a run"
                                 : "; stop it when unused: roulette tap stop " + tap.listen)});
}

int doctor_command(const DoctorOptions& options) {
  const auto plug_ins = experiment::registry().all<Installation>();
  std::vector<DoctorFinding> findings;
  const auto add = [&](const std::vector<DoctorFinding>& more) {
    findings.insert(findings.end(), more.begin(), more.end());
  };
  add(kernel_features());
  for (const auto& [name, plug_in] : plug_ins) add(plug_in->check_kernel());
  add({ports(), disk(options.runs_dir), commit(options.runs_dir), signing_library()});
  for (const auto& [name, plug_in] : plug_ins) add(plug_in->check_programs(options.subject_flags));
  findings.push_back(page_maker());
  if (const auto folder = shipped(Shipped::Experiments))
    findings.push_back({"experiments", true, false, folder->string()});
  findings.push_back(governance());
  left_by_runs(findings);
  bool ready = true;
  json lines = json::array();
  for (const DoctorFinding& f : findings) {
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
  add_subject_flags(c, o.subject_flags, engine::FlagLevel::Services);
});

}  // namespace
}  // namespace roulette::chaos::cli
