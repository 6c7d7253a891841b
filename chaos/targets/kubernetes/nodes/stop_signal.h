// The signal with which Kubernetes asks a container to stop, if its image has STOPSIGNAL.
//
// Invariant: the container runtime is asked only for the status of an image, and only at the socket
// that the file names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette::chaos::targets::kubernetes {

// "SIGINT", "int", "2" or "SIGRTMIN+3", as runtimes accept them.
[[nodiscard]] std::optional<int> stop_signal_number(const std::string& name);

// In the agent. Empty if the image has none. Blocks.
[[nodiscard]] Result<std::string> image_stop_signal(const std::string& runtime_socket,
                                                    const std::string& image);
// The same, of the body of a gRPC response to ImageStatus.
[[nodiscard]] Result<std::string> stop_signal_in_status(std::string_view body);

}  // namespace roulette::chaos::targets::kubernetes
