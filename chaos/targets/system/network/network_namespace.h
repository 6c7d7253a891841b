// Network namespaces: working in another one, and telling them apart.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "chaos/base/process/held_process.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

inline constexpr char kOwnNetworkFile[] = "/proc/self/ns/net";
[[nodiscard]] Result<runtime::Descriptor> open_network_file(const std::string& path);

// This field of a request names a network namespace. It is empty for the agent's own, the result of
// namespace_of_process(), or a pod's uid. The registry has a finder for the last under this name.
inline constexpr char kNamespaceField[] = "pod_uid";
struct NamespaceFinder {
  Result<std::vector<HeldProcess>> (*processes)(const std::string& uid) = nullptr;
};
// For the first process of a container on the agent's machine: "PID@START_TICKS".
[[nodiscard]] std::string namespace_of_process(const ProcessFacts& process);
// In the agent: such a name stays valid, because this later process has the same namespace.
void continue_namespace(const std::string& name, const std::string& successor);
// In the agent: some processes in the namespace, the oldest first. Never empty.
[[nodiscard]] Result<std::vector<HeldProcess>> namespace_processes(const std::string& pod_uid);
// In the agent: the namespace, for setns(2). Refused for a container that shares the agent's.
[[nodiscard]] Result<runtime::Descriptor> network_namespace(const std::string& pod_uid);

// Runs `work` with this thread in the namespace `network`. Sockets and children that it creates
// stay there. The thread's own namespace needs no privilege.
[[nodiscard]] Status within_network(int network, const std::function<Status()>& work);

// Equal for two descriptors, on whatever machines, only if they are the same namespace.
[[nodiscard]] Result<std::string> network_identity(int network);
[[nodiscard]] Result<std::string> own_network_identity();

struct InterfaceAddress {
  std::string device, address;
};
// Of this thread's namespace, without loopback.
[[nodiscard]] std::vector<InterfaceAddress> interface_addresses();

// "what: " and the text of errno.
[[nodiscard]] Error network_call_error(const std::string& what);

}  // namespace roulette::chaos::targets
