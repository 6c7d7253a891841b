// What Docker or Podman says of one container of a Compose project.
//
// Invariant: it keeps no environment variable, which may be a secret.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::compose {

inline constexpr char kProjectLabel[] = "com.docker.compose.project";
inline constexpr char kServiceLabel[] = "com.docker.compose.service";
inline constexpr char kReplacesLabel[] = "quorum-roulette.replaces";
inline constexpr char kImageLabel[] = "quorum-roulette.image";

struct ContainerFacts {
  std::string id, name, project, service;
  std::uint32_t number = 1;  // among the replicas of its service
  std::string image, image_id;
  std::string image_in_file;  // `image`, or what the file calls one that a test project has built
  std::string replaces;       // of a replacement (replacement.h): the name of the original

  std::string status;  // "running", "exited", ...
  std::int64_t pid = 0, exit_code = 0;
  bool is_one_off = false;       // of `compose run`
  std::set<std::string> awaits;  // services that must have completed before it starts
  bool has_own_network = true;   // else it uses the machine's, or another container's
  std::vector<std::string> addresses;
  std::set<std::string> aliases;                     // in lower case, with its service and its name
  std::map<std::uint16_t, std::uint16_t> published;  // TCP: this machine's port -> its own

  struct Mount {
    std::string source, target;
    bool is_volume = false, is_writable = false;
  };
  std::vector<Mount> mounts;

  std::vector<std::string> health_check;  // a command; empty: it has none
  Duration health_limit = seconds(30);
  bool is_healthy = false;  // as the engine has last found it
  int stop_signal = 0;
  std::optional<Duration> stop_limit;  // its `stop_grace_period`

  [[nodiscard]] bool runs() const { return status == "running"; }
  [[nodiscard]] bool has_completed() const;
};
using Containers = std::vector<ContainerFacts>;

// Of the response to GET /containers/ID/json.
[[nodiscard]] Result<ContainerFacts> read_container_facts(const json& inspected);

// Of the `StopSignal` of a container or an image.
[[nodiscard]] int stop_signal_of(const std::string& written);

// `object[key]`; null if either is missing. The engines write null for an empty map or list.
[[nodiscard]] const json& member_or_null(const json& object, std::string_view key);

}  // namespace roulette::chaos::targets::compose
