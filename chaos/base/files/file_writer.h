// Writes a file of any size in pieces, as it is or through gzip.
//
// Invariant: an error names the file and the cause. One of the disk, such as no space, is
// Preflight.
#pragma once

#include <filesystem>

#include <sys/types.h>

#include "chaos/base/files/pieces.h"

namespace roulette::chaos::inline base::files {

// How every compressed file of ours begins: no name, no time, Unix.
inline constexpr std::string_view kGzipHeader{"\x1f\x8b\x08\0\0\0\0\0\0\x03", 10};

// Without a sync, for a file in a temporary folder.
[[nodiscard]] Status write_scratch_file(const std::filesystem::path& path, const Producer& content);

struct WriteOptions {
  bool compress = false;
  mode_t mode = 0644;
  std::filesystem::path draft_folder = {};  // on the same file system; by default beside the file
  // Gets the complete draft, and can still refuse it.
  std::function<Status(const std::filesystem::path&)> accept = {};
};
// Afterwards `path` has the complete new content on disk, or it is unchanged.
[[nodiscard]] Status write_atomically(const std::filesystem::path& path, const Producer& content,
                                      const WriteOptions& options);

}  // namespace roulette::chaos::inline base::files
