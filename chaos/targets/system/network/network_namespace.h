// Network namespaces: working in another one, and telling them apart.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

inline constexpr char kOwnNetworkFile[] = "/proc/self/ns/net";
[[nodiscard]] Result<runtime::Descriptor> open_network_file(const std::string& path);

// The registry's entry, under kNamespaceField, that opens the namespace which this field of a
// request names.
inline constexpr char kNamespaceField[] = "pod_uid";
struct NamespaceFinder {
  Result<runtime::Descriptor> (*open)(const std::string& uid) = nullptr;
};
// In the agent: the namespace of a request, for setns(2). For an empty uid, the agent's own.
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
