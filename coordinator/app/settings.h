// What the coordinator's configuration file says (docs/cluster/configuration.md, "coordinator").
//
// Invariant: load_settings() returns only settings whose every key was known, present and in range;
// relative paths are made absolute against the file's folder. Opens no other file.
#pragma once

#include <cstddef>
#include <filesystem>
#include <vector>

#include "common/base/result.h"
#include "common/runtime/daemon_settings.h"
#include "coordinator/app/tokens.h"

namespace roulette::coordinator {

struct NodeAddress {
  runtime::Address rpc;
  std::filesystem::path cookie;
};

struct Settings : runtime::DaemonSettings {
  std::filesystem::path group, token;
  std::filesystem::path members;  // who makes the group's key; may be empty
  std::filesystem::path renews;   // for new shares: the group file in force
  std::filesystem::path tokens;  // empty: `token` is the only one
  Rate rate;                     // of a token of that file which names none
  std::size_t body_bytes = 0, header_bytes = 0;  // of one HTTP request
  std::vector<NodeAddress> nodes;                // in order of preference; one or two
  Duration round_trip{};                         // the longest between sites
};

[[nodiscard]] Result<Settings> load_settings(const std::filesystem::path& file);

}  // namespace roulette::coordinator
