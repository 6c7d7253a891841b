// The files that processes of this machine run, by SHA-256 (docs/audit/evidence.md).
//
// Invariant: an executable is read through its process. A script has a hash only if it is older
// than its process. Every failure becomes an item with a `problem`. Blocks; any thread.
#pragma once

#include <string>
#include <vector>

#include <sys/types.h>

#include "common/json/json.h"

namespace roulette::chaos::inline base {

// The kind of an image that a part does not run yet.
inline constexpr char kUpgradeImage[] = "upgrade-image";

struct SoftwareItem {
  std::string kind;  // "version", "image", "executable", "script" or kUpgradeImage
  std::string name;
  std::string value;         // the version, or "sha256:HEX"
  std::string problem = {};  // why there is no value
  auto operator<=>(const SoftwareItem&) const = default;
};
using Software = std::vector<SoftwareItem>;

// As in environment.json. from_json() throws json::exception.
void to_json(json& out, const SoftwareItem& item);
void from_json(const json& in, SoftwareItem& item);

[[nodiscard]] SoftwareItem executable_of(pid_t pid);
// Of these processes and their descendants, sorted and without repetitions.
[[nodiscard]] Software software_of_trees(const std::vector<pid_t>& roots);
// `id`, as a container engine or a kubelet reports it, ends in the digest.
[[nodiscard]] SoftwareItem image_item(const std::string& name, const std::string& id);

}  // namespace roulette::chaos::inline base
