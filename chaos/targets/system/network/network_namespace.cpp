// See network_namespace.h.
#include "chaos/targets/system/network/network_namespace.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <map>
#include <mutex>
#include <system_error>

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/stat.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/experiment/registry.h"

namespace roulette::chaos::targets {
namespace {

runtime::Descriptor network_of_thread() {
  return runtime::Descriptor(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
}

struct NamespaceSuccessors {
  std::mutex mutex;
  std::map<std::string, std::string> by_name;
};

NamespaceSuccessors& namespace_successors() {
  static NamespaceSuccessors successors;
  return successors;
}

std::string newest_process_of(const std::string& name) {
  const std::lock_guard lock(namespace_successors().mutex);
  const auto found = namespace_successors().by_name.find(name);
  return found == namespace_successors().by_name.end() ? name : found->second;
}

Error namespace_has_ended(const std::string& pod_uid) {
  return {ErrorKind::Preflight, "the pod or container " + pod_uid + " has no process here"};
}

}  // namespace

Error network_call_error(const std::string& what) {
  return Error{ErrorKind::Preflight, what + ": " + std::generic_category().message(errno)};
}

Result<runtime::Descriptor> open_network_file(const std::string& path) {
  runtime::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return Error{ErrorKind::Io, path + ": " + std::strerror(errno)};
  return file;
}

std::string namespace_of_process(const ProcessFacts& process) {
  return std::to_string(process.pid) + "@" + std::to_string(process.start_ticks);
}

void continue_namespace(const std::string& name, const std::string& successor) {
  const std::lock_guard lock(namespace_successors().mutex);
  namespace_successors().by_name[name] = successor;
}

Result<std::vector<HeldProcess>> namespace_processes(const std::string& pod_uid) {
  const std::string process = newest_process_of(pod_uid);
  const std::size_t at = process.find('@');
  if (at == std::string::npos) {
    auto found = experiment::registry().at<NamespaceFinder>(kNamespaceField).processes(pod_uid);
    if (found && found->empty()) return namespace_has_ended(pod_uid);
    return found;
  }
  const Result<pid_t> pid = parse_pid(process.substr(0, at));
  Result<HeldProcess> held = pid ? HeldProcess::hold_unread(*pid) : pid.error();
  if (!held) return held.error();
  if (namespace_of_process(held->facts()) != process) return namespace_has_ended(pod_uid);
  std::vector<HeldProcess> out;
  out.push_back(std::move(held).value());
  return out;
}

Result<runtime::Descriptor> network_namespace(const std::string& pod_uid) {
  if (pod_uid.empty()) return open_network_file(kOwnNetworkFile);
  const auto processes = namespace_processes(pod_uid);
  if (!processes) return processes.error();
  const HeldProcess& first = processes->front();
  auto file = open_network_file(proc_folder(first.facts().pid) / "ns/net");
  if (first.gone()) return namespace_has_ended(pod_uid);
  if (!file) return file;
  // An agent that does network work is in its machine's namespace.
  struct stat of_part {};
  struct stat of_agent {};
  if (::fstat(file->get(), &of_part) != 0 || ::stat(kOwnNetworkFile, &of_agent) != 0)
    return network_call_error("cannot identify the network namespace");
  if (of_part.st_ino == of_agent.st_ino)
    return Error{ErrorKind::Refused,
                 "it uses its machine's network (hostNetwork), so a network fault or a tap would "
                 "affect the whole node"};
  return file;
}

Status within_network(int network, const std::function<Status()>& work) {
  const runtime::Descriptor home = network_of_thread();
  struct stat here {};
  struct stat there {};
  if (::fstat(home.get(), &here) != 0 || ::fstat(network, &there) != 0)
    return network_call_error("cannot open the network namespace");
  if (here.st_ino == there.st_ino) return work();
  if (::setns(network, CLONE_NEWNET) != 0)
    return network_call_error("cannot enter the network namespace (this needs CAP_SYS_ADMIN)");
  Status done = work();
  const int returned = ::setns(home.get(), CLONE_NEWNET);
  ROULETTE_ASSERT(returned == 0);  // or later rules would go into the wrong namespace
  return done;
}

Result<std::string> network_identity(int network) {
  struct stat facts {};
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  if (::fstat(network, &facts) != 0 || boot.empty())
    return network_call_error("cannot identify the network namespace");
  return boot + "/" + std::to_string(facts.st_ino);
}

Result<std::string> own_network_identity() {
  return network_identity(network_of_thread().get());
}

std::vector<InterfaceAddress> interface_addresses() {
  std::vector<InterfaceAddress> out;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return out;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_LOOPBACK) != 0) continue;
    const int family = one->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ifa_addr, size, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) !=
        0)
      continue;
    const std::string label = one->ifa_name, address = text.data();  // "eth0:1", "fe80::1%eth0"
    out.push_back({label.substr(0, label.find(':')), address.substr(0, address.find('%'))});
  }
  ::freeifaddrs(all);
  return out;
}

}  // namespace roulette::chaos::targets
