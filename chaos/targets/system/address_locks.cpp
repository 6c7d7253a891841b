// See address_locks.h. A lock is a name in the abstract namespace of Unix sockets (unix(7)). Like a
// port, it belongs to one network namespace, excludes all users, and ends with its process.
#include "chaos/targets/system/address_locks.h"

#include <cerrno>
#include <cstring>
#include <map>
#include <set>
#include <string>

#include <sys/socket.h>
#include <sys/un.h>

#include "chaos/tap/tap_address.h"

namespace roulette::chaos::targets {
namespace {

// Sorted: two runs that took them in different orders could both be refused.
std::set<std::string> addresses_to_lock(const experiment::SystemPlan& plan) {
  std::set<std::string> out;
  const auto add = [&out](const std::string& address) {
    if (const auto local = tap::loopback_addresses(address)) out.insert(local->front().text());
  };
  for (const experiment::TapPlan& tap : plan.taps) {
    if (tap.beside.empty()) add(tap.listen);
  }
  for (const experiment::PartPlan& part : plan.parts) {
    const bool is_signalled = part.signals.kill || part.signals.term || part.signals.pause;
    if (part.is_remote() || part.target.runs_probes || !(part.is_started_by_run() || is_signalled))
      continue;
    add(part.ready);
    if (!part.ready.empty() || !plan.workload) continue;
    for (const std::string& maybe_its : plan.workload->client_plan().request.urls)
      add(experiment::address_of_url(maybe_its));
  }
  return out;
}

Result<runtime::Descriptor> lock_address(const std::string& address) {
  sockaddr_un name{AF_UNIX, {}};
  ("roulette-run " + address).copy(&name.sun_path[1], sizeof name.sun_path - 1);
  runtime::Descriptor lock(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (lock && ::bind(lock.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0)
    return lock;
  if (errno != EADDRINUSE)
    return Error{ErrorKind::Preflight, "cannot lock " + address + ": " + std::strerror(errno)};
  return Error{ErrorKind::Preflight, "another run is using " + address +
                                         ": wait until it has ended, or use other addresses"};
}

}  // namespace

Status lock_addresses(const experiment::SystemPlan& plan) {
  static std::map<std::string, runtime::Descriptor> held;
  std::map<std::string, runtime::Descriptor> taken;
  for (const std::string& address : addresses_to_lock(plan)) {
    if (held.contains(address)) continue;
    Result<runtime::Descriptor> lock = lock_address(address);
    if (!lock) return lock.error();
    taken.emplace(address, std::move(lock).value());
  }
  held.merge(taken);
  return {};
}

}  // namespace roulette::chaos::targets
