// New shares of a cluster's key, made by its signers while it pays (docs/cluster/keys.md): a
// ceremony beside the running processes, then one process after the other goes over.
//
// Invariants: no share passes through the tool. What the new epoch needs is durable at every signer
// before the first configuration names it, one rename moves one process, and requests name the
// group: killed at any moment, the old shares sign or the new ones, never both in one signature.
// Run again, it finishes an epoch that is in use, and gives up one that is not.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::cluster {

struct RenewalPlan {
  std::string run_dir;
  std::vector<std::uint16_t> lost;          // signers whose share or journal is gone
  std::vector<std::uint16_t> replaced;      // signers that go for good; others take their numbers
  std::optional<std::uint16_t> signers;     // so many from now on: more than before
  std::optional<std::uint16_t> threshold;   // another one than before
  std::string signer, coordinator, ledger;  // binaries
  std::optional<int> passphrase_fd;         // of signers whose shares a passphrase seals
  // Restarts a process through its supervisor, which gets the share epoch, and returns once the new
  // one runs. If unset, the process gets SIGTERM and something else must start it again.
  std::function<Status(const std::string& process, std::uint32_t epoch)> restart = {};
  // Called before each step that writes to disk; tests crash in it.
  std::function<void(const std::string& step)> on_step = [](const std::string&) {};
};
struct RenewalReport {
  std::uint32_t share_epoch = 0;
  std::vector<std::string> moved;     // processes that went over in this run
  std::vector<std::string> journals;  // one JSON object for each that was founded
};
// Preflight: something is missing, or does not come back. Usage: the plan does not fit the cluster.
[[nodiscard]] Result<RenewalReport> renew_shares(const RenewalPlan& plan);

}  // namespace roulette::chaos::cluster
