// Where the user's own keys are kept, by the XDG Base Directory Specification.
#pragma once

#include <filesystem>
#include <optional>

#include "common/runtime/environment.h"

namespace roulette::chaos::inline base {

inline constexpr char kOperatorKeyFile[] = "operator.pem";

// Nothing if neither XDG_CONFIG_HOME nor HOME is set.
[[nodiscard]] inline std::optional<std::filesystem::path> configuration_folder() {
  if (const auto config = runtime::environment_folder("XDG_CONFIG_HOME"))
    return *config / "quorum-roulette";
  const auto home = runtime::environment_folder("HOME");
  return home ? std::optional(*home / ".config/quorum-roulette") : std::nullopt;
}

}  // namespace roulette::chaos::inline base
