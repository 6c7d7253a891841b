// The one reader of environment variables (tools/lint refuses any other).
//
// Invariant: a variable that is set but empty counts as not set. CI systems, systemd units and
// `docker run -e NAME=` produce such variables for values that were never given.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

namespace roulette::runtime {

[[nodiscard]] inline std::optional<std::string> environment_value(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr || *value == '\0') return std::nullopt;
  return value;
}

// For HOME and XDG_*: the XDG Base Directory Specification says to ignore a relative path.
[[nodiscard]] inline std::optional<std::filesystem::path> environment_folder(
    const std::string& name) {
  const auto value = environment_value(name);
  if (!value || !value->starts_with('/')) return std::nullopt;
  return *value;
}

// Does not check that the folder exists: the caller's error names it.
[[nodiscard]] inline std::filesystem::path temporary_folder() {
  for (const char* name : {"TMPDIR", "TMP", "TEMP", "TEMPDIR"}) {
    if (const auto value = environment_value(name)) return *value;
  }
  return "/tmp";
}

}  // namespace roulette::runtime
