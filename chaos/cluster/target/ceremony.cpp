// See ceremony.h.
#include "chaos/cluster/target/ceremony.h"

#include <poll.h>

#include <algorithm>

#include "chaos/cluster/plan/process_role.h"
#include "chaos/cluster/target/own_command.h"

namespace roulette::chaos::cluster {
namespace {

constexpr int kLimitMs = 120'000;  // a hundred signers on two cores need some 20 s

struct Running {
  std::string name;
  std::unique_ptr<OwnCommand> command;
};

Error failed(const std::string& name, const std::string& why) {
  return Error{ErrorKind::Preflight, "key generation: " + name + ": " + why};
}

Status await_all(std::vector<Running> running) {
  while (!running.empty()) {
    std::vector<pollfd> fds;
    for (const Running& one : running) fds.push_back({one.command->pidfd(), POLLIN, 0});
    if (::poll(fds.data(), fds.size(), kLimitMs) <= 0)
      return failed(running[0].name, "did not finish: " + running[0].command->last_output_line());
    const auto ready = std::ranges::find_if(fds, [](const pollfd& fd) { return fd.revents != 0; });
    const auto ended = running.begin() + (ready - fds.begin());
    if (!ended->command->exited_with_zero())
      return failed(ended->name, ended->command->last_output_line());
    running.erase(ended);
  }
  return {};
}

}  // namespace

Status run_ceremony(const std::vector<CeremonyProcess>& processes, const crypto::KeyPlan& plan) {
  const auto hash = crypto::plan_hash(plan);
  if (const auto* failure = std::get_if<crypto::chilldkg::Failure>(&hash))
    return Error{ErrorKind::Preflight, "key generation: " + failure->what};
  Spawner spawner;  // outlives what it started
  std::vector<Running> running;
  for (const CeremonyProcess& process : processes) {
    SpawnRequest request;
    request.argv = process.argv;
    if (has_role(process.name, Role::Signer))
      request.argv.insert(request.argv.end(), {"--members-hash", to_hex(std::get<Hash32>(hash))});
    // The spawner passes one descriptor on, as number 3.
    request.control_fd = process.passphrase_fd;
    if (process.passphrase_fd) request.argv.insert(request.argv.end(), {"--passphrase-fd", "3"});
    request.work_dir = process.output.parent_path();
    request.output_path = process.output;
    auto command = OwnCommand::start(spawner, std::move(request), false);
    if (!command) return failed(process.name, command.error().message);
    running.push_back({process.name, std::move(command).value()});
  }
  return await_all(std::move(running));
}

}  // namespace roulette::chaos::cluster
