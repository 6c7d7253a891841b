// Network namespaces: working in another one, and telling them apart.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::targets {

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
