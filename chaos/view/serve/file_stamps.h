// Tells whether a file or a run's records have changed, without reading them.
//
// Invariant: a stamp includes the time of the last change of status, which `touch` cannot set back.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "common/base/bytes.h"

namespace roulette::chaos::view::serve {

// Empty unless it is a regular file, or a link to one.
[[nodiscard]] std::string stamp_of_file(const std::filesystem::path& file);
// Of the files in a run's folder and in its state/, which are all that the judge reads. Nothing if
// they cannot be listed, or if there are more than kMaxFilesStamped.
[[nodiscard]] std::optional<Hash32> stamp_of_records(const std::filesystem::path& run_dir);

}  // namespace roulette::chaos::view::serve
