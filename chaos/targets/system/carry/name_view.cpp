// See name_view.h.
#include "chaos/targets/system/carry/name_view.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <random>
#include <utility>

#include <fcntl.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::uint16_t kDnsPort = 53;
constexpr Duration kOtherFamilyWait = milliseconds(50);  // some servers never answer for IPv6

// A link is followed within `root`, as for the container itself. Nothing if there is no such file.
std::optional<std::string> resolver_file(const std::string& root, const char* path) {
  const runtime::Descriptor top(::open(root.c_str(), O_PATH | O_CLOEXEC));
  open_how how{O_PATH | O_CLOEXEC, 0, RESOLVE_IN_ROOT};
  const runtime::Descriptor found(
      static_cast<int>(::syscall(SYS_openat2, top.get(), path, &how, sizeof how)));
  struct stat facts {};
  if (!found || ::fstat(found.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) return std::nullopt;
  const runtime::Descriptor file(::open(found.link().c_str(), O_RDONLY | O_CLOEXEC));
  std::string text(std::min(static_cast<std::size_t>(facts.st_size), kMostResolverFileBytes), '\0');
  const ssize_t size = ::read(file.get(), text.data(), text.size());
  if (size < 0) return std::nullopt;
  text.resize(static_cast<std::size_t>(size));
  return text;
}

// The first process of a pod only holds its namespaces, and has no hosts file.
Result<std::vector<std::string>> roots_to_read(const std::string& pod_uid) {
  if (pod_uid.empty()) return std::vector<std::string>{"/"};
  const auto processes = namespace_processes(pod_uid);
  if (!processes) return processes.error();
  std::vector<std::string> out;
  for (const HeldProcess& one : *processes) out.push_back(proc_folder(one.facts().pid) / "root");
  std::ranges::rotate(out, out.begin() + 1);
  return out;
}

Result<runtime::Descriptor> query_socket(const std::string& server, std::random_device& random) {
  const std::optional<tap::SocketAddress> to = tap::ip_address(server, kDnsPort);
  if (!to) return Error{ErrorKind::Network, "it is not an IP address"};
  runtime::Descriptor made(::socket(to->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const unsigned first = random();
  for (unsigned i = 0; made && i < kOwnQueryPorts; ++i) {
    const auto port = static_cast<std::uint16_t>(kFirstOwnQueryPort + (first + i) % kOwnQueryPorts);
    const auto from = tap::ip_address(is_ipv6(server) ? "::" : "0.0.0.0", port);
    if (!from || ::bind(made.get(), from->get(), from->size()) != 0) continue;
    if (::connect(made.get(), to->get(), to->size()) != 0) break;
    return made;
  }
  return network_call_error("it cannot be reached");
}

// An error if the server is silent. A name that cannot be asked for has no address.
Result<DnsAnswer> ask_name_server(const std::string& server, const std::string& name) {
  std::random_device random;
  const Result<runtime::Descriptor> socket = query_socket(server, random);
  if (!socket) return socket.error();
  std::vector<std::string> open;
  for (const DnsType type : {DnsType::A, DnsType::Aaaa}) {
    const auto query = dns_query(static_cast<std::uint16_t>(random()), name, type);
    if (!query) return DnsAnswer{.is_definite = true};
    if (::send(socket->get(), query->data(), query->size(), 0) < 0)
      return network_call_error("it cannot be reached");
    open.push_back(*query);
  }
  DnsAnswer out{.is_definite = true};
  std::int64_t until_us = runtime::monotonic_us() + kNameServerLimit.us;
  while (!open.empty()) {
    pollfd readable{socket->get(), POLLIN, 0};
    const std::int64_t left_ms = (until_us - runtime::monotonic_us()) / 1000;
    const int ready = left_ms > 0 ? ::poll(&readable, 1, static_cast<int>(left_ms)) : 0;
    if (ready < 0 && errno == EINTR) continue;
    std::array<char, 4096> buffer{};
    const ssize_t size = ready > 0 ? ::recv(socket->get(), buffer.data(), buffer.size(), 0) : -1;
    if (size < 0) break;
    std::erase_if(open, [&](const std::string& query) {
      const auto answer = dns_answer(query, {buffer.data(), static_cast<std::size_t>(size)});
      if (!answer) return false;
      out.is_definite = out.is_definite && answer->is_definite;
      out.addresses.insert(out.addresses.end(), answer->addresses.begin(), answer->addresses.end());
      return true;
    });
    if (!out.addresses.empty())
      until_us = std::min(until_us, runtime::monotonic_us() + kOtherFamilyWait.us);
  }
  if (out.addresses.empty() && !open.empty()) return Error{ErrorKind::Network, "it did not answer"};
  out.is_definite = out.is_definite || !out.addresses.empty();
  return out;
}

}  // namespace

NameView::NameView(runtime::Descriptor network, ResolverSettings settings, std::string hosts)
    : network_(std::move(network)), settings_(std::move(settings)), hosts_(std::move(hosts)) {}

Result<NameView> NameView::open(const std::string& pod_uid) {
  const Result<std::vector<std::string>> roots = roots_to_read(pod_uid);
  if (!roots) return roots.error();
  for (const std::string& root : *roots) {
    const std::optional<std::string> settings = resolver_file(root, "/etc/resolv.conf");
    const std::optional<std::string> hosts = resolver_file(root, "/etc/hosts");
    if (!settings && !hosts) continue;
    // After the files: this also shows that their process was the container's.
    Result<runtime::Descriptor> network = network_namespace(pod_uid);
    if (!network) return network.error();
    return NameView(std::move(network).value(), read_resolv_conf(settings.value_or("")),
                    hosts.value_or(""));
  }
  return Error{ErrorKind::Preflight, "neither its /etc/resolv.conf nor its /etc/hosts can be read"};
}

Result<DnsAnswer> NameView::ask_servers(const std::string& name) const {
  Result<DnsAnswer> out = Error{ErrorKind::Network, "there is no name server"};
  for (const std::string& server : settings_.servers) {
    Result<DnsAnswer> answer = ask_name_server(server, name);
    if (answer && answer->is_definite) return answer;
    if (!out) out = answer ? answer : answer.error().with_context("the name server " + server);
  }
  return out;
}

// As glibc: after a silence, only the name as it was written is still tried.
Result<ResolvedName> NameView::search(const std::string& host, const std::string& full_name) const {
  std::optional<Error> failure;
  bool was_silent = false;
  for (const std::string& name :
       full_name.empty() ? names_to_ask(settings_, host) : std::vector{full_name}) {
    if (was_silent && name != lower_case(host)) continue;
    const Result<DnsAnswer> answer = ask_servers(name);
    if (answer && !answer->addresses.empty()) return ResolvedName{answer->addresses, name};
    was_silent = was_silent || !answer;
    if (!answer)
      failure = answer.error();
    else if (!answer->is_definite)
      failure = Error{ErrorKind::Network, "the name server failed for " + name};
  }
  if (failure) return failure->with_context(host + " cannot be resolved");
  return ResolvedName{{}, full_name};
}

Result<ResolvedName> NameView::resolve(const std::string& host,
                                       const std::string& full_name) const {
  ResolvedName out{addresses_in_hosts(hosts_, host), ""};
  const auto ask = [&]() -> Status {
    const Result<ResolvedName> found = search(host, full_name);
    if (found) out = *found;
    return found ? Status{} : found.error();
  };
  if (const Status asked = out.addresses.empty() ? within_network(network_.get(), ask) : Status{};
      !asked)
    return asked.error();
  std::ranges::sort(out.addresses, {},
                    [](const std::string& one) { return std::pair(is_ipv6(one), one); });
  out.addresses.erase(std::unique(out.addresses.begin(), out.addresses.end()), out.addresses.end());
  if (out.addresses.size() <= kMostNameAddresses) return out;
  return Error{ErrorKind::Refused,
               host + " has more than " + std::to_string(kMostNameAddresses) + " addresses"};
}

}  // namespace roulette::chaos::targets
