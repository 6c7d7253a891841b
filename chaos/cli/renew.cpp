// `roulette renew`: the signers of a cluster make new shares of its key. See commands.h.
#include <filesystem>
#include <iostream>

#include <sys/socket.h>

#include <nlohmann/json.hpp>

#include "chaos/cli/commands.h"
#include "chaos/provision/renewal.h"
#include "chaos/target/cluster/cluster_folder.h"

namespace roulette::chaos {

using nlohmann::json;

namespace {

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

}  // namespace

int renew_command(const RenewOptions& options) {
  std::error_code failed;
  const auto beside = std::filesystem::read_symlink("/proc/self/exe", failed).parent_path();
  RenewalPlan plan;
  plan.run_dir = options.run_dir;
  plan.lost = options.lost;
  plan.replaced = options.replaced;
  plan.signers = options.signers;
  plan.threshold = options.threshold;
  plan.passphrase_fd = options.passphrase_fd;
  plan.signer = (beside / "roulette-signer").string();
  plan.coordinator = (beside / "roulette-coordinator").string();
  plan.ledger = (beside / "roulette-ledger").string();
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
            << " is in force; when a payment is signed, `roulette reprovision " << options.run_dir
            << " --retire` erases the old shares" << std::endl;
  return kExitPass;
}

}  // namespace roulette::chaos
