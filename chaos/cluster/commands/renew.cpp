// `roulette renew`: the signers of a cluster make new shares of its key.
#include <iostream>

#include <sys/socket.h>

#include "chaos/base/process/own_files.h"
#include "chaos/cli/command.h"
#include "chaos/cluster/provision/renewal.h"
#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/governed.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

struct RenewOptions : RenewalPlan {
  std::optional<int> control_fd;  // of the run whose processes it renews (restoration.h)
  bool json = false;
};

// Whoever runs the processes restarts them, too. One that is gone took them along.
Status ask_to_restart(int fd, const std::string& process, std::uint32_t epoch) {
  const std::string order = "restart " + process + " " + std::to_string(epoch) + "\n";
  const std::string wanted = "started " + process + "\n";
  std::string answer(wanted.size(), '\0');
  const bool asked =
      ::send(fd, order.data(), order.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(order.size());
  if (asked &&
      ::recv(fd, answer.data(), answer.size(), MSG_WAITALL) ==
          static_cast<ssize_t>(answer.size()) &&
      answer == wanted)
    return {};
  return Error{ErrorKind::Preflight, process + " was not started again: the run is over"};
}

int renew(const RenewOptions& options) {
  RenewalPlan plan = options;
  plan.signer = (own_folder() / "roulette-signer").string();
  plan.coordinator = (own_folder() / "roulette-coordinator").string();
  plan.ledger = (own_folder() / "roulette-ledger").string();
  if (options.control_fd)
    plan.restart = [fd = *options.control_fd](const std::string& process, std::uint32_t epoch) {
      return ask_to_restart(fd, process, epoch);
    };
  if (!options.json) plan.on_step = [](const std::string& step) { std::cerr << step << std::endl; };
  const auto report = renew_shares(plan);
  if (!report) return report_error(report.error());
  if (options.json) {
    std::cout << json{{"share_epoch", report->share_epoch},
                      {"journals", parsed_lines(report->journals)},
                      {"moved", report->moved}}
                     .dump()
              << std::endl;
    return kExitPass;
  }
  std::cout << "share epoch " << report->share_epoch
            << " is active; after a payment has been signed, `roulette reprovision "
            << options.run_dir << " --retire` erases the old shares" << std::endl;
  return kExitPass;
}

int renew_command(const RenewOptions& options) {
  // A run starts this command as one of its steps, and has its own entries in the audit log.
  if (options.control_fd) return renew(options);
  return evidence::govern::run_logged(evidence::govern::acts::kProvisioned, "renew",
                                      options.run_dir, [&] { return renew(options); });
}

const cli::Registration kRenewCommand(cli::Task::Operate, "renew", [](cli::Command& c) {
  c.summary = "Replace the key shares or the signers of a running cluster";
  c.details = "The key stays the same, and payments continue. See docs/cluster/keys.md.";
  c.example = "roulette renew runs/RUN --lost 2";
  c.exit_codes = "2 also means that it did not finish: run it again.";
  c.reads_planted_bug = true;
  auto& o = c.runs(renew_command);
  c.text("RUN_DIR", o.run_dir, "Folder of the cluster").required();
  c.number("--lost N", o.lost, "Restore this signer, whose share or journal is lost");
  c.number("--replace N", o.replaced, "Replace this signer with a new one");
  c.number("--signers N", o.signers, "Grow to this many signers", 1, 128).by_default("unchanged");
  c.number("--threshold N", o.threshold, "Require this many signers", 1, 128)
      .by_default("unchanged");
  c.number("--passphrase-fd FD", o.passphrase_fd,
           "Read the shares' passphrases from this file descriptor: one line, or one per signer");
  c.number("--control-fd FD", o.control_fd, "").hidden();
  c.toggle("--json", o.json, "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cluster
