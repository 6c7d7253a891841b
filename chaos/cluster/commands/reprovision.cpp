// `roulette reprovision`: a stopped cluster moves to a new share epoch.
#include <filesystem>
#include <iostream>

#include "chaos/base/process/own_files.h"
#include "chaos/cli/command.h"
#include "chaos/cluster/provision/reprovision.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/governed.h"
#include "common/json/json.h"
#include "common/runtime/process.h"

namespace roulette::chaos::cluster {
namespace {

struct ReprovisionOptions : ReprovisionPlan {
  bool retire = false, json = false;
};

ReprovisionPlan reprovision_plan_of(const ReprovisionOptions& options) {
  ReprovisionPlan plan = options;
  plan.run_dir = std::filesystem::absolute(options.run_dir).string();
  plan.signer = (own_folder() / "roulette-signer").string();
  plan.ledger = (own_folder() / "roulette-ledger").string();
  if (!options.json)
    plan.on_step = [](const std::string& step) { std::cerr << step << std::endl; };
  return plan;
}

int retire(const ReprovisionOptions& options) {
  const auto gone = retire_old_shares(reprovision_plan_of(options));
  if (!gone) return report_error(gone.error());
  if (options.json) {
    std::cout << json{{"erased", *gone}}.dump() << std::endl;
    return kExitPass;
  }
  for (const std::string& file : *gone) std::cout << "erased " << file << "\n";
  std::cout << "shares and keys of other epochs erased: " << gone->size() << std::endl;
  return kExitPass;
}

int change_epoch(const ReprovisionOptions& options) {
  if (options.retire && !options.lost.empty())
    return report_error({ErrorKind::Usage, "--retire cannot be combined with --signer"});
  if (options.retire) return retire(options);
  runtime::KernelEntropy entropy;
  const auto report = reprovision(reprovision_plan_of(options), entropy);
  if (!report) return report_error(report.error());
  if (options.json) {
    std::cout << json{{"share_epoch", report->share_epoch},
                      {"journals", parsed_lines(report->journals)},
                      {"switched", report->switched}}
                     .dump()
              << std::endl;
    return kExitPass;
  }
  for (const std::string& line : report->journals) std::cout << line << "\n";
  std::cout << "share epoch " << report->share_epoch
            << " is active: start the signers, then the coordinators; after a payment has been "
               "signed, run this again with --retire"
            << std::endl;
  return kExitPass;
}

int reprovision_command(const ReprovisionOptions& options) {
  return evidence::govern::run_logged(evidence::govern::acts::kProvisioned, "reprovision",
                                      options.run_dir, [&] { return change_epoch(options); });
}

const cli::Registration kReprovisionCommand(cli::Task::Operate, "reprovision", [](cli::Command& c) {
  c.summary = "Restore signers that lost their journals, in a stopped cluster";
  c.details = "The cluster moves to a new share epoch. See docs/cluster/keys.md.";
  c.example = "roulette reprovision runs/RUN --signer 2";
  c.reads_planted_bug = true;
  auto& o = c.runs(reprovision_command);
  c.text("RUN_DIR", o.run_dir, "Folder of the stopped cluster").required();
  c.number("--signer N", o.lost, "Restore this signer, whose journal is lost");
  c.number("--passphrase-fd FD", o.passphrase_fd,
           "Read the shares' passphrases from this file descriptor: one line, or one per signer");
  c.toggle("--without-ledger", o.without_ledger,
           "Continue even if no ledger replica is readable; a rolled-back journal that you did not "
           "name is then trusted");
  c.toggle("--retire", o.retire,
           "Erase the shares of earlier epochs, once the new shares have signed a payment");
  c.toggle("--json", o.json, "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cluster
