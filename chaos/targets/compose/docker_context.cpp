// See docker_context.h, and resolveContextName() and the context store in github.com/docker/cli.
#include "chaos/targets/compose/docker_context.h"

#include <filesystem>
#include <fstream>

#include "chaos/targets/compose/container_facts.h"
#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::targets::compose {

Result<DockerEndpoint> current_docker_endpoint() {
  if (const auto host = runtime::environment_value("DOCKER_HOST"))
    return DockerEndpoint{*host, "DOCKER_HOST"};
  const std::filesystem::path folder =
      runtime::environment_value("DOCKER_CONFIG")
          .value_or(runtime::environment_value("HOME").value_or("") + "/.docker");
  const json config = json::parse(std::ifstream(folder / "config.json"), nullptr, false);
  const std::string name = runtime::environment_value("DOCKER_CONTEXT")
                               .value_or(string_member(config, "currentContext"));
  if (name.empty() || name == "default") return DockerEndpoint{};
  const std::filesystem::path file =
      folder / "contexts/meta" / to_hex(crypto::sha256(as_bytes(name))) / "meta.json";
  const json context = json::parse(std::ifstream(file), nullptr, false);
  const DockerEndpoint out{
      string_member(member_or_null(member_or_null(context, "Endpoints"), "docker"), "Host"),
      "the Docker context " + name};
  if (!out.url.empty()) return out;
  return Error{ErrorKind::Preflight, out.origin + " is not in " + folder.string() +
                                         ": choose another with `docker context use`, or set " +
                                         "`compose.engine`"};
}

}  // namespace roulette::chaos::targets::compose
