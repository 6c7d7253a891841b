// The engine that the Docker CLI would use.
//
// Invariant: it reads only the environment and the CLI's own files.
#pragma once

#include <string>

#include "common/base/result.h"

namespace roulette::chaos::targets::compose {

struct DockerEndpoint {
  std::string url;     // "unix:///run/user/1000/docker.sock"; empty for the default context
  std::string origin;  // "DOCKER_HOST", "the Docker context rootless"
};
[[nodiscard]] Result<DockerEndpoint> current_docker_endpoint();

}  // namespace roulette::chaos::targets::compose
