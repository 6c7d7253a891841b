// Files that desktops, editors, sync tools and network file systems leave in folders.
//
// Invariant: no record, experiment or bundle has such a name. A sync tool's conflict copy is not
// one of them, because two versions of a record must be noticed.
#pragma once

#include <string_view>

namespace roulette::chaos::experiment {

// `name` is without its folder. Every command that lists a folder skips these files.
[[nodiscard]] bool is_desktop_file(std::string_view name);

}  // namespace roulette::chaos::experiment
