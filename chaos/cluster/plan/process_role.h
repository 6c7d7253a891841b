// The role of a cluster's process, where only its name is stored: in a record, or as its folder.
#pragma once

#include <string>
#include <string_view>

#include "common/base/ids.h"

namespace roulette::chaos::cluster {

// Reads the role that ProcessName::text() writes, as in "signer-3". The index is not checked.
[[nodiscard]] inline bool has_role(std::string_view process, Role role) {
  return process.starts_with(std::string(role_name(role)) + "-");
}

}  // namespace roulette::chaos::cluster
